import { sleep } from '@commitlog/runtime';
import { expect, test } from 'vitest';
import { ClientSinks, type Sink, type SinkRequest } from '../../src/append/sink.js';
import { SeededRandom, VirtualClock } from './network.js';

/** Logs that always have another request. */
function load(
  logs: number,
  answerMsOf: (log: number, running: number) => number,
  { clock = new VirtualClock(), pingMsOf = () => answerMsOf(0, 1) } = {},
) {
  const sink = new ClientSinks(clock, () => sleep(pingMsOf(), clock)).of('n1');
  const state = { clock, running: 0, served: Array.from({ length: logs }, () => 0) };
  for (let log = 0; log < logs; log += 1) {
    const pull = (): void => {
      if (!sink.admits(source)) return;
      const request = sink.begin(0, true);
      state.running += 1;
      clock.after(answerMsOf(log, state.running), () => {
        state.running -= 1;
        state.served[log]! += 1;
        sink.end(request, true);
        pull();
      });
    };
    const source = { pull };
    pull();
  }
  return state;
}

test('the logs of a busy server wait in the client, and get equal shares', async () => {
  const state = load(200, (_, running) => 2 * running);
  await state.clock.pass(3000);
  expect(state.running).toBeLessThan(25);
  expect(Math.min(...state.served)).toBeGreaterThan(5);
  expect(Math.max(...state.served) - Math.min(...state.served)).toBeLessThanOrEqual(1);
});

test('a server that is far away but not busy gets the requests of all logs', async () => {
  const state = load(200, () => 100);
  await state.clock.pass(1500);
  expect(state.running).toBe(200);
});

test.each([150, 400])('all logs send again within seconds after the round trip has grown to %i ms', async (farMs) => {
  let wayMs = 2;
  const state = load(100, (log) => wayMs + (log % 3));
  await state.clock.pass(100);
  wayMs = farMs;
  await state.clock.pass(30 * farMs);
  expect(state.running).toBe(100);
});

test('a server that is near again is not taken for far when it becomes busy', async () => {
  let answerMsOf = (_running: number) => 2;
  const state = load(100, (_, running) => answerMsOf(running));
  await state.clock.pass(20);
  answerMsOf = () => 150;
  await state.clock.pass(4500);
  expect(state.running).toBe(100);
  answerMsOf = () => 2;
  await state.clock.pass(200);
  answerMsOf = (running) => 2 * running;
  await state.clock.pass(3000);
  expect(state.running).toBeLessThan(25);
});

test('clients that share a busy server do not take its queue for a longer round trip', async () => {
  const clock = new VirtualClock();
  let freeMs = 0;
  const queued = (): number => {
    freeMs = Math.max(freeMs, clock.nowMs) + 4;
    return freeMs - clock.nowMs;
  };
  const clients = Array.from({ length: 8 }, () => load(100, queued, { clock, pingMsOf: () => 1 }));
  await clock.pass(30_000);
  expect(clients.reduce((sum, { running }) => sum + running, 0)).toBeLessThan(180);
});

test.each([40, 400])('answers that vary around %i ms do not raise the limit', async (meanMs) => {
  const random = new SeededRandom(1);
  let answerMsOf = () => 2;
  const state = load(100, () => answerMsOf());
  await state.clock.pass(20);
  answerMsOf = () => meanMs * 0.7 + random.below(meanMs * 0.8);
  await state.clock.pass(Math.min(60 * meanMs, 12_000));
  expect(state.running).toBeLessThan(20);
});

test('logs without an answer do not use up the limit', async () => {
  const state = load(9, (log) => (log < 8 ? 60_000 : 1));
  await state.clock.pass(200);
  expect(state.served[8]).toBeGreaterThan(50);
});

test('healthy logs among very many blocked ones wait for one stall at most', async () => {
  const state = load(1000, (log) => (log % 20 === 19 ? 1 : 60_000));
  await state.clock.pass(1200);
  expect(state.served.filter((count) => count > 0)).toHaveLength(50);
});

