import { ApiError } from '@commitlog/api';
import { expect, it } from 'vitest';
import { placementsOf } from '../../src/cluster/placements.js';

/** @param views what each server says: the leader and term of each partition, such as `b2` */
async function leadersOf(views: Record<string, string[] | 'down' | 'silent'>): Promise<unknown> {
  const serverIds = Object.keys(views);
  const serviceAt = (address: string) => ({
    async locateLogs() {
      const view = views[address]!;
      if (view === 'down') throw new ApiError('UNAVAILABLE', 'down');
      if (view === 'silent') return await new Promise(() => {});
      const logs = view.map(([leaderId, term]) => ({ serverIds, leaderId, term: BigInt(term!) }));
      return { logs, servers: serverIds.map((id) => ({ id, rpcAddr: id })) };
    },
  });
  return (await placementsOf('orders', { servers: ['a'], serviceAt } as never)).map((each) => each?.leader);
}

it('takes the leader of the latest term, and no guess', async () => {
  expect(await leadersOf({ a: ['c1', 'c0', 'c0'], b: ['b2', 'b1', 'c0'], c: 'down' })).toEqual(['b', 'b', null]);
});

it('does not wait for a server that leads no partition', async () => {
  expect(await leadersOf({ a: ['a1', 'c0'], b: ['a1', 'b2'], c: 'silent' })).toEqual(['a', 'b']);
});
