import { expect, test, vi } from 'vitest';
import { newClient, openSender, outcomeOf } from './scripted-transport.js';

const place = (baseOffset: number) => ({ baseOffset, term: 1, timeMs: 0 });
const record = { value: Buffer.from('tea') };

test('appends wait beyond their deadline while earlier ones are acknowledged, in any log', async () => {
  const client = newClient();
  const logs = Array.from({ length: 6 }, () => openSender({ mode: 'stream' }, client));
  const outcomes = logs.map(({ sender }) => outcomeOf(sender.append(record)));
  for (const { sender, opened } of logs.slice(0, 5).reverse()) {
    await client.clock.pass(900);
    opened();
    sender.answered(place(0));
  }
  await client.clock.pass(999);
  expect(outcomes).toEqual([...Array(5).fill({ offset: 0 }), {}]);
  await client.clock.pass(1);
  expect(outcomes[5]).toEqual({ code: 'DEADLINE_EXCEEDED', outcome: 'not-applied' });
});

test('an append to a stopped log fails, although later appends to another log succeed', async () => {
  const client = newClient();
  const [stopped, busy] = [openSender({}, client), openSender({}, client)];
  const outcome = outcomeOf(stopped.sender.append(record));
  for (let offset = 0; offset < 24; offset += 1) {
    const appended = outcomeOf(busy.sender.append(record));
    await client.clock.pass(0);
    busy.opened();
    busy.sender.answered(place(offset));
    await client.clock.pass(50);
    expect(appended).toEqual({ offset });
  }
  expect(outcome).toEqual({ code: 'DEADLINE_EXCEEDED', outcome: 'not-applied' });
});

test('a batch also waits for newer appends that were sent before it', async () => {
  const client = newClient();
  const [quiet, ...busy] = Array.from({ length: 4 }, () => openSender({}, client));
  const { sender, opened } = quiet!;
  outcomeOf(sender.append(record));
  await client.clock.pass(0);
  opened();
  const outcome = outcomeOf(sender.append(record));
  await client.clock.pass(500);
  for (const each of busy) outcomeOf(each.sender.append(record));
  await client.clock.pass(0);
  for (const each of busy) each.opened();
  sender.answered(place(0));
  for (const each of busy) {
    await client.clock.pass(900);
    each.sender.answered(place(0));
  }
  await client.clock.pass(999);
  expect(outcome).toEqual({});
  await client.clock.pass(1);
  expect(outcome).toEqual({ code: 'DEADLINE_EXCEEDED', outcome: 'unknown' });
});

test('producers wait to be opened while earlier ones are opened', async () => {
  const client = newClient();
  const logs = Array.from({ length: 4 }, () => openSender({ isNamed: true }, client));
  const results = logs.map(({ sender }) =>
    sender.open().then(
      () => 'open',
      ({ code }) => `${code} at ${client.clock.nowMs}`,
    ),
  );
  for (const { opened } of logs.slice(0, 3)) {
    await client.clock.pass(900);
    opened();
  }
  await client.clock.pass(2000);
  expect(await Promise.all(results)).toEqual(['open', 'open', 'open', 'DEADLINE_EXCEEDED at 3700']);
});

test('the first opening of a producer starts the deadline of its appends again', async () => {
  const client = newClient();
  const { sender, opened } = openSender({}, client);
  const outcome = outcomeOf(sender.append(record));
  await client.clock.pass(900);
  opened();
  await client.clock.pass(999);
  expect(outcome).toEqual({});
  await client.clock.pass(1);
  expect(outcome).toEqual({ code: 'DEADLINE_EXCEEDED', outcome: 'unknown' });
});

test('appends share one timer, which holds the process only while one of them waits', async () => {
  const { sender, clock, opened } = openSender();
  const holds: boolean[] = [];
  const after = clock.after.bind(clock);
  vi.spyOn(clock, 'after').mockImplementation((delayMs, callback) => {
    const timer = after(delayMs, callback);
    return { cancel: () => timer.cancel(), holdProcess: (isHeld: boolean) => holds.push(isHeld) };
  });
  outcomeOf(sender.append(record));
  await clock.pass(0);
  opened();
  sender.answered(place(0));
  await clock.pass(600);
  expect(holds).toEqual([false]);

  const outcome = outcomeOf(sender.append(record));
  expect(holds).toEqual([false, true]);
  // The timer of the first append does not shorten this deadline.
  await clock.pass(999);
  expect(outcome).toEqual({});
  await clock.pass(1);
  expect(outcome).toEqual({ code: 'DEADLINE_EXCEEDED', outcome: 'unknown' });
});

test.each(['before', 'after'])('no timer keeps a sender that is closed %s its last answer', async (when) => {
  const { sender, clock, opened } = openSender();
  outcomeOf(sender.append(record));
  await clock.pass(0);
  opened();
  if (when === 'before') sender.close('producer');
  sender.answered(place(0));
  if (when === 'after') sender.close('producer');
  await clock.pass(0);
  expect(clock.timerCount).toBe(0);
});

test('a record that cannot be encoded does not make the timer hold the process', async () => {
  const { sender, clock, opened } = openSender();
  let isHeld = true;
  const after = clock.after.bind(clock);
  vi.spyOn(clock, 'after').mockImplementation((delayMs, callback) => {
    const timer = after(delayMs, callback);
    return { cancel: () => timer.cancel(), holdProcess: (holds: boolean) => (isHeld = holds) };
  });
  outcomeOf(sender.append(record));
  await clock.pass(0);
  opened();
  sender.answered(place(0));
  await clock.pass(0);

  const outcome = outcomeOf(sender.append({ ...record, time: 0.5 }));
  await clock.pass(0);
  expect([outcome, isHeld]).toEqual([{ code: 'INVALID_ARGUMENT', outcome: 'not-applied' }, false]);
});
