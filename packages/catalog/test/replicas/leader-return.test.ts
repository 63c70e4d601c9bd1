import { SeededRandom, SimulatedClock } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import type { CatalogEntry } from '../../src/records/catalog-types.js';
import { LeaderReturn } from '../../src/replicas/leader-return.js';

const entry: CatalogEntry = {
  log: {
    ...{ id: 'l', name: 'orders', group: 'g', state: 'active', createdMs: 0, founders: ['a@1', 'b@2'] },
    settings: { replicas: 3, retention: {} },
  },
  replicas: [
    { log: 'l', id: '1', node: 'a', state: 'wanted' },
    { log: 'l', id: '2', node: 'b', state: 'wanted' },
  ],
};

it('gives the leadership back after a while, once the other node has the log and disk space', async () => {
  const clock = new SimulatedClock();
  const transfers: string[] = [];
  const member = {
    isLeader: true,
    self: 'b@2',
    status: { members: [{ member: 'a@1', isCaughtUp: false, isFull: false }] },
    transfer: async (to: string) => {
      transfers.push(to);
      member.isLeader = false;
      return true;
    },
  };
  const components = { log: { member } as never, clock, random: new SeededRandom('return'), logger: {} as never };
  const leaderReturn = new LeaderReturn({ ...components, entry: () => entry });
  const pass = async (seconds: number): Promise<void> => {
    for (let second = 0; second < seconds; second += 1) {
      clock.advance(1000);
      for (let turn = 0; turn < 10; turn += 1) await Promise.resolve();
    }
  };
  leaderReturn.check();
  await pass(130);
  expect(transfers).toEqual([]);
  Object.assign(member.status.members[0]!, { isCaughtUp: true, isFull: true });
  await pass(130);
  expect(transfers).toEqual([]);
  member.status.members[0]!.isFull = false;
  await pass(130);
  expect(transfers).toEqual(['a@1']);
  await pass(130);
  expect(transfers).toEqual(['a@1']);
});
