import { batchBytesMaxLargest, encodeBatch, type RecordInput } from '@commitlog/record';
import type { OpenedProducer, WritableLog } from './logs.js';

/** One epoch of a named producer. After a failed append, open another one. */
export class Producer {
  /** The last record of the earlier epochs, if the log knows of one. */
  readonly lastOffset: number | undefined;
  readonly #log: WritableLog;
  readonly #opened: OpenedProducer;
  #sequence = 0;

  static async open(name: string, log: WritableLog): Promise<Producer> {
    return new Producer(await log.openProducer(name), log);
  }

  private constructor(opened: OpenedProducer, log: WritableLog) {
    this.lastOffset = opened.lastOffset;
    this.#opened = opened;
    this.#log = log;
  }

  /** Await each call before the next. @returns the offset after the batch */
  async append(records: readonly RecordInput[]): Promise<number> {
    const { producerId, producerEpoch } = this.#opened;
    const baseSequence = this.#sequence;
    this.#sequence = (baseSequence + records.length) >>> 0;
    const batch = encodeBatch(records, {
      producerId,
      producerEpoch,
      baseSequence,
      batchBytesMax: batchBytesMaxLargest,
    });
    return (await this.#log.append(batch)).baseOffset + records.length;
  }
}
