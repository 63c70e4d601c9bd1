import { Buffer } from 'node:buffer';
import { inspect } from 'node:util';
import { isTombstone, type RecordInput, type RecordView } from '@commitlog/record';
import { requireRecordFields, sizeOf } from '../../append/batch-records.js';
import { CommitlogError } from '../../errors.js';
import type { Codec } from '../../public/codec.js';
import type { HandlerContext, OutputRecord, TransformOutput } from '../../public/handler.js';
import { encodeRecord, type LogRecord, type Tombstone, tombstoneOf } from '../../public/record.js';
import { decode, wantedOf } from '../../read/log-reading.js';
import type { StoredBatch } from '../../read/stream.js';
import { isThenable } from '../../waiting/thenable.js';
import type { Processor, ResultHooks } from '../processor.js';
import type { StepWriter } from './step-writer.js';
import {
  type Handled,
  type Step,
  type StepOutcome,
  type StepOutput,
  Steps,
  type StepsComponents,
  type StepsWorker,
} from './steps.js';
import type { Result } from './written-results.js';

export interface TransformProcessorInit<T, U> {
  readonly codec: Codec<T>;
  readonly outputCodec: Codec<U>;
  readonly handler: (record: LogRecord<T>, context: HandlerContext) => TransformOutput<U> | Promise<TransformOutput<U>>;
}

export interface TransformProcessorComponents extends StepsComponents {
  readonly output: StepWriter;
}

/** The records of a step must fit into one batch. */
const stepMax = { records: Number.POSITIVE_INFINITY, bytes: 900 * 1024 } as const;

/** Writes the results of a handler to another log. */
export class TransformProcessor<T, U> implements Processor, ResultHooks {
  readonly results: ResultHooks = this;
  readonly #init: TransformProcessorInit<T, U>;
  readonly #worker: StepsWorker;
  readonly #with: TransformProcessorComponents;
  readonly #steps: Steps<RecordInput>;
  /** Input offset up to which the output log had the results at the start. */
  #doneOffset: number | undefined;
  /** The offset of the next record, unless it was removed. */
  #expectedOffset: number;

  constructor(init: TransformProcessorInit<T, U>, worker: StepsWorker, components: TransformProcessorComponents) {
    this.#init = init;
    this.#worker = worker;
    this.#with = components;
    this.#expectedOffset = Number(worker.assigned.cursor - worker.assigned.skipped);
    const output: StepOutput<RecordInput> = {
      stepMax,
      recordsOf: (results) => results,
      write: (step) => this.#write(step),
      gaveUp: (refused) => components.output.refused(resultsOf(refused)),
    };
    this.#steps = new Steps(output, worker, components);
  }

  get begunOffset(): number {
    return this.#steps.begunOffset;
  }

