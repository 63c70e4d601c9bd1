import { ObjectWriter, withRetries } from '@commitlog/bucket';
import { compressBatch, encodeBatch, stampBatch } from '@commitlog/record';
import { sleep } from '@commitlog/runtime';
import { SeededRandom } from '@commitlog/simulation';
import { describe, expect, it } from 'vitest';
import { NodeArchive } from '../../src/index.js';
import { batchAt, blockBytes, signal, TestArchive } from './test-archive.js';

/** Five objects of two records. The first four are below two levels of indexes. */
async function tree(times = [1, 1, 1, 1, 1]) {
  const archive = new TestArchive({ pageSize: 2 });
  const [keys, indexes]: [string[], string[]] = [[], []];
  for (const [at, time] of times.entries()) {
    keys.push(await archive.add(2, { time }));
    if (at % 2 === 1) indexes.push(await archive.index(2));
    if (at === 3) indexes.push(await archive.index(2));
  }
  return { archive, bucket: archive.bucket, keys, indexes };
}

const firstOf = (slices: AsyncIterable<Buffer>) => slices[Symbol.asyncIterator]().next();

describe('reads', () => {
  it('return the original batches from each offset and time, without a listing', async () => {
    const { archive, bucket } = await tree();
    for (let from = 0; from <= 10; from += 1) {
      const expected = archive.batches.slice(from);
      expect(await archive.all(archive.slices({ beforeOffset: from, maxBytes: 1 }))).toEqual(expected);
      expect(await archive.all(archive.slices({ beforeTime: from, maxBytes: 1 }))).toEqual(expected);
    }
    expect(bucket.requests.list).toBe(0);
  });

  it('share their downloads, and own their bytes', async () => {
    const { archive } = await tree();
    const expected = Buffer.concat(archive.batches);
    const [first] = await Promise.all([archive.all(archive.slices()), archive.all(archive.slices())]);
    for (const slice of first) slice.fill(0);
    expect(Buffer.concat(await archive.all(archive.slices()))).toEqual(expected);
    expect(archive.node.counts.readBytes).toBe(expected.length);
  });

  it.each(['missing', 'flipped', 'short', 'foreign', 'index'] as const)('stop at an object: %s', async (kind) => {
    const { archive, bucket, keys, indexes } = await tree();
    const key = kind === 'index' ? indexes[1]! : keys[2]!;
    const original = bucket.objects.get(key)!;
    const writer = new ObjectWriter();
    for (const offset of [4, 5]) writer.add(batchAt(offset, { term: 2 }));
    const spoiled = {
      flipped: Buffer.from(original.with(-2, 99)),
      short: original.subarray(0, -1),
      foreign: writer.finish().content,
      index: Buffer.from(original.toString().replace('"term":1', '"term":2')),
    };
    if (kind === 'missing') bucket.objects.delete(key);
    else bucket.objects.set(key, spoiled[kind]);
    const served: Buffer[] = [];
    const error = { code: 'damaged', message: expect.stringContaining(key) };
    await expect(archive.all(archive.slices({ maxBytes: 1 }), served)).rejects.toMatchObject(error);
    expect(served).toEqual(archive.batches.slice(0, 4));
    expect(archive.node.problems).toEqual({ damaged: [`s3://simulated/${key}`] });
    bucket.objects.set(key, original);
    expect(await archive.all(archive.slices({ maxBytes: 1 }))).toEqual(archive.batches);
    expect(archive.node.problems).toEqual({ damaged: [] });
  });

  it('leave damage in the status until a trim has passed its object', async () => {
    const { archive, bucket, keys } = await tree();
    bucket.objects.delete(keys[1]!);
    await expect(archive.all(archive.slices())).rejects.toThrow('does not exist');
    archive.objects.reviewDamageFrom(3);
    archive.node.objectsOf('cluster', 'other').reviewDamageFrom(4);
    expect(archive.node.problems.damaged).toHaveLength(1);
    archive.objects.reviewDamageFrom(4);
    expect(archive.node.problems.damaged).toEqual([]);
  });

  it('are not needed to notice that an object is back', async () => {
    const { archive, bucket, keys } = await tree();
    const original = bucket.objects.get(keys[1]!)!;
    bucket.objects.delete(keys[1]!);
    await expect(archive.all(archive.slices())).rejects.toThrow('does not exist');
    const damagedAfter = async (ms: number): Promise<number> => {
      archive.clock.advance(ms);
      archive.objects.reviewDamageFrom(0);
      await archive.settled(sleep(100, archive.clock));
      return archive.node.problems.damaged.length;
    };
    expect(await damagedAfter(60_000)).toBe(1);
    bucket.objects.set(keys[1]!, original);
    expect([await damagedAfter(30_000), await damagedAfter(30_000)]).toEqual([1, 0]);
  });

  it('return the intact blocks that were requested together with a damaged one', async () => {
    const archive = new TestArchive({ latencyMs: 30 });
    const content = archive.bucket.objects.get(await archive.add(31, { valueBytes: blockBytes }))!;
    content[content.length - 2]! ^= 1;
    const served: Buffer[] = [];
    await expect(archive.all(archive.slices(), served)).rejects.toMatchObject({ code: 'damaged' });
    expect(served.length).toBe(30);
  });

  it('repeat a download that was damaged on its way', async () => {
    const archive = new TestArchive();
    await archive.add(1);
    const ofBlock = archive.bucket.requests.getRange + 2;
    archive.bucket.faultOf = () => (archive.bucket.requests.getRange === ofBlock ? 'damage' : undefined);
    expect(await archive.all(archive.slices())).toEqual(archive.batches);
    expect(archive.node.counts.failures).toBe(1);
  });

  it('do not skip offsets for which the state has no object', async () => {
    const archive = new TestArchive();
    for (const length of [1, 1, 1]) await archive.add(length);
    archive.state.objects.splice(1, 1);
    await expect(archive.all(archive.slices())).rejects.toThrow('offsets from 1 to before 2');
  });

  it.each(['hang', 'fail-before', 'deny'] as const)('are unconfirmed during an outage: %s', async (fault) => {
    const { archive, bucket } = await tree();
    bucket.faultOf = () => fault;
    await expect(archive.all(archive.slices())).rejects.toMatchObject({ code: 'unconfirmed' });
    expect(archive.node.problems).toEqual({ unreachable: expect.stringContaining('s3://simulated'), damaged: [] });
    bucket.faultOf = () => undefined;
    // A request that hangs outlasts its reader.
    await archive.settled(sleep(fault === 'hang' ? 12_000 : 1000, archive.clock));
    await archive.all(archive.slices());
    expect(archive.node.problems).toEqual({ damaged: [] });
  });

  it('fail within 3 s while the bucket is silent, and their requests still end in the cache', async () => {
    const archive = new TestArchive({ latencyMs: 5000 });
    await archive.add(1);
    const beganMs = archive.clock.monotonicMs();
    const read = () => archive.all(archive.slices());
    await expect(read()).rejects.toMatchObject({ isOfBucket: true, message: expect.stringContaining('no answer') });
    expect(archive.clock.monotonicMs() - beganMs).toBeLessThanOrEqual(3000);
    expect(archive.node.problems.unreachable).toBe('s3://simulated: no answer for 3 s');
    while (!(await read().catch(() => false))) expect(archive.clock.monotonicMs() - beganMs).toBeLessThan(12_000);
  });

  it.each([
    { seconds: 7, outcome: 'read' },
    { seconds: 9, outcome: 'no complete answer after 8 s' },
  ])('wait for 8 s while a slow bucket sends bytes: $seconds s', async ({ seconds, outcome }) => {
    const archive = new TestArchive();
    await archive.add(1);
    const getRange = archive.bucket.getRange.bind(archive.bucket);
    archive.bucket.getRange = async (key, range, options) => {
      for (let second = 0; second < seconds; second += 1) await sleep(1000, archive.clock).then(options!.onBytes);
      return await getRange(key, range);
    };
    const read = archive.all(archive.slices()).then(() => 'read');
    expect(await read.catch(({ message }) => message)).toContain(outcome);
  });

  it('count the 8 s from their own start, also if they join an older request', async () => {
    const archive = new TestArchive();
    await archive.add(1);
    const getRange = archive.bucket.getRange.bind(archive.bucket);
    let seconds = 12;
    archive.bucket.getRange = async (key, range, options) => {
      for (; seconds > 0; seconds -= 1) await sleep(1000, archive.clock).then(options!.onBytes);
      return await getRange(key, range);
    };
    await expect(archive.all(archive.slices())).rejects.toThrow('no complete answer');
    expect(await archive.all(archive.slices())).toHaveLength(1);
  });

  it('continue while the server fails for only one other object', async () => {
    const archive = new TestArchive();
    const lost = await archive.add(1);
    await archive.add(1);
    archive.bucket.faultOf = ({ key }) => (key === lost ? 'fail-before' : undefined);
    await expect(archive.all(archive.slices())).rejects.toMatchObject({ code: 'unconfirmed' });
    expect(await archive.all(archive.slices({ beforeOffset: 1 }))).toEqual([archive.batches[1]]);
  });

  it('make no request for a second after an outage has shown', async () => {
    const { archive, bucket } = await tree();
    bucket.faultOf = () => 'fail-before';
    bucket.requests.getRange = 0;
    for (const _ of [1, 2, 3]) await expect(archive.all(archive.slices())).rejects.toThrow('unavailable');
    expect(bucket.requests.getRange).toBe(2);
  });

  it('are unconfirmed on a node with a wrong bucket', async () => {
    const { archive } = await tree();
    const bucket = () => Promise.reject(new Error('no marker'));
    const node = new NodeArchive({}, { bucket, clock: archive.clock, random: new SeededRandom('wrong') });
    const reading = node.objectsOf('cluster', 'log').childrenOf(archive.state.objects[0]!);
    await expect(reading).rejects.toMatchObject({ code: 'unconfirmed' });
    expect(node.problems.unreachable).toBe('no marker');
  });

  it('make progress for a client that gives up before the bucket answers', async () => {
    const archive = new TestArchive({ latencyMs: 1500 });
    await archive.add(1);
    const attempt = (): Promise<Buffer[]> => {
      const patience = new AbortController();
      archive.clock.after(1000, () => patience.abort());
      return archive.all(archive.slices({}, patience.signal)).catch(() => []);
    };
    expect([await attempt(), await attempt(), await attempt(), await attempt()].at(-1)).toEqual(archive.batches);
  });

  it('download one block for a lookup, and run ahead in a scan', async () => {
    const archive = new TestArchive({ latencyMs: 30 });
    for (const length of [20, 20, 20]) await archive.add(length, { valueBytes: blockBytes });
    const { length } = archive.batches[0]!;
    await archive.settled(firstOf(archive.slices({ beforeOffset: 7 })));
    await archive.settled(sleep(1000, archive.clock));
    expect(archive.node.counts.readBytes).toBe(length);
    const beganMs = archive.clock.monotonicMs();
    const slices = await archive.all(archive.slices());
    expect(archive.batches.every((batch, at) => batch.equals(slices[at]!))).toBe(true);
    expect(archive.node.counts.readBytes).toBe(60 * length);
    // One request after the other would take 62 round trips.
    expect((archive.clock.monotonicMs() - beganMs) / 30).toBeLessThan(14);
  });

  it('keep no more than the memory allows', async () => {
    const archive = new TestArchive({ readBytesMax: 8 * blockBytes });
    await archive.add(12, { valueBytes: blockBytes });
    for (const _ of [1, 2]) await archive.all(archive.slices());
    expect(archive.node.counts.readBytes).toBe(24 * archive.batches[0]!.length);
  });

  it('have at most 16 requests in flight, and end when the node stops', async () => {
    const archive = new TestArchive();
    for (let count = 0; count < 20; count += 1) await archive.add(1);
    archive.bucket.faultOf = () => 'hang';
    archive.bucket.requests.getRange = 0;
    const reads = Promise.allSettled(archive.batches.map((_, at) => firstOf(archive.slices({ beforeOffset: at }))));
    await archive.settled(sleep(100, archive.clock));
    archive.node.stop();
    expect(await reads).toMatchObject(Array(20).fill({ reason: { code: 'closed' } }));
    expect([archive.bucket.requests.getRange, archive.clock.nextTimerMs()]).toEqual([16, undefined]);
  });

  it('wait only a second for the first append time, and keep a late answer', async () => {
    const archive = new TestArchive({ latencyMs: 2000 });
    await archive.add(3);
    const timeFrom = (firstOffset: number) =>
      archive.settled(archive.objects.firstAppendTimeMs({ ...archive.state, firstOffset }));
    expect(await timeFrom(1)).toBeUndefined();
    await archive.settled(sleep(5000, archive.clock));
    expect([await timeFrom(1), await timeFrom(2)]).toEqual([1, 2]);
  });

  it.each([
    ['offset', [2, 6, 8]],
    ['highest', [6, 2, 8]],
  ] as const)('find the untrimmed objects that reach a time, by %s', async (order, expected) => {
    const { archive } = await tree([99, 50, 10, 70, 50]);
    const found = await archive.all(
      archive.objects.reaching({ ...archive.state, firstOffset: 3 }, { time: 50, order }),
    );
    expect(found.map(({ firstOffset }) => firstOffset)).toEqual(expected);
  });
});

