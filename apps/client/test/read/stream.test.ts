import { ApiError } from '@commitlog/api/client';
import { encodeBlank, stampBatch } from '@commitlog/record';
import { sleep } from '@commitlog/runtime';
import { expect, test } from 'vitest';
import { CallStarts } from '../../src/call-starts.js';
import type { Directory } from '../../src/cluster/directory.js';
import { BatchStream } from '../../src/read/stream.js';
import { SeededRandom, VirtualClock } from '../append/network.js';

test.each([
  { nextOffset: 5n, message: 'no server could be read for 1000 ms: the cause' },
  { nextOffset: 9n, message: 'no leader could confirm the end of the log (the cause)' },
])('a failed read blames the leader only at the end of the log: $nextOffset', async ({ nextOffset, message }) => {
  const clock = new VirtualClock();
  const stream = new BatchStream(
    {
      log: 'orders',
      from: { last: 4 },
      follow: false,
      limit: 4,
      deadlineMs: 1000,
      isLinearizable: false,
      confirmsEnd: true,
      signal: new AbortController().signal,
    },
    {
      client: {
        async *read() {
          yield { batches: Buffer.alloc(0), nextOffset, endOffset: 9n };
          throw new ApiError('UNAVAILABLE', 'the cause');
        },
      },
      starts: new CallStarts(clock),
      directory: { refresh() {} } as unknown as Directory,
      random: new SeededRandom(1),
      clock,
      isConnected: () => true,
      prefersLeader: () => false,
      observer: { resuming: (_error, _offset, delayMs) => queueMicrotask(() => void clock.pass(delayMs + 1)) },
    },
  );
  const readAll = async (): Promise<void> => {
    for await (const _ of stream);
  };
  await expect(readAll()).rejects.toThrow(message);
});

test('waits beyond its deadline while the server announces pauses, and not after them', async () => {
  const clock = new VirtualClock();
  const [signal, attempts] = [new AbortController().signal, [] as AbortSignal[]];
  const stream = new BatchStream(
    {
      ...{ log: 'orders', from: 'start', follow: true, limit: 1 },
      ...{ deadlineMs: 900, isLinearizable: false, confirmsEnd: false, signal },
    },
    {
      client: {
        async *read({ acceptsPauses }, how) {
          const isFirst = attempts.push(how.signal) === 1;
          for (let count = 0; acceptsPauses && isFirst && count < 3; count += 1) {
            yield { batches: Buffer.alloc(0), nextOffset: 0n, endOffset: 0n, pauseMs: 5000 };
            await sleep(5000, clock);
          }
          await sleep(60_000, clock, how.signal);
        },
      },
      starts: new CallStarts(clock),
      directory: { refresh() {} } as unknown as Directory,
      ...{ random: new SeededRandom(1), clock, isConnected: () => true, prefersLeader: () => false },
    },
  );
  const first = Promise.allSettled([stream[Symbol.asyncIterator]().next()]);
  await clock.pass(15_000);
  expect(attempts.map(({ aborted }) => aborted)).toEqual([false]);
  await clock.pass(5000);
  expect(await first).toMatchObject([{ reason: { code: 'UNAVAILABLE' } }]);
});

test.each([
  { follow: false, requests: 3, outcome: { code: 'DEADLINE_EXCEEDED', message: expect.stringContaining('"pay"') } },
  { follow: true, requests: 1, outcome: undefined },
])('does not take an open transaction for a silent server, with follow: $follow', async ({ follow, ...expected }) => {
  const clock = new VirtualClock();
  const found = { requests: 0, failures: 0, outcome: undefined as unknown };
  const stream = new BatchStream(
    {
      ...{ log: 'orders', from: 'start', follow, limit: 1 },
      ...{ deadlineMs: 900, isLinearizable: true, confirmsEnd: false, signal: new AbortController().signal },
    },
    {
      client: {
        async *read(_, { signal }) {
          found.requests += 1;
          const blockedBy = { id: 'pay', firstOffset: 0n, deadlineMs: 0n };
          yield { batches: Buffer.alloc(0), nextOffset: 0n, endOffset: 2n, blockedBy };
          await sleep(60_000, clock, signal);
          throw new ApiError('CANCELLED', 'the read was cancelled');
        },
      },
      starts: new CallStarts(clock),
      directory: { refresh() {} } as unknown as Directory,
      ...{ random: new SeededRandom(1), clock, isConnected: () => true, prefersLeader: () => false },
      observer: {
        resuming: () => {
          found.failures++;
        },
      },
    },
  );
  const readAll = async (): Promise<void> => {
    for await (const _ of stream);
  };
  readAll().catch((error: unknown) => {
    found.outcome = error;
  });
  await clock.pass(5000);
  expect(found).toMatchObject({ ...expected, failures: 0 });
});

test('ends at the first confirmed end, although some transaction is always open', async () => {
  const clock = new VirtualClock();
  const beganMs = clock.monotonicMs();
  /** Transactions of one record overlap: every 500 ms, one begins and the older of two aborts. */
  const stableEnd = (): number => Math.floor((clock.monotonicMs() - beganMs) / 500);
  const stream = new BatchStream(
    {
      ...{ log: 'orders', from: { offset: 0 }, follow: false, limit: Number.POSITIVE_INFINITY },
      ...{ deadlineMs: 900, isLinearizable: true, confirmsEnd: false, signal: new AbortController().signal },
    },
    {
      client: {
        async *read(_, { signal }) {
          const confirmedEnd = stableEnd() + 2;
          const responseWith = (batches: Buffer) => {
            const [nextOffset, endOffset] = [BigInt(stableEnd()), BigInt(confirmedEnd)];
            return {
              batches,
              nextOffset,
              endOffset,
              blockedBy: { id: 'pay', firstOffset: nextOffset, deadlineMs: 0n },
            };
          };
          yield responseWith(Buffer.alloc(0));
          while (stableEnd() < confirmedEnd) {
            await sleep(500 - ((clock.monotonicMs() - beganMs) % 500), clock, signal);
            if (signal.aborted) throw new ApiError('CANCELLED', 'the read was cancelled');
            const blank = encodeBlank(1);
            stampBatch(blank, { index: stableEnd(), term: 1, baseOffset: stableEnd() - 1, appendTime: 1 });
            yield responseWith(blank);
          }
        },
      },
      starts: new CallStarts(clock),
      directory: { refresh() {} } as unknown as Directory,
      ...{ random: new SeededRandom(1), clock, isConnected: () => true, prefersLeader: () => false },
    },
  );
  let outcome: unknown;
  const readAll = async (): Promise<void> => {
    for await (const _ of stream);
  };
  void Promise.allSettled([readAll()]).then(([settled]) => {
    outcome = settled;
  });
  await clock.pass(5000);
  expect([outcome, stream.nextOffset]).toEqual([{ status: 'fulfilled' }, 2]);
});
