import { expect, it } from 'vitest';
import { editDistance, nameAdvice } from '../src/index.js';

it.each([
  ['orders', 'orders', 0],
  ['orders', 'odrers', 1],
  ['orders', 'order', 1],
  ['', 'tea', 3],
  ['kitten', 'sitting', 3],
])('"%s" and "%s" are %i edits apart', (one, other, distance) => {
  expect([editDistance(one, other), editDistance(other, one)]).toEqual([distance, distance]);
});

it.each([
  ['Key', 'key'],
  ['partitionKey', 'key'],
  ['haeders', 'headers'],
  ['expected_offset', 'expectedOffset'],
  ['offset', 'expectedOffset'],
])('takes "%s" for "%s"', (written, meant) => {
  expect(nameAdvice(written, ['key', 'headers', 'expectedOffset'])).toContain(`did you mean "${meant}"?`);
});

it('lists the valid names, and guesses none for an unrelated name', () => {
  expect(nameAdvice('drink', ['key', 'headers'])).toBe('expected one of key, headers');
  expect(nameAdvice('drink', [])).toBe('expected none');
});
