/**
 * `transform` and `transact` write the results of consecutive records together, as a step. While
 * one step is written, the next collects results. If a step is refused because of its content, its
 * halves are written one after the other, until the record at fault is alone. That counts as a
 * failed attempt. The handler has had later records meanwhile, so the next attempt begins with a
 * handover: the next owner runs the handler from that record on, and skips the written results.
 */
import type { RecordInput, RecordView } from '@commitlog/record';
import type { Clock } from '@commitlog/runtime';
import { areNearInTime, sizeOf } from '../../append/batch-records.js';
import { CommitlogError } from '../../errors.js';
import type { FailedRecord } from '../../public/consumer.js';
import type { LogRecord } from '../../public/record.js';
import type { StoredBatch } from '../../read/stream.js';
import { Changes } from '../../waiting/changes.js';
import type { Attempts, PlacedRecord } from '../dead-letters/attempts.js';
import { type CallingWorker, type RecordHandler, recordAttemptOf, untilFinished } from '../record-attempt.js';
import type { HandledRange } from './step-history.js';

/** An input record, and what its handler has returned. */
export interface Handled<R> extends PlacedRecord {
  readonly results: readonly R[];
}

export interface Step<R> extends HandledRange {
  /** The records that have results. */
  readonly handled: readonly Handled<R>[];
}

/**
 * `unfinished`: the log was lost or given up, or the consumer must stop. An error: the results
 * themselves were refused.
 */
export type StepOutcome = 'written' | 'unfinished' | CommitlogError;

/** Where the steps go. */
export interface StepOutput<R> {
  /** Limits for a step with the results of several records. */
  readonly stepMax: { readonly records: number; readonly bytes: number };
  recordsOf(results: readonly R[]): readonly RecordInput[];
  /** Never rejects. */
  write(step: Step<R>): Promise<StepOutcome>;
  /** A record has become a dead letter, because these results were refused. */
  gaveUp?(refused: Handled<R>): void;
}

/** What the steps need of their `LogWorker`. */
export interface StepsWorker extends CallingWorker {
  readonly unfinishedSeek: object | undefined;
  processed(offset: number): void;
  waitWhile(leftMs: () => number): Promise<void>;
}

export interface StepsComponents {
  readonly attempts: Attempts;
  readonly clock: Clock;
  /** Stops the consumer. */
  readonly fail: (error: CommitlogError) => void;
  /** Releases the log, so that the group assigns it again. */
  readonly giveBack: () => void;
}

/** A step that still collects results. */
interface OpenStep<R> extends Step<R> {
  readonly handled: Handled<R>[];
  nextOffset: number;
  gapOffset?: number;
  firstRecord: RecordInput | undefined;
  records: number;
  bytes: number;
  inputBytes: number;
}

/** A step keeps its input for dead letters, which may be far larger than the results. */
const inputBytesMax = 16 * 1024 * 1024;

/** Runs the handler for the records of one log, and writes their results in order. */
export class Steps<R> {
  /** The input offset after the last step that has begun. */
  begunOffset = 0;
  readonly #output: StepOutput<R>;
  readonly #worker: StepsWorker;
  readonly #with: StepsComponents;
  readonly #changes = new Changes();
  #next: OpenStep<R> | undefined;
  #isWriting = false;
  /** The record whose next attempt is left to the next owner. */
  #givenBackOffset: number | undefined;
  /** Set when a step was given up, so that no later one may move the cursor. */
  #end: 'final' | 'until a seek' | undefined;

  constructor(output: StepOutput<R>, worker: StepsWorker, components: StepsComponents) {
    this.#output = output;
    this.#worker = worker;
    this.#with = components;
  }

  get isOver(): boolean {
    return this.#end !== undefined;
  }

