import { setImmediate as nextTurn } from 'node:timers/promises';
import { Sometimes } from '@commitlog/simulation';
import { Cluster, World } from '@commitlog/simulation/cluster';
import { expect, test } from 'vitest';
import { fillTogether } from '../../sim/full-disks.js';
import { Member } from '../../sim/member.js';
import { drawPlan, randomOf } from '../../sim/plan.js';
import { runSeed } from '../../sim/run.js';
import { states } from '../../sim/states.js';

const drain = (): Promise<void> => nextTurn();

test.each([
  ['compaction', '0x21'],
  ['archive', '0x2b'],
  ['transactions', '0x2c'],
])('two runs with the same seed produce identical traces, with %s', async (kind, seed) => {
  const trace = async (): Promise<unknown> => {
    const { traceHash, violation } = await runSeed(seed, { drain, onTrace: () => {} });
    expect(violation).toBeNull();
    return traceHash;
  };
  expect(drawPlan(seed)).toHaveProperty(kind);
  const first = await trace();
  expect(first).toBeTypeOf('string');
  expect(await trace()).toBe(first);
});

test('restarts a member whose failed sync shows only when all disks are filled', async () => {
  const plan = { ...drawPlan('sync'), members: 1, isCarried: false };
  const world = new World(plan, { random: randomOf('sync'), drain, trace: () => {} });
  const components = { world, sometimes: new Sometimes(states) };
  const member = new Member('a', components);
  // Otherwise the cluster allows only the failures that it has caused itself.
  const init = { members: [member], isWiping: false, isDecaying: () => true, isDamage: () => true };
  const cluster = new Cluster(init, components);
  await member.start();
  await cluster.converge();
  const before = member.log!;
  member.disk.inject({ method: 'sync', code: 'EIO' });
  await fillTogether(cluster, components);
  expect(member.isLeader).toBe(true);
  expect(member.log === before).toBe(false);
});
