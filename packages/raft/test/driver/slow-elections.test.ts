import { sleep } from '@commitlog/runtime';
import { expect, test } from 'vitest';
import { nodeOf, type RaftGroup } from '../../src/index.js';
import { DriverRig } from './rig.js';

const timeoutMs = 300;

/** Stops the leader's node. Each write of the two others then takes the given time. */
async function failOver(writesMs: readonly number[]): Promise<{ readonly terms: number; readonly tookMs: number }> {
  const rig = await new DriverRig({ diskStallMs: 100 * timeoutMs }).open();
  const leader = await rig.leader();
  await rig.pass(timeoutMs);
  const others = rig.groups.filter((group) => group !== leader);
  for (const [at, member] of others.entries()) {
    const storage = rig.storages[rig.groups.indexOf(member)]!;
    const write = storage.write.bind(storage);
    storage.write = (operations) => sleep(writesMs[at]!, rig.clock).then(() => write(operations));
  }
  const { term } = leader.status;
  const beganMs = rig.clock.monotonicMs();
  await rig.hosts[rig.groups.indexOf(leader)]!.stop();
  const successor = (): RaftGroup | undefined => others.find(({ isLeader }) => isLeader);
  await rig.until(`a successor of ${nodeOf(leader.self)}`, () => successor() !== undefined);
  return { terms: successor()!.status.term - term, tookMs: rig.clock.monotonicMs() - beganMs };
}

test.each([1, 2, 4])('elects a leader in one term if each vote takes %i timeouts', async (timeouts) => {
  const { terms, tookMs } = await failOver([timeouts * timeoutMs, timeouts * timeoutMs]);
  expect(terms).toBe(1);
  expect(tookMs).toBeLessThan((2 * timeouts + 2) * timeoutMs);
});

test.each([
  [0, 3],
  [3, 0],
])('elects a leader if the votes of two members take %i and %i timeouts', async (...timeouts) => {
  const { terms } = await failOver(timeouts.map((count) => count * timeoutMs));
  expect(terms).toBeLessThanOrEqual(4);
});
