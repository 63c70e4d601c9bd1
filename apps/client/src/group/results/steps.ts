/**
 * `transform` and `transact` write the results of consecutive records together, as a step. While
 * one step is written, the next collects results. If a step is refused because of its content, its
 * halves are written one after the other, until the record at fault is alone. That record becomes
 * a dead letter without a retry, because the handler has already had the later ones.
 */
import type { WaitReason } from '@commitlog/api/client';
import type { RecordInput, RecordView } from '@commitlog/record';
import type { Clock } from '@commitlog/runtime';
import { areNearInTime, sizeOf } from '../../append/batch-records.js';
import { CommitlogError } from '../../errors.js';
import type { LogRecord } from '../../public/record.js';
import type { StoredBatch } from '../../read/stream.js';
import { Changes } from '../../waiting/changes.js';
import type { Attempts } from '../dead-letters/attempts.js';
import { Outage } from '../outage.js';
import { type CallingWorker, type RecordHandler, recordAttemptOf, untilFinished } from '../record-attempt.js';
import type { HandledRange } from './step-history.js';

/** An input record, and what its handler has returned. */
export interface Handled<R> {
  readonly view: RecordView;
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
  changed(): Promise<void>;
  processed(offset: number): void;
}

export interface StepsComponents {
  readonly attempts: Attempts;
  readonly clock: Clock;
  readonly onOutage: (log: string, failures: number) => void;
  /** Stops the consumer. */
  readonly fail: (error: CommitlogError) => void;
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
  readonly #outage: Outage;
  #next: OpenStep<R> | undefined;
  #isWriting = false;
  /** Whether results were refused since the last ones that were written. */
  #isRefusing = false;
  /** Set when a step was given up, so that no later one may move the cursor. */
  #end: 'final' | 'until a seek' | undefined;

  constructor(output: StepOutput<R>, worker: StepsWorker, components: StepsComponents) {
    this.#output = output;
    this.#worker = worker;
    this.#with = components;
    this.#outage = new Outage(1, {
      clock: components.clock,
      onOngoing: (failures) => components.onOutage(worker.assigned.log, failures),
      onDue: () => worker.touch(),
    });
  }

  get isOver(): boolean {
    return this.#end !== undefined;
  }

  get obstacle(): WaitReason | undefined {
    return this.#outage.isPausing ? 'outage' : undefined;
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
      if (!this.#isRefusing) this.#endOutage();
    };
    const finish = untilFinished(recordAttemptOf({ ...handler, onResult }, worker, this.#with.attempts), worker);
    if (this.#outage.isPausing) await this.#afterPause();
    while (!worker.isOpen) if (!(await worker.opened())) return undefined;
    const outcome = await finish(view, batch);
    if (outcome === 'unfinished') return undefined;
    return outcome === 'handled' ? (results ?? []) : outcome;
  }

  /** @returns false if the results cannot be written */
  async add(view: RecordView, results: readonly R[]): Promise<boolean> {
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
    if (results.length > 0) step.handled.push({ view, results });
    step.firstRecord ??= records[0];
    step.records += records.length;
    step.bytes += bytes;
    if (step.records > 0) step.inputBytes += view.value.length;
    if (offset > step.nextOffset) step.gapOffset ??= step.nextOffset;
    step.nextOffset = offset + 1;
    if (!this.#isWriting) void this.#writeAll();
    return true;
  }

  /** A record has failed. If many do so in a row, each delays the next. */
  failed(): void {
    this.#outage.failed();
    this.#outage.started();
  }

  async idle(): Promise<void> {
    while (this.#isWriting) await this.#changes.next();
  }

  sought(): void {
    if (this.#end === 'until a seek') this.#end = undefined;
  }

  close(): void {
    this.#endOutage();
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
    const outcome = await this.#output.write(step);
    if (outcome === 'unfinished') {
      this.#end = 'final';
    } else if (outcome === 'written') {
      if (handled.length > 0) this.#endOutage();
      this.#worker.processed(nextOffset);
    } else if (handled.length > 1) {
      for (const half of halvesOf(step)) if (!this.isOver) await this.#write(half);
    } else if (await this.#giveUp(handled[0]!, outcome)) {
      this.#worker.processed(nextOffset);
    } else {
      this.#end = 'until a seek';
    }
  }

  /** @returns false if the record is still to be processed */
  async #giveUp(refused: Handled<R>, cause: CommitlogError): Promise<boolean> {
    const worker = this.#worker;
    const { attempts, fail } = this.#with;
    const { view } = refused;
    const { log } = worker.assigned;
    const offset = worker.originOf(view.offset);
    const message = `the results for offset ${offset} of ${log} were refused: ${cause.message}`;
    const error = new CommitlogError(cause.code, message, { offset, cause });
    if (!attempts.writesDeadLetters) {
      fail(error);
      return false;
    }
    this.#isRefusing = true;
    if (!(await this.#afterPause())) return false;
    this.failed();
    const count = 1 + (worker.retries.get(view.offset)?.attempts ?? 0);
    if (!(await attempts.giveUp(worker, view, { log, offset: view.offset, error, attempts: count }))) return false;
    this.#output.gaveUp?.(refused);
    return true;
  }

  #endOutage(): void {
    const { isPausing } = this.#outage;
    this.#isRefusing = false;
    this.#outage.end();
    if (isPausing) this.#worker.touch();
  }

  /** @returns false if the worker stops during the pause */
  async #afterPause(): Promise<boolean> {
    while (this.#outage.isPausing && !this.#worker.isStopping) await this.#worker.changed();
    return !this.#outage.isPausing;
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
