import { ownCopy } from '@commitlog/catalog';
import { pagesOf } from '@commitlog/cluster';
import type { ServedLog } from '@commitlog/replicated-log';
import { CursorScan, decodeGroup, groupKeys, parseGroupKey, type StoredCursor } from '../state/group-records.js';
import { isIdleKafkaGroup } from '../state/kafka-use.js';
import { shownProgress } from '../state/shares.js';
import { unfinishedFrom } from './unfinished.js';
import { type LocalLog, type ScannedGroup, type WaitingLogsComponents, waitingLogs } from './waiting-logs.js';

/** How far a group is behind in a log. */
export interface GroupLag {
  readonly group: string;
  readonly log: string;
  /** Number of records from the cursor to the end. */
  readonly lag: number;
  /** Number of those that are not finished. */
  readonly unfinished?: number;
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

/**
 * The groups that read the logs which this node leads, the largest lag first. So each group and log
 * is reported by one node, and no node asks another. Idle Kafka groups are left out: most were
 * abandoned by a tool, and their lag would keep an alert firing.
 */
export async function groupLags(components: GroupLagComponents): Promise<readonly GroupLag[]> {
  const { logs, ledLog } = components;
  const isLed = (id: string): boolean => ledLog(id) !== undefined;
  const found: GroupLag[] = [];
  const add = (group: string, id: string, stored?: StoredCursor): void => {
    const { cursor = 0, skipped = 0, skippedBefore = 0 } = stored ?? {};
    const led = ledLog(id);
    if (led === undefined) return;
    const { firstOffset, endOffset } = led.log;
    const lag = Math.max(endOffset - Math.max(cursor, firstOffset), 0);
    const unfinished = unfinishedFrom({ offset: firstOffset, endOffset }, stored);
    found.push({
      group,
      log: led.name,
      lag,
      unfinished,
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
      add(name, next.log, next.stored);
    }
  }
  for await (const { group, log } of waitingLogs(groups.values(), [...led.values()], components)) add(group, log);
  return found.sort((one, other) => other.lag - one.lag).slice(0, lagsMax);
}
