import { type Log, LogError, type LogPosition } from '@commitlog/log';
import type { Index, RaftGroup } from '@commitlog/raft';
import { type Clock, sleep } from '@commitlog/runtime';
import type { CarriedLogs } from '../carried/carried-logs.js';
import type { BatchFormat } from '../entries/batch-format.js';
import type { LogState } from '../state/log-state.js';
import { copyParts } from './part-copier.js';

export interface CarrierCleanerComponents {
  /** The log of the group. */
  readonly log: Pick<Log, 'slices' | 'segments'>;
  readonly state: LogState;
  readonly carried: CarriedLogs;
  readonly group: Pick<RaftGroup, 'isLeader' | 'proposeAll' | 'read'>;
  readonly format: BatchFormat;
  readonly clock: Clock;
  /** Moves the start of the group's log. Each member begins a new segment then. */
  readonly trim: (start: LogPosition) => Promise<void>;
  /** Requests known damaged entries from other members. */
  readonly reportDamage: () => void;
}

/** Fewer segments are not worth the copies. */
const segmentsMin = 4;
/** Pause after each segment, so that copying does not slow appends down. */
const pauseMs = 50;
/** Records that were removed from a log stay on the disks for at most about this time. */
const erasedAfterMs = 86_400_000;
/** A run on request begins this long after the previous run, so that many requests share it. */
const restMsMin = 2000;

/**
 * Copies the batches that carried logs still need from the oldest segments of the group's log to
 * its end. Then retention removes these segments. This happens while more than half of the log is
 * not needed, so that each copied byte frees at least another one. And once a day, everything is
 * copied if records were removed, so that they do not stay on the disks. `erase` does that at once.
 */
export class CarrierCleaner {
  readonly #with: CarrierCleanerComponents;
  /** All members have begun a new segment after this entry. */
  #sealedAfter: Index = 0;
  /** Records that the entries up to this one have removed must leave the disks now. */
  #urgent: Index = 0;
  #isRunning = false;
  #restsUntilMs = 0;

  constructor(components: CarrierCleanerComponents) {
    this.#with = components;
  }

  /** Begins a run, unless one is in progress. */
  start(): void {
    const { clock } = this.#with;
    if (this.#isRunning) return;
    this.#isRunning = true;
    const beganMs = clock.monotonicMs();
    void this.run()
      .catch(() => {})
      .finally(() => {
        const nowMs = clock.monotonicMs();
        this.#restsUntilMs = nowMs + Math.max(restMsMin, nowMs - beganMs);
        this.#isRunning = false;
      });
  }

  /** See `ReplicatedLog.eraseRemoved`. */
  erase(through: Index): boolean {
    const { state, group, clock } = this.#with;
    if (state.start.index >= through) return true;
    this.#urgent = Math.max(this.#urgent, through);
    if (group.isLeader && clock.monotonicMs() >= this.#restsUntilMs) this.start();
    return false;
  }

  /**
   * Ends early if this member does not lead, or an entry is not committed. The next run continues.
   */
  async run(): Promise<void> {
    const { log, state, carried, group, clock } = this.#with;
    const isDue = this.#urgent > state.start.index || clock.wallMs() - state.start.appendTime >= erasedAfterMs;
    const hasOwnRecords = state.applied.nextOffset > state.start.nextOffset;
    if (isDue && !hasOwnRecords && carried.lastDropped > state.start.index && (await this.#erase())) return;
    const { segments } = log;
    const { neededBytes } = carried;
    if (segments.length < segmentsMin || neededBytes === 0) return;
    let bytes = segments.reduce((sum, segment) => sum + segment.bytes, 0);
    for (const segment of segments.slice(0, -1)) {
      if (!group.isLeader || bytes < 2 * neededBytes) return;
      if (!(await this.#tryCopy(segment.end.index))) return;
      bytes -= segment.bytes;
    }
  }

  /** Copies all batches to new segments, and removes the others. @returns whether that is done */
  async #erase(): Promise<boolean> {
    const { log, state, carried, group, trim } = this.#with;
    // A slow disk may have begun its segment before an earlier entry.
    const isSealed = log.segments.at(-1)!.base.index >= this.#sealedAfter;
    if (this.#sealedAfter <= state.start.index || !isSealed) {
      const { index } = state.applied;
      await trim(state.start);
      this.#sealedAfter = index;
    }
    // The leader's own disk may be the last one to store the trim. Then the next run continues.
    const start = log.segments.find(({ base }) => base.index >= this.#sealedAfter)?.base;
    if (start?.nextOffset !== state.start.nextOffset || !(await this.#tryCopy(start.index))) return false;
    await group.read();
    if (carried.firstNeeded <= start.index) return false;
    await trim(start);
    return true;
  }

  /** Returns false if a batch was trimmed meanwhile, or is damaged on this disk. */
  async #tryCopy(upTo: Index): Promise<boolean> {
    try {
      return await this.#copy(upTo);
    } catch (error) {
      // Without a repair, each later run would stop at the same entry.
      if (error instanceof LogError && error.damage !== undefined) this.#with.reportDamage();
      return false;
    }
  }

  /** Copies the parts of all logs that begin in the entries up to `upTo`. */
  async #copy(upTo: Index): Promise<boolean> {
    const { log, carried, clock } = this.#with;
    for (const { end } of log.segments) {
      if (carried.firstNeeded > upTo) break;
      const through = Math.min(end.index, upTo);
      await copyParts(
        Array.from(carried, ([, each]) => ({ log: each, parts: each.partList.beginningThrough(through) })),
        this.#with,
      );
      await sleep(pauseMs, clock);
    }
    return true;
  }
}
