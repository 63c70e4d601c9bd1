import { nodeClock, nodeRandom } from '@commitlog/runtime/node';
import { beforeEach, expect, it } from 'vitest';
import { type Bucket, checkAccess, hasConditionalPut, type ListOptions, listAll, ObjectReader } from '../src/index.js';
import { batchAt, collect, upload } from './world.js';

/** What every store must do. `create` returns an empty bucket. */
export function bucketContract(create: () => Bucket): void {
  let bucket: Bucket;
  beforeEach(() => {
    bucket = create();
  });
  const content = Buffer.from('0123456789');
  const keysOf = async (options?: ListOptions) => (await collect(listAll(bucket, options))).map(({ key }) => key);

  it.each(['a', 'lists/7.json', 'ü +%20&<b>=#?'])('stores, replaces, lists and deletes %s', async (key) => {
    await bucket.put(key, Buffer.from('old'));
    await bucket.put(key, content);
    expect(await bucket.get(key)).toEqual(content);
    expect(await bucket.list()).toEqual({ objects: [{ key, bytes: 10 }], token: undefined });
    await bucket.delete(key);
    await bucket.delete(key);
    expect(await keysOf()).toEqual([]);
  });

  it('names a missing object', async () => {
    const missing = { code: 'missing', url: `${bucket.url}/a` };
    await expect(bucket.get('a')).rejects.toMatchObject(missing);
    await expect(bucket.getRange('a', { at: 0, bytes: 1 })).rejects.toMatchObject(missing);
  });

  it.each([
    [0, 1, '0'],
    [3, 4, '3456'],
    [0, 11, '0123456789'],
    [9, 5, '9'],
    [10, 1, ''],
    [50, 1, ''],
  ])('reads from byte %i up to %i bytes', async (at, bytes, expected) => {
    await bucket.put('a', content);
    expect(`${await bucket.getRange('a', { at, bytes })}`).toBe(expected);
  });

  it('stores an empty object', async () => {
    await bucket.put('a', Buffer.alloc(0));
    expect(await bucket.get('a')).toHaveLength(0);
    expect(await bucket.getRange('a', { at: 0, bytes: 1 })).toHaveLength(0);
  });

  it.each([1, 2, 1000])('lists by prefix and start, in pages of %i', async (limit) => {
    const keys = ['data/10', 'data/20', 'data/21', 'data/30', 'lists/1', 'top'];
    for (const key of keys.toReversed()) await bucket.put(key, content);
    expect((await bucket.list({ limit })).objects.length).toBeLessThanOrEqual(limit);
    expect(await keysOf({ limit })).toEqual(keys);
    expect(await keysOf({ limit, prefix: 'data/2' })).toEqual(['data/20', 'data/21']);
    expect(await keysOf({ limit, prefix: 'data/', startAfter: 'data/20' })).toEqual(['data/21', 'data/30']);
    expect(await keysOf({ limit, prefix: 'data/', startAfter: 'data/15' })).toEqual(keys.slice(1, 4));
    expect(await keysOf({ limit, prefix: 'data/', startAfter: 'data/4' })).toEqual([]);
    expect(await keysOf({ limit, startAfter: 'data/21' })).toEqual(keys.slice(3));
    expect(await keysOf({ limit, prefix: 'other/' })).toEqual([]);
  });

  it('lists every object while the caller deletes them', async () => {
    for (const key of ['d/1', 'd/2', 'd/3', 'e/4', 'e/5']) await bucket.put(key, content);
    for await (const { key } of listAll(bucket, { limit: 2 })) await bucket.delete(key);
    expect(await keysOf()).toEqual([]);
  });

  it('lets exactly one of several racing conditional writes win', async () => {
    const race = async (key: string) => {
      const contents = Array.from({ length: 3 }, (_, writer) => Buffer.alloc(2000, writer));
      const results = await Promise.allSettled(contents.map((each) => bucket.put(key, each, { ifAbsent: true })));
      const codes = results.map((result): string => (result.status === 'fulfilled' ? 'won' : result.reason.code));
      expect(codes.filter((code) => code !== 'conflict')).toEqual(['won']);
      expect(await bucket.get(key)).toEqual(contents[codes.indexOf('won')]);
    };
    await Promise.all(Array.from({ length: 8 }, (_, number) => race(`lists/${number}`)));
  });

  it('passes the checks, which leave only one object', async () => {
    const components = { clock: nodeClock, random: nodeRandom };
    await checkAccess(bucket, { access: 'write' }, components);
    expect([await hasConditionalPut(bucket, {}), await hasConditionalPut(bucket, {})]).toEqual([true, true]);
    expect(await keysOf()).toEqual(['probe-condition']);
  });

  it('sends nothing after an abort', async () => {
    const signal = AbortSignal.abort(new Error('stopped'));
    await expect(bucket.put('a', content, { signal })).rejects.toBe(signal.reason);
    expect(await keysOf()).toEqual([]);
  });

  it('refuses invalid arguments', async () => {
    for (const key of ['', '../a', 'a//b', '/a', 'a/', 'a\n', 'ü'.repeat(257)]) {
      await expect(bucket.delete(key)).rejects.toThrow(RangeError);
    }
    await expect(bucket.getRange('a', { at: 0, bytes: 0 })).rejects.toThrow(RangeError);
    await expect(bucket.list({ limit: 0 })).rejects.toThrow(RangeError);
  });

  it('reads a large object of batches from an offset', async () => {
    const batches = [0, 2, 4].map((offset) => batchAt(offset, 5_500_000, `${offset} fill`));
    const reader = await ObjectReader.open(bucket, await upload(bucket, 'a', batches));
    const slice = await reader.read({ from: 3, bytesMax: Infinity });
    expect(slice.equals(Buffer.concat(batches.slice(1)))).toBe(true);
  });
}
