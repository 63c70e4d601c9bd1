import {
  batchBytesMaxLargest,
  batchTypes,
  encodeControlBatch,
  headerBytes,
  nextOffsetOf,
  stampBatch,
} from '@commitlog/record';
import { describe, expect, it, vi } from 'vitest';
import {
  type Bucket,
  ObjectReader,
  ObjectScan,
  ObjectWriter,
  objectBytesMax,
  type ScanOptions,
  type StoredObject,
  withRetries,
} from '../../src/index.js';
import { checksumOf } from '../../src/objects/object-index.js';
import { batchAt, collect, simulate, upload } from '../world.js';

/** Three blocks, with gaps inside and between them. */
const sample = (fill = 'a') => [2, 4, 8, 12, 14].map((offset) => batchAt(offset, 140_000, fill));
const damaged = { code: 'damaged', url: 's3://simulated/a' };

async function scan(bucket: Bucket, objects: StoredObject[], options?: ScanOptions): Promise<Buffer> {
  const reader = new ObjectScan(bucket, objects, options);
  const slices: Buffer[] = [];
  for (const position of objects.keys()) slices.push(...(await collect(reader.read(position, options))));
  return Buffer.concat(slices);
}

function controlBatch(bytes: number): Buffer {
  const batch = encodeControlBatch(batchTypes.metadata, Buffer.alloc(bytes - headerBytes), { batchBytesMax: bytes });
  stampBatch(batch, { index: 1, term: 1, baseOffset: 0, appendTime: 0 });
  return batch;
}

describe('writing', () => {
  it('keeps the format of version 1', () => {
    const writer = new ObjectWriter();
    writer.add(batchAt(2 ** 40));
    const { content, checksum } = writer.finish();
    expect(content.toString('hex', 0, 32)).toMatchInlineSnapshot(
      `"434c4f42010020000000000000010000020000000001000062000000055aefa9"`,
    );
    expect(checksum).toMatchInlineSnapshot(`"9e25b5d4160a145576edf318992535b9"`);
    expect(content.subarray(32)).toEqual(batchAt(2 ** 40));
  });

  it('stays within 16 MiB, and always has room for the largest batch', () => {
    const writer = new ObjectWriter();
    const largest = controlBatch(batchBytesMaxLargest);
    expect([writer.add(largest), writer.add(largest)]).toEqual([true, false]);
    for (const batch of [100_000, 64].map(controlBatch)) while (writer.add(batch));
    expect(writer.finish().content.length).toBeLessThanOrEqual(objectBytesMax);
    expect(writer.add(largest)).toBe(true);
    expect(writer.finish().content).toHaveLength(32 + largest.length);
  });

  it('refuses an empty object, and overlapping, joined or damaged batches', () => {
    const writer = new ObjectWriter();
    expect(() => writer.finish()).toThrow('at least one batch');
    writer.add(batchAt(0));
    expect(() => writer.add(batchAt(1))).toThrow('offset 2 or later');
    expect(() => writer.add(Buffer.concat([batchAt(2), batchAt(4)]))).toThrow('expected one batch');
    expect(() => writer.add(batchAt(2).fill(7, 80))).toThrow('checksum');
  });

  it('notices an upload that was stored with damage', async () => {
    await expect(upload(simulate({}, ['damage']).store, 'a', sample())).rejects.toMatchObject(damaged);
  });
});

describe.each<[string, (bucket: Bucket, object: StoredObject) => Promise<Buffer>]>([
  ['ObjectScan', (bucket, object) => scan(bucket, [object])],
  ['ObjectReader', async (bucket, object) => (await ObjectReader.open(bucket, object)).read()],
])('%s', (_, read) => {
  it('reads an object with only control batches, as in the backup of a compacted log', async () => {
    const { store } = simulate();
    const batches = [100, 300_000, 200].map(controlBatch);
    expect(await read(store, await upload(store, 'a', batches))).toEqual(Buffer.concat(batches));
  });

  it('detects a change of any byte, and a cut at any byte', async () => {
    const { store } = simulate();
    const object = await upload(store, 'a', [batchAt(0)]);
    const content = await store.get('a');
    for (let at = 0; at < content.length; at += 1) {
      for (const wrong of [content.with(at, content[at]! ^ 1), content.subarray(0, at)]) {
        await store.put('a', wrong);
        await expect(read(store, object)).rejects.toMatchObject(damaged);
      }
    }
  });

  it('detects another object with the same offsets and size', async () => {
    const { store } = simulate();
    const object = await upload(store, 'a', sample());
    await upload(store, 'a', sample('b'));
    await expect(read(store, object)).rejects.toMatchObject(damaged);
  });

  it('tells a newer format from damage', async () => {
    const { store } = simulate();
    const object = await upload(store, 'a', [batchAt(0)]);
    const checksum = checksumOf(store.objects.get('a')!.fill(2, 4, 5).subarray(0, 32));
    await expect(read(store, { ...object, checksum })).rejects.toMatchObject({ code: 'unsupported' });
  });
});

