import { expect, it } from 'vitest';
import { OpenAttempts } from '../../src/service/open-attempts.js';

it.each([
  ['the same attempt again', 'ann', 1n, 2],
  ['a later attempt', 'ann', 1n, 3],
  ['another instance', 'ann', 2n, 0],
  ['another subject', 'bob', 1n, 0],
])('admits %s, and still refuses an earlier attempt', (_what, subject, instanceId, number) => {
  const attempts = new OpenAttempts();
  attempts.admit('ann', { instanceId: 1n, number: 2 });

  attempts.admit(subject, { instanceId, number });

  expect(() => attempts.admit('ann', { instanceId: 1n, number: 1 })).toThrow('attempt 1 to open the producer');
});

it('remembers the last 10,000 producers that needed a retry', () => {
  const attempts = new OpenAttempts();
  for (let instanceId = 0n; instanceId <= 10_000n; instanceId += 1n) {
    attempts.admit('ann', { instanceId, number: 1 });
    attempts.admit('bob', { instanceId, number: 0 });
  }

  expect(() => attempts.admit('ann', { instanceId: 0n, number: 0 })).not.toThrow();
  expect(() => attempts.admit('ann', { instanceId: 1n, number: 0 })).toThrow('arrived after attempt 1');
});
