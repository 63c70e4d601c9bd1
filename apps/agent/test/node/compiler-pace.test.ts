import { expect, it } from 'vitest';
import { compilerPace } from '../../src/node/compiler-pace.js';

function watched() {
  const use = { busyMs: 0, processorMs: 0 };
  const thresholds: number[] = [];
  const check = compilerPace({ ...use }, (option) => thresholds.push(Number(option.split('=')[1])));
  const pass = (checks: number, busyMs: number, processorMs: number): void => {
    for (let done = 0; done < checks; done += 1) {
      use.busyMs += busyMs;
      use.processorMs += processorMs;
      check({ ...use });
    }
  };
  return { thresholds, pass };
}

it('changes nothing in a process that is idle, or busy with enough processor time', () => {
  const { thresholds, pass } = watched();
  pass(100, 20, 1);
  pass(100, 500, 400);
  expect(thresholds).toEqual([]);
});

it('optimizes later in the first twelve seconds without a spare core, and never again', () => {
  const { thresholds, pass } = watched();
  pass(100, 20, 1);
  pass(24, 500, 170);
  expect(thresholds).toHaveLength(1);
  pass(1, 500, 170);
  expect(thresholds).toEqual([4 * thresholds[1]!, thresholds[1]]);
  pass(10, 500, 500);
  pass(100, 500, 170);
  expect(thresholds).toHaveLength(2);
});

it('optimizes at once again when a new process gets a spare core', () => {
  const { thresholds, pass } = watched();
  pass(1, 500, 170);
  pass(1, 500, 700);
  expect(thresholds).toEqual([4 * thresholds[1]!, thresholds[1]]);
});

it('optimizes later while a process is starved, also across its idle seconds', () => {
  const { thresholds, pass } = watched();
  for (let times = 0; times < 5; times += 1) {
    pass(1, 500, 40);
    pass(10, 0, 0);
  }
  expect(thresholds).toHaveLength(1);
  pass(10, 500, 500);
  expect(thresholds).toEqual([20 * thresholds[1]!, thresholds[1]]);
});
