import { partitionOf } from '@commitlog/api/client';
import { nullHeader } from '@commitlog/record';
import { expect, test, vi } from 'vitest';
import { StepHistory } from '../../src/group/results/step-history.js';
import { bytes, type Codec, CommitlogError, json, text } from '../../src/index.js';
import { ModelWorld } from './model.js';

/** A log of 100 records, of which compaction has left those at odd offsets. */
function sparse(): ModelWorld {
  const world = new ModelWorld();
  const offsets = Array.from({ length: 100 }, (_, offset) => offset);
  world.put('in', ...offsets.map(String));
  world.removed.set(
    'in',
    offsets.filter((offset) => offset % 2 === 0),
  );
  world.assign('in');
  return world;
}

test('transform writes one batch for many gaps, and reports no record as skipped', async () => {
  const world = sparse();
  let skipped = 0;
  const consumer = world.consumer({ logs: 'in', on: { skipped: (_, count) => (skipped += count) } });
  const open = world.openProducer.bind(world);
  let appends = 0;
  world.openProducer = async (...args) => {
    const producer = await open(...args);
    const append: typeof producer.append = async (records) => {
      appends += 1;
      await new Promise<void>((resolve) => void world.clock.after(1, resolve));
      return await producer.append(records);
    };
    return { ...producer, append };
  };
  void consumer.transform({ to: 'out', codec: text() }, ({ value }) => ({ value }));
  await world.pass(3000);
  expect([world.valuesOf('out').length, appends, world.cursors.get('in'), skipped]).toEqual([50, 2, 100, 0]);
});

test('the cursor of a loop passes a dead letter behind a gap', async () => {
  const world = sparse();
  const codec: Codec<string> = { ...text(), decode: (bytes) => (`${bytes}` === '99' ? JSON.parse('') : `${bytes}`) };
  void (async () => {
    for await (const record of world.consumer({ codec, maxAttempts: 1 })) record.ack();
  })();
  await world.pass(3000);
  expect([world.valuesOf('in.dead'), world.cursors.get('in')]).toEqual([['99'], 100]);
});

test.each([
  { gapOffset: 1, isReported: false },
  { gapOffset: 3, isReported: true },
])('other keys count only if the interrupted step has no gap: $gapOffset', ({ gapOffset, isReported }) => {
  const history = new StepHistory([]);
  history.add(0, { nextOffset: 3, step: { firstOffset: 0, partitions: 2, checksum: 1 } } as never);
  history.conclude();
  const routes = [{ offset: 0, partition: 0, record: { value: Buffer.from('tea') } }];
  const changed = history.compare({ firstOffset: 0, nextOffset: 5, gapOffset }, routes);
  expect(changed !== undefined).toBe(isReported);
});

test.each([
  { input: '', key: Buffer.from('ada'), value: null, stored: '' },
  { input: '', key: 'ada', value: null, stored: '' },
  { input: '', key: 'bob', value: null, stored: '' },
  { input: '', key: 'ada', value: 0, stored: '0' },
  { input: 'null', key: 'ada', value: null, stored: '' },
  { input: '', key: undefined, value: null, stored: 'null' },
])('only null with a key is a tombstone: $input, $key, $value', async ({ input, stored, ...result }) => {
  const world = new ModelWorld();
  world.add('in', [
    { key: Buffer.from('ada'), value: Buffer.from(input), headers: input ? [] : [{ key: nullHeader }] },
  ]);
  world.assign('in');
  void world.consumer({ logs: 'in', codec: json() }).transform({ to: 'out', codec: json() }, () => result);
  await world.pass(1000);
  const isTombstone = world.logs.get('out')![0]!.headers!.some(({ key }) => key === nullHeader);
  expect([world.valuesOf('out'), isTombstone]).toEqual([[stored], stored === '']);
});

