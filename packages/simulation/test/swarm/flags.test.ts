import { expect, test } from 'vitest';
import { integerFlag } from '../../../../scripts/kit/integer-flag.mjs';
import { type Flags, readFlags } from '../../src/swarm/index.js';

const read = (args: readonly string[], isTraced = true, mutants = ['one', 'other']): Flags =>
  readFlags(args, { modes: ['mutants'], mutants, isTraced, isDrawn: isTraced }, { integerFlag });

test('runs a hundred seeds by default', () => {
  expect(read([])).toMatchObject({ seeds: 100, mode: undefined, seed: undefined, isJson: false });
});

test('reads all flags', () => {
  expect(read(['--seed', '0x2a', '--trace', 'file', '--mutant', 'other', '--json'])).toMatchObject({
    seed: '0x2a',
    trace: 'file',
    mutant: 'other',
    isJson: true,
  });
  expect(read(['--seed', '0x2a', '--timeline', 'page'])).toMatchObject({ seed: '0x2a', timeline: 'page' });
  expect(read(['mutants', '--only', 'on', '--cores', '3'])).toMatchObject({ mode: 'mutants', only: 'on', cores: 3 });
});

test.each([
  ['an invalid number of seeds', () => read(['--seeds', '1.5']), /--seeds must be an integer from 1 to 10000000/],
  ['an unknown mode', () => read(['mutant']), /"mutant" is not mutants/],
  ['an unknown mutant', () => read(['--mutant', 'third']), /there is no mutant "third"; there are: one, other/],
  ['--trace for a simulation without traces', () => read(['--trace', 'file'], false), /--trace/],
  ['--timeline for a simulation without timelines', () => read(['--timeline', 'page'], false), /--timeline/],
  ['--trace without --seed', () => read(['--trace', 'file']), /--trace needs a single run: select it with --seed/],
  ['--timeline without --seed', () => read(['--timeline', 'page']), /--timeline needs a single run/],
  ['--only for a simulation without mutants', () => read(['--only', 'one'], true, []), /--only/],
])('refuses %s', (_what, reading, message) => {
  expect(reading).toThrow(message);
});
