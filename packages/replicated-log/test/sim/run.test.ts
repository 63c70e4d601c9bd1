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

test('two runs with the same seed produce identical traces, with compaction or an archive', async () => {
  const trace = async (seed: string): Promise<string> => {
    const { traceHash, violation } = await runSeed(seed, { drain, onTrace: () => {} });
    expect(violation).toBeNull();
    return traceHash!;
  };
  const [compacted, archived] = ['0x21', '0x5eed'];
  expect(['compaction' in drawPlan(compacted), 'archive' in drawPlan(archived)]).toEqual([true, true]);
  const first = [await trace(compacted), await trace(archived)];
  expect([await trace(compacted), await trace(archived)]).toEqual(first);
  expect(first[0]).not.toBe(first[1]);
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
