import type { groupsV1 } from '@commitlog/api/client';
import type { RecordView } from '@commitlog/record';
import type { Timer } from '@commitlog/runtime';
import type { FailedRecord } from '../../public/consumer.js';
import { wantedOf } from '../../read/log-reading.js';
import type { StoredBatch } from '../../read/stream.js';
import type { GatedLog, HandlerGate } from '../handlers/handler-gate.js';
import type { LogWork } from '../membership/member.js';
import type { Processor } from '../processor.js';
import type { GroupWorld } from '../world.js';
import type { Attempts, AttemptsWorker, PlacedRecord } from './attempts.js';
import { failureByDeaths, hold } from './held-records.js';

/** What the search needs of its `LogWorker`. */
interface RecoveringWorker extends AttemptsWorker, GatedLog {
  readonly heldBack: LogWork['heldBack'];
  readonly isPaused: boolean;
  readonly lag: number | undefined;
  changed(): Promise<void>;
  opened(): Promise<boolean>;
  processed(offset: number): void;
  waitWhile(leftMs: () => number): Promise<void>;
}

/** How many records are suspected of ending a process, and after how many their owner saves. */
interface Stage {
  readonly suspected: number;
  readonly step: number;
}

export interface CrashRecoveryComponents {
  readonly world: Pick<GroupWorld, 'clock' | 'random'>;
  readonly gate: HandlerGate;
  readonly attempts: Attempts;
  /** Sends the next call to the cluster without delay. */
  readonly syncSoon: () => void;
}

/**
 * After one, two, and more lost owners: how many records are suspected, and after how many the
 * cursor is saved. Each stage searches one step of the stage before.
 */
const stages = [
  { suspected: 262_144, step: 2048 },
  { suspected: 2048, step: 16 },
  { suspected: 16, step: 1 },
] as const;
/** Number of records that run alone in the last stage, because each stops the whole process. */
export const aloneMax = 4;
/** Number of further suspected records for a loop that acknowledges only some records. */
const unacknowledgedMax = 2048;
/**
 * For each lost owner, how long other logs wait for a record that runs alone, in ms. It adds up, so
 * that a record is also found if it takes long to end the process.
 */
const patienceMsPerLoss = 5000;
/** How long other logs wait until the end of an attempt is stored, in ms. Longer than a call. */
const withdrawalMsMax = 5000;
/** Maximum random delay before an attempt, in ms. Other logs get their turn, in varying order. */
const turnMsMax = 20;

/**
 * Processes a log whose last owners were lost, and finds the record that has ended their processes,
 * if there is one. With each loss, the cursor is saved in smaller steps. At last the first records
 * run alone in the process, after the cluster has stored their attempt. Only a death in such an
 * attempt counts against a record.
 */
export class CrashRecovery {
  readonly #worker: RecoveringWorker;
  readonly #with: CrashRecoveryComponents;
  readonly #losses: number;
  /** Known with the first record. `endOffset` is the end of the log at that time. */
  #search: { readonly step: number; readonly untilOffset: number; readonly endOffset: number } | undefined;
  #stage: Stage | undefined;
  #stepEndOffset: number | undefined;
  /** Offset after the last record that was given to the processor alone. */
  #givenOffset = 0;
  /** Number of those records that the cursor has passed at once. */
  #finishedCount = 0;
  /** The record that the processor has alone, also between its attempts. */
  #suspect: number | undefined;
  #attempt: { readonly offset: number; readonly untilMs: number } | undefined;
  #withdrawal: Timer | undefined;
  #sequence = 0;
  #sentSequence = 0;
  #savedSequence = 0;
  #isOver = false;

  constructor(worker: RecoveringWorker, components: CrashRecoveryComponents) {
    this.#worker = worker;
    this.#with = components;
    this.#losses = worker.assigned.losses ?? 0;
  }

  /** Chosen at the first use. In a short backlog, the last stage comes sooner. */
  get stage(): Stage {
    const isNarrow = this.#losses > 2 || (this.#worker.lag ?? Number.POSITIVE_INFINITY) <= stages[2].suspected;
    this.#stage ??= this.#losses === 1 ? stages[0] : stages[isNarrow ? 2 : 1];
    return this.#stage;
  }

  /** Whether the cluster may have an attempt, which counts only while the member has the log. */
  get isAlone(): boolean {
    return this.#attempt !== undefined || this.#withdrawal !== undefined;
  }

