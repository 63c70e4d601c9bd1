import type { CatalogLog } from '@commitlog/catalog';
import { keys, ownCopy, partitionedNameOf } from '@commitlog/catalog';
import type { SystemStore } from '@commitlog/cluster';
import { pagesOf } from '@commitlog/cluster';
import { type KeyValue, KvError } from '@commitlog/kv';
import {
  decodeGroup,
  decodeRoster,
  encodeCursor,
  firstCursor,
  type GroupKey,
  groupKeys,
  parseGroupKey,
} from '../state/group-records.js';
import { topicsOf } from '../state/kafka-plan.js';
import type { ScanComponents } from '../transactions/direct-aborts.js';
import { rewindLogs } from './cursor-rewind.js';

/** Number of cursors that are written together. */
const pageKeys = 400;

/**
 * Call this before `log restore` gives its hidden logs their name. Kafka's clients know a topic by
 * that name, so for them it is the former log, which ends earlier than it did.
 *
 * @param logs one log or the partitions of one, and then their dead-letter logs
 * @throws KvError
 */
export async function rewindRestored(logs: readonly CatalogLog[], components: ScanComponents): Promise<void> {
  const guarded = { ...components, store: whileHidden(logs, components.store) };
  await addMissingCursors(logs, guarded);
  await rewindLogs(new Map(logs.map(({ id, restore }) => [id, restore!.endOffset])), guarded);
}

/**
 * A group of Kafka's clients may read the topic without a restored cursor, for example because it
 * is newer than the backup. It begins at the start, or its members would keep their positions, and
 * new ones would skip to the end.
 */
async function addMissingCursors(logs: readonly CatalogLog[], components: ScanComponents): Promise<void> {
  const { store } = components;
  for await (const { entries } of pagesOf({ prefix: groupKeys.prefix }, components)) {
    for (const entry of entries) {
      const { kind, group } = parseGroupKey(entry.key);
      const topics = new Set(topicsIn(entry, kind));
      if (topics.size === 0) continue;
      const read = logs.filter((log) => topics.has(partitionedNameOf(log) ?? log.name));
      for (let at = 0; at < read.length; at += pageKeys) await addCursors(group, read.slice(at, at + pageKeys), store);
    }
  }
}

/** The topics that members read now, or in which the group has had cursors. */
function topicsIn(entry: KeyValue, kind: GroupKey['kind']): readonly string[] {
  if (kind === 'roster') return decodeRoster(entry).members.flatMap(({ profile }) => topicsOf(profile));
  return kind === 'group' ? (decodeGroup(entry).topics ?? []) : [];
}

async function addCursors(group: string, logs: readonly CatalogLog[], store: SystemStore): Promise<void> {
  const record = await store.get(groupKeys.group(group));
  if (record === undefined) return;
  const found = await Promise.all(logs.map(({ id }) => store.get(groupKeys.cursor(group, id), ownCopy)));
  const puts = logs
    .filter((_, at) => found[at] === undefined)
    .map(({ id, restoredStart }) => {
      const value = encodeCursor({ ...firstCursor(decodeGroup(record)), cursor: restoredStart!.firstOffset });
      return { kind: 'put', key: groupKeys.cursor(group, id), value } as const;
    });
  if (puts.length === 0) return;
  const { succeeded } = await store.transact({
    if: [{ key: record.key, modRevision: record.modRevision }, ...puts.map(({ key }) => ({ key, modRevision: 0 }))],
    // The coordinator reads the groups again when its key has changed.
    do: [...puts, { kind: 'put', key: groupKeys.coordinator, value: Buffer.alloc(0) }],
  });
  if (!succeeded) throw new KvError('unavailable', `the group "${group}" has changed during the restore: try again`);
}

/**
 * A store that refuses writes once the logs have their name. A late copy of the call would
 * otherwise move back the groups that already read new records.
 */
function whileHidden([log]: readonly CatalogLog[], store: SystemStore): SystemStore {
  const key = keys.deleted(log!);
  return {
    get: store.get.bind(store),
    range: store.range.bind(store),
    watch: store.watch.bind(store),
    async transact(transaction, options) {
      const hidden = await store.get(key);
      if (hidden === undefined) throw new KvError('unavailable', 'another call has ended the restore: try again');
      const conditions = [...(transaction.if ?? []), { key, modRevision: hidden.modRevision }];
      return await store.transact({ ...transaction, if: conditions }, options);
    },
  };
}
