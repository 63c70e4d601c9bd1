import { ownCopy } from '@commitlog/catalog';
import { pagesOf } from '@commitlog/cluster';
import { baseOffsetOf } from '@commitlog/record';
import type { ServedLog } from '@commitlog/replicated-log';
import { type Clock, withTimeout } from '@commitlog/runtime';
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

/** Maximum number of results, so that the metrics of a node stay small. */
const lagsMax = 1000;
/** Limit for finding the last record that is due. */
const searchMsMax = 1000;

/**
 * The groups that read the logs which this node leads, failing ones and the largest lag first. So
 * each group and log is reported by one node, and no node asks another. Idle Kafka groups are left
 * out: most were abandoned by a tool, and their lag would keep an alert firing.
 */
export async function groupLags(components: GroupLagComponents): Promise<readonly GroupLag[]> {
  const { logs, ledLog } = components;
  const isLed = (id: string): boolean => ledLog(id) !== undefined;
  const found: GroupLag[] = [];
  const add = async (group: string, id: string, stored?: StoredCursor): Promise<void> => {
    const { cursor = 0, skipped = 0, skippedBefore = 0, delayMs = 0 } = stored ?? {};
    const led = ledLog(id);
    if (led === undefined) return;
    const { firstOffset, endOffset } = led.log;
    const lag = Math.max(endOffset - Math.max(cursor, firstOffset), 0);
    const nowMs = components.clock.wallMs();
    const dueEnd = delayMs > 0 && lag > 0 ? await offsetAfter(nowMs - delayMs, led.log, components.clock) : endOffset;
    const unfinished = unfinishedFrom({ offset: firstOffset, endOffset: dueEnd }, stored, nowMs);
    const failing = stored === undefined ? 0 : failingIn(stored);
    found.push({
      group,
      log: led.name,
      lag,
      unfinished,
      ...(failing > 0 && { failing }),
      skipped: skipped + skippedBefore,
      ...(stored && shownProgress(stored)),
    });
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
      await add(name, next.log, next.stored);
    }
  }
  for await (const { group, log } of waitingLogs(groups.values(), [...led.values()], components)) await add(group, log);
  return found.sort((one, other) => (other.failing ?? 0) - (one.failing ?? 0) || other.lag - one.lag).slice(0, lagsMax);
}

/** The offset of the first record after a time. */
async function offsetAfter(timeMs: number, log: ServedLog, clock: Clock): Promise<number> {
  const search = async (signal: AbortSignal): Promise<number> => {
    for await (const { bytes } of log.read({ from: { time: timeMs + 1 }, uncommitted: true, maxBytes: 1, signal })) {
      if (bytes.length > 0) return baseOffsetOf(bytes);
    }
    return log.endOffset;
  };
  // For example, its bucket may be down. All records then count, which hides no backlog.
  return await withTimeout({ timeoutMs: searchMsMax }, clock, search).catch(() => log.endOffset);
}
