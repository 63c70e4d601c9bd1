import { getEventListeners } from 'node:events';
import { ApiError, type logV1, type manyLogsV1 } from '@commitlog/api/client';
import { expect, test, vi } from 'vitest';
import { type LogCalls, SharedCalls, type SharedCallsComponents } from '../../src/shared/shared-calls.js';
import { VirtualClock } from '../append/network.js';

async function turn() {
  for (let step = 0; step < 50; step += 1) await Promise.resolve();
}

/** A stream that the test answers. */
function duplex<Request, Response>() {
  const written: Request[] = [];
  const responses: (Response | Error)[] = [];
  let wake = (): void => {};
  let hasEnded = false;
  let isCancelled = false;
  async function* received(): AsyncGenerator<Response> {
    for (;;) {
      const response = responses.shift();
      if (response instanceof Error) throw response;
      if (response !== undefined) yield response;
      else if (hasEnded) return;
      else await new Promise<void>((resolve) => (wake = resolve));
    }
  }
  return {
    written,
    answer: async (response: Response | Error): Promise<void> => {
      responses.push(response);
      wake();
      await turn();
    },
    get hasEnded() {
      return hasEnded;
    },
    get isCancelled() {
      return isCancelled;
    },
    stream: {
      write: async (request: Request) => void written.push(request),
      end: () => {
        hasEnded = true;
        wake();
      },
      cancel: () => {
        isCancelled = true;
      },
      [Symbol.asyncIterator]: received,
    },
  };
}

function given({ term = 1, connected = ['a:1'], defer = queueMicrotask } = {}) {
  const clock = new VirtualClock();
  const reads = duplex<manyLogsV1.ReadManyRequest, object>();
  const shared = duplex<manyLogsV1.AppendManyRequest, object>();
  const framedTo: unknown[] = [];
  const connectFrames = vi.fn<SharedCallsComponents['connectFrames']>(async () => true);
  const opened: string[] = [];
  type Settings = { readonly metadata?: Readonly<Record<string, string>>; readonly framedTo?: string };
  const calls = new SharedCalls({
    clock,
    defer,
    connectFrames,
    manyLogs: {
      appendMany: (settings: Settings) => {
        opened.push(settings.metadata!['commitlog-server']!);
        framedTo.push(settings.framedTo);
        return shared.stream;
      },
      readMany: (settings: Settings) => {
        framedTo.push(settings.framedTo);
        return reads.stream;
      },
    },
    cluster: { connected: new Set(connected) },
  } as unknown as SharedCallsComponents);
  const replicas = ['a', 'b', 'c'].map((id) => ({ id, address: `${id}:1`, isLeader: id === 'a' }));
  const servers = { leader: 'a:1', servers: replicas, term, refresh: async () => true };
  return {
    clock,
    shared,
    framedTo,
    connectFrames,
    reads,
    opened,
    client: calls.callsOf(servers),
  };
}

const how = (timeoutMs = 10_000) => ({ signal: new AbortController().signal, timeoutMs });
const request = (log: string) => ({ log, batch: { length: 1 } }) as unknown as logV1.AppendRequest;
const answerTo = (number: bigint) => ({ number, result: { $case: 'appended', value: {} } });
/** The logs of the requests that were sent, with their numbers. */
const sent = (requests: readonly manyLogsV1.AppendManyRequest[]) =>
  requests.map(({ number, action }) => `${number} ${(action!.value as { readonly log: string }).log}`);

/** A stream with the number of its responses, and its error. */
function streamOf(client: LogCalls) {
  const seen: { responses: number; error?: unknown } = { responses: 0 };
  return { seen, ...client.append({ answered: () => seen.responses++, failed: (error) => (seen.error = error) }) };
}

test.each([
  { what: 'stays for a batch that follows in the same turn', hasBatch: true },
  { what: 'ends after the turn if no batch follows', hasBatch: false },
])('the call that has opened a producer $what', async ({ hasBatch }) => {
  const deferred: (() => void)[] = [];
  const { shared, client, opened } = given({ defer: (work) => void deferred.push(work) });
  const opening = client.openProducer({ log: 'one' } as logV1.OpenProducerRequest, how());
  await shared.answer({ number: 1n, result: { $case: 'opened', value: {} } });
  await opening;
  if (hasBatch) streamOf(client).write(request('one'));
  for (const work of deferred) work();
  expect([opened, shared.hasEnded]).toEqual([['a:1'], !hasBatch]);
});

/** Makes the client change to frames. */
async function follow(client: LogCalls) {
  const responses = client.read({ log: 'orders', follow: true } as logV1.ReadRequest, how());
  void responses[Symbol.asyncIterator]().next();
  await turn();
}

test('a few requests need no further connection, and a stream then changes to frames', async () => {
  const { shared, client, connectFrames, opened } = given();
  const stream = streamOf(client);
  for (let number = 1n; number <= 8n; number += 1n) {
    stream.write(request('one'));
    await shared.answer(answerTo(number));
  }
  expect([connectFrames.mock.calls, opened, stream.seen]).toEqual([[], ['a:1'], { responses: 8 }]);
  stream.write(request('one'));
  expect([connectFrames.mock.calls, shared.hasEnded]).toEqual([[['a:1', 'appends']], true]);
});

