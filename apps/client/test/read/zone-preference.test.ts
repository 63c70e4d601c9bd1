import { ApiError, type logV1, type manyLogsV1 } from '@commitlog/api/client';
import { encodeBatch, stampBatch } from '@commitlog/record';
import { untilAborted } from '@commitlog/runtime';
import { expect, onTestFinished, test } from 'vitest';
import { CallStarts } from '../../src/call-starts.js';
import { answerOf, Directory } from '../../src/cluster/directory.js';
import { ZoneServers } from '../../src/cluster/zone-servers.js';
import { BatchStream } from '../../src/read/stream.js';
import { SharedCalls } from '../../src/shared/shared-calls.js';
import { SeededRandom, VirtualClock } from '../append/network.js';

const all = ['a', 'b', 'c'];

/** Follows a log on three servers, which have the names of their zones. The leader is `a`. */
function following(zoneName: string, { connected = all, prefersLeader = false, zonelessAnswers = 0 } = {}) {
  const clock = new VirtualClock();
  const state = { behind: '', failing: [] as string[], zonelessAnswers, asked: 0, opened: 0, warnings: [] as string[] };
  const ask = async (): Promise<logV1.GetServersResponse> => {
    state.asked += 1;
    const isZoneless = state.zonelessAnswers-- > 0;
    const servers = all.map((id) => ({
      ...{ id, rpcAddr: id, isLeader: id === 'a' },
      ...(!isZoneless && { zone: id, isInSync: id !== state.behind }),
    }));
    return { term: 1n, servers };
  };
  const cluster = new Directory(all, { ask: async () => answer, pause: async () => {} });
  const answer = answerOf({ term: 1n, servers: all.map((id) => ({ id, rpcAddr: id, isLeader: id === 'a' })) });
  cluster.connectedTo(new Set(connected));
  const warn = ({ message }: Error) => state.warnings.push(message);
  const zone = new ZoneServers(zoneName, { ask, cluster, clock, backgroundClock: clock, warn });

  /** For each record, the server that has sent it. */
  const senders: string[] = [];
  let end = 0;
  let wake = (): void => {};
  async function* read({ from }: logV1.ReadRequest, how: { signal: AbortSignal; metadata: object }) {
    const [server] = Object.values(how.metadata);
    state.opened += 1;
    let offset = Number(from!.value);
    for (let batches = Buffer.alloc(0); ; offset += 1) {
      if (state.failing.includes(server)) throw new ApiError('UNAVAILABLE', 'it cannot read');
      if (batches.length > 0) senders[offset - 1] = server;
      yield { batches, nextOffset: BigInt(offset), endOffset: BigInt(end) };
      const appended = offset < end ? Promise.resolve() : new Promise<void>((resolve) => (wake = resolve));
      await untilAborted(appended, how.signal).catch(() => Promise.reject(new ApiError('CANCELLED', 'cancelled')));
      batches = Buffer.from(encodeBatch([{ value: Buffer.of(1) }]));
      stampBatch(batches, { index: offset + 1, term: 1, baseOffset: offset, appendTime: 1 });
    }
  }
  /** A call that carries one read, and ends with it. */
  const readMany = ({ metadata }: { metadata: object }) => {
    const abort = new AbortController();
    const first = Promise.withResolvers<manyLogsV1.ReadManyRequest>();
    return {
      write: async (request: manyLogsV1.ReadManyRequest) => first.resolve(request),
      end: () => abort.abort(),
      async *[Symbol.asyncIterator]() {
        const { number, action } = await first.promise;
        for await (const value of read(action!.value as logV1.ReadRequest, { signal: abort.signal, metadata }))
          yield { number, result: { $case: 'response', value } };
      },
    };
  };
  const shared = { manyLogs: { readMany }, cluster, connectFrames: async () => true, defer: queueMicrotask };
  const calls = new SharedCalls(shared as never);
  const ended = new AbortController();
  const stream = new BatchStream(
    {
      ...{ log: 'orders', from: { offset: 0 }, follow: true, limit: 100, deadlineMs: 10_000 },
      ...{ isLinearizable: false, confirmsEnd: false, signal: ended.signal },
    },
    {
      ...{ client: calls.callsOf(cluster), directory: cluster, zone, random: new SeededRandom(1), clock },
      ...{ isConnected: () => true, prefersLeader: () => prefersLeader },
      starts: new CallStarts(clock),
    },
  );
  const offsets: number[] = [];
  const reading = (async () => {
    for await (const { bytes, firstOffset } of stream) if (bytes.length > 0) offsets.push(firstOffset);
  })();
  const stop = async (): Promise<void> => {
    ended.abort();
    await clock.pass(1);
    await reading;
  };
  onTestFinished(stop);
  const append = (): void => {
    end += 1;
    wake();
  };
  /** Waits, appends a record, and returns the server that has sent it. */
  const senderAfter = async (waitMs: number): Promise<string | undefined> => {
    await clock.pass(waitMs);
    append();
    await clock.pass(500);
    expect(offsets).toEqual(Array.from({ length: end }, (_, at) => at));
    return senders[end - 1];
  };
  return { state, clock, cluster, append, senderAfter, stop };
}

