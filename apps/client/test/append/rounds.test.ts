import { expect, test } from 'vitest';
import { Rounds } from '../../src/append/rounds.js';
import { VirtualClock } from './network.js';
import { openSender } from './scripted-wire.js';

/** Six open senders of one client. Each step takes a millisecond. */
function given() {
  const clock = new VirtualClock();
  const rounds = new Rounds({ clock, defer: (work) => clock.after(0, work) });
  const logs = Array.from({ length: 6 }, () => openSender({}, clock, rounds));
  for (const { sender, opened } of logs) {
    void sender.open();
    opened();
  }
  return {
    clock,
    append: async (indexes: readonly number[], bytes = 1) => {
      for (const at of indexes) void logs[at]!.sender.append({ value: Buffer.alloc(bytes) });
      await clock.pass(1);
    },
    answer: async (indexes: readonly number[]) => {
      for (const at of indexes) logs[at]!.sender.answered({ baseOffset: 0, term: 1, timeMs: 0 });
      await clock.pass(1);
    },
    /** The numbers of records in each sender's batches. */
    sent: () => logs.map(({ wire }) => wire.sent.map(({ count }) => count)),
  };
}

test('sends appends at once while few are unanswered', async () => {
  const { append, sent } = given();
  for (const at of [0, 1, 2, 3]) await append([at]);
  expect(sent()).toEqual([[1], [1], [1], [1], [], []]);
});

test('sends small batches together when the previous round is answered', async () => {
  const { append, answer, sent } = given();
  await append([0, 1, 2, 3, 4]);
  await append([0, 5]);
  await answer([0, 1, 2, 3]);
  await append([0, 5]);
  expect(sent()).toEqual([[1], [1], [1], [1], [1], []]);
  await answer([4]);
  expect(sent()).toEqual([[1, 2], [1], [1], [1], [1], [2]]);
});

test('stalled logs delay the others only once, by 10 ms', async () => {
  const { append, answer, sent, clock } = given();
  await append([0, 1, 2, 3]);
  await append([5]);
  await clock.pass(9);
  expect(sent()[5]).toEqual([1]);
  await answer([5]);
  await append([0, 1, 2, 3]);
  await append([5]);
  expect(sent()[5]).toEqual([1, 1]);
});

test('an append does not wait for a round that is overdue', async () => {
  const { append, sent, clock } = given();
  await append([0, 1, 2, 3]);
  await clock.pass(10);
  await append([5]);
  expect(sent()[5]).toEqual([1]);
});

test('a large batch waits for no round', async () => {
  const { append, sent } = given();
  await append([0, 1, 2, 3]);
  await append([5], 64 * 1024);
  expect(sent()[5]).toEqual([1]);
});
