import type { Log } from '@commitlog/log';
import { describe, expect, it } from 'vitest';
import { appendBig, appendEach, quiet, refused, valuesIn, valuesOf, World, words } from './world.js';

describe('a reader whose batches are replaced by others of the same term and time', () => {
  const changes = [
    ['truncated', (log: Log) => log.truncateAfter(2)],
    ['reset', (log: Log) => log.reset({ index: 2, term: 1, nextOffset: 2, appendTime: 0 })],
  ] as const;

  // An empty slice that was read ahead has no position. The follower must not skip batches that it
  // never read.
  it.each(changes)('refuses a follower that uses a slice while the log is %s', async (_, change) => {
    const log = await new World().open();
    await appendEach(log, 'a1', 'a2', 'a3', 'a4', 'a5');
    const following = log.slices({ from: 'start', follow: true });
    await following.next();
    await quiet();
    await change(log);
    await appendEach(log, 'b3', 'b4', 'b5', 'b6', 'b7');
    await refused(following.next(), 'out-of-range');
  });

  // A slice that was read ahead must not be returned after the log was truncated.
  it.each(changes)('refuses a slice that was read ahead before the log is %s', async (_, change) => {
    const log = await new World().open();
    await appendBig(log, 1, 6);
    const reading = log.slices({ from: 'start', maxBytes: 3000 });
    await reading.next();
    await quiet();
    await change(log).then(() => log.truncateAfter(2));
    if (log.start.index === 0) await log.truncateAfter(1);
    await appendBig(log, 7, 12);
    await refused(reading.next(), 'out-of-range');
  });

  it.each(changes)('refuses the cursor of an empty slice after the log is %s', async (_, change) => {
    const log = await new World().open();
    await appendEach(log, 'a1', 'a2', 'a3');
    const read = await log.read({ from: 'start' });
    const polled = await log.read({ from: read.next });
    expect(polled.bytes.length).toBe(0);
    await change(log);
    await appendEach(log, 'b3', 'b4');
    await refused(log.read({ from: polled.next }), 'out-of-range');
    await refused(log.read({ from: read.next }), 'out-of-range');
  });

  it('reads the new batches when only unread ones were truncated', async () => {
    const log = await new World().open();
    await appendBig(log, 1, 6);
    const reading = log.slices({ from: 'start', maxBytes: 3000 });
    const values = valuesIn((await reading.next()).value!.bytes);
    await quiet();
    await log.truncateAfter(values.length);
    await appendEach(log, 'new');
    for await (const { bytes } of reading) values.push(...valuesIn(bytes));
    expect(values.at(-1)).toBe('new');
    expect(values.slice(0, -1)).toEqual(words(1, values.length - 1));
  });
});

it.each([
  ['maxBytes', BigInt(5)],
  ['maxBytes', '5'],
  ['throughIndex', 'abc'],
])('refuses %s of another type (%s) as a setting', async (name, value) => {
  const log = await new World().open();
  await appendEach(log, 'a');
  expect((await refused(log.read({ from: 'start', [name]: value }), 'settings')).message).toContain(name);
});

it('refuses to wait with an invalid signal', async () => {
  const log = await new World().open();
  expect((await refused(log.reached(5, 'x' as never), 'settings')).message).toContain('signal');
});

// Damage in the trimmed part must not affect a look-up by an earlier time.
it.each(['header', 'body'] as const)(
  'reads from the start for an earlier time, despite a damaged %s before the start',
  async (part) => {
    const world = new World();
    const log = await world.open({ segmentBytes: 1 << 20 });
    await appendBig(log, 1, 2);
    world.clock.advance(1000);
    await appendBig(log, 3, 10);
    await log.trimBefore(8);
    world.damage(log, 3, part);
    for (const time of [0, log.start.appendTime - 1, log.start.appendTime]) {
      expect(await valuesOf(log, { time })).toEqual(words(8, 10));
    }
    expect(await valuesOf(log, { time: log.start.appendTime + 1 })).toEqual([]);
    await refused(log.read({ from: { time: Number.NEGATIVE_INFINITY } }), 'out-of-range');
  },
);

describe('an invalid request', () => {
  it.each<[string, string, (log: Log) => AsyncIterable<unknown>]>([
    ['no request to slices', 'from', (log) => log.slices(null as never)],
    ['no request to records', 'from', (log) => log.records(null as never)],
    ['nothing to records', 'from', (log) => log.records(undefined as never)],
    ['a number for a request', 'from', (log) => log.slices(5 as never)],
    ['an invalid signal', 'signal', (log) => log.slices({ from: 'start', signal: {} as never })],
    [
      'an invalid signal, to a follower',
      'signal',
      (log) => log.slices({ from: 'end', follow: true, signal: 'stop' as never }),
    ],
  ])('refuses %s as a setting on the first iteration', async (_, name, iterate) => {
    const log = await new World().open();
    await appendEach(log, 'a');
    const iterator = iterate(log)[Symbol.asyncIterator]();
    expect((await refused(iterator.next(), 'settings')).message).toContain(name);
  });
});

describe('a reader of the whole log', () => {
  it('reads a reopened log from its first index without loading an index into memory', async () => {
    const world = new World();
    const before = await world.open();
    await appendBig(before, 1, 20);
    await before.close();
    const log = await world.open();
    expect(log.segments.length).toBeGreaterThan(3);
    const { indexBytes } = log;
    let batches = 0;
    for await (const { bytes } of log.slices({ from: { index: 1 } })) batches += bytes.length > 0 ? 1 : 0;
    expect(batches).toBeGreaterThan(3);
    expect(log.indexBytes).toBe(indexBytes);
    await log.read({ from: { index: 2 } });
    expect(log.indexBytes).toBeGreaterThan(indexBytes);
    await log.close();
  });
});

it('reads little more from the disk than the batches through an index', async () => {
  const log = await new World().open({ segmentBytes: 2 ** 21 });
  await appendEach(log, ...Array.from({ length: 60 }, () => 'x'.repeat(20_000)));
  const { bytes, next } = await log.read({ from: { index: 3 }, throughIndex: 6 });
  expect(next.index).toBe(7);
  expect(bytes.buffer.byteLength).toBeLessThan(bytes.length + 50_000);
});