test('a stream with an unanswered batch keeps its call, so that its batches stay in order', async () => {
  const { shared, client, opened } = given();
  const stream = streamOf(client);
  stream.write(request('one'));
  await follow(client);
  stream.write(request('one'));
  await turn();
  expect([sent(shared.written), opened]).toEqual([['1 one', '2 one'], ['a:1']]);
});

test('the first requests wait for the framed connection, and keep their order', async () => {
  const { shared, client, connectFrames, framedTo } = given();
  await follow(client);
  framedTo.length = 0;
  let onConnected!: (isAccepted: boolean) => void;
  connectFrames.mockReturnValue(new Promise((resolve) => (onConnected = resolve)));
  const stream = streamOf(client);
  for (const log of ['one', 'two']) stream.write(request(log));
  await turn();
  expect(framedTo).toEqual([]);
  onConnected(true);
  stream.write(request('three'));
  await turn();
  stream.write(request('four'));
  expect([sent(shared.written), framedTo]).toEqual([['1 one', '2 two', '3 three', '4 four'], ['a:1']]);
});

test('a call that is cancelled while it waits for its connection sends nothing', async () => {
  const { shared, client, opened } = given();
  const stream = streamOf(client);
  stream.write(request('one'));
  stream.cancel();
  await turn();
  expect([shared.written, opened, stream.seen]).toEqual([[], [], { responses: 0 }]);
});

test('a read that follows its log uses frames at once', async () => {
  const { client, framedTo, connectFrames } = given({ connected: ['b:1'] });
  await follow(client);
  expect([connectFrames.mock.calls, framedTo]).toEqual([[['b:1', 'reads']], ['b:1']]);
});

test('the appends of two logs share a call, which ends with the last of them', async () => {
  const { shared, client, opened } = given();
  const [one, two] = [streamOf(client), streamOf(client)];
  const [byOne, byTwo] = [one.seen, two.seen];
  one.write(request('one'));
  two.write(request('two'));
  await turn();
  expect(sent(shared.written)).toEqual(['1 one', '2 two']);
  await shared.answer(answerTo(2n));
  expect([byOne.responses, byTwo.responses, opened]).toEqual([0, 1, ['a:1']]);
  two.end();
  await shared.answer(answerTo(1n));
  expect([byOne.responses, shared.hasEnded]).toEqual([1, false]);
  one.end();
  await shared.answer(answerTo(9n));
  expect(shared.hasEnded).toBe(true);
});

test('requests travel in bundles once the server has sent one', async () => {
  const { shared, client } = given();
  const streams = [streamOf(client), streamOf(client)];
  const received = streams.map(({ seen }) => seen);
  const writeAll = async () => {
    for (const [at, stream] of streams.entries()) stream.write(request(`log${at}`));
  };
  await writeAll();
  await shared.answer(answerTo(1n));
  await writeAll();
  expect(shared.written.splice(0).map(({ acceptsBundles }) => acceptsBundles)).toEqual([true, true, true, true]);

  await shared.answer({ result: { $case: 'bundle', value: { messages: [2n, 3n, 4n].map(answerTo) } } });
  await writeAll();

  expect(received).toEqual([{ responses: 2 }, { responses: 2 }]);
  expect(shared.written).toMatchObject([{ action: { value: { messages: [{ number: 5n }, { number: 6n }] } } }]);
});

test('a cancelled stream gets no late response or error', async () => {
  const { shared, client } = given();
  const [cancelled, next] = [streamOf(client), streamOf(client)];
  cancelled.write(request('one'));
  next.write(request('two'));
  cancelled.cancel();
  await shared.answer(answerTo(1n));
  await shared.answer(new ApiError('UNAVAILABLE', 'the connection broke'));
  expect([cancelled.seen, next.seen]).toEqual([{ responses: 0 }, { responses: 0, error: expect.any(ApiError) }]);
});

test('producers are opened over the same call', async () => {
  const { clock, shared, client } = given();
  const opening = client.openProducer({ log: 'one', name: 'till' }, how());
  await clock.pass(1);
  expect(sent(shared.written)).toEqual(['1 one']);
  await shared.answer({ number: 1n, result: { $case: 'opened', value: { producerId: 3n } } });
  expect(await opening).toEqual({ producerId: 3n });
  expect([shared.hasEnded, shared.isCancelled]).toEqual([true, false]);
});

test('a producer that the server does not open in time is given up, and the call with it', async () => {
  const { clock, client, shared } = given();
  const opening = client.openProducer({ log: 'one', name: 'till' }, how(500)).catch((error) => error);
  await clock.pass(1000);
  expect(await opening).toMatchObject({ code: 'DEADLINE_EXCEEDED' });
  expect(shared.isCancelled).toBe(true);
});

