import { EventEmitter, on } from 'node:events';
import { ApiError, toStatus } from '@commitlog/api';
import type { ForwardedStream } from '@commitlog/cluster';
import { expect, it } from 'vitest';
import { batchWire } from '../../src/requests/append-wires.js';
import { Forwarder } from '../../src/requests/forwarder.js';
import { caller } from '../test-broker.js';

/** A call to another node. The test sends the responses. */
function callWith(written: unknown[], responses: AsyncIterable<unknown>, isOutdated = () => false): ForwardedStream {
  const stream = {
    write: async (request: unknown) => void written.push(request),
    end: () => void written.push('end'),
    unsentBytes: 0,
    [Symbol.asyncIterator]: () => responses[Symbol.asyncIterator](),
  };
  const client = { appendMany: () => stream };
  return { channel: { client: () => client }, settings: {}, release() {}, isOutdated } as unknown as ForwardedStream;
}

const batch = Buffer.alloc(0);

function appendsOver(connect: () => ReturnType<typeof batchWire>) {
  const router = { requireForwardable() {}, translated: (error: unknown) => error };
  const forwarder = new Forwarder(router as never, connect);
  return (log: string, signal?: AbortSignal) =>
    forwarder.passOn({ node: 'n2', nodes: [] }, { log, logId: 'id', batch, isRepeatable: false }, caller, signal);
}

const refusedWith = (message: string) => ({
  $case: 'error' as const,
  value: toStatus(new ApiError('UNAVAILABLE', message)),
});
const messageOf = (appended: Promise<unknown>) => appended.catch(({ message }: ApiError) => message);

it('a log without a response does not hold up the others', async () => {
  const written: { readonly number: bigint }[] = [];
  async function* responses() {
    yield { number: 2n, result: refusedWith('second') };
    await new Promise(() => {});
  }
  const append = appendsOver(() => batchWire(callWith(written, responses())));
  void append('stuck');
  expect(await messageOf(append('other'))).toBe('second');
  expect(written.map(({ number }) => number)).toEqual([1n, 2n]);
});

it('an append has an unknown outcome if the stream ends without its response', async () => {
  const written: unknown[] = [];
  async function* responses() {
    yield { number: 1n, result: refusedWith('first') };
    yield { number: 2n, result: refusedWith('second') };
  }
  const append = appendsOver(() => batchWire(callWith(written, responses())));
  const logs = ['one', 'two', 'unanswered'];
  const sent = logs.map((log) => append(log));
  expect(await Promise.all(sent.map(messageOf))).toEqual(['first', 'second', expect.stringContaining('ended')]);
  expect(written).toMatchObject(logs.map((log) => ({ action: { value: { log, logId: 'id', batch } } })));
  await expect(sent[2]).rejects.toMatchObject({ code: 'OUTCOME_UNKNOWN' });
  // The next append opens another stream.
  expect(await messageOf(append('one'))).toBe('first');
});

it('a caller that gives up does not wait for the other node', async () => {
  const silent = { [Symbol.asyncIterator]: () => ({ next: () => new Promise<never>(() => {}) }) };
  const abort = new AbortController();
  const sent = appendsOver(() => batchWire(callWith([], silent)))('stuck', abort.signal);
  abort.abort(new Error('given up'));
  expect(await messageOf(sent)).toBe('given up');
});

it('changes to a framed stream only when all appends are answered, so none overtakes another', async () => {
  const responses = new EventEmitter();
  const answers = async function* () {
    for await (const [number] of on(responses, 'answer')) yield { number, result: refusedWith('answered') };
  };
  const streams: unknown[][] = [];
  const append = appendsOver(() => {
    const isFirst = streams.push([]) === 1;
    return batchWire(callWith(streams.at(-1)!, answers(), () => isFirst));
  });
  const sent = [append('orders'), append('orders')];
  expect(streams).toMatchObject([[{ number: 1n }, { number: 2n }]]);
  for (const number of [1n, 2n]) responses.emit('answer', number);
  await Promise.all(sent.map(messageOf));
  void append('orders');
  expect(streams).toMatchObject([[{ number: 1n }, { number: 2n }, 'end'], [{ number: 1n }]]);
});
