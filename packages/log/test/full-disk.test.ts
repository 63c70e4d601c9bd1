import { describe, expect, it } from 'vitest';
import { appendBig, appendEach, batchOf, big, refused, stampedAfter, valuesOf, World, words } from './world.js';

// A full disk refuses writes with a clear error. Reads continue, writes succeed again when there is
// space, and no data is lost (nats-server 5382, canonical/raft 320).
describe('a full disk', () => {
  it('refuses a write that fits only in part, and accepts writes when there is space', async () => {
    const world = new World();
    const log = await world.open({ segmentBytes: 1 << 20 });
    await appendBig(log, 1, 3);
    const { name } = world.placeOf(log, 1);
    const { length } = world.bytesOf(name);
    world.disk.capacityBytes = world.disk.usedBytes + 1500;
    const group = [log.append(big('x')), log.append(big('y'))];
    for (const append of group) expect((await refused(append, 'no-space')).message).toMatch(/free some space/i);
    expect(world.bytesOf(name)).toHaveLength(length);
    expect([log.tail.index, log.durable.index, log.fencedBy]).toEqual([3, 3, undefined]);
    expect(await valuesOf(log)).toEqual(words(1, 3));
    // Accept writes that fit.
    await appendBig(log, 4, 4);
    await refused(log.append(big('z')), 'no-space');
    world.disk.capacityBytes = Number.POSITIVE_INFINITY;
    await appendBig(log, 5, 6);
    expect(await valuesOf(log)).toEqual(words(1, 6));
    expect(await valuesOf(await new World(world.disk.clone()).open())).toEqual(words(1, 6));
  });

  it.each([/-[2-5]\.log$/, /MANIFEST\.new$/])(
    'refuses an append while there is no space for %s of a new segment',
    async (path) => {
      const world = new World();
      const log = await world.open({ checkpoint: ({ index }) => Buffer.from(`${index}`) });
      await appendBig(log, 1, 3);
      // Each roll tries with its checkpoint, and then without.
      const failing = world.disk.inject({ method: 'write', path, code: 'ENOSPC', times: 4, writtenBytes: 3 });
      const appends = await Promise.allSettled([log.append(big('x')), log.append(big('y'))]);
      expect(appends.map((settled) => settled.status === 'rejected' && settled.reason.code)).toEqual([
        'no-space',
        'no-space',
      ]);
      await refused(log.append(big('z')), 'no-space');
      expect(failing.failedCount).toBe(4);
      expect(world.names.filter((name) => /CHECKPOINT|\.new$/.test(name))).toEqual([]);
      expect(log.segments).toHaveLength(1);
      expect(await valuesOf(log)).toEqual(words(1, 3));
      await appendBig(log, 4, 5);
      expect(await valuesOf(log)).toEqual(words(1, 5));
      expect(log.checkpoints).toEqual([{ index: 3, term: 1 }]);
      expect(await valuesOf(await new World(world.disk.clone()).open())).toEqual(words(1, 5));
    },
  );

  it('begins a segment without a checkpoint when only that finds no space', async () => {
    const world = new World();
    const log = await world.open({ checkpoint: ({ index }) => Buffer.from(`${index}`) });
    world.disk.inject({ method: 'write', path: /CHECKPOINT-.*\.new$/, code: 'ENOSPC', times: 1, writtenBytes: 3 });
    await appendBig(log, 1, 8);
    expect(log.checkpoints).toEqual([{ index: 6, term: 1 }]);
    expect(await valuesOf(await new World(world.disk.clone()).open())).toEqual(words(1, 8));
  });

  it('seals a segment without its index if there is no space for it', async () => {
    const world = new World();
    const log = await world.open();
    world.disk.inject({ method: 'write', path: /\.index$/, code: 'ENOSPC', times: 99, writtenBytes: 7 });
    await appendBig(log, 1, 8);
    await log.close();
    expect(await valuesOf(await world.open(), { index: 2 })).toEqual(words(2, 8));
  });

  it('frees space when the log is trimmed', async () => {
    const world = new World();
    const log = await world.open();
    await appendBig(log, 1, 12);
    world.disk.capacityBytes = world.disk.usedBytes + 1000;
    await refused(log.append(big('x')), 'no-space');
    await log.trimBefore(10);
    await appendBig(log, 13, 14);
    expect(await valuesOf(log)).toEqual(words(10, 14));
  });

  it('refuses a change completely if there is no space for it', async () => {
    const world = new World();
    const log = await world.open();
    await appendBig(log, 1, 9);
    const change = [() => log.truncateAfter(2), () => log.trimBefore(8), () => log.reset({ ...log.tail, index: 50 })];
    for (const run of change) {
      const failing = world.disk.inject({ method: 'write', path: /MANIFEST\.new$/, code: 'ENOSPC' });
      await refused(run(), 'no-space');
      expect(failing.failedCount).toBe(1);
      expect([log.start.index, log.tail.index]).toEqual([0, 9]);
      expect(await valuesOf(log)).toEqual(words(1, 9));
    }
    await appendBig(log, 10, 10);
    expect(await valuesOf(await new World(world.disk.clone()).open())).toEqual(words(1, 10));
  });

  it('reports how many batches of a refused group are on disk', async () => {
    const world = new World();
    const log = await world.open({ segmentBytes: 1 << 20, groupBytesMax: 1500 });
    let previous = log.tail;
    const stamped = words(1, 3).map((value) => {
      const batch = stampedAfter(previous, big(value));
      previous = { ...previous, index: previous.index + 1, term: 1, nextOffset: previous.nextOffset + 1 };
      return batch;
    });
    world.disk.inject({ method: 'write', path: /\.log$/, code: 'ENOSPC', after: 1 });
    await refused(log.appendStamped(stamped), 'no-space');
    expect([log.tail.index, log.durable.index]).toEqual([1, 1]);
    await log.appendStamped(stamped.slice(1));
    expect(await valuesOf(log)).toEqual(words(1, 3));
  });
});

it('accepts a batch again that was refused for lack of space', async () => {
  const world = new World();
  const log = await world.open();
  await appendEach(log, 'a');
  const batch = batchOf('b');
  world.disk.capacityBytes = world.disk.usedBytes;
  await refused(log.append(batch), 'no-space');
  world.disk.capacityBytes = Number.POSITIVE_INFINITY;
  await log.append(batch);
  expect(await valuesOf(log)).toEqual(['a', 'b']);
});

it('reports a read-only file system, and continues when it is writable', async () => {
  const world = new World();
  const log = await world.open();
  await appendEach(log, 'a');
  world.disk.isReadOnly = true;
  await refused(log.append(batchOf('b')), 'read-only');
  expect(await valuesOf(log)).toEqual(['a']);
  world.disk.isReadOnly = false;
  await appendEach(log, 'c');
  expect(await valuesOf(log)).toEqual(['a', 'c']);
});
