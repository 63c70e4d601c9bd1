import { getEventListeners } from 'node:events';
import { sleep } from '@commitlog/runtime';
import { expect, it } from 'vitest';
import { withRetries } from '../src/index.js';
import { simulate } from './world.js';

const ours = Buffer.from('ours');

it('waits longer before each retry, and gives up after eight attempts', async () => {
  const { store, clock, components, run } = simulate();
  const times: number[] = [];
  store.faultOf = () => {
    times.push(clock.monotonicMs());
    return 'fail-before';
  };
  await expect(run(withRetries(store, {}, components).list())).rejects.toMatchObject({ code: 'temporary' });
  expect(times).toHaveLength(8);
  for (const [at, delayMs] of [200, 400, 800, 1600, 3200, 6400, 10_000].entries()) {
    expect(times[at + 1]! - times[at]!).toBeGreaterThan(delayMs / 2);
    expect(times[at + 1]! - times[at]!).toBeLessThanOrEqual(delayMs);
  }
});

it('does not retry other errors', async () => {
  const { store, components, run } = simulate({}, ['deny']);
  await expect(run(withRetries(store, {}, components).list())).rejects.toMatchObject({ code: 'settings' });
});

it('retries at a deadline that grows with the size, and leaves no timers or listeners', async () => {
  const { store, clock, components, run } = simulate({}, ['hang']);
  const times: number[] = [];
  const { signal } = new AbortController();
  const bucket = withRetries(store, { onRetry: () => times.push(clock.monotonicMs()) }, components);
  await run(bucket.put('a', Buffer.alloc(1024 * 1024), { signal }));
  expect(times).toEqual([14_000]);
  expect(clock.nextTimerMs()).toBeUndefined();
  expect(getEventListeners(signal, 'abort')).toEqual([]);
});

it.each(['hang', 'fail-before'] as const)('stops at once when aborted after the fault %s', async (fault) => {
  const { store, clock, components, run } = simulate({}, [fault]);
  const stop = new AbortController();
  clock.after(5, () => stop.abort(new Error('stopped')));
  await expect(run(withRetries(store, {}, components).list({ signal: stop.signal }))).rejects.toThrow('stopped');
  expect([clock.monotonicMs(), clock.nextTimerMs(), store.requests.list]).toEqual([5, undefined, 1]);
});

it('recognizes its own conditional put after a lost answer', async () => {
  const { store, components, run } = simulate({}, ['fail-after']);
  const put = () => run(withRetries(store, {}, components).put('a', ours, { ifAbsent: true }));
  await put();
  await expect(put()).rejects.toMatchObject({ code: 'conflict' });
});

it("reports another writer's object after a lost answer", async () => {
  const { store, components, run } = simulate({}, ['fail-after']);
  store.objects.set('a', Buffer.from('them'));
  const put = withRetries(store, {}, components).put('a', ours, { ifAbsent: true });
  await expect(run(put)).rejects.toMatchObject({ code: 'conflict' });
});

it('gives concurrent uploads the time to share a slow link', async () => {
  const { store, clock, components, run } = simulate();
  // Four times 8 MiB at 256 KiB/s.
  store.put = (_key, _content, options) => sleep(128_000, clock, options?.signal);
  const bucket = withRetries(store, { attempts: 1 }, components);
  const content = Buffer.alloc(8 * 1024 * 1024);
  await run(Promise.all(['a', 'b', 'c', 'd'].map((key) => bucket.put(key, content))));
  await expect(run(bucket.put('alone', content))).rejects.toThrow('within 42000 ms');
});

it('doubles only a missed deadline on request, and gives up at the fourth', async () => {
  const { store, components, run } = simulate({}, ['fail-before', 'hang', 'hang', 'hang', 'hang']);
  const bucket = withRetries(store, { growsDeadlines: true }, components);
  await expect(run(bucket.put('a', Buffer.alloc(256 * 1024)))).rejects.toThrow('within 88000 ms');
  expect(store.requests.put).toBe(5);
});

it('reports a hanging bucket every 30 s, once for all calls', async () => {
  const { store, clock, components, run } = simulate();
  store.faultOf = () => 'hang';
  const waits: number[] = [];
  const bucket = withRetries(store, { onStall: (waitedMs) => waits.push(waitedMs) }, components);
  await run(Promise.allSettled([bucket.list(), bucket.delete('a')]));
  expect([waits, clock.nextTimerMs()]).toEqual([[30_000, 60_000, 90_000], undefined]);
});

it.each(['fail-before', 'hang'] as const)('has patience with %s only once a request has worked', async (fault) => {
  const { store, clock, components, run } = simulate();
  const settings = { attempts: 2, growsDeadlines: true, patience: { waitMs: 900_000 } };
  const bucket = withRetries(store, settings, components);
  store.faultOf = () => fault;
  await expect(run(bucket.list())).rejects.toMatchObject({ code: 'temporary' });
  expect(store.requests.list).toBe(2);

  // A success with other settings counts too, such as that of `checkAccess`.
  store.faultOf = () => undefined;
  await run(withRetries(bucket, {}, components).list());
  const endMs = clock.monotonicMs() + 800_000;
  store.faultOf = () => (clock.monotonicMs() < endMs ? fault : undefined);
  await run(bucket.list());

  const beganMs = clock.monotonicMs();
  store.faultOf = () => fault;
  await expect(run(bucket.list())).rejects.toMatchObject({ code: 'temporary' });
  expect(clock.monotonicMs() - beganMs).toBeLessThan(1_000_000);
});

it('waits for a throttling server as long as its patience lasts', async () => {
  const { store, clock, components, run } = simulate();
  let waits = 0;
  const patience = { waitMs: 900_000, onWait: () => (waits += 1) };
  const bucket = withRetries(store, { attempts: 2, patience }, components);
  // Throttled attempts leave the others for the failure that follows.
  const faults = ['fail-before' as const];
  store.faultOf = () => (clock.monotonicMs() < 890_000 ? 'throttle' : faults.shift());
  await run(bucket.list());
  expect(waits).toBe(store.requests.list - 2);
  const beganMs = clock.monotonicMs();
  store.faultOf = () => 'throttle';
  await expect(run(bucket.list())).rejects.toMatchObject({ code: 'temporary' });
  expect(Math.floor((clock.monotonicMs() - beganMs) / 10_000)).toBe(90);
});
