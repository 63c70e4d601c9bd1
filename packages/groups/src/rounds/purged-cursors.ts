import type { SystemStore } from '@commitlog/cluster';
import type { KeyValue } from '@commitlog/kv';
import { isPurged, type LogIndex } from '../logs/log-index.js';
import { parseGroupKey } from '../state/group-records.js';
import type { Rounds } from './rounds.js';

export interface PurgedCursorsComponents {
  readonly store: SystemStore;
  readonly index: Pick<LogIndex, 'get' | 'loaded'>;
  readonly rounds: Rounds;
  readonly isLeading: () => boolean;
}

/**
 * Deletes the cursors in purged logs. A group with members does that by itself, but the cursors of
 * other groups would count towards the limit of the cluster until these are used again.
 */
export async function expirePurgedCursors(
  entries: readonly KeyValue[],
  components: PurgedCursorsComponents,
): Promise<void> {
  const { index, rounds, isLeading } = components;
  const cursors: { readonly group: string; readonly log: string }[] = [];
  for (const entry of entries) {
    const key = parseGroupKey(entry.key);
    if (key.kind === 'cursor' && (await isPurged(key.log, components))) cursors.push(key);
  }
  if (cursors.length === 0) return;
  // A round also assigns logs, so it must know all of them.
  await index.loaded();
  if (!isLeading()) return;
  await rounds.run({
    groups: cursors.map(({ group }) => group),
    isCreating: false,
    change: (find) => {
      for (const { group, log } of cursors) find(group)?.forget(log);
      return () => undefined;
    },
  });
}
