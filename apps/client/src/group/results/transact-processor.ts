import { Backoff, sleep } from '@commitlog/runtime';
import { CommitlogError } from '../../errors.js';
import { invalid, isFinal, namesPartitions, refusesRecords } from '../../failures.js';
import type { Codec } from '../../public/codec.js';
import type { HandlerContext } from '../../public/handler.js';
import type { LogRecord } from '../../public/record.js';
import type { TransactOutput } from '../../public/transactions.js';
import { decode, wantedOf } from '../../read/log-reading.js';
import type { StoredBatch } from '../../read/stream.js';
import type { EncodedPart } from '../../transaction/routed-parts.js';
import type { Processor } from '../processor.js';
import type { GroupWorld } from '../world.js';
import {
  type Step,
  type StepOutcome,
  type StepOutput,
  Steps,
  type StepsComponents,
  type StepsWorker,
} from './steps.js';

/** What a `TransactProcessor` needs of its `LogWorker`. */
interface TransactWorker extends StepsWorker {
  readonly isLost: boolean;
  owned(): Promise<boolean>;
}

export interface TransactProcessorInit<T> {
  readonly group: string;
  readonly memberId: string;
  readonly codec: Codec<T>;
  readonly handler: (record: LogRecord<T>, context: HandlerContext) => Promise<readonly EncodedPart[]>;
}

export interface TransactProcessorComponents extends StepsComponents {
  readonly world: Pick<GroupWorld, 'random' | 'transactor'>;
  readonly onError: (error: CommitlogError) => void;
}

/**
 * Each record may go to another log with a long name. Even then, a step stays within the size and
 * the timeout of a transaction, which matters because a failed one is repeated as it is.
 */
const stepMax = { records: 400, bytes: 512 * 1024 } as const;

/**
 * Commits the results of a handler together with the cursor, one transaction for each step. The
 * coordinator checks that this member still owns the log, so a successor begins exactly after the
 * last commit.
 */
export class TransactProcessor<T> implements Processor {
  readonly #init: TransactProcessorInit<T>;
  readonly #worker: TransactWorker;
  readonly #with: TransactProcessorComponents;
  readonly #steps: Steps<EncodedPart>;

  constructor(init: TransactProcessorInit<T>, worker: TransactWorker, components: TransactProcessorComponents) {
    this.#init = init;
    this.#worker = worker;
    this.#with = components;
    const output: StepOutput<EncodedPart> = {
      stepMax,
      recordsOf: (parts) => parts.flatMap(({ records }) => records),
      write: (step) => this.#commit(step),
    };
    this.#steps = new Steps(output, worker, components);
  }

  async process(batch: StoredBatch): Promise<void> {
    const { codec, handler } = this.#init;
    for (const view of wantedOf(batch)) {
      const parts = await this.#steps.resultsOf(view, batch, { decode: () => decode(view, batch, codec), handler });
      if (parts === undefined || !(await this.#steps.add(view, batch, parts === 'dead letter' ? [] : parts))) return;
    }
  }

  idle(): Promise<void> {
    return this.#steps.idle();
  }

  settled(): Promise<void> {
    return this.#steps.idle();
  }

  sought(): void {
    this.#steps.sought();
  }

  async #commit({ handled, nextOffset }: Step<EncodedPart>): Promise<StepOutcome> {
    if (handled.length === 0) return 'written';
    const parts = handled.flatMap(({ results }) => results);
    const { world, clock, onError, giveBack, fail } = this.#with;
    const worker = this.#worker;
    const { group, memberId } = this.#init;
    const { log, logId, epoch } = worker.assigned;
    const cursor = { group, memberId, logId, epoch, nextOffset: BigInt(nextOffset) };
    const backoff = new Backoff(world.random);
    const goesOn = async (error: CommitlogError): Promise<boolean> => {
      // The member hears of a lost log with its next sync.
      if (error.code !== 'PRODUCER_FENCED') onError(error);
      if (!worker.isEnding) await sleep(backoff.nextMs(), clock);
      return !worker.isEnding && (await worker.owned());
    };
    while (await worker.owned()) {
      try {
        await world.transactor!.run(parts, { input: { cursor, goesOn } });
        return 'written';
      } catch (cause) {
        const error = cause as CommitlogError;
        if (refusesRecords(error) || namesUnknownLog(error)) return error;
        const isInDoubt = error.outcome !== 'not-applied';
        if (!isInDoubt && !isFinal(error) && (await goesOn(error))) continue;
        // After an unknown outcome, only the stored cursor tells the next owner where to begin.
        if (error.code === 'PRODUCER_FORGOTTEN') giveBack();
        const mustStop = isFinal(error) || (isInDoubt && !worker.isEnding && !worker.isLost);
        if (mustStop)
          fail(new CommitlogError(error.code, `cannot commit the results of ${log}: ${error.message}`, { cause }));
        break;
      }
    }
    return 'unfinished';
  }
}

/** Each record names its own logs, so that is its fault. Trouble with their partitions is not. */
function namesUnknownLog(error: CommitlogError): boolean {
  const { code, outcome, partition } = error;
  return code === 'LOG_NOT_FOUND' && outcome === 'not-applied' && partition === undefined && !namesPartitions(error);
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
