import type { RecordView } from '@commitlog/record';
import { Backoff, sleep } from '@commitlog/runtime';
import { areNearInTime, sizeOf } from '../append/batch-records.js';
import { CommitlogError } from '../errors.js';
import { invalid, isFinal } from '../failures.js';
import type { Codec } from '../public/codec.js';
import type { HandlerContext } from '../public/handler.js';
import type { LogRecord } from '../public/record.js';
import type { TransactOutput } from '../public/transactions.js';
import { decode, wantedOf } from '../read/log-reading.js';
import type { StoredBatch } from '../read/stream.js';
import type { EncodedPart } from '../transaction/routed-parts.js';
import { Changes } from '../waiting/changes.js';
import type { Attempts } from './attempts.js';
import type { LogWorker } from './log-worker.js';
import type { Processor } from './processor.js';
import { type RecordHandler, recordAttemptOf, untilFinished } from './record-attempt.js';
import type { GroupWorld } from './world.js';

export interface TransactProcessorInit<T> {
  readonly group: string;
  readonly memberId: string;
  readonly codec: Codec<T>;
  readonly handler: (record: LogRecord<T>, context: HandlerContext) => Promise<readonly EncodedPart[]>;
}

export interface TransactProcessorComponents {
  readonly attempts: Attempts;
  readonly world: Pick<GroupWorld, 'clock' | 'random' | 'transactor'>;
  readonly onError: (error: CommitlogError) => void;
  /** Stops the consumer. */
  readonly fail: (error: CommitlogError) => void;
}

/** The results of consecutive records, which share a transaction. */
interface Step {
  readonly parts: EncodedPart[];
  records: number;
  bytes: number;
  /** The next input offset to process. */
  nextOffset: number;
}

/**
 * Each record may go to another log with a long name. Even then, a step stays within the size and
 * the timeout of a transaction, which matters because a failed one is repeated as it is.
 */
const stepMax = { records: 400, bytes: 512 * 1024 } as const;

/**
 * Commits the results of a handler together with the cursor. While one transaction runs, the next
 * collects results. The coordinator checks that this member still owns the log, so a successor
 * begins exactly after the last commit.
 */
export class TransactProcessor<T> implements Processor {
  readonly #init: TransactProcessorInit<T>;
  readonly #worker: LogWorker;
  readonly #with: TransactProcessorComponents;
  readonly #changes = new Changes();
  #next: Step | undefined;
  #isCommitting = false;
  /** Whether a step was given up, so that no later one may move the cursor. */
  #isOver = false;

  constructor(init: TransactProcessorInit<T>, worker: LogWorker, components: TransactProcessorComponents) {
    this.#init = init;
    this.#worker = worker;
    this.#with = components;
  }

  async process(batch: StoredBatch): Promise<void> {
    for (const view of wantedOf(batch)) {
      const parts = await this.#resultsOf(view, batch);
      if (parts === undefined || !(await this.#add(parts, view.offset))) return;
    }
  }

  async idle(): Promise<void> {
    while (this.#isCommitting) await this.#changes.next();
  }

  settled(): Promise<void> {
    return this.idle();
  }

  /** @returns none for a dead letter; `undefined` if the record is still to be processed */
  async #resultsOf(view: RecordView, batch: StoredBatch): Promise<readonly EncodedPart[] | undefined> {
    const { codec, handler } = this.#init;
    const worker = this.#worker;
    let results: readonly EncodedPart[] = [];
    const transactor: RecordHandler<LogRecord<T>, readonly EncodedPart[]> = {
      decode: () => decode(view, batch, codec),
      handler,
      onResult: (encoded) => {
        results = encoded;
      },
    };
    const finish = untilFinished(recordAttemptOf(transactor, worker, this.#with.attempts), worker);
    while (!worker.isOpen) if (!(await worker.opened())) return undefined;
    return (await finish(view, batch)) === 'unfinished' ? undefined : results;
  }

  /** @returns false if the results cannot be committed */
  async #add(parts: readonly EncodedPart[], offset: number): Promise<boolean> {
    const records = parts.flatMap((part) => part.records);
    const bytes = records.reduce((sum, record) => sum + sizeOf(record), 0);
    const fitsInto = (step: Step): boolean =>
      step.records + records.length <= stepMax.records &&
      step.bytes + bytes <= stepMax.bytes &&
      areNearInTime(step.parts[0]?.records[0], records);
    while (!this.#isOver && this.#next !== undefined && !fitsInto(this.#next)) await this.#changes.next();
    if (this.#isOver) return false;
    this.#next ??= { parts: [], records: 0, bytes: 0, nextOffset: offset };
    for (const part of parts) this.#next.parts.push(part);
    this.#next.records += records.length;
    this.#next.bytes += bytes;
    this.#next.nextOffset = offset + 1;
    if (!this.#isCommitting) void this.#commitAll();
    return true;
  }

  /** Never rejects. */
  async #commitAll(): Promise<void> {
    this.#isCommitting = true;
    while (this.#next !== undefined && !this.#isOver) {
      const step = this.#next;
      this.#next = undefined;
      this.#changes.notify();
      if (step.parts.length === 0 || (await this.#commit(step))) this.#worker.processed(step.nextOffset);
      else this.#isOver = true;
    }
    this.#isCommitting = false;
    this.#changes.notify();
  }

  /** @returns false if the log was lost or given up, or the consumer must stop */
  async #commit({ parts, nextOffset }: Step): Promise<boolean> {
    const { world, onError, fail } = this.#with;
    const worker = this.#worker;
    const { group, memberId } = this.#init;
    const { log, logId, epoch } = worker.assigned;
    const cursor = { group, memberId, logId, epoch, nextOffset: BigInt(nextOffset) };
    const backoff = new Backoff(world.random);
    const goesOn = async (error: CommitlogError): Promise<boolean> => {
      // The member hears of a lost log with its next sync.
      if (error.code !== 'PRODUCER_FENCED') onError(error);
      if (!worker.isEnding) await sleep(backoff.nextMs(), world.clock);
      return !worker.isEnding && (await worker.owned());
    };
    while (await worker.owned()) {
      try {
        await world.transactor!.run(parts, { input: { cursor, goesOn } });
        return true;
      } catch (cause) {
        const error = cause as CommitlogError;
        const isInDoubt = error.outcome !== 'not-applied';
        if (!isInDoubt && !isFinal(error) && (await goesOn(error))) continue;
        // After an unknown outcome, only the stored cursor tells the next owner where to begin.
        const mustStop = isFinal(error) || (isInDoubt && !worker.isEnding && !worker.isLost);
        if (mustStop)
          fail(new CommitlogError(error.code, `cannot commit the results of ${log}: ${error.message}`, { cause }));
        break;
      }
    }
    return false;
  }
}

/** Checks and copies what a handler has returned. @throws CommitlogError `INVALID_ARGUMENT` */
export function encodedResults<T>(
  output: TransactOutput<T>,
  codec: Codec<T>,
  { transactor }: Pick<GroupWorld, 'transactor'>,
): readonly EncodedPart[] {
  if (output === undefined || (Array.isArray(output) && output.length === 0)) return [];
  const parts = transactor!.encode(output, codec);
  if (parts.every(({ expectedOffset }) => expectedOffset === undefined))
    return parts.filter(({ records }) => records.length > 0);
  throw invalid('expectedOffset: expected none, because the results of several records share a transaction');
}