test.each(all)('a read stays in the zone %s, also if the client prefers leaders', async (zone) => {
  const { senderAfter } = following(zone, { prefersLeader: true });
  expect([await senderAfter(1), await senderAfter(1), await senderAfter(20_000)]).toEqual([zone, zone, zone]);
});

test('a read leaves a server that is behind, and returns when it is in sync', async () => {
  const { state, senderAfter } = following('b');
  expect(await senderAfter(1)).toBe('b');
  state.behind = 'b';
  expect(await senderAfter(5000)).toBe('c');
  state.behind = '';
  expect(await senderAfter(5000)).toBe('b');
});

test('a read avoids a server on which it has failed, and tries it again later', async () => {
  const { state, senderAfter } = following('b');
  await senderAfter(1);
  state.failing = ['b'];
  expect(await senderAfter(1)).toBe('c');
  state.failing = [];
  expect([await senderAfter(10_000), await senderAfter(10_000)]).toEqual(['c', 'b']);
});

test('a read returns to its zone after all servers have failed for a while', async () => {
  const { state, clock, append, senderAfter } = following('b');
  await senderAfter(1);
  state.failing = all;
  append();
  await clock.pass(6000);
  state.failing = ['b'];
  expect(await senderAfter(3000)).not.toBe('b');
  state.failing = [];
  expect(await senderAfter(20_000)).toBe('b');
});

test('the first read waits for the connection to its zone', async () => {
  const { clock, cluster, senderAfter } = following('b', { connected: ['a'] });
  await clock.pass(100);
  cluster.connectedTo(new Set(all));
  expect(await senderAfter(1)).toBe('b');
});

test('a read uses another zone while there is no connection to its own', async () => {
  const { cluster, senderAfter } = following('b', { connected: ['a'] });
  expect(await senderAfter(2000)).toBe('a');
  cluster.connectedTo(new Set(all));
  expect(await senderAfter(5000)).toBe('b');
});

test('answers without zones change nothing', async () => {
  const { state, senderAfter } = following('a', { zonelessAnswers: 2 });
  expect(await senderAfter(1)).toBe('a');
  state.zonelessAnswers = 100;
  expect([await senderAfter(20_000), state.opened, state.warnings]).toEqual(['a', 1, []]);
});

test('a zone that no node has causes a warning, and reads work', async () => {
  const { state, senderAfter } = following('x');
  expect(await senderAfter(1)).toBeDefined();
  expect(state.warnings).toEqual(['zone: no node is in the zone "x", so reads use any node: the zones are a, b, c']);
});

test('a client without reads asks no questions', async () => {
  const { state, clock, senderAfter, stop } = following('b');
  await senderAfter(1);
  await stop();
  await clock.pass(60_000);
  expect(state.asked).toBe(1);
});
