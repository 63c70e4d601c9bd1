import { expect, test } from 'vitest';
import { commandOf } from '../../src/viewer/action.js';

test.each([
  ['shop-1', 'shop-1'],
  ['a; b', "'a; b'"],
  ['--help', '-- --help'],
])('the command for the transactional id %s has it as its argument', (subject, words) => {
  const action = { name: 'abort-transaction', subject, title: '', label: '', run: async () => '' } as const;
  expect(commandOf(action)).toBe(`commitlog transaction abort ${words}`);
});