test.each([text(), bytes()] as Codec<string>[])(
  'a tombstone and an empty value stay what they are: codec %#',
  async (codec) => {
    const world = new ModelWorld();
    const empty = { key: Buffer.from('ada'), value: Buffer.alloc(0) };
    world.add('in', [empty, { ...empty, headers: [{ key: nullHeader }] }]);
    world.assign('in');
    void world
      .consumer({ logs: 'in', codec })
      .transform({ to: 'out', codec }, ({ key, value }) => ({ key: key!, value }));
    await world.pass(3000);
    const results = [await world.get('out', 0), await world.get('out', 1)];
    expect(results.map(({ headers }) => headers.some(({ key }) => key === nullHeader))).toEqual([false, true]);
  },
);

/** Copies `a=1` and a deletion of `ada` to two partitions. That of `a` also has the key `ada`. */
function withStrayKey() {
  const world = new ModelWorld();
  const partitionOfKey = (key: string): number => partitionOf(Buffer.from(key), { count: 2, hash: 'crc32' });
  const stray = 1 - partitionOfKey('ada');
  const key = ['a', 'b', 'c', 'd'].find((each) => partitionOfKey(each) === stray)!;
  const findStray = vi.fn<() => Promise<number[]>>(async () => [stray]);
  world.findOutput = async () => ({ hash: 'crc32', logs: [{ log: 'out/0' }, { log: 'out/1' }], findStray });
  world.put('in', `${key}:1`);
  world.assign('in');
  const start = () => {
    const consumer = world.consumer({ logs: 'in', on: { error() {} } });
    void consumer.transform({ to: 'out', codec: text() }, (record) => record).catch(() => {});
    return consumer;
  };
  const remove = () =>
    world.add('in', [{ key: Buffer.from('ada'), value: Buffer.alloc(0), headers: [{ key: nullHeader }] }]);
  return { world, findStray, start, remove, home: `out/${1 - stray}`, other: `out/${stray}` };
}

test('a crash after a tombstone in another partition repeats and loses no result', async () => {
  const { world, findStray, start, remove, home, other } = withStrayKey();
  const first = start();
  await world.pass(1000);
  const add = world.add.bind(world);
  world.add = (log, records) => {
    if (log === other) world.stalled.add(home);
    return add(log, records);
  };
  remove();
  await world.pass(1000);
  first.abandon();
  await world.pass(10_000);
  const written = world.valuesOf(other);
  expect([written.length, world.valuesOf(home)]).toEqual([2, ['']]);
  world.stalled.clear();
  findStray.mockResolvedValue([]);
  world.assign('in', { epoch: 2 });
  world.assigned[0]!.isUnfinished = true;
  world.owner = start().memberId;
  await world.pass(3000);
  expect([world.valuesOf(other), world.valuesOf(home), world.cursors.get('in')]).toEqual([written, ['', ''], 2]);
});

test('transform removes a copy only after a tombstone has replaced all older values', async () => {
  const { world, start, remove, home, other } = withStrayKey();
  start();
  await world.pass(1000);
  world.stalled.add(home);
  remove();
  await world.pass(1000);
  expect(world.valuesOf(other)).toHaveLength(1);
});

test('a former owner deletes no key in another partition', async () => {
  const { world, findStray, start, remove, other } = withStrayKey();
  start();
  await world.pass(1000);
  findStray.mockImplementationOnce(async () => {
    // The next owner takes over during the search.
    await world.openProducer(other, { group: 'billing', inputId: 'in', epoch: 2 });
    world.trouble = new CommitlogError('UNAVAILABLE', 'cut off');
    return [Number(other.at(-1))];
  });
  remove();
  await world.pass(10_000);
  expect(findStray).toHaveBeenCalled();
  expect(world.valuesOf(other)).toHaveLength(1);
});

test('transform waits while a partition cannot be searched', async () => {
  const { world, findStray, start, remove, home, other } = withStrayKey();
  findStray.mockRejectedValueOnce(new CommitlogError('UNAVAILABLE', 'no leader'));
  remove();
  start();
  await world.pass(3000);
  expect([world.valuesOf(other).length, world.valuesOf(home), world.cursors.get('in')]).toEqual([2, ['', ''], 2]);
});
