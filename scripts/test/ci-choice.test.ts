import { expect, it } from 'vitest';
import { choose } from '../ci/choice.mjs';
import { steps } from '../ci/steps.mjs';

const namesOf = (...args: string[]): string[] => choose(args).steps.map(({ name }) => name);

it('runs all steps by default', () => {
  expect(choose([]).steps).toEqual(steps);
});

it('runs named steps in the usual order, after the steps that they need', () => {
  expect(namesOf('knip', 'lint')).toEqual(['setup', 'lint', 'knip']);
  expect(namesOf('upgrade')).toEqual(['setup', 'build', 'upgrade']);
});

it('tells a step from a package of the same name', () => {
  expect(namesOf('groups')).toEqual(['setup', 'groups']);
  expect(choose(['--package', 'groups']).folders).toEqual(['packages/groups']);
});

it('refuses an unknown step, and lists the known ones', () => {
  expect(() => choose(['lint', 'lints'])).toThrow(/lint, layers.*found "lints"/);
});
