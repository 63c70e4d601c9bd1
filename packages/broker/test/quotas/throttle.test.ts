import { SimulatedClock } from '@commitlog/simulation';
import { expect, test } from 'vitest';
import type { Caller } from '../../src/calls/call.js';
import { Rates } from '../../src/quotas/rates.js';
import { Throttle, type Traffic } from '../../src/quotas/throttle.js';
import { caller } from '../test-broker.js';

const mb = 1_000_000;

/** A node on which each subject may append and read 1 MB per second. */
function limited() {
  const clock = new SimulatedClock();
  const rules: { rate: number | undefined } = { rate: mb };
  const rates = new Rates({ clock, rateOf: () => rules.rate });
  const open = (traffic: Traffic = 'grpcAppend', other: Partial<Caller> = {}) =>
    new Throttle(traffic, { ...caller, ...other }, { rates, clock });
  const pass = async (ms: number) => {
    for (let gone = 0; gone < ms; gone += 10) {
      for (let turn = 0; turn < 20; turn += 1) await Promise.resolve();
      clock.advance(10);
    }
  };
  /** Keeps transfers of this size in flight, and counts those that have passed. */
  const greedy = (throttle: Throttle, bytes: number, inFlight: number) => {
    const passed = { bytes: 0 };
    const run = async () => {
      for (; passed.bytes < 100 * mb; passed.bytes += bytes) await throttle.pass(bytes);
    };
    for (let count = 0; count < inFlight; count += 1) void run();
    return passed;
  };
  return { clock, rules, rates, open, pass, greedy };
}

test('shares the rate of a subject among clients with large and small batches', async () => {
  const { open, pass, greedy } = limited();
  const [large, small] = [greedy(open(), mb, 8), greedy(open(), 2000, 500)];
  await pass(30_000);
  expect(large.bytes + small.bytes).toBeGreaterThan(29 * mb);
  expect(large.bytes + small.bytes).toBeLessThan(32 * mb);
  expect(small.bytes).toBeGreaterThan(4 * mb);
});

test('delays neither other subjects, nor reads, nor calls from nodes', () => {
  const { open } = limited();
  open().charge(10 * mb);
  expect(open().pass(1)).toBeDefined();
  expect(open('grpcRead').pass(1)).toBeUndefined();
  expect(open('grpcAppend', { principal: { kind: 'client', subject: 'bob' } }).pass(1)).toBeUndefined();
  expect(open('grpcAppend', { timesForwarded: 1 }).pass(1)).toBeUndefined();
  const ofNode = open('grpcAppend', { principal: { kind: 'node', cluster: 'c', nodeId: 'n1' } });
  expect([ofNode.pass(10 * mb), ofNode.pass(1)]).toEqual([undefined, undefined]);
});

test('saves up only half a second of an idle subject', async () => {
  const { open, pass } = limited();
  const throttle = open();
  throttle.charge(1);
  await pass(10_000);
  expect(throttle.pass(2 * mb)).toBeUndefined();
  void throttle.pass(1);
  expect(throttle.leftMs).toBe(1500);
});

test("keeps a pause below the timeouts of clients, and below the call's deadline", () => {
  const { open, clock } = limited();
  open().charge(100 * mb);
  const pauseOf = (throttle: Throttle) => throttle.pass(1) && throttle.leftMs;
  expect(pauseOf(open())).toBe(5000);
  expect(pauseOf(open('httpAppend'))).toBe(20_000);
  expect(pauseOf(open('grpcAppend', { deadlineMs: clock.wallMs() + 1000 }))).toBe(500);
});

test('forgets the debt of a subject after 30 s, and its pause after 10 s', async () => {
  const { open, pass, rates } = limited();
  open().charge(1000 * mb);
  void open().pass(0);
  await pass(14_000);
  expect([...rates.throttled()]).toEqual([{ kind: 'append', subject: 'ann', pauseMs: 5000 }]);
  await pass(16_000);
  expect([...rates.throttled()]).toEqual([]);
  expect(open().pass(1)).toBeUndefined();
});

test.each([
  ['httpAppend', 500],
  ['grpcAppend', 2500],
] as const)('counts a cancelled %s only if its bytes were transferred', async (traffic, pauseMs) => {
  const { open } = limited();
  const gone = new AbortController();
  open().charge(mb);
  const paused = open(traffic, { signal: gone.signal }).pass(2 * mb);
  gone.abort();
  await paused;
  const next = open();
  void next.pass(1);
  expect(next.leftMs).toBe(pauseMs);
});

test('does not count a read that ends while it waits behind others', async () => {
  const { open, pass } = limited();
  const throttle = open('announcedRead');
  const gone = new AbortController();
  for (const bytes of [mb, mb]) void throttle.pass(bytes);
  const cancelled = throttle.passRead(10 * mb, gone.signal, async () => {});
  gone.abort('gone');
  await expect(cancelled).rejects.toBe('gone');
  await pass(2000);
  expect(throttle.pass(1)).toBeUndefined();
});

test('stops reading from a client that does not wait for its answers', async () => {
  const { open, rules, pass } = limited();
  const throttle = open();
  for (let count = 0; count < 33; count += 1) void throttle.pass(mb);
  expect(throttle.ready()).toBeUndefined();
  for (let count = 0; count < 20_000; count += 1) void throttle.pass(1);
  expect(throttle.ready()).toBeDefined();
  rules.rate = undefined;
  await pass(1000);
  expect(throttle.ready()).toBeUndefined();
});

test('ends all pauses when the node stops', async () => {
  const { open, rates } = limited();
  const throttle = open();
  const passed = Promise.all([1, 2, 3].map(async () => await throttle.pass(10 * mb)));
  rates.stop();
  await passed;
  expect(throttle.pass(mb)).toBeUndefined();
});
