import { ApiError } from '@commitlog/api/client';
import { sleep, TaskLimit } from '@commitlog/runtime';
import { expect, test } from 'vitest';
import { CallStarts } from '../../src/call-starts.js';
import type { Directory } from '../../src/cluster/directory.js';
import { BatchStream } from '../../src/read/stream.js';
import { SeededRandom, VirtualClock } from '../append/network.js';

/** A client whose server answers 512 reads in 100 ms, in their order, and none of `stopped`. */
function rig(deadlineMs: number) {
  const clock = new VirtualClock();
  const [starts, server] = [new CallStarts(clock), new TaskLimit(512)];
  const requested: string[] = [];
  const outcomes: string[] = [];
  const read = (log: string, signal = new AbortController().signal): void => {
    const stream = new BatchStream(
      { log, from: 'start', follow: true, limit: 1, deadlineMs, isLinearizable: false, confirmsEnd: false, signal },
      {
        client: {
          async *read(_, how) {
            requested.push(log);
            await (log === 'stopped' ? sleep(60_000, clock, how.signal) : server.run(() => sleep(100, clock)));
            if (how.signal.aborted) throw new ApiError('CANCELLED', 'the read was cancelled');
            yield { batches: Buffer.alloc(0), nextOffset: 0n, endOffset: 0n };
          },
        },
        starts,
        directory: { refresh() {} } as unknown as Directory,
        random: new SeededRandom(1),
        clock,
        isConnected: () => true,
        prefersLeader: () => false,
      },
    );
    stream[Symbol.asyncIterator]()
      .next()
      .then(
        ({ done }) => outcomes.push(done ? 'ended' : `${log} answered`),
        ({ code }) => outcomes.push(code),
      );
  };
  return { clock, read, requested, outcomes };
}

test('sends each of many reads once, although together they exceed the deadline', async () => {
  const { clock, read, requested, outcomes } = rig(450);
  for (let at = 0; at < 3000; at += 1) read('news');
  await clock.pass(700);
  expect([requested.length, outcomes.length, new Set(outcomes)]).toEqual([3000, 3000, new Set(['news answered'])]);
});

test('reads without an answer do not hold up others, and fail at their deadline', async () => {
  const { clock, read, outcomes } = rig(3000);
  for (let at = 0; at < 600; at += 1) read('stopped');
  read('news');
  await clock.pass(400);
  expect(outcomes.splice(0)).toEqual(['news answered']);
  await clock.pass(3000);
  expect([outcomes.length, new Set(outcomes)]).toEqual([600, new Set(['UNAVAILABLE'])]);
});

test('a waiting read ends at once with its signal, and is never sent', async () => {
  const { clock, read, requested, outcomes } = rig(3000);
  const abort = new AbortController();
  for (let at = 0; at < 512; at += 1) read('news');
  read('given-up', abort.signal);
  abort.abort();
  await clock.pass(0);
  expect(outcomes).toEqual(['ended']);
  await clock.pass(200);
  expect(requested).not.toContain('given-up');
});