  /** Number of processes that have died while this record ran alone. */
  deathsAt(offset: number): number {
    const { deaths } = this.#worker.assigned;
    return deaths !== undefined && Number(deaths.offset) === offset ? deaths.count : 0;
  }

  /** Whether a record has ended too many processes, and may not wait for an operator either. */
  isFatal(record: PlacedRecord): boolean {
    const [worker, { attempts }] = [this.#worker, this.#with];
    if (this.deathsAt(record.view.offset) < attempts.deathsMax) return false;
    return Number.isFinite(attempts.maxFor(worker, record.view)) || attempts.patienceMsFor(worker, record) <= 0;
  }

  /**
   * Postpones a record that has ended too many processes, and must not be skipped. Its attempts
   * then equal its deaths, which lets it run after `group retry`.
   *
   * @returns whether it now waits
   */
  hold(record: PlacedRecord): boolean {
    const worker = this.#worker;
    const { attempts } = this.#with;
    const failed = this.#failureAt(record.view.offset);
    const wasHeld = worker.retries.get(failed.offset)?.attempts === failed.attempts;
    if (failed.attempts < attempts.deathsMax || wasHeld || this.isFatal(record)) return false;
    hold(record, failed.attempts, worker, attempts);
    worker.status.failed(failed, { retryOffset: failed.offset });
    attempts.reportFailing(worker, failed);
    return true;
  }

  #failureAt(offset: number): FailedRecord {
    return failureByDeaths(this.#worker.assigned.log, offset, this.deathsAt(offset));
  }

  /** As `Attempts.giveUp`, for a record that {@link isFatal}. */
  async giveUp(view: RecordView): Promise<boolean> {
    const { attempts } = this.#with;
    // Without dead letters the consumer stops. A corrected program must get the record again.
    if (!attempts.writesDeadLetters) this.#isOver = true;
    return await attempts.giveUp(this.#worker, view, this.#failureAt(view.offset));
  }

  /** Runs the handler of a suspected record while no other handler of the process runs. */
  async runAlone<T>(offset: number, run: () => Promise<T>): Promise<T> {
    const worker = this.#worker;
    this.#suspect = offset;
    await this.isolate();
    const result = await run();
    this.#suspect = undefined;
    this.withdraw();
    // The gate does not stop the next record of this log.
    while (this.#withdrawal !== undefined && !worker.isEnding) await worker.changed();
    return result;
  }

  /** Gives a batch to the processor, in steps while its records are suspected. */
  async process(batch: StoredBatch, processor: Processor): Promise<void> {
    let { firstOffset } = batch;
    // `transform` moves the cursor past the results of former owners. The search begins there.
    if (!this.#isOver && this.#search === undefined) await processor.process({ ...batch, nextOffset: firstOffset });
    for (const view of this.#isOver ? [] : wantedOf(batch)) {
      if (view.offset < Math.max(firstOffset, this.#worker.cursor)) continue;
      const step = this.#stepAt(view.offset);
      if (step === undefined || this.#worker.isStopping) break;
      const nextOffset = step === 1 ? view.offset + 1 : await this.#stepEnd(view.offset, step, processor);
      const part = { ...batch, firstOffset, nextOffset: Math.min(nextOffset, batch.nextOffset) };
      await (step === 1 ? this.#processSingle(view, part, processor) : processor.process(part));
      firstOffset = part.nextOffset;
    }
    if (firstOffset < batch.nextOffset && !this.#worker.isStopping) await processor.process({ ...batch, firstOffset });
  }

  /** Prepares an attempt of a suspected record: waits until it is alone, and stores the attempt. */
  async isolate(): Promise<void> {
    const offset = this.#suspect;
    // After a timeout, the attempt is still stored.
    if (offset === undefined || this.#attempt !== undefined) return;
    const worker = this.#worker;
    const { gate, world } = this.#with;
    do {
      if (!(await worker.opened())) return;
      await worker.pause(1 + (world.random.uint32() % turnMsMax));
    } while (!gate.hold(worker));
    const patienceMs = this.#losses * patienceMsPerLoss;
    while (Number.isFinite(gate.busySinceMs) || worker.isStopping) {
      // Another handler may never end. The record then runs without a stored attempt.
      if (worker.isStopping || world.clock.monotonicMs() - gate.busySinceMs > patienceMs) {
        gate.release(worker);
        return;
      }
      await worker.changed();
    }
    this.#attempt = { offset, untilMs: world.clock.monotonicMs() + patienceMs };
    await this.save();
  }

  /** Ends the stored attempt. Other handlers start when the cluster knows it. */
  withdraw(): void {
    if (this.#attempt === undefined) return;
    this.#attempt = undefined;
    this.#withdrawal = this.#with.world.clock.after(withdrawalMsMax, () => this.release());
    this.#sequence += 1;
    // After the promises of this turn, so that the call has the new cursor, too.
    this.#with.world.clock.after(0, this.#with.syncSoon);
  }

  /** Lets other handlers start at once. */
  release(): void {
    this.#attempt = undefined;
    this.#withdrawal?.cancel();
    this.#withdrawal = undefined;
    this.#with.gate.release(this.#worker);
    this.#worker.touch();
  }

  /** The state for the next call to the cluster. Ends an attempt that holds up others too long. */
  report(processor: Processor): groupsV1.Recovery {
    const { gate, world } = this.#with;
    const { cursor, heldBack, lag, isPaused, busySinceMs } = this.#worker;
    const isOverdue = gate.isWanted && world.clock.monotonicMs() > (this.#attempt?.untilMs ?? 0);
    if (isOverdue || (isPaused && busySinceMs === undefined)) this.withdraw();
    const isPast = this.#search === undefined ? lag === 0 : cursor >= this.#search.untilOffset;
    this.#isOver ||= (processor.lanes?.endSearch() ?? isPast) && heldBack === undefined;
    this.#sentSequence = this.#sequence;
    const aloneOffset = this.#attempt && BigInt(this.#attempt.offset);
    return { sequence: this.#sequence, aloneOffset, isOver: this.#isOver };
  }

  /** The cluster has stored the last report. */
  saved(): void {
    this.#savedSequence = this.#sentSequence;
    if (this.#withdrawal !== undefined && this.#savedSequence === this.#sequence) this.release();
  }

  /** The size of the steps at an offset; `undefined` if the record is not suspected. */
  #stepAt(offset: number): number | undefined {
    const { cursor, lag = Number.POSITIVE_INFINITY } = this.#worker;
    if (this.#search === undefined) {
      const { suspected, step } = this.stage;
      const endOffset = cursor + lag;
      this.#search = { step, endOffset, untilOffset: Math.min(offset + suspected, endOffset) };
    }
    const { step, untilOffset, endOffset } = this.#search;
    return cursor < untilOffset && offset < Math.min(untilOffset + unacknowledgedMax, endOffset) ? step : undefined;
  }

  /** The end of the step with this offset. Saves the cursor before a new step begins. */
  async #stepEnd(offset: number, step: number, processor: Processor): Promise<number> {
    this.#stepEndOffset ??= offset + step;
    if (offset >= this.#stepEndOffset) {
      await processor.idle?.();
      await this.save();
      this.#stepEndOffset = offset + step;
    }
    return this.#stepEndOffset;
  }

  async #processSingle(view: RecordView, part: StoredBatch, processor: Processor): Promise<void> {
    const worker = this.#worker;
    // An empty part waits until the processor can start a handler, as when a loop is busy.
    // A death during that wait must not count against the record.
    await processor.process({ ...part, nextOffset: part.firstOffset });
    if (this.hold({ view, place: part })) await worker.waitWhile(() => worker.retries.waitMs(view.offset));
    if (worker.isStopping) return;
    if (this.isFatal({ view, place: part })) {
      const isGivenUp = await this.giveUp(view);
      if (isGivenUp) processor.results?.gaveUp(view.offset);
      // A loop may not have acknowledged the records before it.
      if (isGivenUp && worker.cursor >= this.#givenOffset) worker.processed(part.nextOffset);
      return;
    }
    this.#givenOffset = part.nextOffset;
    const run = async (): Promise<void> => {
      await processor.process(part);
      await processor.idle?.();
    };
    // If a later record ends the process, the saved cursor makes it the next owner's first.
    const isAlone = this.#finishedCount < aloneMax || this.deathsAt(view.offset) > 0;
    await (isAlone ? this.runAlone(view.offset, run) : this.save().then(run));
    if (worker.cursor >= part.nextOffset) this.#finishedCount += 1;
  }

  /** Resolves when the cluster has the cursor and the attempt, or when no handler may start. */
  async save(): Promise<void> {
    this.#sequence += 1;
    this.#with.syncSoon();
    while (this.#savedSequence < this.#sequence && !this.#worker.isStopping) await this.#worker.changed();
  }
}