  async process(batch: StoredBatch): Promise<void> {
    const doneOffset = this.#doneOffset ?? (await this.#start(batch.firstOffset));
    if (doneOffset === undefined) return;
    this.#worker.processed(doneOffset);
    const { codec, handler } = this.#init;
    for (const view of wantedOf(batch)) {
      if (view.offset < doneOffset) continue;
      this.#reached(view.offset);
      const records = await this.#steps.resultsOf<T>(view, batch, {
        decode: () => decode(view, batch, codec),
        handler: async (record, context) => {
          const output = handler(record, context);
          // During an `await`, the handler may run for another log, and reuse its buffers.
          return this.#encoded(isThenable(output) ? await output : output, view, record.value);
        },
      });
      if (records === undefined) return;
      if (!(await (records === 'dead letter' ? this.#skip(view.offset) : this.#steps.add(view, batch, records))))
        return;
    }
  }

  async passedGap(): Promise<void> {
    const { cursor } = this.#worker;
    if (!this.#wasInterrupted || cursor <= this.#expectedOffset) return;
    if ((this.#doneOffset ?? (await this.#start(cursor))) === undefined) return;
    this.#with.output.missed({ firstOffset: this.#expectedOffset, nextOffset: cursor });
    this.#expectedOffset = cursor;
    this.#with.output.warnOfMissing();
  }

  owesWarning(offset: number): boolean {
    if (!this.#wasInterrupted || this.#worker.assigned.replay !== undefined) return false;
    if (this.#doneOffset === undefined) return offset > this.#expectedOffset;
    return this.#with.output.owesWarning({ firstOffset: this.#expectedOffset, nextOffset: offset });
  }

  idle(): Promise<void> {
    return this.#steps.idle();
  }

  sought(): void {
    this.#steps.sought();
  }

  gaveUp(offset: number): void {
    this.#reached(offset);
    this.#with.output.gaveUp(offset);
  }

  async settled(): Promise<void> {
    await this.idle();
    this.#with.output.close();
    // A release needs the history, to keep the cursor before a gap that was not named.
    if (this.#doneOffset !== undefined && !this.#worker.isEnding) this.#sought();
    // The step of a former owner may still be incomplete.
    this.#steps.begunOffset = Math.max(this.begunOffset, this.#with.output.formerEndOffset);
  }

  get #wasInterrupted(): boolean {
    const { losses, isUnfinished, restoredResults } = this.#worker.assigned;
    return Boolean(losses || isUnfinished || restoredResults);
  }

  /** Opens the output. @returns the first offset without results, if the work goes on */
  async #start(firstOffset: number): Promise<number | undefined> {
    const worker = this.#worker;
    const doneOffset = await this.#with.output.start();
    // A seek during the wait counts as one before the first batch: the cursor has not moved yet.
    const isSeeking = worker.isStopping && !worker.isEnding;
    if (doneOffset === undefined || isSeeking) return undefined;
    this.#doneOffset = doneOffset;
    // Only a seek back leads below the first cursor.
    if (firstOffset < Number(worker.assigned.cursor)) this.#sought();
    return this.#doneOffset;
  }

  #reached(offset: number): void {
    if (offset > this.#expectedOffset)
      this.#with.output.missed({ firstOffset: this.#expectedOffset, nextOffset: offset });
    this.#expectedOffset = offset + 1;
  }

  /** After a seek, results are written again. */
  #sought(): void {
    this.#doneOffset = 0;
    this.#with.output.forgetHistory();
  }

  /** A dead letter is part of no step, so that it is not handled again with an interrupted one. */
  async #skip(offset: number): Promise<boolean> {
    await this.idle();
    this.#with.output.gaveUp(offset);
    if (!this.#steps.isOver) this.#worker.processed(offset + 1);
    return !this.#steps.isOver;
  }

  #encoded(output: TransformOutput<U>, input: RecordView, inputValue: T): readonly RecordInput[] {
    if (output === undefined) return [];
    const { outputCodec } = this.#init;
    const nowMs = this.#with.clock.wallMs();
    const records = isList(output) ? output : [output];
    if (records.some((record) => record === null || record === undefined)) {
      const found = inspect(output, { depth: 0, maxArrayLength: 10, breakLength: Number.POSITIVE_INFINITY });
      const message = `result of the handler: expected { value }, a list of them, or undefined, got ${found}`;
      throw new CommitlogError('INVALID_ARGUMENT', message);
    }
    for (const record of records) requireRecordFields(record);
    return records.map((record) =>
      copyOf(
        passesDeletionOn(record, input, inputValue)
          ? tombstoneOf(record, nowMs)
          : encodeRecord(outputCodec, record, nowMs),
      ),
    );
  }

  async #write({ handled, ...range }: Step<RecordInput>): Promise<StepOutcome> {
    const results = handled.flatMap(resultsOf);
    const bytes = handled.length === 1 ? results.reduce((sum, { record }) => sum + sizeOf(record), 0) : 0;
    if (results.length === 1 || bytes <= stepMax.bytes) return await this.#with.output.write({ ...range, results });
    const message = `the ${results.length} results have ${bytes} bytes, expected at most ${stepMax.bytes}: they are written together. Return fewer or smaller records`;
    return new CommitlogError('TOO_LARGE', message);
  }
}

function resultsOf({ view: { offset }, results }: Handled<RecordInput>): readonly Result[] {
  return results.map((record) => ({ offset, record }));
}

/** Codecs read a tombstone as `null` or as empty. Returned so with its key, it is one again. */
function passesDeletionOn(result: OutputRecord<unknown> | Tombstone, input: RecordView, inputValue: unknown): boolean {
  const { key, value, tombstone } = result as Partial<OutputRecord<unknown> & Tombstone>;
  const isEmpty = value === '' || (value instanceof Uint8Array && value.length === 0);
  const isUnchanged = value === null || (isEmpty && inputValue !== null);
  if (!isUnchanged || tombstone !== undefined || !isTombstone(input)) return false;
  const bytes = typeof key === 'string' ? Buffer.from(key) : key;
  return bytes instanceof Uint8Array && input.key?.equals(bytes) === true;
}

function isList<U>(output: NonNullable<TransformOutput<U>>): output is readonly (OutputRecord<U> | Tombstone)[] {
  return Array.isArray(output);
}

/** The handler and the codec may reuse their buffers before a result is written. */
function copyOf({ value, key, headers, time }: RecordInput): RecordInput {
  return {
    value: copyOfBytes(value),
    key: copyOfBytes(key),
    headers: headers?.map((header) => ({ key: header.key, value: copyOfBytes(header.value) })),
    time,
  };
}

/** Returns other values unchanged, so that the producer refuses invalid ones. */
function copyOfBytes<B>(bytes: B): B | Uint8Array {
  return bytes instanceof Uint8Array ? Buffer.from(bytes) : bytes;
}
