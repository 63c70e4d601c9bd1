import { setImmediate as settle } from 'node:timers/promises';
import type { TokenAnswer } from '@commitlog/auth/server';
import { KafkaError } from '@commitlog/kafka';
import type { Clock } from '@commitlog/runtime';
import { expect, it } from 'vitest';
import { TokenSession } from '../../src/kafka/token-session.js';

/** A session whose tokens have the form `SUBJECT EXPIRY`. */
function opened() {
  let nowMs = 0;
  const timers: (() => void)[] = [];
  const after = (_: number, run: () => void) => timers.push(run) && { cancel() {} };
  const removed = new Set<string>();
  const ends: string[] = [];
  const verify = async (id: string): Promise<TokenAnswer> => {
    const [subject, expiry] = id.split(' ');
    if (removed.has(id) || nowMs > Number(expiry)) return { refused: 'it is not valid' };
    return { token: { id, subject: `jwt:${subject}`, expiresAtMs: Number(expiry), includes: () => true } };
  };
  const session = new TokenSession(
    { isOptional: false },
    {
      tokens: { verify },
      clock: { after, wallMs: () => nowMs } as unknown as Clock,
      refusal: (reason) => new KafkaError('SASL_AUTHENTICATION_FAILED', reason),
      onAccepted() {},
      onEnded: ({ message }) => ends.push(message),
    },
  );
  const { signal } = new AbortController();
  const present = (token: string, authorizationId = '') =>
    session.authenticateBearer({ token, authorizationId }, signal);
  const endsAt = async (ms: number) => {
    nowMs = ms;
    for (const run of timers.splice(0)) run();
    return await settle(ends);
  };
  return { session, present, removed, endsAt };
}

it.each([
  ['another token of "jwt:shop"', 'root 9000', ''],
  ['authorization id', 'shop 9000', 'root'],
])('refuses a renewal: %s', async (reason, token, authorizationId) => {
  const { session, present } = opened();
  await present('shop 8000', 'shop');
  await expect(present(token, authorizationId)).rejects.toThrow(reason);
  expect(session.sessionLeftMs()).toBe(8000);
});

it('lets a client try again if its token has only just expired', async () => {
  const { present } = opened();
  await expect(present('shop 0')).rejects.toMatchObject({ code: 'UNAVAILABLE' });
  await expect(present('shop -9000')).rejects.toMatchObject({ code: 'SASL_AUTHENTICATION_FAILED' });
});

it('waits ten minutes for the renewal of an expired token', async () => {
  const { present, endsAt } = opened();
  await present('shop 8000');
  expect(await endsAt(607_000)).toEqual([]);
  await present('shop 700000');
  expect(await endsAt(1_299_000)).toEqual([]);
  expect(await endsAt(1_300_000)).toEqual([expect.stringContaining('it has expired')]);
});

it('ends when the key of the newest token is removed', async () => {
  const { present, removed, endsAt } = opened();
  await present('shop 80000');
  await present('shop 90000');
  removed.add('shop 80000');
  expect(await endsAt(5000)).toEqual([]);
  removed.add('shop 90000');
  expect(await endsAt(10_000)).toEqual([expect.stringContaining('it is not valid')]);
});
