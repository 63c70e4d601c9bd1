import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { choose } from '../ci/choice.mjs';
import { runSteps } from '../ci/schedule.mjs';
import { type Step, steps } from '../ci/steps.mjs';

const namesOf = (some: readonly Step[]): string[] => some.map(({ name }) => name);

/** The steps that run at the same time as one step, if it takes longer than all others together. */
async function companionsOf(slow: string): Promise<Step[]> {
  const running = new Set<Step>();
  const companions = new Set<Step>();
  await runSteps(steps, async (step) => {
    running.add(step);
    if (namesOf([...running]).includes(slow)) for (const each of running) companions.add(each);
    for (let turns = step.name === slow ? steps.length : 1; turns > 0; turns -= 1) await nextTurn();
    running.delete(step);
  });
  return [...companions].filter(({ name }) => name !== slow);
}

it.each([[[]], [['lint', 'swarm']], [['--package', 'auth']]])('runs each step of %j once', async (args) => {
  const chosen = choose(args).steps;
  let runs = 0;
  const results = await runSteps(chosen, async ({ name }) => {
    runs += 1;
    return name;
  });
  expect({ runs, results }).toEqual({ runs: chosen.length, results: namesOf(chosen) });
});

it('runs the setup alone', async () => {
  expect(await companionsOf('setup')).toEqual([]);
});

it.each(['integration', 'build', 'faults', 'soak'])('runs no other step in real time during %s', async (name) => {
  expect((await companionsOf(name)).filter(({ isBackground }) => !isBackground)).toEqual([]);
});

it('runs the steps that judge no times during the upgrade', async () => {
  expect(namesOf(await companionsOf('upgrade'))).toEqual(expect.arrayContaining(['hostile', 'deploy', 'install']));
});

it.each(['lint', 'layers', 'typecheck', 'knip'])('runs %s during the faults, but not during a build', async (name) => {
  expect(namesOf(await companionsOf('faults'))).toContain(name);
  expect(namesOf(await companionsOf(name))).not.toContain('build');
});
