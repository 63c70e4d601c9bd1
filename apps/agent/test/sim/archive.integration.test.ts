import { Sometimes } from '@commitlog/simulation';
import { runWorld, World } from '@commitlog/simulation/cluster';
import { expect, it } from 'vitest';
import { ArchiveRun, drawArchivePlan } from '../../sim/archive/archive-run.js';
import { CopiesRun } from '../../sim/archive/copies-run.js';
import { randomOf } from '../../sim/plan.js';
import { states } from '../../sim/states.js';

const seed = '0x1';
const drain = (): Promise<void> => new Promise((resolve) => process.nextTick(resolve));

it.each([
  ['three nodes archive a small log, read it back, and delete its objects', ArchiveRun],
  ['a cluster and its copy delete nothing until one of them is gone', CopiesRun],
])('%s', async (_, Run) => {
  const plan = { ...drawArchivePlan(seed), smallBytesMax: 50_000 };
  const { violation } = await runWorld(
    (components) => {
      const world = new World(plan, { ...components, random: randomOf(seed) });
      return { world, run: new Run(world, new Sometimes(states)) };
    },
    { drain },
  );
  expect(violation).toBeNull();
});
