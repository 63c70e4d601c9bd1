import { encodeBatch, records } from '@commitlog/record';
import { expect, it } from 'vitest';
import { cancellation, due, TestSchedule } from './test-schedule.js';

it('does not take a record with copied headers for a missing batch', async () => {
  const test = new TestSchedule();
  const [first, second] = test.partitions;
  test.append(due('d'), due('a'));
  test.onAppend = (log) => {
    if (log === second) throw new Error('no leader');
  };
  await expect(test.deliver()).rejects.toThrow('no leader');
  const [delivery] = records(first!.batches[0]!);
  second!.append(encodeBatch([{ value: Buffer.from('result'), headers: delivery!.headers }]));
  test.onAppend = () => {};
  while (!(await test.deliver()));
  expect(test.delivered).toEqual(['d', 'a']);
});

it('leaves out an entry that is cancelled and trimmed while its round begins', async () => {
  const test = new TestSchedule();
  test.append(due('cancelled'), due('kept'));
  test.onLookup = async () => {
    test.append(cancellation('cancelled'));
    await test.snapshot();
  };
  await test.deliver();
  expect(test.delivered).toEqual(['kept']);
});

it('has removed the delivered entries when a round returns', async () => {
  const test = new TestSchedule();
  test.append(due('a'));
  await test.deliver();
  expect(test.schedule.size).toBe(0);
});

it('writes nothing while all due entries belong to a closed partition', async () => {
  const test = new TestSchedule();
  const closed = test.partitions[1]!;
  test.closed.add(closed);
  test.append(due('a'));
  await expect(test.deliver()).rejects.toThrow('is closed');
  const countBatches = () => [test.log.batches.length, closed.batches.length];
  const before = countBatches();
  await expect(test.deliver()).rejects.toThrow('is closed');
  expect(countBatches()).toEqual(before);
  test.append(due('d'));
  await expect(test.deliver()).rejects.toThrow('is closed');
  expect(test.delivered).toEqual(['d']);
});
