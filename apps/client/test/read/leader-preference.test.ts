import { ApiError } from '@commitlog/api/client';
import { encodeBatch, stampBatch } from '@commitlog/record';
import { expect, test } from 'vitest';
import { CallStarts } from '../../src/call-starts.js';
import type { Directory } from '../../src/cluster/directory.js';
import { BatchStream, type ReadComponents } from '../../src/read/stream.js';
import { SeededRandom, VirtualClock } from '../append/network.js';

/**
 * Follows a log that has a record for each of `terms`. The leader of term 1 is `n1`, and so on.
 *
 * @returns the server that has sent each record
 */
async function follow(terms: readonly number[], { stored = 0, failing = '', prefersLeader = true } = {}) {
  const clock = new VirtualClock();
  const servers: string[] = [];
  let term = 1;
  const directory = {
    term,
    leader: 'n1',
    refresh: (): unknown => Object.assign(directory, { term, leader: `n${term}` }),
  };
  const client: ReadComponents['client'] = {
    async *read({ from }, { server = 'follower' }) {
      if (server === failing) throw new ApiError('UNAVAILABLE', 'it is down');
      for (let offset = Number(from!.value); ; offset += 1) {
        term = terms[offset]!;
        const batches = encodeBatch([{ value: Buffer.of(1) }]);
        stampBatch(batches, { index: offset + 1, term, baseOffset: offset, appendTime: 1 });
        servers.push(server);
        yield { batches, nextOffset: BigInt(offset + 1), endOffset: BigInt(Math.max(stored, offset + 1)) };
      }
    },
  };
  const stream = new BatchStream(
    {
      ...{ log: 'orders/0', from: { offset: 0 }, follow: true, limit: terms.length, deadlineMs: 10_000 },
      ...{ isLinearizable: false, confirmsEnd: false, signal: new AbortController().signal },
    },
    {
      ...{ client, directory: directory as unknown as Directory, random: new SeededRandom(1), clock },
      ...{ isConnected: () => true, prefersLeader: () => prefersLeader },
      starts: new CallStarts(clock),
      observer: { resuming: (_error, _offset, delayMs) => queueMicrotask(() => void clock.pass(delayMs + 1)) },
    },
  );
  const offsets: number[] = [];
  for await (const { firstOffset } of stream) offsets.push(firstOffset);
  expect(offsets).toEqual([...terms.keys()]);
  return servers;
}

test('a read catches up on a follower, and then moves to the leader', async () => {
  expect(await follow([1, 1, 1, 1], { stored: 2 })).toEqual(['follower', 'follower', 'n1', 'n1']);
});

test('a read moves to the leader of a later term', async () => {
  expect(await follow([1, 1, 2, 2, 2])).toEqual(['follower', 'n1', 'n1', 'n1', 'n2']);
});

test.each([{ failing: 'n1' }, { prefersLeader: false }])('a read stays on the followers: %o', async (how) => {
  expect(await follow([1, 1, 1], how)).toEqual(['follower', 'follower', 'follower']);
});
