import { expect, it } from 'vitest';
import { isLogPattern } from '../../src/acl/log-pattern.js';

it.each(['_schemas', '_schemas/*', 'shops/_eu', '_*', `${'x'.repeat(249)}/*`])(
  'lets policies and tokens name the topics of Kafka (%#)',
  (pattern) => {
    expect(isLogPattern(pattern)).toBe(true);
  },
);

it.each(['x'.repeat(250), '-a', '.a/*', 'a..b', 'ü'])('refuses a name that no log can have (%#)', (pattern) => {
  expect(isLogPattern(pattern)).toBe(false);
});

it.each(['chat/-a', 'chat/-*', 'chat/-a/*'])('accepts the hyphen after the slash in %s', (pattern) => {
  expect(isLogPattern(pattern)).toBe(true);
});
