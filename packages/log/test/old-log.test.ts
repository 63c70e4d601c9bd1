import { openLog } from '@commitlog/log';
import { headerBytes } from '@commitlog/record';
import { expect, it } from 'vitest';
import { appendBig, dir, valuesOf, World, words } from './world.js';

it('limits the memory of indexes in a log that never rests', async () => {
  const log = await new World().open({ indexBytesMax: 100 });
  await appendBig(log, 1, 30);
  const { indexBytes } = log;
  await appendBig(log, 31, 120);
  expect(log.indexBytes).toBe(indexBytes);
  for (let index = 1; index <= 120; index += 1) expect((await log.positionAt(index)).index).toBe(index);
  expect(log.indexBytes).toBe(indexBytes);
  expect(await valuesOf(log, { offset: 13 })).toEqual(words(14, 120));
});

it('keeps two committed checkpoints, and all that a truncation may remove', async () => {
  const world = new World();
  const log = await world.open({ checkpoint: () => Buffer.from('state'), committedIndex: () => 20 });
  await appendBig(log, 1, 40);
  const bases = log.segments.map(({ base }) => base.index);
  const expected = bases.slice(bases.findIndex((index) => index > 20) - 2);
  expect(log.checkpoints.map(({ index }) => index)).toEqual(expected);
  expect(world.disk.paths().filter((path) => path.includes('CHECKPOINT'))).toHaveLength(expected.length);
});

it('reads little more than one batch with a dense index, also after a restart', async () => {
  const { disk, clock } = new World();
  let readBytes = 0;
  const open: typeof disk.files.open = async (...args) => {
    const file = await disk.files.open(...args);
    const read = file.read.bind(file);
    file.read = (bytes, position) => {
      readBytes += bytes.length;
      return read(bytes, position);
    };
    return file;
  };
  const files = new Proxy(disk.files, {
    get: (all, name) => (name === 'open' ? open : Reflect.get(all, name)?.bind(all)),
  });
  for (const first of [1, 101]) {
    const log = await openLog({ dir, indexSpacingBytes: 512 }, { files, clock });
    await appendBig(log, first, first + 99);
    readBytes = 0;
    const { bytes } = await log.read({ from: { index: 50 }, throughIndex: 50 });
    expect(readBytes).toBe(headerBytes + bytes.length);
    await log.close();
  }
});