describe('an upload', () => {
  it('notes the highest time of compressed records', async () => {
    const batch = compressBatch(encodeBatch([5, 90, 7].map((time) => ({ time, value: Buffer.alloc(2000) }))));
    stampBatch(batch, { index: 1, term: 1, baseOffset: 0, appendTime: 0 });
    const object = await new TestArchive().store([batch, batchAt(3, { term: 2 })]);
    expect(object).toMatchObject({ firstOffset: 0, nextOffset: 4, term: 2, appendTime: 3, highestTime: 90 });
  });

  it('refuses a gap between its batches', async () => {
    await expect(new TestArchive().store([batchAt(0), batchAt(2)])).rejects.toThrow('offset 1, found 2');
  });

  it('fails, and leaves nothing, if the bucket has stored other bytes', async () => {
    const archive = new TestArchive();
    archive.bucket.faultOf = ({ method }) => (method === 'put' ? 'damage' : undefined);
    await expect(archive.add(1)).rejects.toMatchObject({ code: 'unconfirmed' });
    expect([archive.bucket.objects.size, archive.node.problems.damaged]).toEqual([0, []]);
  });

  it('that was denied stays in the status while reads succeed', async () => {
    const { archive, bucket } = await tree();
    bucket.faultOf = ({ method }) => (method === 'put' ? 'deny' : undefined);
    await expect(archive.add(1)).rejects.toThrow('deny');
    await archive.all(archive.slices());
    expect(archive.node.problems.unreachable).toContain('deny');
    archive.clock.advance(120_000);
    expect(archive.node.problems.unreachable).toBeUndefined();
  });
});

