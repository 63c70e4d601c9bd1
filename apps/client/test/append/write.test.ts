import { ApiError, keyMoved, partitioningOf } from '@commitlog/api';
import { describe, expect, test } from 'vitest';
import { KeyRouter } from '../../src/append/key-router.js';
import { LogProducer, type ProducerSender } from '../../src/append/log-producer.js';
import { PartitionSenders } from '../../src/append/partition-senders.js';
import { text } from '../../src/public/codec.js';
import type { Appended } from '../../src/public/record.js';
import { newClient, openSender, outcomeOf } from './scripted-transport.js';

const place = (baseOffset: number) => ({ baseOffset, term: 1, timeMs: 0 });
/** With two partitions, `a` belongs to the second, and `d` to the first. */
const [a, d] = [{ key: 'a' }, { key: 'd' }];
const record = { value: Buffer.from('tea') };

/** A producer whose log has one partition at first. */
function given(kind: string) {
  const client = newClient({ isPatient: false });
  const settings = { mode: 'stream', pendingBytesMax: 1000, isNamed: false } as const;
  const [first, second] = [openSender(settings, client), openSender(settings, client)];
  const router = new KeyRouter({ count: 1, hash: 'crc32' }, (at) => (at === 0 ? first : second).sender);
  const sender: ProducerSender<Appended, Appended | readonly Appended[]> =
    kind === 'plain' ? first.sender : new PartitionSenders(settings, { router });
  const warnings: string[] = [];
  const producer = new LogProducer(undefined, {
    sender,
    codec: text(),
    clock: client.clock,
    reportUnlessSeen: ({ code }) => {
      warnings.push(code);
      return () => warnings.pop();
    },
    onOver() {},
  });
  const answer = async (result: number | ApiError, log = first) => {
    await client.clock.pass(0);
    log.opened();
    log.sender.answered(typeof result === 'number' ? place(result) : result);
    await client.clock.pass(0);
  };
  return { producer, first, second, warnings, answer };
}

describe.each(['plain', 'partitioned'])('write of a %s producer', (kind) => {
  test('keeps its order with other calls, which get their own offsets', async () => {
    const { producer, first, answer } = given(kind);
    producer.write('0', a);
    const appends = [producer.append('1', a), producer.append('2', a)];
    producer.write('3', a);
    producer.write('4', a);
    const flushed = producer.flush();
    producer.write('5', a);
    await answer(10);
    expect(first.transport.sent.map(({ values }) => values.join(''))).toEqual(['012345']);
    expect(await Promise.all([...appends, flushed])).toMatchObject([{ offset: 11 }, { offset: 12 }, { offset: 14 }]);
    expect(producer.pendingBytes).toBe(0);
  });

  test('returns false at the memory limit, and still accepts the record', async () => {
    const { producer, first, answer } = given(kind);
    expect([1, 2, 3].map(() => producer.write('x'.repeat(600), a))).toEqual([true, false, false]);
    const seen: string[] = [];
    void producer.ready.then(() => seen.push('ready'));
    await first.clock.pass(0);
    expect(seen).toEqual([]);
    await answer(0);
    expect(seen).toEqual(['ready']);
    await answer(2);
    expect(await producer.flush()).toMatchObject({ offset: 2 });
  });

  test('reports a failure once, until a later call throws it', async () => {
    const { producer, warnings, answer } = given(kind);
    producer.write('0', a);
    void producer.append('1', a);
    producer.write('2', a);
    await answer(new ApiError('PERMISSION_DENIED', 'no grant'));
    expect(warnings).toEqual(['PERMISSION_DENIED']);
    expect(() => producer.write('3', a)).toThrow('no grant');
    expect(warnings).toEqual([]);
    for (const call of [producer.ready, producer.flush(), producer.close()])
      await expect(call).rejects.toThrow('no grant');
  });

  test.each([
    { what: 'value', value: 5 as never, options: a },
    { what: 'time', value: '1', options: { key: 'a', producerTimeMs: 0.5 } },
  ])('throws for an invalid $what, and ends the producer', async ({ value, options }) => {
    const { producer } = given(kind);
    const invalid = expect.objectContaining({ code: 'INVALID_ARGUMENT' });
    producer.write('0', a);
    expect(() => producer.write(value, options)).toThrow(invalid);
    await expect(producer.close()).rejects.toEqual(invalid);
  });

  test('throws why the producer could not be opened, as does close afterwards', async () => {
    const { producer, first } = given(kind);
    const denied = expect.objectContaining({ code: 'PERMISSION_DENIED' });
    const opened = producer.open();
    first.sender.openFailed(new ApiError('PERMISSION_DENIED', 'no grant'));
    await expect(opened).rejects.toEqual(denied);
    expect(() => producer.write('0', a)).toThrow(denied);
    await expect(producer.close()).rejects.toEqual(denied);
  });

  test('throws after close', async () => {
    const { producer } = given(kind);
    await producer.close();
    expect(() => producer.write('0', a)).toThrow(expect.objectContaining({ code: 'CLOSED' }));
  });
});

test.each(['write', 'append'] as const)('flush waits for all records of %s that a growth divides', async (method) => {
  const { producer, first, second, answer } = given('partitioned');
  for (const [at, key] of [a, d, a, d].entries()) void producer[method](`${at}`, key);
  const flushed = outcomeOf(producer.flush() as Promise<Appended>);
  await answer(keyMoved('orders', 0, partitioningOf([1, 2], 'crc32')));
  await first.clock.pass(200);
  await answer(10);
  expect(flushed).toEqual({});
  await answer(20, second);
  expect([first, second].map(({ transport }) => transport.sent.at(-1)!.values.join(''))).toEqual(['13', '02']);
  expect(flushed).toEqual({ offset: 11 });
});

test('the calls of one turn share their bookkeeping', async () => {
  const { sender, clock } = openSender();
  const first = sender.enqueue('write', record);
  expect(sender.enqueue('write', record)).toBe(first);
  await clock.pass(0);
  expect(sender.enqueue('write', record)).not.toBe(first);
  expect(sender.pending).toBe(3);
});

test('an append at the end of a long turn has its whole deadline', async () => {
  const { sender, clock } = openSender();
  void sender.append(record);
  clock.nowMs += 600;
  const late = outcomeOf(sender.append(record));
  await clock.pass(999);
  expect(late).toEqual({});
  await clock.pass(1);
  expect(late).toEqual({ code: 'DEADLINE_EXCEEDED', outcome: 'not-applied' });
});