  /** @returns `undefined` if the record is still to be processed */
  async resultsOf<T>(
    view: RecordView,
    batch: StoredBatch,
    handler: Omit<RecordHandler<LogRecord<T>, readonly R[]>, 'onResult'>,
  ): Promise<readonly R[] | 'dead letter' | undefined> {
    const worker = this.#worker;
    let results: readonly R[] | undefined;
    const onResult = (returned: readonly R[]): void => {
      results = returned;
    };
    const finish = untilFinished(recordAttemptOf({ ...handler, onResult }, worker, this.#with.attempts), worker);
    while (!worker.isOpen) if (!(await worker.opened())) return undefined;
    const outcome = await finish(view, batch);
    if (outcome === 'unfinished') return undefined;
    return outcome === 'handled' ? (results ?? []) : outcome;
  }

  /** @returns false if the results cannot be written */
  async add(view: RecordView, { timeMs }: StoredBatch, results: readonly R[]): Promise<boolean> {
    const { offset } = view;
    const { stepMax } = this.#output;
    const records = this.#output.recordsOf(results);
    const bytes = records.reduce((sum, record) => sum + sizeOf(record), 0);
    const fitsInto = (step: OpenStep<R>): boolean =>
      step.records + records.length <= stepMax.records &&
      step.bytes + bytes <= stepMax.bytes &&
      step.inputBytes < inputBytesMax &&
      areNearInTime(step.firstRecord, records);
    while (!this.isOver && this.#next !== undefined && !fitsInto(this.#next)) await this.#changes.next();
    if (this.isOver) return false;
    this.#next ??= emptyStepAt(offset);
    const step = this.#next;
    if (results.length > 0) step.handled.push({ view, place: { timeMs }, results });
    step.firstRecord ??= records[0];
    step.records += records.length;
    step.bytes += bytes;
    if (step.records > 0) step.inputBytes += view.value.length;
    if (offset > step.nextOffset) step.gapOffset ??= step.nextOffset;
    step.nextOffset = offset + 1;
    if (!this.#isWriting) void this.#writeAll();
    // If its results are refused again, the handler would get the later records once more.
    if (this.#worker.retries.get(offset)?.attempts) await this.idle();
    return !this.isOver;
  }

  async idle(): Promise<void> {
    while (this.#isWriting) await this.#changes.next();
    // Progress has room for the attempts of only one record.
    if (this.#givenBackOffset !== undefined) this.#worker.retries.deleteAfter(this.#givenBackOffset);
  }

  sought(): void {
    if (this.#end === 'until a seek') this.#end = undefined;
  }

  /** Never rejects. */
  async #writeAll(): Promise<void> {
    this.#isWriting = true;
    while (this.#next !== undefined && !this.isOver) {
      const step = this.#next;
      this.#next = undefined;
      this.#changes.notify();
      this.begunOffset = step.nextOffset;
      await this.#write(step);
    }
    this.#next = undefined;
    this.#isWriting = false;
    this.#changes.notify();
  }

  async #write(step: Step<R>): Promise<void> {
    const { handled, nextOffset } = step;
    const outcome = handled.length === 1 ? await this.#writeAlone(step) : await this.#output.write(step);
    if (outcome === 'written') this.#worker.processed(nextOffset);
    else if (outcome === 'unfinished') this.#end ??= 'final';
    else for (const half of halvesOf(step)) if (!this.isOver) await this.#write(half);
  }

  /** Repeats the step of one record until it is written, or until that is a dead letter. */
  async #writeAlone(step: Step<R>): Promise<'written' | 'unfinished'> {
    const worker = this.#worker;
    const [handled] = step.handled as [Handled<R>];
    const { offset } = handled.view;
    const { log } = worker.assigned;
    for (;;) {
      const cause = await this.#output.write(step);
      if (typeof cause === 'string') return cause;
      const origin = worker.originOf(offset);
      const message = `the results for offset ${origin} of ${log} were refused: ${cause.message}`;
      const error = new CommitlogError(cause.code, message, { offset: origin, cause });
      const last = this.#with.attempts.failed(worker, { ...handled, error, signal: worker.contexts.signal });
      if (last !== undefined && !this.#with.attempts.writesDeadLetters) this.#with.fail(error);
      if (last !== undefined) return await this.#giveUp(handled, last);
      worker.processed(offset);
      await worker.waitWhile(() => worker.retries.waitMs(offset));
      if (!(await worker.mayWriteLetter()) || worker.isStopping) return this.#leave();
      const { error: skipped, attempts = 0 } = worker.notes.decisionOn(offset) ?? {};
      if (skipped !== undefined) return await this.#giveUp(handled, { log, offset, error: skipped, attempts });
      // Otherwise a handover would lose the attempts or the seek, so the same results go again.
      if (worker.saves.isStored && worker.unfinishedSeek === undefined) return this.#giveBack(offset);
    }
  }

  #giveBack(offset: number): 'unfinished' {
    this.#givenBackOffset = offset;
    this.#with.giveBack();
    return 'unfinished';
  }

  async #giveUp(refused: Handled<R>, last: FailedRecord): Promise<'written' | 'unfinished'> {
    if (!(await this.#with.attempts.giveUp(this.#worker, refused.view, last))) return this.#leave();
    this.#output.gaveUp?.(refused);
    return 'written';
  }

  /** The record is still to be processed. */
  #leave(): 'unfinished' {
    this.#end = 'until a seek';
    return 'unfinished';
  }
}

function emptyStepAt<R>(offset: number): OpenStep<R> {
  const sizes = { records: 0, bytes: 0, inputBytes: 0 };
  return { handled: [], firstOffset: offset, nextOffset: offset, firstRecord: undefined, ...sizes };
}

function halvesOf<R>({ handled, ...range }: Step<R>): readonly Step<R>[] {
  const middle = handled.length >> 1;
  const { offset } = handled[middle]!.view;
  return [
    { ...range, handled: handled.slice(0, middle), nextOffset: offset },
    { ...range, handled: handled.slice(middle), firstOffset: offset },
  ];
}
