import { type Log, openLog } from '@commitlog/log';
import { SeededRandom } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import { SlowFiles } from './slow-files.js';
import { appendBig, appendEach, batchOf, dir, readAround, refused, valuesOf, World, words } from './world.js';

const state = { term: 3, vote: 'a', commitHint: 1, storageId: '0'.repeat(32) };

it('closes all files but the lock, and opens them again for the next calls', async () => {
  const world = new World();
  const { files, ...slow } = slowFiles(world);
  const log = await openLog({ dir, segmentBytes: 4096 }, { files, clock: world.clock });
  await appendBig(log, 1, 9);
  expect(await valuesOf(log)).toEqual(words(1, 9));
  expect(slow.open().length).toBeGreaterThan(2);
  await log.rest();
  await log.rest();
  expect(slow.open()).toEqual([]);
  await refused(openLog({ dir }, { files, clock: world.clock }), 'locked');
  await appendBig(log, 10, 12);
  await log.saveHardState(state);
  expect(await valuesOf(log)).toEqual(words(1, 12));
  await log.rest();
  await log.close();
  expect(slow.open()).toEqual([]);
  const again = await world.open();
  expect(await valuesOf(again)).toEqual(words(1, 12));
  expect(again.hardState).toEqual(state);
});

it('frees the memory of indexes, and finds the same batches afterwards', async () => {
  const log = await new World().open();
  await appendBig(log, 1, 30);
  for (let index = 1; index <= 30; index += 1) await log.positionAt(index);
  const { indexBytes } = log;
  await log.rest();
  expect(log.indexBytes).toBeLessThan(indexBytes);
  expect(await valuesOf(log, { offset: 13 })).toEqual(words(14, 30));
});

it.each<[what: string, change: (log: Log) => Promise<void>, left: string[]]>([
  ['truncated', (log) => log.truncateAfter(2), words(1, 2)],
  ['trimmed', (log) => log.trimBefore(7), words(7, 9)],
  ['sealed', (log) => log.seal(), words(1, 9)],
  ['reset', (log) => log.reset({ index: 20, term: 2, nextOffset: 20, appendTime: 0 }), []],
])('can be %s after a rest', async (_, change, left) => {
  const world = new World();
  const log = await world.open();
  await appendBig(log, 1, 9);
  await log.rest();
  await change(log);
  await appendEach(log, 'next');
  expect(await valuesOf(log)).toEqual([...left, 'next']);
  expect(await valuesOf(await new World(world.disk.clone()).open())).toEqual([...left, 'next']);
});

it('rests between the calls before and after it', async () => {
  const log = await new World().open();
  const calls = [log.append(batchOf('a')), log.rest(), log.append(batchOf('b')), log.rest(), log.append(batchOf('c'))];
  await Promise.all(calls);
  expect(await valuesOf(log)).toEqual(['a', 'b', 'c']);
});

// Without that, the damaged batch would count as torn, and the one after it would be cut off.
it('knows after a power cut how far it was synced before the rest', async () => {
  const settings = { segmentBytes: 2 ** 20 };
  const world = new World();
  const log = await world.open(settings);
  await appendBig(log, 1, 3);
  await log.rest();
  for (const { disk } of world.disk.crashStates({ random: new SeededRandom('rest'), variantsMax: 8 })) {
    const after = new World(disk);
    after.damage(log, 2, 'body');
    expect(await readAround(await after.open(settings))).toEqual({ values: ['b1', 'b3'], holes: [2] });
  }
});

it.each([/SYNCED$/, /\.log$/])(
  'refuses an append if there is no file descriptor for %s, and takes it later',
  async (path) => {
    const world = new World();
    const log = await world.open();
    await appendEach(log, 'a');
    await log.rest();
    const failure = world.disk.inject({ method: 'open', path, code: 'EMFILE', times: 2 });
    const batch = batchOf('b');
    await refused(log.append(batch), 'too-many-files');
    await refused(log.append(batch), 'too-many-files');
    expect(failure.failedCount).toBe(2);
    expect(log.fencedBy).toBeUndefined();
    await log.append(batch);
    expect(await valuesOf(log)).toEqual(['a', 'b']);
  },
);

it('keeps the hard state if there is no file descriptor, and saves the next one', async () => {
  const world = new World();
  const log = await world.open();
  await log.saveHardState(state);
  await log.rest();
  world.disk.inject({ method: 'open', path: /HARDSTATE$/, code: 'EMFILE' });
  await refused(log.saveHardState({ ...state, term: 4 }), 'too-many-files');
  expect(log.hardState).toEqual(state);
  await log.saveHardState({ ...state, term: 5 });
  expect((await new World(world.disk.clone()).open()).hardState.term).toBe(5);
});

it('keeps its files open if it cannot save how far it is synced', async () => {
  const world = new World();
  const log = await world.open();
  await appendEach(log, 'a');
  world.disk.inject({ method: 'write', path: /SYNCED$/, code: 'ENOSPC' });
  await refused(log.rest(), 'no-space');
  await appendEach(log, 'b');
  await log.rest();
  expect(await valuesOf(log)).toEqual(['a', 'b']);
});

/** The files of a world, and the paths of those that are open. */
function slowFiles({ disk }: World) {
  const slow = new SlowFiles(disk.files, new SeededRandom('slow'));
  return { files: slow.files, open: () => slow.openPaths };
}