it('a reader begins at every offset, also in gaps', async () => {
  const { store } = simulate();
  const batches = sample();
  const reader = await ObjectReader.open(store, await upload(store, 'a', batches));
  for (let from = 0; from < 18; from += 1) {
    expect(await reader.read({ from })).toEqual(Buffer.concat(batches.filter((each) => nextOffsetOf(each) > from)));
  }
});

it('a reader detects an object that was replaced after it has read the index', async () => {
  const { store } = simulate();
  const reader = await ObjectReader.open(store, await upload(store, 'a', sample()));
  await upload(store, 'a', sample('b'));
  await expect(reader.read({ from: 8 })).rejects.toMatchObject(damaged);
});

it('a small read requests only the block with its offset', async () => {
  const { store } = simulate();
  const batches = sample();
  const reader = await ObjectReader.open(store, await upload(store, 'a', batches));
  const getRange = vi.spyOn(store, 'getRange');
  expect([reader.firstOffset, reader.nextOffset]).toEqual([2, 16]);
  expect(await reader.read({ from: 12, bytesMax: 1 })).toEqual(batches[3]);
  expect(getRange.mock.calls.map(([, { bytes }]) => bytes)).toEqual([2 * batches[0]!.length]);
});

describe('a scan', () => {
  const batches = Array.from({ length: 32 }, (_, number) => batchAt(2 * number));
  async function filled() {
    const { store } = simulate();
    const objects = await Promise.all(batches.map((batch, number) => upload(store, `${number}`, [batch])));
    return { ...simulate({ latencyMs: 30, objects: store.objects }), objects };
  }

  it.each([
    [0, 32],
    [4, 8],
    [100, 2],
  ])('with memory for %i of 32 objects takes %i round trips', async (count, roundTrips) => {
    const { store, clock, run, objects } = await filled();
    expect(await run(scan(store, objects, { aheadBytes: count * objects[0]!.bytes }))).toEqual(Buffer.concat(batches));
    expect([clock.monotonicMs(), store.requests.getRange]).toEqual([30 * roundTrips, 32]);
  });

  it('aborts its requests when it is closed', async () => {
    const { store, clock, components, run, objects } = await filled();
    store.faultOf = ({ key }) => (key === '0' ? undefined : 'hang');
    const reader = new ObjectScan(withRetries(store, {}, components), objects);
    await run(collect(reader.read(0)));
    reader.close();
    await expect(run(new Promise(() => {}))).rejects.toThrow('without a timer');
    expect([clock.monotonicMs(), store.requests.getRange]).toEqual([30, 16]);
  });

  it('yields what precedes a missing object, and then names it', async () => {
    const { store, run, objects } = await filled();
    store.objects.delete('1');
    const reader = new ObjectScan(store, objects);
    expect(await run(collect(reader.read(0)))).toEqual([batches[0]]);
    await expect(run(collect(reader.read(1)))).rejects.toMatchObject({ code: 'missing', url: 's3://simulated/1' });
  });

  it('skips damage on request, but never an outage', async () => {
    const { store } = simulate();
    const object = await upload(store, 'a', sample());
    store.objects.get('a')![300_000]! ^= 1;
    const codes: string[] = [];
    const read = () => scan(store, [{ ...object, key: 'gone' }, object], { onDamage: ({ code }) => codes.push(code) });
    expect(await read()).toEqual(Buffer.concat(sample().toSpliced(2, 2)));
    expect(codes).toEqual(['missing', 'damaged']);
    store.faultOf = () => 'fail-before';
    await expect(read()).rejects.toMatchObject({ code: 'temporary' });
  });
});