describe('a deletion', () => {
  it('removes only the objects up to its offset, also with short pages', async () => {
    const { archive, bucket, keys, indexes } = await tree();
    const others = ['cluster/logs/log/0-notes', keys[0]!.replace('/log/', '/log2/')];
    for (const key of others) bucket.objects.set(key, Buffer.alloc(1));
    bucket.faultOf = () => 'short-page';
    expect(await archive.objects.deleteThrough(7, async () => true, signal)).toBe(true);
    expect(new Set(bucket.objects.keys())).toEqual(new Set([...keys.slice(3), ...indexes.slice(1), ...others]));
    archive.state.firstOffset = 7;
    expect(await archive.all(archive.slices({ maxBytes: 1 }))).toEqual(archive.batches.slice(7));
  });

  it('leaves a page that was listed after a recovery of the log', async () => {
    const { archive, bucket } = await tree();
    const isOwnGroup = async (): Promise<boolean> => bucket.requests.list < 2;
    expect(await archive.objects.deleteThrough(10, isOwnGroup, signal)).toBe(false);
    expect(archive.node.counts.deletedObjects).toBe(2);
  });
});

it('names the objects that the bucket lacks, except trimmed ones', async () => {
  const { archive, bucket, keys, indexes } = await tree();
  // A listing with only short pages would never reach its last key.
  bucket.faultOf = () => (bucket.requests.list % 2 === 0 ? 'short-page' : undefined);
  const missing = () => archive.all(archive.objects.missing({ ...archive.state, firstOffset: 2 }, signal));
  const original = new Map(bucket.objects);
  for (const key of [keys[0], keys[1], indexes[1]]) bucket.objects.delete(key!);
  bucket.objects.set(keys[4]!, Buffer.alloc(3));
  expect(await missing()).toEqual([keys[1], indexes[1], keys[4]].map((key) => `s3://simulated/${key}`));
  for (const [key, content] of original) bucket.objects.set(key, content);
  expect([await missing(), archive.node.counts.readBytes]).toEqual([[], 0]);
});

