import { Sometimes } from '@commitlog/simulation';
import { runWorld, World } from '@commitlog/simulation/cluster';
import { expect, it } from 'vitest';
import { randomOf } from '../../sim/plan.js';
import { drawFullNodePlan, FullNodeRun, fullNodeStates } from '../../sim/space/full-node-run.js';
import { states } from '../../sim/states.js';

const seed = '0x1';
const drain = (): Promise<void> => new Promise((resolve) => process.nextTick(resolve));

it.each([
  ['the only replica', { replicas: 1, smallBytesMax: 0, freeBytes: 0, restartsFirst: false }],
  ['the only replica, after a restart', { replicas: 1, smallBytesMax: 0, freeBytes: 0, restartsFirst: true }],
  ['one of three replicas', { replicas: 3, smallBytesMax: 0, freeBytes: 0, restartsFirst: true }],
  ['small logs that it follows', { replicas: 3, smallBytesMax: 50_000, freeBytes: 0, restartsFirst: false }],
  ['small logs that it leads', { replicas: 3, smallBytesMax: 50_000, freeBytes: 1_200_000, restartsFirst: false }],
] as const)('each remedy frees a full node with %s', async (_, { smallBytesMax, ...situation }) => {
  const plan = { ...drawFullNodePlan(seed), smallBytesMax };
  const { violation } = await runWorld(
    (components) => {
      const world = new World(plan, { ...components, random: randomOf(seed) });
      return { world, run: new FullNodeRun(world, new Sometimes([...states, ...fullNodeStates]), situation) };
    },
    { drain },
  );
  expect(violation).toBeNull();
});
