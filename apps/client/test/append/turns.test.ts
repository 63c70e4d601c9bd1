import { expect, test } from 'vitest';
import { ClientTurns, Turns } from '../../src/append/turns.js';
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

test.each([
  { server: 'a busy server gives way', answerMs: 400, running: 1 },
  { server: 'a quick server does not give way', answerMs: 2, running: 8 },
])('$server to one whose logs have waited longer', async ({ answerMs, running }) => {
  const clock = new VirtualClock();
  const all = new ClientTurns(clock);
  const [behind, ahead] = [all.appendsTo('n1'), all.appendsTo('n2')];
  ahead.end(ahead.begin(), true);
  for (let log = 0; log < 8; log += 1) {
    ahead.answerTime.note(answerMs);
    behind.begin();
  }
  behind.delays(() => {});
  await clock.pass(600);
  let begun = 0;
  for (; !ahead.delays(() => {}); begun += 1) ahead.begin();
  expect(begun).toBe(running);
});
