import type { ScheduleLog } from './logs.js';
import { copyHeader, noteRecord } from './notes.js';
import { Producer } from './producer.js';
import { type Entry, firstBatchOf, type Schedule } from './schedule.js';
import type { ValueCache } from './values.js';

export interface SnapshotComponents {
  readonly schedule: Schedule;
  readonly log: ScheduleLog;
  readonly values: ValueCache;
  /** Resolves when the schedule has applied all records that were acknowledged before the call. */
  readonly catchUp: () => Promise<void>;
}

export interface SnapshotRules {
  /** A snapshot is due when this much is unused, and more than the entries take. */
  readonly garbageBytes: number;
  /** It is also due this long after an entry has ended, so that its value is erased. */
  readonly garbageAgeMs: number;
  /** Default: as many as fit. */
  readonly copiesPerBatch?: number;
}

export const snapshotRules: SnapshotRules = { garbageBytes: 2 ** 20, garbageAgeMs: 12 * 3_600_000 };

/** When the next snapshot is due, in ms since 1970. */
export function snapshotDueMs(schedule: Schedule, rules: SnapshotRules): number {
  if (schedule.garbageBytes > Math.max(schedule.liveBytes, rules.garbageBytes)) return 0;
  return (schedule.garbageSinceMs ?? Number.POSITIVE_INFINITY) + rules.garbageAgeMs;
}

/**
 * Copies all entries to the end of their log, so that the records before the copies can be trimmed.
 *
 * Changes and deliveries go on meanwhile, so a copy may be newer than the snapshot's offset, or
 * missing. That does no harm: all those changes are replayed from that offset, and each has the
 * same result if it is applied again.
 */
export async function writeSnapshot(
  { copiesPerBatch }: SnapshotRules,
  { schedule, log, values, catchUp }: SnapshotComponents,
): Promise<void> {
  // The copies of an earlier attempt must not get between these.
  const producer = await Producer.open('snapshots', log);
  await catchUp();
  const { nextOffset: at, round } = schedule;
  const waiting = [...schedule.entries()].reverse();
  const pending = function* (): Generator<Entry, void, undefined> {
    // An entry stays in the list until the next one is requested, because it may not fit.
    for (; waiting.length > 0; waiting.pop()) if (needsCopy(waiting.at(-1)!, schedule)) yield waiting.at(-1)!;
  };
  for (;;) {
    const { entries } = firstBatchOf(pending(), copiesPerBatch);
    if (entries.length === 0) break;
    const found = await values.valuesOf(entries);
    await producer.append(
      entries.map((entry) => {
        const { value, headers } = found.get(entry)!;
        return { key: Buffer.from(entry.id), value, headers: [...headers, copyHeader({ ...entry, at })] };
      }),
    );
  }
  await producer.append([noteRecord({ kind: 'snapshot', at, round })]);
  await catchUp();
}

/**
 * A cron needs a copy even if it has ended. Otherwise the replay would take a repeated declaration
 * for a new entry, which the note of the last tick does not remove.
 */
function needsCopy(entry: Entry, schedule: Schedule): boolean {
  return entry.recurrence !== undefined || schedule.has(entry);
}
