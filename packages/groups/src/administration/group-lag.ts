import { ownCopy } from '@commitlog/catalog';
import { pagesOf } from '@commitlog/cluster';
import { baseOffsetOf } from '@commitlog/record';
import type { ServedLog } from '@commitlog/replicated-log';
import { type Clock, Pace, TaskLimit, withTimeout } from '@commitlog/runtime';
import { CursorScan, decodeGroup, groupKeys, parseGroupKey, type StoredCursor } from '../state/group-records.js';
import { isIdleKafkaGroup } from '../state/kafka-use.js';
import { shownProgress } from '../state/shares.js';
import { failingIn, unfinishedFrom } from './unfinished.js';
import { type LocalLog, type ScannedGroup, type WaitingLogsComponents, waitingLogs } from './waiting-logs.js';

/** How far a group is behind in a log. */
export interface GroupLag {
  readonly group: string;
  readonly log: string;
  /** Number of records from the cursor to the end. */
  readonly lag: number;
  /** Number of those that are due, and not finished. */
  readonly unfinished?: number;
  /** As in `GroupLog`. Absent if there are none. */
  readonly failing?: number;
  /** Number of records that retention removed before the group has processed them. */
  readonly skipped: number;
  /** Of the stored progress. Absent if that says no more than the cursor. */
  readonly front?: number;
  readonly waitingLanes?: number;
}

export interface GroupLagComponents extends WaitingLogsComponents {
  /** The logs that this node leads. */
  readonly logs: readonly LocalLog[];
  /** The log with this id if this node leads it, unless it was deleted. */
  readonly ledLog: (id: string) => { readonly name: string; readonly log: ServedLog } | undefined;
}

/** The cursor of a group in a log that this node leads. */
interface LedCursor {
  readonly group: string;
  readonly name: string;
  readonly log: ServedLog;
  readonly stored: StoredCursor | undefined;
}

/** Maximum number of results, so that the metrics of a node stay small. */
const lagsMax = 1000;
/** Time for finding the last records that are due, in all logs together. */
const searchMsMax = 1000;
/** Number of logs that are searched at the same time. */
const searchingMax = 64;

/**
 * The groups that read the logs which this node leads, failing ones and the largest lag first. So
 * each group and log is reported by one node, and no node asks another. Idle Kafka groups are left
 * out: most were abandoned by a tool, and their lag would keep an alert firing.
 */
export async function groupLags(components: GroupLagComponents): Promise<readonly GroupLag[]> {
  const { logs, ledLog } = components;
  const isLed = (id: string): boolean => ledLog(id) !== undefined;
  const cursors: LedCursor[] = [];
  const add = (group: string, id: string, stored?: StoredCursor): void => {
    const led = ledLog(id);
    if (led !== undefined) cursors.push({ ...led, group, stored });
  };
  // Before the scan, which passes over the cursors in other logs.
  const led = new Map(logs.map((log) => [log.id, log]));
  const groups = new Map<string, ScannedGroup>();
  const scan = new CursorScan();
  for await (const { entries } of pagesOf({ prefix: groupKeys.prefix, ...ownCopy }, components)) {
    for (const entry of entries) {
      const { kind, group: name } = parseGroupKey(entry.key);
      const { createRevision } = entry;
      const record = kind === 'group' ? decodeGroup(entry) : undefined;
      if (record !== undefined && !isIdleKafkaGroup(record, components.clock.wallMs()))
        groups.set(name, { name, createRevision, record, begun: new Set() });
      const group = groups.get(name);
      if (group === undefined) continue;
      const next = scan.next(entry, (id) => led.has(id) || isLed(id));
      if (next === undefined) continue;
      group.begun.add(next.log);
      add(name, next.log, next.stored);
    }
  }
  for await (const { group, log } of waitingLogs(groups.values(), [...led.values()], components)) add(group, log);
  const dueEnds = await dueEndsOf(cursors, components.clock);
  const found: GroupLag[] = [];
  const pace = new Pace(components);
  for (const cursor of cursors) {
    await pace.next();
    found.push(lagOf(cursor, dueEnds.get(cursor), components.clock.wallMs()));
  }
  return found.sort((one, other) => (other.failing ?? 0) - (one.failing ?? 0) || other.lag - one.lag).slice(0, lagsMax);
}

/** For the cursors of delayed groups: the offset of the first record that is not due. */
async function dueEndsOf(cursors: readonly LedCursor[], clock: Clock): Promise<ReadonlyMap<LedCursor, number>> {
  const dueEnds = new Map<LedCursor, number>();
  const delayed = cursors.filter(({ log, stored }) => stored?.delayMs && stored.cursor < log.endOffset);
  const turns = new TaskLimit(searchingMax);
  const search = async (cursor: LedCursor, signal: AbortSignal): Promise<void> => {
    signal.throwIfAborted();
    const from = { time: clock.wallMs() - cursor.stored!.delayMs! + 1 };
    for await (const { bytes } of cursor.log.read({ from, uncommitted: true, maxBytes: 1, signal })) {
      if (bytes.length > 0) return void dueEnds.set(cursor, baseOffsetOf(bytes));
    }
  };
  // A bucket may be down, for example. All records of its logs then count, which hides no backlog.
  await withTimeout({ timeoutMs: searchMsMax }, clock, (signal) =>
    Promise.allSettled(delayed.map((cursor) => turns.run(() => search(cursor, signal)))),
  );
  return dueEnds;
}

function lagOf({ group, name, log, stored }: LedCursor, dueEnd: number | undefined, nowMs: number): GroupLag {
  const { cursor = 0, skipped = 0, skippedBefore = 0 } = stored ?? {};
  const { firstOffset, endOffset } = log;
  const failing = stored === undefined ? 0 : failingIn(stored);
  return {
    group,
    log: name,
    lag: Math.max(endOffset - Math.max(cursor, firstOffset), 0),
    unfinished: unfinishedFrom({ offset: firstOffset, endOffset: dueEnd ?? endOffset }, stored, nowMs),
    ...(failing > 0 && { failing }),
    skipped: skipped + skippedBefore,
    ...(stored && shownProgress(stored)),
  };
}
