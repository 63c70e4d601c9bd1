import { expect, it } from 'vitest';
import { OpenAttempts } from '../../src/requests/open-attempts.js';

const requestOf = (number: bigint, clientId = 1n) => ({ log: 'orders', name: 'till', attempt: { clientId, number } });

it.each([
  ['the same attempt again', 'ann', requestOf(2n)],
  ['a later attempt', 'ann', requestOf(3n)],
  ['another client', 'ann', requestOf(0n, 2n)],
  ['another subject', 'bob', requestOf(0n)],
  ['another log', 'ann', { ...requestOf(0n), log: 'refunds' }],
  ['another name', 'ann', { ...requestOf(0n), name: 'shop' }],
  ['another group', 'ann', { ...requestOf(0n), group: 'billing' }],
  ['another epoch', 'ann', { ...requestOf(0n), groupEpoch: 5 }],
])('admits %s, and still refuses an earlier attempt', (_what, subject, request) => {
  const attempts = new OpenAttempts({ wallMs: () => 0 });
  attempts.admit('ann', requestOf(2n));

  attempts.admit(subject, request);

  expect(() => attempts.admit('ann', requestOf(1n))).toThrow('with a later request');
});

it('remembers the last 10,000 producers', () => {
  const attempts = new OpenAttempts({ wallMs: () => 0 });
  for (let clientId = 0n; clientId <= 10_000n; clientId += 1n) attempts.admit('ann', requestOf(1n, clientId));

  expect(() => attempts.admit('ann', requestOf(0n, 1n))).toThrow('with a later request');
  expect(() => attempts.admit('ann', requestOf(0n, 0n))).not.toThrow();
});

it('forgets only temporary producers after an hour', () => {
  let nowMs = 0;
  const attempts = new OpenAttempts({ wallMs: () => nowMs });
  const admit = (number: bigint, clientId: bigint, isTemporary: boolean) =>
    attempts.admit('ann', { ...requestOf(number, clientId), isTemporary });
  for (const isTemporary of [true, false]) admit(1n, 1n, isTemporary);
  expect(() => admit(0n, 1n, true)).toThrow('with a later request');

  nowMs = 3_600_000;
  for (const isTemporary of [true, false]) admit(1n, 2n, isTemporary);

  expect(() => admit(0n, 1n, true)).not.toThrow();
  expect(() => admit(0n, 1n, false)).toThrow('with a later request');
});
