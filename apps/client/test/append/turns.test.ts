import { expect, test } from 'vitest';
import { ClientTurns, type Turn, Turns } from '../../src/append/turns.js';
import { VirtualClock } from './network.js';

/** Logs that always have another request. */
function load(logs: number, answerMsOf: (log: number, running: number) => number) {
  const clock = new VirtualClock();
  const turns = new Turns({ queueMs: 20, growthMax: 2, placesMin: 8 }, clock);
  const state = { clock, running: 0, served: Array.from({ length: logs }, () => 0) };
  for (let log = 0; log < logs; log += 1) {
    const request = (): void => {
      if (turns.delays(request)) return;
      const turn = turns.begin();
      state.running += 1;
      clock.after(answerMsOf(log, state.running), () => {
        state.running -= 1;
        state.served[log]! += 1;
        turns.end(turn, true);
        request();
      });
    };
    request();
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

test('logs without an answer do not keep their places', async () => {
  const state = load(9, (log) => (log < 8 ? 60_000 : 1));
  await state.clock.pass(1100);
  expect(state.served[8]).toBeGreaterThan(50);
});

test('a silent server does not delay the appends to another', () => {
  const turns = new ClientTurns(new VirtualClock());
  for (let log = 0; log < 8; log += 1) turns.appendsTo('n1').begin();
  expect(['n1', 'n2'].map((leader) => turns.appendsTo(leader).delays(() => {}))).toEqual([true, false]);
});

test('the producers of a hundred partitions are opened together', () => {
  const { opens } = new ClientTurns(new VirtualClock());
  for (let log = 0; log < 99; log += 1) opens.begin();
  expect(opens.delays(() => {})).toBe(false);
});

test('no further openings begin while a slow cluster places the first logs', async () => {
  const clock = new VirtualClock();
  const { opens } = new ClientTurns(clock);
  const begun: Turn[] = [];
  for (let log = 0; log < 1000; log += 1) {
    const request = () => opens.delays(request) || begun.push(opens.begin());
    request();
  }
  void opens.awaitLookup(new Promise<void>((resolve) => clock.after(2000, resolve)));
  await clock.pass(6000);
  expect(begun).toHaveLength(128);
  await clock.pass(3500);
  expect(begun).toHaveLength(1000);
});

/** Gives a server many waiting logs. Returns their turns, as they begin. */
function crowd(turns: Turns, answerMs: number, logs = 100) {
  turns.end(turns.begin(), true);
  for (let answer = 0; answer < 16; answer += 1) turns.answerTime.note(answerMs);
  const begun: Turn[] = [];
  for (let log = 0; log < logs; log += 1) {
    const request = () => turns.delays(request) || begun.push(turns.begin());
    request();
  }
  return begun;
}

test.each([
  { server: 'a starved server stays within two rounds of', answerMs: 600, served: 20 },
  { server: 'a quick server does not wait for', answerMs: 2, served: 100 },
])('$server one that is behind', ({ answerMs, served }) => {
  const all = new ClientTurns(new VirtualClock());
  crowd(all.appendsTo('n1'), 600);
  const ahead = crowd(all.appendsTo('n2'), answerMs);
  for (const turn of ahead) all.appendsTo('n2').end(turn, true);
  expect(ahead).toHaveLength(served);
});

test('a starved server gets its requests together', () => {
  const turns = new ClientTurns(new VirtualClock()).appendsTo('n1');
  const begun = crowd(turns, 600);
  const counts = begun.slice(0, 5).map((turn) => {
    turns.end(turn, true);
    return begun.length;
  });
  expect(counts).toEqual([10, 10, 10, 20, 20]);
});

test.each([
  { kind: 'with waiting logs', hasWaiting: true },
  { kind: 'whose logs have all sent', hasWaiting: false },
])('the rounds continue without a stopped server $kind', async ({ hasWaiting }) => {
  const clock = new VirtualClock();
  const all = new ClientTurns(clock);
  const [stopped, healthy] = [all.appendsTo('n1'), all.appendsTo('n2')];
  crowd(stopped, 600, hasWaiting ? 100 : 20);
  const begun = crowd(healthy, 600);
  for (const turn of begun) healthy.end(turn, true);
  await clock.pass(5000);
  for (const turn of begun) healthy.end(turn, true);
  expect(begun).toHaveLength(100);
});
