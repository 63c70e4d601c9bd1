import { encodeBatch } from '@commitlog/record';
import type { AppendOptions, Marker, ReadOptions, ServedLog } from '../../src/index.js';
import { keyed, textOf } from '../compaction/keyed-logs.js';
import type { Logs } from '../logs.js';

/** A producer with transactions, and the markers that its coordinator would send. */
export class Transactional {
  epoch = 0;
  number = 0;
  sequence = 0;
  readonly #logs: Logs;
  readonly #log: () => ServedLog;
  readonly #id: string;

  /** @param id its first letter chooses the producer id */
  constructor(logs: Logs, log: ServedLog | (() => ServedLog), id: string) {
    this.#logs = logs;
    this.#log = typeof log === 'function' ? log : () => log;
    this.#id = id;
  }

  marker(kind: Marker['kind'], number = this.number): Marker {
    const [producerId, deadlineMs] = [2 ** 51 + this.#id.charCodeAt(0), this.#logs.clock.wallMs() + 1000];
    return { kind, id: this.#id, producerId, epoch: this.epoch, number, subject: 'alice', deadlineMs };
  }

  mark(kind: Marker['kind'], number = this.number): Promise<void> {
    return this.#logs.settled(this.#log().mark(this.marker(kind, number)));
  }

  /** Sends the next batch, without advancing the time or the sequence. */
  send(text: string, options: AppendOptions = {}): Promise<{ readonly baseOffset: number }> {
    const { producerId, epoch: producerEpoch, subject } = this.marker('begin');
    const batch = encodeBatch(keyed(text), { producerId, producerEpoch, baseSequence: this.sequence });
    return this.#log().append(batch, { subject, registersProducer: true, isTransactional: true, ...options });
  }

  async write(text: string, options?: AppendOptions): Promise<number> {
    const { baseOffset } = await this.#logs.settled(this.send(text, options));
    this.sequence += text.split(' ').length;
    return baseOffset;
  }

  /** Begins the next transaction, with a batch for each text. */
  async begin(...texts: readonly string[]): Promise<void> {
    this.number += 1;
    await this.mark('begin');
    for (const text of texts) await this.write(text);
  }

  async run(outcome: 'commit' | 'abort', ...texts: readonly string[]): Promise<void> {
    await this.begin(...texts);
    await this.mark(outcome);
  }
}

export async function writePlain(logs: Logs, log: ServedLog, text: string, options?: AppendOptions): Promise<number> {
  return (await logs.settled(log.append(encodeBatch(keyed(text)), options))).baseOffset;
}

export function served(logs: Logs, log: ServedLog, options?: Partial<ReadOptions>): Promise<string> {
  return logs.settled(textOf(log, options));
}
