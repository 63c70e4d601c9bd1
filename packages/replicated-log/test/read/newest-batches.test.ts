import { recordsFrom } from '@commitlog/record';
import { expect, onTestFinished, test } from 'vitest';
import { NewestBatches } from '../../src/state/newest-batches.js';
import { batchOf, Logs } from '../logs.js';

/** A read on a follower that has waited at the end of the log, and has received one record. */
async function following(maxBytes = 2 ** 20) {
  const logs = await new Logs('fresh', { segmentBytes: 2 ** 20 }).startAll();
  onTestFinished(() => logs.stop());
  const at = ((await logs.leader()) + 1) % 3;
  const append = async (...values: string[]): Promise<void> => {
    for (const value of values) await logs.settled((await logs.leading()).append(batchOf([value])));
    await logs.settle();
  };
  await append('before');
  const disk = { reads: 0 };
  logs.disks[at]!.onOperation = ({ method }) => {
    if (method === 'read') disk.reads += 1;
  };
  const log = logs.logs[at]!;
  const reader = log.read({ from: 'end', follow: true, maxBytes });
  const values: string[] = [];
  const next = async (): Promise<string[]> => {
    const { bytes, firstOffset } = (await reader.next()).value!;
    const from = values.length;
    for (const { value } of recordsFrom(bytes, firstOffset)) values.push(`${value}`);
    return values.slice(from);
  };
  await Promise.all([next(), append('first')]);
  return { logs, log, disk, values, append, next };
}

test('serves a reader at the end of the log without the disk', async () => {
  const { disk, values, append, next } = await following();
  await append('a', 'b');
  await next();
  expect(values).toEqual(['first', 'a', 'b']);
  expect(disk.reads).toBe(0);
});

test('serves other readers from the same cache, each with its own bytes', async () => {
  const { log, disk, append, next } = await following();
  await append('a');
  const { bytes } = (await log.read({ from: { offset: 2 } }).next()).value!;
  expect([...recordsFrom(bytes, 0)].map(({ value }) => `${value}`)).toEqual(['a']);
  bytes.fill(0);
  expect(await next()).toEqual(['a']);
  expect(disk.reads).toBe(0);
});

test('keeps little while all following readers wait, and nothing after the last one', () => {
  const newest = new NewestBatches(2 ** 18);
  const cached = (): number[] => [1, 2, 3].filter((index) => newest.at(index) !== undefined);
  const [endQuick, endSlow] = [newest.follow(), newest.follow()];
  for (const index of [1, 2, 3])
    newest.add(batchOf(['x'.repeat(20_000)]), { index, term: 1, nextOffset: index, appendTime: 1 });
  const endWait = newest.beginWait();
  expect(cached()).toEqual([1, 2, 3]);
  endSlow();
  expect(cached()).toEqual([3]);
  endWait();
  endQuick();
  expect(cached()).toEqual([]);
});

test('uses the disk only while a reader is behind', async () => {
  const { logs, disk, append, next } = await following();
  const many = Array.from({ length: 20 }, (_, at) => `${at}`.padEnd(14_000));
  await append(...many);
  expect(await next()).toEqual(many);
  expect(disk.reads).toBeGreaterThan(0);
  const last = next();
  await logs.pass(10);
  disk.reads = 0;
  await append('last');
  expect(await last).toEqual(['last']);
  expect(disk.reads).toBe(0);
});

test("keeps to the reader's limit for a slice", async () => {
  const { append, next } = await following(batchOf(['first']).length);
  await append('a', 'b');
  expect([await next(), await next()]).toEqual([['a'], ['b']]);
});

test('returns each record once across a change of the leader', async () => {
  const { logs, log, values, append, next } = await following();
  await append('a');
  expect(await logs.settled((await logs.leading()).member.transfer(log.member.self))).toBe(true);
  await append('b');
  while (values.length < 3) await next();
  await Promise.all([next(), append('c')]);
  expect(values).toEqual(['first', 'a', 'b', 'c']);
});

test('returns no records that were trimmed while they waited for the reader', async () => {
  const { logs, append, next } = await following();
  await append('a', 'b');
  await logs.settled((await logs.leading()).trim(3));
  await logs.settle();
  await expect(next()).rejects.toMatchObject({ code: 'out-of-range' });
});
