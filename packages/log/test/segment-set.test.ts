import type { Log } from '@commitlog/log';
import { describe, expect, it } from 'vitest';
import { LogDirectory } from '../src/directory.js';
import { FilePool } from '../src/file-pool.js';
import { readManifest, recover } from '../src/recovery.js';
import { appendBig, batchOf, behind, big, quiet, refused, valuesOf, World, words } from './world.js';

describe('a completed change', () => {
  // If it were rejected, the caller would wrongly assume that it was not made.
  it.each([
    ['a truncation', (log: Log): Promise<unknown> => log.truncateAfter(1)],
    ['a reset', (log: Log) => log.reset(behind(50))],
    ['an append that rolls', (log: Log) => log.append(big('x'))],
  ] as const)('resolves %s even if SYNCED cannot be written, or not a second time', async (_, change) => {
    for (const after of [0, 1]) await changes(change, after);
  });

  async function changes(change: (log: Log) => Promise<unknown>, after: number): Promise<void> {
    const world = new World();
    const log = await world.open();
    await appendBig(log, 1, 3);
    // The next group must write its mark first, and can.
    world.disk.inject({ method: 'write', path: /SYNCED$/, code: 'EIO', after });
    await change(log);
    await log.append(batchOf('y'));
    const values = await valuesOf(log);
    expect(values.at(-1)).toBe('y');
    await log.close();
    expect(await valuesOf(await world.open())).toEqual(values);
  }

  it('resolves a reset when the removal of checkpoints cannot be synced', async () => {
    const world = new World();
    const log = await world.open({ checkpoint: () => Buffer.from('s') });
    await appendBig(log, 1, 9);
    // The third sync of the directory is the one after the change.
    const failing = world.disk.inject({ method: 'syncDirectory', code: 'EMFILE', after: 2 });
    await log.reset(behind(50));
    expect(failing.failedCount).toBe(1);
    expect([log.tail.index, log.checkpoints, log.fencedBy]).toEqual([50, [], undefined]);
  });

  it('trims or resets the log, and drops a checkpoint that cannot be removed', async () => {
    const world = new World();
    const log = await world.open({ checkpoint: () => Buffer.from('s') });
    await appendBig(log, 1, 12);
    const checkpoints = log.checkpoints.length;
    world.disk.inject({ method: 'remove', path: /CHECKPOINT/, code: 'EIO' });
    await log.trimBefore(9);
    expect(log.start.index).toBe(8);
    expect(log.checkpoints.length).toBeLessThan(checkpoints);
    world.disk.inject({ method: 'remove', path: /CHECKPOINT-0*9-/, code: 'EIO' });
    await log.reset(behind(50));
    expect([log.tail.index, log.checkpoints]).toEqual([50, []]);
    await log.close();
    await world.open();
    expect(world.names.filter((name) => name.startsWith('CHECKPOINT'))).toEqual([]);
  });
});

it('opens without damage after a failed directory sync anywhere in a roll', async () => {
  let after = 0;
  for (; ; after += 1) {
    const world = new World();
    const log = await world.open();
    await appendBig(log, 1, 3);
    const failing = world.disk.inject({ method: 'syncDirectory', code: 'EIO', after });
    const appended = await log.append(big('b4')).then(
      () => true,
      () => false,
    );
    if (failing.failedCount === 0) break;
    expect(appended).toBe(false);
    await log.close();
    const again = await world.open();
    expect(again.damage, `sync ${after}`).toEqual([]);
    expect(await valuesOf(again)).toEqual(words(1, 3));
    await again.close();
  }
  expect(after).toBeGreaterThan(1);
});

// A checkpoint that was already removed must not stay listed.
it('lists only readable checkpoints after a refused truncation', async () => {
  const world = new World();
  const log = await world.open({ checkpoint: ({ index }) => Buffer.from(`state of ${index}`) });
  await appendBig(log, 1, 10);
  expect(log.checkpoints.map(({ index }) => index)).toEqual([3, 6, 9]);
  world.disk.inject({ method: 'remove', path: /CHECKPOINT/, code: 'EIO', after: 1 });
  await refused(log.truncateAfter(4), 'io');
  const read = async (): Promise<(string | undefined)[]> =>
    Promise.all(log.checkpoints.map(async (key) => (await log.readCheckpoint(key))?.toString()));
  expect(await read()).toEqual(log.checkpoints.map(({ index }) => `state of ${index}`));
  expect(await valuesOf(log)).toEqual(words(1, 10));
  await log.truncateAfter(4);
  expect(await read()).toEqual(['state of 3']);
});

it('removes the checkpoint of a segment start when the log is cut one batch before', async () => {
  const world = new World();
  const log = await world.open({ checkpoint: ({ index }) => Buffer.from(`state of ${index}`) });
  await appendBig(log, 1, 7);
  expect(log.checkpoints.map(({ index }) => index)).toEqual([3, 6]);
  await log.truncateAfter(5);
  expect(log.checkpoints.map(({ index }) => index)).toEqual([3]);
  expect(world.names.filter((name) => name.startsWith('CHECKPOINT'))).toHaveLength(1);
  await appendBig(log, 6, 6);
  expect(log.checkpoints.map(({ index }) => index)).toEqual([3]);
});

// Comparing each segment with every other would take seconds per roll with 20,000 segments.
it('visits each segment only a few times per roll, truncation or trim', async () => {
  const world = new World();
  const log = await world.open();
  for (let number = 1; number <= 200; number += 1) await log.append(batchOf(`b${number} ${'.'.repeat(4096)}`));
  await log.close();
  const directory = new LogDirectory('/log', world.disk.files);
  const home = { directory, pool: new FilePool(directory, 4), identity: { cluster: '0'.repeat(32), log: 0 } };
  const { segments } = await recover(home, await readManifest(home), world.names, async () => {});
  let looks = 0;
  for (const segment of segments.all) {
    const { id } = segment;
    Object.defineProperty(segment, 'id', {
      get() {
        looks += 1;
        return id;
      },
    });
  }
  const changes: (() => Promise<void>)[] = [
    () => segments.roll(undefined),
    () => segments.truncateAfter(segments.all[180]!, { position: 64, previous: segments.all[180]!.base }),
    () => segments.trimBefore(segments.all[40]!.base),
  ];
  for (const change of changes) {
    looks = 0;
    await change();
    expect(looks).toBeLessThan(10 * 200);
  }
  expect(segments.all).toHaveLength(141);
});

it('lets an append wait for only three fsyncs in a row when it begins a segment', async () => {
  const world = new World();
  const log = await world.open({ checkpoint: () => Buffer.from('s'), committedIndex: () => 1000 });
  await appendBig(log, 1, 12);
  await quiet();
  let stall = world.disk.stallSyncs();
  let isStored = false;
  const stored = log.append(big('x')).then(() => (isStored = true));
  let syncsInARow = 0;
  for (await quiet(); !isStored; await quiet()) {
    stall.end();
    stall = world.disk.stallSyncs();
    syncsInARow += 1;
  }
  stall.end();
  await stored;
  expect(log.segments).toHaveLength(5);
  // The last one is that of the append itself.
  expect(syncsInARow).toBe(4);
  await log.close();
  expect(world.names.filter((name) => name.startsWith('CHECKPOINT'))).toHaveLength(2);
});
