import { growthIn } from '@commitlog/api/client';
import {
  currentSourceOf,
  inputOffsetAfter,
  type RecordHeader,
  type RecordInput,
  type RecordView,
  type ResultSource,
  type ResultStep,
  replayGroupOf,
  resultSourceOf,
  sourceHeaderOf,
} from '@commitlog/record';
import { CommitlogError } from '../../errors.js';
import { refusesRecords } from '../../failures.js';
import type { GroupProducer } from '../world.js';
import { callOutput, type OutputCall, type OutputComponents, type OutputWorker } from './output-calls.js';

export interface GroupOutputInit {
  readonly group: string;
  /** Name of the output log. */
  readonly log: string;
  /** Its id. Default: any. */
  readonly logId?: string | undefined;
}

/**
 * `lost`: the input log was lost, and its next owner writes its own results. `key moved`: the
 * output has grown, and this partition will never have the batch. An error: the log has refused the
 * records themselves.
 */
type WriteOutcome = 'written' | 'lost' | 'key moved' | CommitlogError;

/** An append of a batch, whose outcome may be unknown. */
interface Attempt {
  readonly producerId: number;
  /** Offset of the producer's last record before it; −1 if there was none. */
  readonly before: number;
  /** The next input offset to process after the batch. Absent if it has no results. */
  readonly nextOffset: number | undefined;
}

/**
 * Writes the results for one input log to an output log, each batch exactly once.
 *
 * The group has one producer for each input log. Its next owner opens the producer first: the
 * output log refuses batches of the former owner from then on, and names the producer's last
 * record. The header of that record says up to which input offset the results are there. So the
 * saved cursor may be behind, and no batch is written twice.
 *
 * A former owner that opens the producer late does not append, because its lease has ended. The
 * present one opens the producer again.
 */
export class GroupOutput {
  readonly #init: GroupOutputInit;
  readonly #worker: OutputWorker;
  readonly #with: OutputComponents;
  #producer: GroupProducer | undefined;
  /** Offset of the producer's last record in the output log. */
  #lastOffset: number | undefined;
  /** The source header of that record. */
  #source: RecordHeader | undefined;

  constructor(init: GroupOutputInit, worker: OutputWorker, components: OutputComponents) {
    this.#init = init;
    this.#worker = worker;
    this.#with = components;
  }

  /**
   * Takes over from the former owner.
   *
   * @returns the header of the last result that counts; `undefined` if the log was lost
   */
  start(): Promise<{ readonly last?: ResultSource | undefined } | undefined> {
    return this.#untilDone('open', async () => {
      const producer = await this.#open();
      if (producer?.lastOffset === undefined) return producer === undefined ? undefined : {};
      const last = await this.#recordAt(producer.lastOffset);
      this.#source = last?.headers.findLast(isSource);
      return { last: currentSourceOf(last?.headers ?? [], this.#input) };
    });
  }

  /**
   * Appends the records as one batch, unless the output log has it already.
   *
   * @param nextOffset the next input offset to process
   */
  async write(records: readonly RecordInput[], nextOffset: number, step?: ResultStep): Promise<WriteOutcome> {
    const { logId, epoch, group } = this.#input;
    const before = this.#source;
    this.#source = sourceHeaderOf(logId, nextOffset, epoch, { group, log: this.#init.log }, step);
    const outcome = await this.#append(records, nextOffset, step);
    if (outcome !== 'written') this.#source = before;
    return outcome;
  }

  /**
   * Appends records that are part of no step. The last one repeats the header of the last result,
   * so that the next owner finds the same progress.
   */
  writeAside(records: readonly RecordInput[]): Promise<WriteOutcome> {
    return this.#append(records, undefined);
  }

