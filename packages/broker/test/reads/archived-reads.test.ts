import { ReplicatedLogError } from '@commitlog/replicated-log';
import { expect, it } from 'vitest';
import type { ReadOptions } from '../../src/index.js';
import { LogReader, type LogReaderComponents } from '../../src/reads/log-reader.js';
import { caller, readAll } from '../test-broker.js';

/** Reads a log on n1, whose replica fails. That of n2 answers. */
async function read(options: ReadOptions, isOfBucket = true): Promise<string[]> {
  const replica = {
    read() {
      throw new ReplicatedLogError('unconfirmed', 'no answer', { isOfBucket });
    },
  };
  const log = { id: 'id', name: 'orders', state: 'active', settings: {} };
  const nodes = ['n1', 'n2'];
  const router = {
    names: { watch() {} },
    locateForRead: () => ({ log, replica, nodes }),
    readersOf: () => nodes,
    openRead: (node: string) => ({ read: () => [{ bytes: Buffer.from(node), nextOffset: 9 }], release() {} }),
  };
  const reader = new LogReader({ self: 'n1', router } as unknown as LogReaderComponents);
  const answers: string[] = [];
  await readAll(reader.read({ log: 'orders' }, options, caller), ({ bytes }) => answers.push(bytes.toString()));
  return answers;
}

it.each(['start', { offset: 4 }, { time: 1 }] as const)(
  'asks another replica for the archive from %o',
  async (from) => {
    expect(await read({ from, failover: 'node' })).toEqual(['n2']);
  },
);

it('asks no other replica without a leader, or if the client does that itself', async () => {
  await expect(read({ from: 'start', failover: 'node' }, false)).rejects.toMatchObject({ code: 'NO_LEADER' });
  await expect(read({ from: 'start', failover: 'client' })).rejects.toMatchObject({ code: 'UNAVAILABLE' });
});
