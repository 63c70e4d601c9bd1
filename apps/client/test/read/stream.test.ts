import { ApiError } from '@commitlog/api/client';
import { expect, test } from 'vitest';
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