  async #append(
    records: readonly RecordInput[],
    nextOffset: number | undefined,
    step?: ResultStep,
  ): Promise<WriteOutcome> {
    const last = records.at(-1)!;
    // A handler may have copied the source header of its input. Those would add up in a cycle.
    const own = last.headers?.filter((header) => !isSource(header)) ?? [];
    const headers = this.#source ? [...own, this.#source] : own;
    const batch = [...records.slice(0, -1), { ...last, headers }];
    let attempt: Attempt | undefined;
    const outcome = await this.#untilDone<WriteOutcome>('append', async () => {
      if (this.#producer === undefined) {
        const producer = await this.#open();
        if (producer === undefined) return undefined;
        // The last attempt got no answer, and the batch is there.
        if (attempt !== undefined && (await this.#hasBatch(producer, attempt))) return 'written';
      }
      attempt = { producerId: this.#producer!.id, before: this.#lastOffset ?? -1, nextOffset };
      try {
        this.#lastOffset = await this.#producer!.append(batch);
        return 'written';
      } catch (error) {
        const hasMoved = growthIn((error as Error).cause) !== undefined;
        const isRefused = !hasMoved && nextOffset !== undefined && refusesRecords(error as CommitlogError);
        // Without a step, the program has chosen this partition as its output.
        if (!isRefused && (step === undefined || !hasMoved)) throw error;
        this.close();
        return isRefused ? (error as CommitlogError) : 'key moved';
      }
    });
    return outcome ?? 'lost';
  }

  close(): void {
    this.#producer?.close();
    this.#producer = undefined;
  }

  /** The cursor that results name, so that a restore can move it. */
  get #input(): {
    readonly group: string;
    readonly logId: string;
    readonly epoch: number;
    readonly resetEpoch: number;
  } {
    const { logId, epoch, resetEpoch, replay } = this.#worker.assigned;
    const { group } = this.#init;
    if (replay === undefined) return { group, logId, epoch, resetEpoch };
    return { group: replayGroupOf(group), logId: replay.lettersId, epoch, resetEpoch };
  }

  /** @returns `undefined` if the log was lost */
  async #open(): Promise<GroupProducer | undefined> {
    const { group, log, logId } = this.#init;
    const worker = this.#worker;
    const { logId: inputId, epoch } = worker.assigned;
    const producer = await this.#with.world.openProducer(log, { group, inputId, epoch }, logId);
    this.#producer = producer;
    // If the lease has ended meanwhile, this call may have fenced the next owner.
    if (!(await worker.owned())) return undefined;
    this.#lastOffset = producer.lastOffset;
    return producer;
  }

  /** Whether an attempt has appended its batch, according to the producer that was opened since. */
  async #hasBatch({ id, lastOffset }: GroupProducer, { producerId, before, nextOffset }: Attempt): Promise<boolean> {
    if (lastOffset === undefined) return false;
    // With another id, another log may have the name now. Its offsets prove nothing.
    const last = id === producerId ? undefined : await this.#recordAt(lastOffset);
    if (last === undefined) return lastOffset > before;
    return inputOffsetAfter(last.headers, this.#input) === nextOffset;
  }

  /** A producer cannot be used after a failure, so the next attempt opens it again. */
  #untilDone<R>(kind: OutputCall, call: () => Promise<R | undefined>): Promise<R | undefined> {
    return callOutput({ log: this.#init.log, kind }, this.#worker, this.#with, () =>
      call().catch((error: unknown) => {
        this.close();
        throw error;
      }),
    );
  }

  /** @returns `undefined` if retention has removed the record */
  async #recordAt(offset: number): Promise<Pick<RecordView, 'headers'> | undefined> {
    try {
      return await this.#with.world.get(this.#init.log, offset, this.#init.logId);
    } catch (error) {
      const { code, message } = error as CommitlogError;
      if (code === 'OFFSET_OUT_OF_RANGE') return undefined;
      if (code !== 'PERMISSION_DENIED') throw error;
      const reason = 'transform also needs the permission consume for this log, to continue after its last result';
      throw new CommitlogError(code, `${message}: ${reason}`, { cause: error });
    }
  }
}

function isSource(header: RecordHeader): boolean {
  return resultSourceOf([header]) !== undefined;
}
