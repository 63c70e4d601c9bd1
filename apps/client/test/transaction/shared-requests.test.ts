import { setImmediate as nextTurn } from 'node:timers/promises';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, test } from 'vitest';
import { CommitlogError } from '../../src/errors.js';
import type { Appended } from '../../src/public/record.js';
import { type CallState, SharedRequests } from '../../src/transaction/shared-requests.js';

/** The test answers each request itself. */
function rig() {
  const clock = new SimulatedClock();
  const requests: { keys: string; call: CallState; answer(): void; reject(error: Error): void }[] = [];
  const shared = new SharedRequests({
    clock,
    send(targets, call) {
      const { promise, resolve, reject } = Promise.withResolvers<Appended[]>();
      const answer = () => resolve(targets.map(() => ({ offset: 10, term: 1, timeMs: 0 })));
      requests.push({ keys: targets[0]!.records.map(({ key }) => key).join(''), call, answer, reject });
      return promise;
    },
  });
  function send(key: string, { log = 'a', logId = '1', endMs = 30_000, bytes = 1 } = {}) {
    const call = { endMs, isInDoubt: false };
    const records = [{ key: Buffer.from(key), value: Buffer.alloc(bytes) }];
    return shared.send([{ log, logId, records, expectedOffset: undefined }], call).then(
      ([first]) => first!.offset,
      ({ code }) => ({ code, isInDoubt: call.isInDoubt }),
    );
  }
  async function pass(ms = 0) {
    await nextTurn();
    clock.advance(ms);
    return requests.map(({ keys }) => keys);
  }
  return { requests, send, pass };
}

test('joins only transactions with the same logs, close deadlines, and a limited size', async () => {
  const { send, pass, requests } = rig();
  void send('a', { endMs: 30_100 });
  void send('b', { log: 'other' });
  void send('c', { logId: 'other' });
  void send('d');
  void send('e', { endMs: 40_000, bytes: 200_000 });
  void send('f', { endMs: 40_000, bytes: 200_000 });
  expect((await pass(50)).sort()).toEqual(['ad', 'b', 'c', 'e', 'f']);
  expect(requests[0]!.call.endMs).toBe(30_000);
});

test('does not let a transaction that is nearly out of time wait, or shorten the time of others', async () => {
  const { send, pass } = rig();
  for (const key of 'ab') {
    void send(key);
    await pass();
  }
  void send('c', { endMs: 3 });
  void send('d', { endMs: 40 });
  expect(await pass(2)).toEqual(['a', 'b', 'c', 'd']);
});

test('waits behind two requests until one ends, but at most 50 ms', async () => {
  const { send, pass, requests } = rig();
  for (const key of 'abcd') {
    void send(key);
    await pass();
  }
  expect(await pass(49)).toEqual(['a', 'b']);
  expect(await pass(1)).toEqual(['a', 'b', 'cd']);
  const last = [send('e'), send('f')];
  requests[0]!.answer();
  expect(await pass()).toEqual(['a', 'b', 'cd', 'ef']);
  requests[3]!.answer();
  expect(await Promise.all(last)).toEqual([10, 11]);
});

test.each([
  { isInDoubt: true, retryable: false },
  { isInDoubt: false, retryable: true },
])('repeats no transaction after a failure with %o', async ({ isInDoubt, retryable }) => {
  const { send, pass, requests } = rig();
  const results = Promise.all([send('a'), send('b')]);
  await pass();
  requests[0]!.call.isInDoubt = isInDoubt;
  requests[0]!.reject(new CommitlogError('UNAVAILABLE', 'failed', { retryable }));
  expect(await pass(100)).toEqual(['ab']);
  expect(await results).toEqual(Array(2).fill({ code: 'UNAVAILABLE', isInDoubt }));
});

test('after a refusal, each transaction has its own request and outcome', async () => {
  const { send, pass, requests } = rig();
  const results = Promise.all([send('a'), send('b'), send('c')]);
  await pass();
  requests[0]!.reject(new CommitlogError('INVALID_ARGUMENT', 'refused'));
  expect(await pass()).toEqual(['abc', 'a', 'b', 'c']);
  requests[1]!.answer();
  requests[2]!.reject(new CommitlogError('INVALID_ARGUMENT', 'refused'));
  requests[3]!.call.isInDoubt = true;
  requests[3]!.reject(new CommitlogError('UNAVAILABLE', 'failed'));
  expect(await results).toEqual([
    10,
    { code: 'INVALID_ARGUMENT', isInDoubt: false },
    { code: 'UNAVAILABLE', isInDoubt: true },
  ]);
});
