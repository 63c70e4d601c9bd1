import type { Log, RetentionPolicy } from '@commitlog/log';
import type { Index } from '@commitlog/raft';
import type { CarriedLogState, CarriedLogs } from '../carried/carried-logs.js';

export interface DueLogsComponents {
  readonly groupLog: Pick<Log, 'segments' | 'positionAt'>;
  readonly carried: Pick<CarriedLogs, 'firstNeeded'>;
}

/**
 * Tells from which carried logs retention may have to remove records, without reading them. The
 * search for a log's first record would read up to 1 MiB of other logs.
 */
export class DueLogs {
  readonly #with: DueLogsComponents;
  /** The first entry that a log needed at the last refresh. */
  #first: { readonly index: Index; readonly appendTime: number } = { index: 0, appendTime: 0 };

  constructor(components: DueLogsComponents) {
    this.#with = components;
  }

  /** Call this before a check of all logs. Reads one entry at most. */
  async refresh(): Promise<void> {
    const { groupLog, carried } = this.#with;
    const index = carried.firstNeeded;
    if (index === this.#first.index || !Number.isFinite(index)) return;
    // The time of an earlier entry is a lower bound too.
    this.#first = await groupLog.positionAt(index).catch(() => this.#first);
  }

  /** False if the policy surely keeps all records. */
  mayBeDue(log: CarriedLogState, { ageMsMax, bytesMax }: RetentionPolicy, nowMs: number): boolean {
    const { start, applied } = log.state;
    if (log.stage !== 'open' || applied.nextOffset <= start.nextOffset) return false;
    if (bytesMax !== undefined && log.partList.bytes > bytesMax) return true;
    return ageMsMax !== undefined && this.#mayBeginBefore(log, nowMs - ageMsMax);
  }

  /** Append times never decrease, neither in a log nor in its group. */
  #mayBeginBefore(log: CarriedLogState, time: number): boolean {
    const { start } = log.state;
    if (start.appendTime >= time) return false;
    const part = log.partList.at(log.firstPart(({ end }) => end.nextOffset > start.nextOffset));
    if (part === undefined || part.base.appendTime >= time) return false;
    // A copy is newer than its records.
    if (part.isCopied) return true;
    // A part stored by an earlier release has the time of the batch before it, or 0 if it is first.
    if (this.#first.appendTime >= time) return false;
    const segment = this.#with.groupLog.segments.findLast(({ base }) => base.index < part.firstEntry);
    return (segment?.base.appendTime ?? 0) < time;
  }
}
