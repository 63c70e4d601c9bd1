import { expect, test } from 'vitest';
import type { ConsumedRecord } from '../../src/index.js';
import { ModelWorld } from './model.js';

/** A loop that has got three records of each log, and has acknowledged none. */
async function taken(...logs: readonly string[]) {
  const world = new ModelWorld();
  for (const log of logs) {
    world.assign(log);
    world.put(log, 'a', 'b', 'c');
  }
  const consumer = world.consumer();
  const all: ConsumedRecord<string>[] = [];
  void (async () => {
    for await (const record of consumer) all.push(record);
  })();
  await world.pass(1000);
  return {
    world,
    consumer,
    record: (offset: number, log = logs[0]) => all.findLast((each) => each.log === log && each.offset === offset)!,
    cursors: () => consumer.logs.map(({ cursor }) => cursor),
  };
}

test('a loop that leaves out a record fails at the next ack(), and the record comes again', async () => {
  const world = new ModelWorld();
  world.assign('emails');
  world.put('emails', 'sent', 'failed', 'sent');
  const loop = (async () => {
    for await (const record of world.consumer()) if (record.value === 'sent') record.ack();
  })().catch((error: unknown) => error);
  await world.pass(3000);
  expect(world.cursors.get('emails')).toBe(1);
  expect(await loop).toMatchObject({
    code: 'INVALID_ARGUMENT',
    offset: 2,
    message: expect.stringMatching(/offset 2 of "emails".*ackCumulative\(\)/),
  });
});

test('a refused ack() changes nothing, and works after that of the earlier record', async () => {
  const { record, cursors } = await taken('emails');
  expect(() => record(1).ack()).toThrow('not acknowledged');
  record(0).ack();
  expect(cursors()).toEqual([1]);
  record(1).ack();
  expect(cursors()).toEqual([2]);
});

test('ackCumulative() includes the earlier records of its own log, and ack() may repeat it', async () => {
  const { record, cursors } = await taken('emails', 'orders');
  record(1).ackCumulative();
  for (const offset of [1, 0]) record(offset).ack();
  expect(cursors()).toEqual([2, 0]);
  record(2).ack();
  record(0, 'orders').ack();
  expect(cursors()).toEqual([3, 1]);
});

test('ack() does not wait for the records that a seek has skipped', async () => {
  const { world, consumer, record, cursors } = await taken('emails');
  consumer.seek('emails', 2);
  await world.pass(1000);
  record(2).ack();
  expect(cursors()).toEqual([3]);
});

test('ack() does not pass the records that a seek repeats', async () => {
  const { world, consumer, record, cursors } = await taken('emails');
  consumer.seek('emails', 2);
  await world.pass(1000);
  const earlier = record(2);
  consumer.seek('emails', 0);
  await world.pass(1000);
  expect(() => earlier.ack()).toThrow('not acknowledged');
  expect(cursors()).toEqual([0]);
});
