import { ownCopy } from '@commitlog/catalog';
import type { SystemStore } from '@commitlog/cluster';
import { pagesOf } from '@commitlog/cluster';
import type { Clock } from '@commitlog/runtime';
import type { LogPosition } from '../logs/log-positions.js';
import { CursorScan, groupKeys } from '../state/group-records.js';
import { unfinishedFrom } from './unfinished.js';

/** The next offset of a log that a group processes. */
export interface GroupCursor {
  readonly group: string;
  /** The id of the log. */
  readonly log: string;
  readonly cursor: number;
  /** The number of records in a range of offsets that the group has not finished. */
  readonly unfinishedIn: (range: LogPosition) => number;
}

/** Number of keys in which cursors are searched for a person, who asks again every few seconds. */
const searchedMax = 20_000;

/**
 * The cursors of all groups in some logs, from this node's copy of the store. On a cluster with
 * more than `keysMax` groups and cursors, those of the last groups by name are missing.
 *
 * @param logs ids
 */
export async function cursorsIn(
  logs: ReadonlySet<string>,
  { store, clock }: { readonly store: Pick<SystemStore, 'range'>; readonly clock: Clock },
  keysMax: number = searchedMax,
): Promise<readonly GroupCursor[]> {
  const found: GroupCursor[] = [];
  const scan = new CursorScan();
  let searched = 0;
  for await (const { entries } of pagesOf({ prefix: groupKeys.prefix, ...ownCopy }, { store, clock })) {
    for (const entry of entries) {
      const next = scan.next(entry, (log) => logs.has(log));
      if (next === undefined) continue;
      const { group, log, stored } = next;
      found.push({ group, log, cursor: stored.cursor, unfinishedIn: (range) => unfinishedFrom(range, stored) });
    }
    searched += entries.length;
    if (searched >= keysMax) break;
  }
  return found;
}