test('an opening keeps its place for as long as its due time moves', async () => {
  const { clock, client, shared } = given();
  let dueMs = clock.monotonicMs() + 800;
  const settings = { ...how(500), dueMs: () => dueMs };
  const opening = client.openProducer({ log: 'one', name: 'till' }, settings).catch((error) => error);
  await clock.pass(700);
  dueMs += 400;
  await clock.pass(400);
  expect(shared.isCancelled).toBe(false);
  await clock.pass(200);
  expect(await opening).toMatchObject({ code: 'DEADLINE_EXCEEDED' });
});

test('a refused call does not say that nothing was appended, because of the other logs', async () => {
  const { shared, client } = given();
  const stream = streamOf(client);
  const received = stream.seen;
  stream.write(request('one'));
  await shared.answer(new ApiError('OVERLOADED', 'no space for a large message'));
  expect(received.error).toMatchObject({ code: 'UNAVAILABLE', retry: 'idempotent' });
});

test('a read that has searched for its log leaves no listener on its signal', async () => {
  const { reads, client } = given({ term: 0 });
  const { signal } = how();
  const responses = client.read({ log: 'empty' } as logV1.ReadRequest, { signal });
  const first = responses[Symbol.asyncIterator]().next();
  await vi.waitUntil(() => reads.written.length > 0);
  await reads.answer({ number: 1n, result: { $case: 'end', value: { code: 0 } } });
  expect((await first).done).toBe(true);
  expect(getEventListeners(signal, 'abort')).toEqual([]);
});

test('an aborted read is cancelled on the server, although no next() is pending', async () => {
  const { client, reads } = given();
  const abort = new AbortController();
  const responses = client.read({ log: 'orders' } as logV1.ReadRequest, { signal: abort.signal });
  const iterator = responses[Symbol.asyncIterator]();
  const first = iterator.next();
  const answer = { number: 1n, result: { $case: 'response', value: { nextOffset: 1n, endOffset: 1n } } };
  await reads.answer(answer);
  await reads.answer(answer);
  await first;
  abort.abort();
  await turn();
  expect(reads.hasEnded).toBe(true);
  await expect(iterator.next()).rejects.toMatchObject({ code: 'CANCELLED' });
  expect(reads.written.map(({ action }) => action?.$case)).toEqual(['read', 'more', 'cancel']);
});

test('the notice of a pause asks for no further response', async () => {
  const { client, reads } = given();
  const first = client
    .read({ log: 'orders' } as logV1.ReadRequest, how())
    [Symbol.asyncIterator]()
    .next();
  await turn();
  expect(reads.written.map(({ action }) => action?.$case)).toEqual(['read', 'more']);
  await reads.answer({ number: 1n, result: { $case: 'response', value: { pauseMs: 5000 } } });
  await first;
  expect(reads.written).toHaveLength(2);
});

test('a read that begins right after the last one has ended uses its call', async () => {
  const deferred: (() => void)[] = [];
  const { client, reads, framedTo } = given({ defer: (work) => void deferred.push(work) });
  const read = () =>
    client
      .read({ log: 'orders' } as logV1.ReadRequest, how())
      [Symbol.asyncIterator]()
      .next();
  const second = read().then(read);
  await reads.answer({ number: 1n, result: { $case: 'end', value: { code: 0 } } });
  deferred.shift()!();
  expect(reads.hasEnded).toBe(false);
  await reads.answer({ number: 2n, result: { $case: 'end', value: { code: 0 } } });
  expect(await second).toMatchObject({ done: true });
  deferred.shift()!();
  expect([framedTo.length, reads.hasEnded]).toEqual([1, true]);
});

test.each([
  ['the followers in turn', ['a:1', 'b:1', 'c:1'], ['c:1', 'b:1', 'c:1', 'b:1']],
  ['the leader if no follower is connected', ['a:1', 'seed:1'], ['a:1']],
  ['a seed if no replica is connected', ['seed:1'], ['seed:1']],
])('reads go to %s', async (_name, connected, expected) => {
  const { client } = given({ connected });
  const chosen: string[] = [];
  const choice = { best: [], onChosen: (server: string) => void chosen.push(server) };
  for (const _ of expected) {
    const responses = client.read({ log: 'orders' } as logV1.ReadRequest, { ...how(), choice });
    void responses[Symbol.asyncIterator]().next();
    // Other calls between two attempts of a read do not change the turns.
    void client.openProducer({ log: 'orders', name: 'till' }, how());
    await turn();
  }
  expect(chosen).toEqual(expected);
});

test('opens another call for the reads that a server does not allow on one', async () => {
  const { client, framedTo } = given();
  const read = () =>
    client
      .read({ log: 'orders' } as logV1.ReadRequest, how())
      [Symbol.asyncIterator]()
      .next();
  for (let count = 0; count < 10_100; count += 1) void read();
  await turn();
  // The first call has only the reads before the change to frames.
  expect(framedTo).toHaveLength(3);
});
