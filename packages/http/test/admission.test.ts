import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Clock } from '@commitlog/runtime';
import { nodeClock } from '@commitlog/runtime/node';
import { expect, it } from 'vitest';
import { pacingReads } from '../src/admission.js';

it('spreads a burst of reads over turns, and lets an append pass', async () => {
  const turns: (() => void)[] = [];
  const after: Clock['after'] = (_delayMs, callback) => {
    turns.push(callback);
    return { cancel() {} };
  };
  const begun: string[] = [];
  const authorize = pacingReads(
    ({ method }) => {
      begun.push(method);
      return { subject: 'anonymous', may: () => true, done() {} };
    },
    { ...nodeClock, after },
  );
  const visit = async (method: string) => await authorize({ method, headers: {}, remoteAddress: '127.0.0.1' });
  const visits = [...Array.from({ length: 1000 }, () => visit('GET')), visit('POST')];
  await nextTurn();
  expect(begun).toContain('POST');
  expect(begun.length).toBeLessThan(50);
  for (; turns.length > 0; await nextTurn()) turns.shift()!();
  await Promise.all(visits);
  expect(begun).toHaveLength(1001);
});
