import { setImmediate as nextTurn } from 'node:timers/promises';
import type { CallContext, logV1 } from '@commitlog/api';
import { protocolNumbers } from '@commitlog/api/peer';
import { expect, it } from 'vitest';
import { RoutedAppends, type RoutedAppendsComponents } from '../../src/service/routed-appends.js';

/** One stream of a client, on a node that passes appends on until it becomes the leader. */
class Node {
  /** The values that the logs have stored, in order. */
  readonly stored: string[] = [];
  isLeader = false;
  readonly #appends: RoutedAppends;
  /** Appends that are on their way to the former leader. */
  readonly #delayed: { readonly number: bigint; readonly action: { readonly value: logV1.AppendRequest } }[] = [];
  #onArrival: (error?: Error) => void = () => {};

  constructor() {
    const arrival = new Promise<Error | undefined>((resolve) => {
      this.#onArrival = resolve;
    });
    const [delayed, store] = [this.#delayed, (request: logV1.AppendRequest) => this.#store(request)];
    const stream = {
      unsentBytes: 0,
      write: async (request: never) => void delayed.push(request),
      async *[Symbol.asyncIterator]() {
        const error = await arrival;
        if (error !== undefined) throw error;
        for (const { number, action } of delayed) yield { number, ...store(action.value) };
        await new Promise(() => {});
      },
    };
    const components = {
      router: {
        appenderOf: async () => (this.isLeader ? { replica: {}, log: {} } : { node: 'n2' }),
        requireForwardable() {},
      },
      forwarding: { open: () => ({ channel: { client: () => ({ appendMany: () => stream }) }, release() {} }) },
      serviceOf: () => ({ answerAppend: async (request: logV1.AppendRequest) => store(request) }),
      uses: { use() {} },
      protocol: () => protocolNumbers.manyLogs,
    };
    const context = { signal: new AbortController().signal } as CallContext;
    this.#appends = new RoutedAppends(context, components as unknown as RoutedAppendsComponents);
  }

  /** Resolves when the node has done all that it can do without the former leader. */
  async send(log: string, value: string): Promise<void> {
    void this.#appends.append({ log, batch: Buffer.from(value) });
    await nextTurn();
  }

  /** The delayed appends arrive, or their connection breaks. */
  async endDelay(error?: Error): Promise<void> {
    this.#onArrival(error);
    await nextTurn();
  }

  #store({ batch }: logV1.AppendRequest): logV1.AppendResponse {
    const baseOffset = BigInt(this.stored.push(Buffer.from(batch).toString()) - 1);
    return { result: { $case: 'appended', value: { baseOffset, term: 1n, appendTimeMs: 0n, isDuplicate: false } } };
  }
}

it('keeps the order of appends when the node that passes them on becomes the leader', async () => {
  const node = new Node();
  await node.send('orders', 'first');
  node.isLeader = true;
  await node.send('orders', 'second');
  await node.send('orders', 'third');
  await node.endDelay();
  expect(node.stored).toEqual(['first', 'second', 'third']);
});

it('does not hold up other logs, and continues when the connection to the former leader breaks', async () => {
  const node = new Node();
  await node.send('orders', 'lost');
  node.isLeader = true;
  await node.send('orders', 'waiting');
  await node.send('payments', 'other');
  expect(node.stored).toEqual(['other']);
  await node.endDelay(new Error('connection reset'));
  expect(node.stored).toEqual(['other', 'waiting']);
});
