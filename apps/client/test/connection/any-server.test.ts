import { ApiError } from '@commitlog/api/client';
import { sleep } from '@commitlog/runtime';
import { nodeRandom as random } from '@commitlog/runtime/node';
import { expect, test } from 'vitest';
import { CallStarts } from '../../src/call-starts.js';
import { askAnyServer, type CallTimeout } from '../../src/connection/any-server.js';
import { LogsClient } from '../../src/logs/logs-client.js';
import { VirtualClock } from '../append/network.js';

test('lists logs within the deadline although the first server never answers', async () => {
  const clock = new VirtualClock();
  let calls = 0;
  const listLogs = async (_request: unknown, { timeoutMs }: CallTimeout) => {
    calls += 1;
    if (calls > 1) return { logs: [], next: '' };
    await sleep(timeoutMs, clock);
    throw new ApiError('DEADLINE_EXCEEDED', 'no response');
  };
  const scope = {
    init: { deadlineMs: 9000 },
    components: { clock, random },
    logs: { listLogs },
    connections: { requireFittingTls() {}, requestStarts: new CallStarts(clock) },
  };
  const logs = new LogsClient(scope as never).list()[Symbol.asyncIterator]();
  const [first] = await Promise.all([logs.next(), clock.pass(9000)]);
  expect(first.done).toBe(true);
});

test.each([
  { isPatient: true, answered: 100 },
  { isPatient: false, answered: 20 },
])(
  'sends few of many calls at a time; with isPatient: $isPatient, $answered succeed',
  async ({ isPatient, answered }) => {
    const clock = new VirtualClock();
    let [open, openMax] = [0, 0];
    const call = async ({ timeoutMs }: CallTimeout) => {
      openMax = Math.max(openMax, ++open);
      await sleep(Math.min(100, timeoutMs), clock);
      open -= 1;
      if (timeoutMs < 100) throw new ApiError('DEADLINE_EXCEEDED', 'no response');
    };
    const scope = {
      init: { deadlineMs: 1050, isPatient },
      components: { clock, random },
      connections: { requireFittingTls() {}, requestStarts: new CallStarts(clock, 2) },
    };
    const calls = Array.from({ length: 100 }, () => askAnyServer(scope as never, call));
    const [outcomes] = await Promise.all([Promise.allSettled(calls), clock.pass(6000)]);
    expect([openMax, outcomes.filter(({ status }) => status === 'fulfilled').length]).toEqual([2, answered]);
  },
);

test.each([
  { code: 'DEADLINE_EXCEEDED', deadlineMs: 500 },
  { code: 'ABORTED', deadlineMs: undefined },
])('ends a call that waits for its turn with $code in time, without sending it', async ({ code, deadlineMs }) => {
  const clock = new VirtualClock();
  const scope = {
    init: { deadlineMs: 1050, isPatient: true },
    components: { clock, random },
    connections: { requireFittingTls() {}, requestStarts: new CallStarts(clock, 2) },
  } as never;
  const earlier = Array.from({ length: 100 }, () => askAnyServer(scope, () => sleep(100, clock)));
  const ended = new AbortController();
  if (deadlineMs === undefined) clock.after(500, () => ended.abort());
  const events: string[] = [];
  const options = { signal: ended.signal, ...(deadlineMs && { deadlineMs }) };
  askAnyServer(scope, async () => events.push('sent'), options).catch((error) => events.push(error.code));
  await clock.pass(600);
  expect(events).toEqual([code]);
  await Promise.all([...earlier, clock.pass(6000)]);
  expect(events).toEqual([code]);
});

test.each([
  { isPatient: true, problem: 'indexing', result: 'found' },
  { isPatient: false, problem: 'indexing', result: 'DEADLINE_EXCEEDED' },
  { isPatient: true, problem: 'other', result: 'DEADLINE_EXCEEDED' },
])(
  'with isPatient: $isPatient and 5 s of $problem, a lookup ends with $result',
  async ({ isPatient, problem, result }) => {
    const clock = new VirtualClock();
    const endMs = clock.monotonicMs() + 5000;
    const call = async ({ timeoutMs }: CallTimeout) => {
      await sleep(0.9 * timeoutMs, clock);
      if (clock.monotonicMs() < endMs) throw new ApiError('DEADLINE_EXCEEDED', 'late', { metadata: { problem } });
      return 'found';
    };
    const scope = {
      init: { deadlineMs: 1000, isPatient },
      components: { clock, random },
      connections: { requireFittingTls() {}, requestStarts: new CallStarts(clock) },
    };
    const asked = askAnyServer(scope as never, call).catch(({ code }) => code);
    await clock.pass(8000);
    expect(await asked).toBe(result);
  },
);

test('keeps the lookups of a burst waiting for their turns while an index is built', async () => {
  const clock = new VirtualClock();
  const builtMs = clock.monotonicMs() + 5000;
  const call = async ({ timeoutMs }: CallTimeout) => {
    await sleep(Math.min(100, timeoutMs), clock);
    if (timeoutMs < 100) throw new ApiError('DEADLINE_EXCEEDED', 'no response');
    if (clock.monotonicMs() >= builtMs) return;
    throw new ApiError('DEADLINE_EXCEEDED', 'late', { metadata: { problem: 'indexing' } });
  };
  const scope = {
    init: { deadlineMs: 1000, isPatient: true },
    components: { clock, random },
    connections: { requireFittingTls() {}, requestStarts: new CallStarts(clock, 2) },
  };
  const calls = Promise.allSettled(Array.from({ length: 40 }, () => askAnyServer(scope as never, call)));
  await clock.pass(20_000);
  expect((await calls).filter(({ status }) => status === 'rejected')).toEqual([]);
});

function busyScope(clock: VirtualClock) {
  const scope = {
    init: { deadlineMs: 1050, isPatient: true },
    components: { clock, random },
    connections: { requireFittingTls() {}, requestStarts: new CallStarts(clock, 2) },
  } as never;
  const lookup = { kind: 'lookup' } as const;
  for (let count = 0; count < 100; count += 1) void askAnyServer(scope, () => sleep(100, clock), lookup);
  return scope;
}

test('sends a transaction without waiting for all earlier lookups', async () => {
  const clock = new VirtualClock();
  const events: string[] = [];
  void askAnyServer(busyScope(clock), async () => events.push('sent'), { kind: 'transaction' });
  await clock.pass(150);
  expect(events).toEqual(['sent']);
});

test('blames the other calls, not the nodes, if a call has only waited for its turn', async () => {
  const clock = new VirtualClock();
  const call = askAnyServer(busyScope(clock), async () => {}, { kind: 'lookup', deadlineMs: 500 });
  const [{ message }] = await Promise.all([call.catch((error) => error), clock.pass(600)]);
  expect(message).toContain('make fewer calls at a time');
  expect(message).not.toContain('majority');
});

test('keeps a call that cannot be repeated off frames, which a crowded server may close', async () => {
  const clock = new VirtualClock();
  const connections = { requestStarts: new CallStarts(clock) };
  const scope = { init: { deadlineMs: 1000 }, components: { clock, random }, connections };
  const settingsOf = (isRepeatable: boolean) => askAnyServer(scope as never, async (how) => how, { isRepeatable });
  expect([await settingsOf(true), await settingsOf(false)]).toEqual([
    { timeoutMs: 1000 },
    { timeoutMs: 1000, framedTo: '' },
  ]);
});
