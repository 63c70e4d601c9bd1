import { mkdtemp, readdir, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Log, openLog, verifyLog } from '@commitlog/log';
import { directBlockBytes } from '@commitlog/runtime';
import { nodeClock, nodeFiles } from '@commitlog/runtime/node';
import { SeededRandom } from '@commitlog/simulation';
import { expect, it, onTestFinished } from 'vitest';
import { hasDirectIo } from '../../../scripts/test-setup/direct-io.mjs';
import { appendBig, appendEach, batchOf, big, refused, valuesIn, valuesOf, World, words } from './world.js';

/** Every group is written directly, until the log is read. */
const settings = { segmentBytes: 1 << 20, directBytesPerSecond: 1 };
const segment = /\.log$/;

function segmentOf(world: World): Buffer {
  return world.bytesOf(world.names.findLast((name) => segment.test(name))!);
}

/** The values that a log has after a power cut that discards everything unsynced. */
async function survivorsOf(world: World): Promise<string[]> {
  const disk = world.disk.crash('lost', new SeededRandom(1));
  disk.capacityBytes = Number.POSITIVE_INFINITY;
  const log = await new World(disk).open();
  expect(log.damage).toEqual([]);
  return await valuesOf(log);
}

/** A batch after which the log's segment ends this far from the end of a block. */
function batchEndingAt(log: Log, distance: number): Buffer {
  const { bytes } = log.segments.at(-1)!;
  for (let length = 0; ; length += 1) {
    const batch = batchOf(`fitted ${'.'.repeat(length)}`);
    if ((bytes + batch.length - distance) % directBlockBytes === 0) return batch;
  }
}

it('stores the same bytes as cached writes, wherever in a block a group ends', async () => {
  const [direct, cached] = [new World(), new World()];
  for (const [world, directBytesPerSecond] of [[direct, 1] as const, [cached, 0] as const]) {
    const log = await world.open({ ...settings, directBytesPerSecond });
    for (const distance of [-1, 0, 0, 1, 2000]) {
      await log.append(batchEndingAt(log, distance));
      await Promise.all(words(1, 5).map((word) => log.append(batchOf(word))));
      await appendEach(log, 'alone');
    }
    expect(segmentOf(world).length % directBlockBytes === 0).toBe(world === direct);
    await log.close();
  }
  expect(segmentOf(direct)).toEqual(segmentOf(cached));
});

it('keeps direct and cached groups that share a block through a power cut', async () => {
  const world = new World();
  const log = await world.open(settings);
  await appendEach(log, ...words(1, 3));
  expect(segmentOf(world).length).toBe(directBlockBytes);
  await log.rest();
  await valuesOf(log);
  await appendEach(log, ...words(4, 5));
  expect(segmentOf(world).length).toBeLessThan(directBlockBytes);
  await appendEach(log, ...words(6, 22));
  expect(segmentOf(world).length).toBe(directBlockBytes);
  expect(await survivorsOf(world)).toEqual(words(1, 22));
});

it('uses the last free bytes of a disk, and appends again when there is space', async () => {
  const world = new World();
  const log = await world.open(settings);
  await appendBig(log, 1, 3);
  await log.rest();
  world.disk.capacityBytes = world.disk.usedBytes + big('b4').length;
  await appendBig(log, 4, 4);
  await refused(log.append(big('refused')), 'no-space');
  expect(await survivorsOf(world)).toEqual(words(1, 4));
  world.disk.capacityBytes = Number.POSITIVE_INFINITY;
  await appendBig(log, 5, 6);
  expect(await survivorsOf(world)).toEqual(words(1, 6));
});

it('writes through the cache if the bytes before the group cannot be read', async () => {
  const world = new World();
  const log = await world.open(settings);
  await appendEach(log, 'b1');
  await log.rest();
  const failure = world.disk.inject({ method: 'read', path: segment, code: 'EIO' });
  await appendEach(log, 'b2', 'b3');
  expect(failure.failedCount).toBe(1);
  expect(await survivorsOf(world)).toEqual(words(1, 3));
});

it.each(['EROFS', 'EPERM', 'ENOMEM'])('writes through the cache, with padding, after %s', async (code) => {
  const world = new World();
  const log = await world.open(settings);
  await appendBig(log, 1, 100);
  world.disk.inject({ method: 'write', path: segment, code });
  const lengths = new Set<number>();
  for (let number = 101; number <= 140; number += 1) {
    await appendBig(log, number, number);
    lengths.add(segmentOf(world).length);
  }
  expect(lengths.size).toBeLessThan(10);
  expect(await survivorsOf(world)).toEqual(words(1, 140));
});

// A cached write into a block that is not cached would read it while it blocks the process.
it('reads the last block before the first cached write', async () => {
  const world = new World();
  const log = await world.open(settings);
  await appendEach(log, 'b1');
  await valuesOf(log);
  const methods: string[] = [];
  world.disk.onOperation = ({ method, path }) => {
    if (segment.test(path)) methods.push(method);
  };
  await appendEach(log, 'b2', 'b3');
  expect(methods).toEqual(['read', 'write', 'sync', 'write', 'sync']);
});

it.each(['write', 'sync'] as const)(
  'accepts no more writes after the %s of a direct group has failed',
  async (method) => {
    const world = new World();
    const log = await world.open(settings);
    await appendEach(log, 'b1');
    world.disk.inject({ method, path: segment, code: 'EIO' });
    await refused(log.append(batchOf('b2')), 'fenced');
    await refused(log.append(batchOf('b3')), 'fenced');
    expect(await survivorsOf(world)).toEqual(['b1']);
  },
);

it.runIf(hasDirectIo)('gives each batch to readers of a real file while the way of writing changes', async () => {
  const dir = await mkdtemp(join(tmpdir(), 'commitlog-direct-'));
  onTestFinished(() => rm(dir, { recursive: true }));
  const log = await openLog({ dir, ...settings }, { files: nodeFiles, clock: nodeClock });
  const path = join(dir, (await readdir(dir)).find((name) => segment.test(name))!);
  const [rounds, batchesPerRound] = [5, 80];
  const count = rounds * batchesPerRound;
  const append = async (): Promise<void> => {
    for (let end = batchesPerRound; end <= count; end += batchesPerRound) {
      await appendBig(log, end - batchesPerRound + 1, end);
      // Only a direct write ends the file with a whole block.
      expect((await stat(path)).size % directBlockBytes).toBe(0);
      // The next groups are cached.
      await log.read({ from: 'start', maxBytes: 1 });
    }
  };
  const follow = async (): Promise<string[]> => {
    const values: string[] = [];
    const request = { from: 'start', follow: true, throughIndex: count, isBackground: true } as const;
    for await (const { bytes } of log.slices(request)) values.push(...valuesIn(bytes));
    return values;
  };
  const [one, other] = await Promise.all([follow(), follow(), append()]);
  expect([one, other]).toEqual([words(1, count), words(1, count)]);
  expect(log.damage).toEqual([]);
  await log.close();
  expect((await verifyLog({ dir }, { files: nodeFiles })).findings).toEqual([]);
});
