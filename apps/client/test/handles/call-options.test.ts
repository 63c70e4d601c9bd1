import { expect, test } from 'vitest';
import { requireFrom } from '../../src/handles/call-options.js';

test.each([
  { offset: undefined, time: 5 },
  { time: undefined, last: 5 },
  { last: undefined, time: 5 },
])('refuses %o as the start of a read, which would use the wrong field', (from) => {
  expect(() => requireFrom(from as never)).toThrow(/^from: expected .* undefined/);
});
