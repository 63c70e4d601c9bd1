import { EventEmitter, on, once } from 'node:events';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { ApiError, type logV1, toStatus } from '@commitlog/api';
import { encodeBatch, records } from '@commitlog/record';
import { expect, it } from 'vitest';
import { AppendScheduler } from '../../src/append/scheduler.js';
import { SessionAppends } from '../../src/requests/session-appends.js';
import { caller, TurningClock } from '../test-broker.js';

interface Numbered {
  readonly number: bigint;
  readonly action: { readonly value: logV1.AppendRequest };
}

/** One stream of a client on the node n1. The test decides when other nodes answer. */
class Node {
  /** The values that the logs have stored, in order. */
  readonly stored: string[] = [];
  readonly call = new AbortController();
  leader = 'n2';
  /** Each search for the leader waits for this. */
  confirmation: Promise<unknown> = Promise.resolve();
  searches = 0;
  /** Whether the leader is known without a search, as that of `default` is. */
  isKnown = false;
  readonly #appends: SessionAppends;
  /** The appends that are on their way to each node, and the stream of its responses. */
  readonly #others = new Map<string, { readonly waiting: Numbered[]; readonly responses: EventEmitter }>();

  constructor() {
    const append = async (batch: Buffer) => this.#store({ log: '', batch });
    const replica = { member: { isLeader: true }, append, proposeAppends() {} };
    const appender = () => (this.leader === 'n1' ? { replica, log: {} } : { node: this.leader });
    const components = {
      isStopping: () => false,
      logs: {},
      admission: {
        fenceOf() {},
        admit: (_to: unknown, _batch: unknown, _kind: unknown, append: () => unknown) => append(),
        knownAppender: () => (this.isKnown ? appender() : undefined),
        appenderOf: async () => {
          this.searches += 1;
          await this.confirmation;
          return appender();
        },
      },
      router: {
        requireForwardable() {},
        unlessSilent: (_target: unknown, answer: unknown) => answer,
        isSilent: () => false,
        translated: (error: unknown) => error,
        appendError: (error: unknown) => error,
      },
      clock: new TurningClock(),
      forwarding: { openStream: (node: string) => this.#callTo(node) },
    };
    const scheduler = new AppendScheduler(components as never);
    const permissions = { require: (_action: string, log: string) => log };
    const context = { ...caller, signal: this.call.signal };
    this.#appends = new SessionAppends(context, permissions as never, { ...components, scheduler } as never);
  }

  /** Resolves when this node has done all that it can do without the others. */
  async send(log: string, value: string): Promise<void> {
    const appended = this.#appends.append({ log }, encodeBatch([{ value: Buffer.from(value) }], { producerId: 1 }));
    appended.catch((error: unknown) => {
      if (error !== this.call.signal.reason && !(error instanceof ApiError)) throw error;
    });
    await nextTurn();
  }

  /** Another node answers its oldest append. Without an error, the append is stored. */
  async answer(node: string, error?: ApiError): Promise<void> {
    const { waiting, responses } = this.#others.get(node)!;
    const { number, action } = waiting.shift()!;
    const response = error ? { result: { $case: 'error', value: toStatus(error) } } : this.#store(action.value);
    responses.emit('response', { number, ...response });
    await nextTurn();
  }

  async disconnect(node: string): Promise<void> {
    this.#others.get(node)!.responses.emit('error', new Error('connection reset'));
    await nextTurn();
  }

  get connected(): readonly string[] {
    return [...this.#others.keys()];
  }

  #callTo(node: string): object {
    const [waiting, responses] = [[] as Numbered[], new EventEmitter()];
    this.#others.set(node, { waiting, responses });
    const stream = {
      unsentBytes: 0,
      write: async (request: Numbered) => void waiting.push(request),
      async *[Symbol.asyncIterator]() {
        for await (const [response] of on(responses, 'response')) yield response;
      },
    };
    return { channel: { client: () => ({ appendMany: () => stream }) }, release() {}, isOutdated: () => false };
  }

  #store({ batch }: logV1.AppendRequest): logV1.AppendResponse {
    const [record] = records(Buffer.from(batch));
    const baseOffset = BigInt(this.stored.push(Buffer.from(record!.value).toString()) - 1);
    return { result: { $case: 'appended', value: { baseOffset, term: 1n, appendTimeMs: 0n, isDuplicate: false } } };
  }
}

it.each([false, true])('keeps the order when the forwarding node becomes the leader; known: %s', async (isKnown) => {
  const node = new Node();
  node.isKnown = isKnown;
  await node.send('orders', 'first');
  node.leader = 'n1';
  await node.send('orders', 'second');
  await node.send('orders', 'third');
  await node.answer('n2');
  expect(node.stored).toEqual(['first', 'second', 'third']);
});

it('does not hold up other logs, and continues when the connection to the former leader breaks', async () => {
  const node = new Node();
  await node.send('orders', 'lost');
  node.leader = 'n1';
  await node.send('orders', 'waiting');
  await node.send('payments', 'other');
  expect(node.stored).toEqual(['other']);
  await node.disconnect('n2');
  expect(node.stored).toEqual(['other', 'waiting']);
});

it('goes to the new leader after a refusal, once the former one has answered everything', async () => {
  const node = new Node();
  await node.send('orders', 'refused');
  node.leader = 'n3';
  await node.send('orders', 'first');
  await node.answer('n2', new ApiError('NOT_LEADER', 'n3 leads'));
  await node.send('orders', 'second');
  expect(node.connected).toEqual(['n2']);
  await node.answer('n2');
  expect(node.connected).toEqual(['n2', 'n3']);
  await node.answer('n3');
  expect(node.stored).toEqual(['first', 'second']);
});

it('does not keep a detour through the former leader once that has answered everything', async () => {
  const node = new Node();
  await node.send('orders', 'first');
  node.leader = 'n3';
  await node.send('orders', 'second');
  await node.answer('n2');
  await node.send('orders', 'third');
  expect(node.connected).toEqual(['n2']);
  await node.answer('n2');
  await node.answer('n2');
  await node.send('orders', 'fourth');
  expect(node.connected).toEqual(['n2', 'n3']);
  await node.answer('n3');
  expect(node.stored).toEqual(['first', 'second', 'third', 'fourth']);
});

it('drops the appends that still wait for the catalog when their call ends', async () => {
  const node = new Node();
  const catalog = new EventEmitter();
  node.leader = 'n1';
  node.confirmation = once(catalog, 'answer');
  await node.send('orders', 'first');
  await node.send('orders', 'second');
  node.call.abort();
  catalog.emit('answer');
  await nextTurn();
  expect(node).toMatchObject({ stored: [], searches: 1 });
});