test('a silent server does not delay the appends to another', () => {
  const all = new ClientSinks(new VirtualClock());
  for (let log = 0; log < 8; log += 1) all.of('n1').begin(0, true);
  expect(['n1', 'n2'].map((leader) => all.of(leader).admits({ pull() {} }))).toEqual([false, true]);
});

test('the producers of a hundred partitions are opened together', () => {
  const { openings } = new ClientSinks(new VirtualClock());
  for (let log = 0; log < 99; log += 1) openings.begin(0, true);
  expect(openings.admits({ pull() {} })).toBe(true);
});

test('no further openings begin while a slow cluster places the first logs', async () => {
  const clock = new VirtualClock();
  const all = new ClientSinks(clock);
  const begun = offer(all.openings, 1000);
  void all.awaitLookup(new Promise<void>((resolve) => clock.after(2000, resolve)));
  await clock.pass(6000);
  expect(begun).toHaveLength(128);
  await clock.pass(3500);
  expect(begun).toHaveLength(1000);
});

/** Gives a sink logs with one request each. Returns the requests, as they begin. */
function offer(sink: Sink, logs: number) {
  const begun: SinkRequest[] = [];
  for (let log = 0; log < logs; log += 1) {
    const source = { pull: (): unknown => sink.admits(source) && begun.push(sink.begin(0, true)) };
    source.pull();
  }
  return begun;
}

/** The same for a server whose answers take `answerMs`, although the clock stands still. */
function crowd(sink: Sink, answerMs: number, logs = 100) {
  const note = sink.answerTime.note.bind(sink.answerTime);
  sink.answerTime.note = () => note(answerMs);
  for (let answer = 0; answer < 16; answer += 1) sink.end(sink.begin(0, true), true);
  return offer(sink, logs);
}

test('logs that have been blocked for a while delay no other', async () => {
  const clock = new VirtualClock();
  const sink = new ClientSinks(clock).of('n1');
  offer(sink, 8);
  await clock.pass(60);
  expect(offer(sink, 20)).toHaveLength(8);
});

test.each([
  { server: 'a starved server stays within two refills of', answerMs: 600, served: 20 },
  { server: 'a quick server does not wait for', answerMs: 2, served: 100 },
])('$server one that is behind', ({ answerMs, served }) => {
  const all = new ClientSinks(new VirtualClock());
  crowd(all.of('n2'), answerMs, 0);
  crowd(all.of('n1'), 600);
  const ahead = offer(all.of('n2'), 100);
  for (const request of ahead) all.of('n2').end(request, true);
  expect(ahead).toHaveLength(served);
});

test('a server that answers late does not get all waiting requests', async () => {
  const clock = new VirtualClock();
  const sink = new ClientSinks(clock).of('n1');
  const begun = offer(sink, 1000);
  await clock.pass(750);
  sink.end(begun[0]!, true);
  await clock.pass(750);
  expect(begun.length).toBeLessThan(200);
});

test('a starved server gets its requests together', () => {
  const sink = new ClientSinks(new VirtualClock()).of('n1');
  const begun = crowd(sink, 600);
  const counts = begun.slice(0, 5).map((request) => {
    sink.end(request, true);
    return begun.length;
  });
  expect(counts).toEqual([10, 10, 10, 20, 20]);
});

test.each([
  { kind: 'with waiting logs', hasWaiting: true },
  { kind: 'whose logs have all sent', hasWaiting: false },
])('the refills continue without a stopped server $kind', async ({ hasWaiting }) => {
  const clock = new VirtualClock();
  const all = new ClientSinks(clock);
  const [stopped, healthy] = [all.of('n1'), all.of('n2')];
  crowd(healthy, 600, 0);
  crowd(stopped, 600, hasWaiting ? 100 : 20);
  const begun = offer(healthy, 100);
  for (const request of begun) healthy.end(request, true);
  await clock.pass(5000);
  for (const request of begun) healthy.end(request, true);
  expect(begun).toHaveLength(100);
});
