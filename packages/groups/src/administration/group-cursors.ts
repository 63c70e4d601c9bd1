import { ownCopy } from '@commitlog/catalog';
import type { SystemStore } from '@commitlog/cluster';
import { pagesOf } from '@commitlog/cluster';
import type { Clock } from '@commitlog/runtime';
import { CursorScan, groupKeys } from '../state/group-records.js';

/** The next offset of a log that a group processes. */
export interface GroupCursor {
  readonly group: string;
  /** The id of the log. */
  readonly log: string;
  readonly cursor: number;
}

/** Number of keys in which cursors are searched for a person, who asks again every few seconds. */
const searchedMax = 20_000;

/**
 * The cursors of all groups in some logs, from this node's copy of the store. On a cluster with
 * more than 20,000 groups and cursors, those of the last groups by name are missing.
 *
 * @param logs ids
 */
export async function cursorsIn(
  logs: ReadonlySet<string>,
  { store, clock }: { readonly store: Pick<SystemStore, 'range'>; readonly clock: Clock },
): Promise<readonly GroupCursor[]> {
  const found: GroupCursor[] = [];
  const scan = new CursorScan();
  let searched = 0;
  for await (const { entries } of pagesOf({ prefix: groupKeys.prefix, ...ownCopy }, { store, clock })) {
    for (const entry of entries) {
      const next = scan.next(entry, (log) => logs.has(log));
      if (next !== undefined) found.push({ group: next.group, log: next.log, cursor: next.stored.cursor });
    }
    searched += entries.length;
    if (searched >= searchedMax) break;
  }
  return found;
}
