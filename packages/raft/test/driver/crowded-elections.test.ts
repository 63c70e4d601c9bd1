import { SeededRandom, SimulatedClock } from '@commitlog/simulation';
import { expect, test } from 'vitest';
import { MemoryNetwork, MemoryStorage, memberId, nodeOf, type RaftGroup, RaftHost } from '../../src/index.js';
import { ListMachine, turns } from './rig.js';

const groupCount = 20;
/** One sync for each group takes longer than the election timeout. */
const syncMs = 60;

test('elects all leaders although the votes of many groups wait for one disk', async () => {
  const clock = new SimulatedClock();
  const network = new MemoryNetwork({ clock });
  const voters = ['a', 'b', 'c'].map((node) => memberId(node, 'disk'));
  const members: RaftGroup[] = [];
  for (const self of voters) {
    const random = new SeededRandom(self);
    const host = new RaftHost(
      { awakeMax: 4 },
      { clock, transport: network.transport(nodeOf(self)), sleep: { random } },
    );
    let idleAtMs = 0;
    const sync = (): Promise<void> => {
      idleAtMs = Math.max(idleAtMs, clock.monotonicMs()) + syncMs;
      return new Promise((resolve) => void clock.after(idleAtMs - clock.monotonicMs(), resolve));
    };
    for (let group = 0; group < groupCount; group += 1) {
      const storage = new MemoryStorage({ voters, learners: [] });
      const write = storage.write.bind(storage);
      storage.write = async (operations) => {
        for (const operation of operations) {
          await sync();
          // A hard state has two copies.
          if ('hardState' in operation) await sync();
        }
        await write(operations);
      };
      members.push(
        await host.open(`g${group}`, { self, diskStallMs: 1000 }, { storage, random, machine: new ListMachine() }),
      );
    }
    host.start();
  }
  const leaders = (): number => members.filter(({ isLeader, appliedIndex }) => isLeader && appliedIndex > 1).length;
  for (let waitedMs = 0; waitedMs < 30_000 && leaders() < groupCount; waitedMs += 10) {
    clock.advance(10);
    await turns(15);
  }
  expect(leaders()).toBe(groupCount);
});
