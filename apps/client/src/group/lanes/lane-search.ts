import type { groupsV1 } from '@commitlog/api/client';
import { aloneMax, type CrashRecovery } from '../dead-letters/crash-recovery.js';
import type { ProgressSaves } from '../progress/progress-saves.js';
import type { Retries } from '../progress/retries.js';
import type { AttemptOutcome } from '../record-attempt.js';
import type { Lane } from './lane.js';
import type { Lanes } from './lanes.js';

/** What the search needs of its `LogWorker`. */
export interface SearchingWorker {
  readonly assigned: groupsV1.AssignedLog;
  readonly cursor: number;
  readonly endOffset: number | undefined;
  readonly isOpen: boolean;
  readonly retries: Retries;
  readonly saves: ProgressSaves;
  opened(): Promise<boolean>;
  untilIdle(msMax: number): Promise<void>;
}

/** In the last stage, a step waits this long for the handlers of the step before it. */
const stepMsMax = 3000;

/**
 * `CrashRecovery` for lanes. The record that has ended a process may be far from the cursor, so
 * this counts the records that start instead of offsets, and saves the progress after each step.
 *
 * In the last stage, only the first records run alone, and then the steps double. So another crash
 * at least halves the suspects, and a process that has no such record is soon at full speed.
 */
export class LaneSearch {
  readonly #worker: SearchingWorker;
  readonly #recovery: CrashRecovery;
  readonly #lanes: Lanes;
  /** Records that may have been running at the last save. */
  readonly #formerCount: number;
  /** The unfinished records that have started, and whether each is still suspected. */
  readonly #started = new Map<number, boolean>();
  #startedCount = 0;
  #finishedCount = 0;
  /** The value of `#startedCount` at which the next step begins. */
  #stepEndCount: number | undefined;
  #endOffset: number | undefined;
  #isBusy = false;

  constructor(runningMax: number, worker: SearchingWorker, recovery: CrashRecovery, lanes: Lanes) {
    this.#worker = worker;
    this.#recovery = recovery;
    this.#lanes = lanes;
    this.#formerCount = lanes.all.length + runningMax;
  }

  /** While the progress is being saved or a record runs alone, no other record starts. */
  get isBusy(): boolean {
    return this.#isBusy;
  }

  /** Then few records are suspected, so all lanes must get their turn among them. */
  get isNarrow(): boolean {
    return this.#worker.assigned.losses! > 1;
  }

  get isOver(): boolean {
    const { cursor, saves } = this.#worker;
    const isPending = ({ offset, state, isBlocked, isPaced }: Lane): boolean =>
      this.#suspects(offset) && (state !== 'delayed' || isBlocked || isPaced || !saves.isStored);
    return !this.#isBusy && !this.#suspects(Math.max(cursor, this.#lanes.front)) && !this.#lanes.all.some(isPending);
  }

  /** Whether the main read must wait before it delivers this record. */
  holdsBack(offset: number): boolean {
    const { all, cursor, empty } = this.#lanes;
    if (all.length === 0 || !this.#suspects(offset)) return false;
    // Without stored progress, the next owner searches from the cursor.
    if (!this.#worker.saves.isStored) return offset - cursor >= this.#recovery.stage.step;
    return this.isNarrow && [...empty].some((lane) => this.#suspects(lane.offset));
  }

  /** Saves the progress if a step is complete. @returns whether the next record must wait */
  savesFirst(onSaved: () => void): boolean {
    const { step } = this.#recovery.stage;
    if (this.#isAtFirstSuspects || this.#startedCount >= this.#suspectedCount) return false;
    this.#stepEndCount ??= this.#startedCount + (step === 1 ? aloneMax : step);
    if (this.#startedCount < this.#stepEndCount) return false;
    void this.#exclusively(async () => {
      if (step === 1) await this.#worker.untilIdle(stepMsMax);
      await this.#recovery.save();
      this.#stepEndCount = this.#startedCount + (step === 1 ? this.#finishedCount : step);
    }).then(onSaved);
    return true;
  }

  /** Makes an attempt with the first record of a lane, alone in the process if that is needed. */
  async run(lane: Lane, attempt: () => AttemptOutcome | Promise<AttemptOutcome>): Promise<AttemptOutcome> {
    const { offset } = lane;
    // A held record waits for a save before its handler, and another one must not run alone then.
    const isHeld = this.#worker.retries.get(offset)?.isHeld === true;
    if (!isHeld && !this.#suspects(offset)) return await attempt();
    if (!this.#started.has(offset)) this.#startedCount += 1;
    this.#started.set(offset, true);
    const isAlone = isHeld || this.#isAtFirstSuspects || this.#recovery.deathsAt(offset) > 0;
    const outcome = await (isAlone ? this.#exclusively(() => this.#runAlone(lane, attempt)) : attempt());
    if (outcome !== 'unfinished') {
      this.#started.delete(offset);
      this.#finishedCount += 1;
    } else if (this.#worker.saves.isStored && this.#isDelayed(offset)) {
      // If its next attempt ends the process, the next owner begins with that attempt.
      this.#started.set(offset, false);
    }
    return outcome;
  }

  /** Only finished records count, because the next owner would begin with the others again. */
  get #isAtFirstSuspects(): boolean {
    return this.#recovery.stage.step === 1 && this.#finishedCount < aloneMax;
  }

  /** Twice those of the stage, because the records start in another order than before. */
  get #suspectedCount(): number {
    return 2 * this.#recovery.stage.suspected + this.#formerCount;
  }

  /** A short `retryLater` ends while the attempt is withdrawn, and may be repeated without end. */
  #isDelayed(offset: number): boolean {
    const { retries } = this.#worker;
    return retries.waitMs(offset) > 0 || retries.get(offset)?.isPostponed === true;
  }

  async #runAlone(lane: Lane, attempt: () => AttemptOutcome | Promise<AttemptOutcome>): Promise<AttemptOutcome> {
    const [worker, recovery] = [this.#worker, this.#recovery];
    const record = lane.records.peek()!;
    const { view } = record;
    if (recovery.hold(record)) return 'unfinished';
    if (recovery.isFatal(record)) return (await recovery.giveUp(view)) ? 'dead letter' : 'unfinished';
    return await recovery.runAlone(view.offset, async () => {
      while (!worker.isOpen) if (!(await worker.opened())) return 'unfinished';
      return await attempt();
    });
  }

  async #exclusively<T>(work: () => Promise<T>): Promise<T> {
    this.#isBusy = true;
    const result = await work();
    this.#isBusy = false;
    return result;
  }

  #suspects(offset: number): boolean {
    this.#endOffset ??= this.#worker.endOffset;
    if (offset >= (this.#endOffset ?? Number.POSITIVE_INFINITY)) return false;
    if (this.#startedCount === 0) return true;
    return this.#started.get(offset) ?? this.#startedCount < this.#suspectedCount;
  }
}
