import { type ApiChannel, ApiError, type Duplex, fromStatus, manyLogsV1 } from '@commitlog/api';
import { encodeBatch } from '@commitlog/record';
import type { Client, ClientComponents } from './client.js';
import type { Attempt } from './history.js';

type Stream = Duplex<manyLogsV1.AppendManyRequest, manyLogsV1.AppendManyResponse>;

/**
 * Sends as much as its connection takes, as librdkafka does. It has no producer id, so only the
 * node keeps its batches in order. It stays with one node, which forwards them if it must.
 */
export class UnpacedClient implements Client {
  readonly name: string;
  readonly #channel: ApiChannel;
  readonly #unanswered = new Map<bigint, Attempt['settle']>();
  #stream: Stream | undefined;
  #count = 0n;

  constructor({ name, node }: { readonly name: string; readonly node: string }, { world, fleet }: ClientComponents) {
    this.name = name;
    this.#channel = fleet.channels.open(node, { node: name, clock: world.clock, isDead: false, isClient: true });
  }

  async append(log: string, { value, settle }: Attempt): Promise<void> {
    if (this.#stream === undefined) {
      this.#stream = this.#channel.client(manyLogsV1.ManyLogsDefinition).appendMany();
      void this.#receive(this.#stream);
    }
    const number = ++this.#count;
    this.#unanswered.set(number, settle);
    const action = { $case: 'append', value: { log, batch: encodeBatch([{ value }]) } } as const;
    // The responses end with the same error.
    await this.#stream.write({ number, action }).catch(() => {});
  }

  async close(): Promise<void> {
    this.#stream?.cancel();
  }

  async #receive(stream: Stream): Promise<void> {
    try {
      for await (const { number, result } of stream) {
        const settle = this.#unanswered.get(number)!;
        this.#unanswered.delete(number);
        if (result?.$case === 'appended') settle(Number(result.value.baseOffset));
        if (result?.$case !== 'error') continue;
        const { retry, code, message } = fromStatus(result.value);
        settle(retry === 'idempotent' ? 'unknown' : 'not-applied', `${code}: ${message}`);
      }
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
    }
    this.#stream = undefined;
    for (const settle of this.#unanswered.values()) settle('unknown', 'the stream has ended');
    this.#unanswered.clear();
  }
}