it('checks each object in the bucket, also if readers have it in the cache', async () => {
  const { archive, bucket, keys, indexes } = await tree();
  await archive.all(archive.slices());
  bucket.objects.get(keys[1]!)!.fill(0, bucket.objects.get(keys[1]!)!.length - 2);
  bucket.objects.delete(indexes[1]!);
  const found = [];
  for (const offset of [0, 2, 4, 8, 10]) {
    const checked = await archive.settled(archive.objects.check!({ ...archive.state, firstOffset: 1 }, offset, signal));
    found.push(checked && [checked.firstOffset, checked.nextOffset, checked.damage?.url]);
  }
  const damaged = [keys[1], indexes[1]].map((key) => `s3://simulated/${key}`);
  expect(found).toEqual([[1, 2, undefined], [2, 4, damaged[0]], [4, 8, damaged[1]], [8, 10, undefined], undefined]);
  expect(archive.node.problems).toEqual({ damaged });
});

it('checks the last block of an object that takes several requests', async () => {
  const archive = new TestArchive();
  const content = archive.bucket.objects.get(await archive.add(20, { valueBytes: blockBytes }))!;
  const check = () => archive.settled(archive.objects.check!(archive.state, 0, signal));
  expect(await check()).toEqual({ firstOffset: 0, nextOffset: 20, bytes: content.length });
  content[content.length - 2]! ^= 1;
  expect((await check())!.damage!.message).toContain('wrong checksum');
});

it('keeps waiting for a bucket that throttles, if the given one is patient', async () => {
  const archive = new TestArchive();
  const components = { clock: archive.clock, random: new SeededRandom('patient') };
  const patient = withRetries(archive.bucket, { patience: { waitMs: 900_000 } }, components);
  const objects = new NodeArchive({}, { ...components, bucket: async () => patient }).objectsOf('cluster', 'log');
  archive.bucket.faultOf = () => (archive.clock.monotonicMs() < 300_000 ? 'throttle' : undefined);

  await archive.settled(objects.store(async (add) => void add(batchAt(0)), signal));

  expect(archive.bucket.objects.size).toBe(1);
});
