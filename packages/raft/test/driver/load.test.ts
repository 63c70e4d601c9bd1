import { SeededRandom, SimulatedClock } from '@commitlog/simulation';
import { expect, test } from 'vitest';
import { MemoryStorage, type Message, memberId, RaftGroup } from '../../src/index.js';
import { ListMachine, turns } from './rig.js';

test('loads a group with only a function that sends, as the first release did', async () => {
  const [self, other] = [memberId('a', 'disk'), memberId('b', 'disk')];
  const clock = new SimulatedClock();
  const sent: Message[] = [];
  const group = await RaftGroup.load('g', { self }, (message) => void sent.push(message), {
    storage: new MemoryStorage({ voters: [self, other], learners: [] }),
    machine: new ListMachine(),
    random: new SeededRandom('load'),
    clock,
  });
  for (let ticks = 0; ticks < 1000 && sent.length === 0; ticks += 1) {
    clock.advance(10);
    group.tick();
    await turns();
  }
  expect(sent).toMatchObject([{ to: other }]);
  await group.stop();
});
