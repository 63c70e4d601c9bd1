import type { SystemStore } from '@commitlog/cluster';
import { pagesOf } from '@commitlog/cluster';
import { KvError } from '@commitlog/kv';
import type { Clock } from '@commitlog/runtime';
import {
  CursorScan,
  encodeCursor,
  type FoundCursor,
  groupKeys,
  lettersAhead,
  resetCursor,
  type StoredCursor,
} from '../state/group-records.js';
import { progressBefore, progressOf } from '../state/progress.js';
import { abortBeforeRecovery, abortMatching, type ScanComponents } from '../transactions/direct-aborts.js';
import type { StoredId } from '../transactions/transaction-records.js';
import { beginEpoch } from './log-epochs.js';

interface RewindComponents {
  readonly store: SystemStore;
  readonly clock: Clock;
}

/** The end offsets of logs, by their ids. */
type Ends = ReadonlyMap<string, number>;

type ReadCursor = FoundCursor & { readonly key: string; readonly modRevision: number };

/** Number of keys that are read, and at most written, together. */
const pageKeys = 500;
/** Size of the cursors that are written together, so that they fit into an entry of 1 MiB. */
const pageBytes = 512 * 1024;

/** The cursors that are after the ends of their logs. */
export async function cursorsAhead(ends: Ends, components: RewindComponents): Promise<readonly FoundCursor[]> {
  const ahead: FoundCursor[] = [];
  for await (const page of cursorPages(ends, components)) {
    ahead.push(...page.filter(({ log, stored }) => stored.cursor > ends.get(log)!));
  }
  return ahead;
}

/**
 * Call this whenever logs end earlier than they did, before they take new records. It aborts their
 * open transactions, which could otherwise commit without their lost records.
 *
 * It moves cursors back to the ends, or groups would skip the new records at those offsets. Cursors
 * before the end are reset in place, because their owners may have read further.
 *
 * Kafka's clients read a cursor only when they get its partition, so their groups lose all members,
 * which then join again. `OFFSET_OUT_OF_RANGE` would by default make them skip to the log's end.
 * Consumers without a group get a new epoch.
 *
 * Transactions with offsets after the ends are aborted. That comes last, because members can add
 * offsets until they are removed.
 *
 * @throws KvError, also if a cursor has changed meanwhile: call this again
 */
export async function rewindLogs(ends: Ends, components: ScanComponents): Promise<void> {
  await abortBeforeRecovery([...ends.keys()], components);
  await beginEpoch([...ends], components);
  await rewindOnce(ends, components);
  // A transaction may have committed before its abort. One more pass is enough for that. Further
  // ones might never end, because a consumer outside its group can commit after each of them.
  if ((await cursorsAhead(ends, components)).length > 0) await rewindOnce(ends, components);
}

async function rewindOnce(ends: Ends, components: ScanComponents): Promise<void> {
  for await (const page of cursorPages(ends, components)) {
    const puts = page.map(
      ({ key, log, stored }) => ({ kind: 'put', key, value: encodeCursor(rewound(stored, ends.get(log)!)) }) as const,
    );
    const groups = new Set(page.map(({ group }) => group));
    const rosters = Array.from(groups, (group) => ({ kind: 'delete', key: groupKeys.roster(group) }) as const);
    const { succeeded } = await components.store.transact({
      if: page.map(({ key, modRevision }) => ({ key, modRevision })),
      // The coordinator has the cursors in memory. It reads them again when its key has changed.
      do: [...puts, ...rosters, { kind: 'put', key: groupKeys.coordinator, value: Buffer.alloc(0) }],
    });
    if (!succeeded) throw changed();
  }
  const isAhead = ({ unfinished }: StoredId): boolean =>
    (unfinished?.groups ?? []).some(({ commits }) =>
      commits.some(({ log, offset }) => offset > (ends.get(log) ?? offset)),
    );
  const states = await abortMatching(isAhead, components);
  // The offsets of a committed one stay in its key until they have become cursors.
  if ([...states.values()].some(isAhead)) throw changed();
}

/** Without an owner, a cursor keeps what is still true of the remaining records. */
function rewound(stored: StoredCursor, endOffset: number): StoredCursor {
  const reset = resetCursor(stored, Math.min(stored.cursor, endOffset), lettersAhead(stored));
  if (stored.owner !== '' || stored.shares !== undefined || stored.cursor > endOffset) return reset;
  return { ...reset, metadata: stored.metadata, progress: progressBefore(endOffset, progressOf(stored), reset) };
}

function changed(): Error {
  return new KvError('unavailable', 'a consumer group has changed its cursor while the log was rewound: try again');
}

async function* cursorPages(
  ends: Ends,
  components: RewindComponents,
): AsyncGenerator<readonly ReadCursor[], void, undefined> {
  const scan = new CursorScan();
  for await (const { entries } of pagesOf({ prefix: groupKeys.prefix, limit: pageKeys }, components)) {
    const page: ReadCursor[] = [];
    let bytes = 0;
    for (const entry of entries) {
      const found = scan.next(entry, (log) => ends.has(log));
      if (found === undefined) continue;
      // The name of the group is in the condition, in the cursor's key and in that of the roster.
      const entryBytes = 3 * entry.key.length + entry.value.length;
      if (page.length > 0 && bytes + entryBytes > pageBytes) {
        yield page.splice(0);
        bytes = 0;
      }
      page.push({ ...found, key: entry.key, modRevision: entry.modRevision });
      bytes += entryBytes;
    }
    if (page.length > 0) yield page;
  }
}
