import { ApiError } from '@commitlog/api';
import { expect, test } from 'vitest';
import { LogProducer } from '../../src/append/log-producer.js';
import { text } from '../../src/index.js';
import { settled } from './network.js';
import { openSender, outcomeOf } from './scripted-transport.js';

function given() {
  const { sender, transport, clock, opened } = openSender({ mode: 'stream' });
  const over: string[] = [];
  const components = {
    sender,
    codec: text(),
    clock,
    reportUnlessSeen: () => () => {},
    onOver: () => void over.push('released'),
  };
  return { producer: new LogProducer(undefined, components), sender, transport, clock, opened, over };
}

test('close waits for appends in flight when a later record cannot be encoded', async () => {
  const { producer, sender, clock, opened, over } = given();
  const first = outcomeOf(producer.append('fine'));
  await clock.pass(0);
  opened();
  const second = outcomeOf(producer.append(5 as never));
  const closing = producer.close();
  await settled();
  expect(over).toEqual([]);
  sender.answered({ baseOffset: 0, term: 1, timeMs: 0 });
  await expect(closing).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' });
  expect([first, second]).toEqual([{ offset: 0 }, { code: 'INVALID_ARGUMENT', outcome: 'not-applied' }]);
  expect(over).toEqual(['released']);
});

test('a record that is refused after close does not affect earlier ones', async () => {
  const { producer, sender, clock, opened } = given();
  const first = outcomeOf(producer.append('fine'));
  const closing = producer.close();
  expect(outcomeOf(producer.append(5 as never))).toEqual({});
  await clock.pass(0);
  opened();
  sender.answered({ baseOffset: 0, term: 1, timeMs: 0 });
  await closing;
  expect(first).toEqual({ offset: 0 });
});

test('flushes before it closes when its stream breaks', async () => {
  const { producer, sender, clock, opened, over } = given();
  const first = outcomeOf(producer.append('fine'));
  const closing = producer.close();
  await clock.pass(0);
  opened();
  sender.broke(new ApiError('UNAVAILABLE', 'gone'));
  await clock.pass(100);
  expect([first, over]).toEqual([{}, []]);
  sender.answered({ baseOffset: 3, term: 1, timeMs: 0 });
  await closing;
  expect([first, over]).toEqual([{ offset: 3 }, ['released']]);
});

test('opens the producer before the first append', async () => {
  const { producer, clock, opened } = given();
  const told: string[] = [];
  const opening = producer.open().then(() => told.push('open'));
  await clock.pass(10);
  expect(told).toEqual([]);
  opened();
  await opening;
  await producer.open();
});

test('reports that the producer could not be opened within the deadline', async () => {
  const { producer, sender, clock } = given();
  const opening = producer.open().catch((error: unknown) => error);
  sender.openFailed(new ApiError('NO_LEADER', 'no leader'));
  await clock.pass(1000);
  expect(await opening).toMatchObject({ code: 'DEADLINE_EXCEEDED', outcome: 'not-applied' });
});

test('is not ready while very many small records are open', async () => {
  const { producer, sender, clock, opened } = given();
  const appended = Array.from({ length: 65_536 }, () => producer.append(''));
  const told: string[] = [];
  const ready = producer.ready.then(() => told.push('ready'));
  await clock.pass(0);
  opened();
  expect(told).toEqual([]);
  sender.answered({ baseOffset: 0, term: 1, timeMs: 0 });
  await ready;
  expect(await appended[0]).toMatchObject({ offset: 0 });
});

test('stops when too many appends wait for space, so that its stream has no gap', async () => {
  const { sender, transport, clock, opened } = openSender({ mode: 'stream', pendingBytesMax: 1 });
  const producer = new LogProducer(undefined, {
    sender,
    codec: text(),
    clock,
    reportUnlessSeen: () => () => {},
    onOver: () => {},
  });
  void producer.append('first');
  await clock.pass(0);
  opened();
  for (let count = 0; count < 1_000_000; count += 1) void producer.append('');
  const refused = outcomeOf(producer.append('refused'));
  sender.answered({ baseOffset: 0, term: 1, timeMs: 0 });
  const later = outcomeOf(producer.append('later'));
  await clock.pass(0);
  expect([refused.code, later.code]).toEqual(['OVERLOADED', 'PRODUCER_FAILED']);
  expect(transport.sent.flatMap(({ values }) => values)).toEqual(['first']);
  await expect(producer.flush()).rejects.toMatchObject({ code: 'OVERLOADED', retryable: false });
});

test('a producer that is closed while it opens does not open later', async () => {
  const { producer, sender, transport, clock } = given();
  const opening = producer.open().catch((error: unknown) => error);
  sender.openFailed(new ApiError('NO_LEADER', 'an election'));
  await producer.close();
  await clock.pass(5000);
  expect(transport.opens).toBe(1);
  expect(await opening).toMatchObject({ code: 'CLOSED' });
});

test.each(['append', 'appendBatch'])('flush and close fail if a closed log has refused an %s', async (call) => {
  const { producer, sender } = given();
  sender.close('the log');
  void (call === 'append' ? producer.append('late') : producer.appendBatch([{ value: 'late' }]));
  await expect(producer.flush()).rejects.toMatchObject({ code: 'CLOSED', outcome: 'not-applied' });
  await expect(producer.close()).rejects.toMatchObject({ code: 'CLOSED' });
});

test('releases its connection when its web stream fails', async () => {
  const { producer, over } = given();
  await expect(producer.writable.getWriter().write(5 as never)).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' });
  await settled();
  expect(over).toEqual(['released']);
});

test('reports the unknown outcome of a sent record, and not the later refusal by its closed log', async () => {
  const { producer, sender, clock, opened } = given();
  void producer.append('sent');
  await clock.pass(0);
  opened();
  sender.close('the log');
  void producer.append('late');
  const closing = producer.close().catch((error: unknown) => error);
  await settled();
  await clock.pass(1000);
  expect(await closing).toMatchObject({ code: 'DEADLINE_EXCEEDED', outcome: 'unknown' });
});
