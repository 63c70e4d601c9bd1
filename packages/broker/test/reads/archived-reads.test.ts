import { ReplicatedLogError } from '@commitlog/replicated-log';
import { expect, it } from 'vitest';
import type { ReadOptions } from '../../src/index.js';
import { LogReader, type LogReaderComponents } from '../../src/reads/log-reader.js';
import { caller, readAll } from '../test-broker.js';

/** Reads a log with five archived records on n1, whose replica fails. That of n2 answers. */
async function read(options: ReadOptions): Promise<string[]> {
  const replica = {
    firstOffset: 0,
    firstLocalOffset: 5,
    read() {
      throw new ReplicatedLogError('unconfirmed', 'no answer');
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

it.each(['start', { offset: 4 }] as const)('asks another replica for archived records from %o', async (from) => {
  expect(await read({ from, failover: 'node' })).toEqual(['n2']);
});

it.each([
  { from: { offset: 5 }, failover: 'node' },
  { from: { offset: 4 }, failover: 'client' },
] as const)('asks no other replica in the read %o', async (options) => {
  await expect(read(options)).rejects.toMatchObject({ code: 'NO_LEADER' });
});
