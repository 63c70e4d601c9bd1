import type { Log } from '@commitlog/log';
import { expect, it } from 'vitest';
import { appendBig, appendEach, batchOf, refused, valuesOf, World, words } from './world.js';

const segmentBytes = 1 << 20;

/** The length of the last segment's file. */
function lengthIn(world: World): number {
  return world.bytesOf(world.names.filter((name) => name.endsWith('.log')).at(-1)!).length;
}

function dataIn(log: Log): number {
  return log.segments.at(-1)!.bytes;
}

it('seldom makes the file longer for short batches, and cuts off the rest when it is closed', async () => {
  const world = new World();
  const log = await world.open({ segmentBytes });
  const lengths = new Set<number>();
  for (const value of words(1, 300)) {
    await appendEach(log, value);
    lengths.add(lengthIn(world));
  }
  expect(lengths.size).toBeLessThan(60);
  expect(lengthIn(world)).toBeGreaterThan(dataIn(log));
  const killed = new World(world.disk.clone());
  for (const end of [() => log.rest(), () => log.close()]) {
    await end();
    expect(lengthIn(world)).toBe(dataIn(log));
  }
  const next = await killed.open({ segmentBytes });
  expect(lengthIn(killed)).toBe(dataIn(next));
  expect(await valuesOf(next)).toEqual(words(1, 300));
});

it('cuts off the rest of a sealed segment', async () => {
  const world = new World();
  const log = await world.open({ segmentBytes });
  await appendEach(log, ...words(1, 100));
  await log.seal();
  const [sealed] = world.names.filter((name) => name.endsWith('.log'));
  expect(world.bytesOf(sealed!).length).toBe(log.segments[0]!.bytes);
});

it('writes long batches once', async () => {
  const world = new World();
  const log = await world.open({ segmentBytes });
  await appendBig(log, 1, 3);
  expect(lengthIn(world)).toBe(dataIn(log));
});

it('needs space only for the batches when the disk is nearly full', async () => {
  const world = new World();
  const log = await world.open({ segmentBytes });
  await appendEach(log, ...words(1, 100));
  await log.rest();
  // Other files need what the padding would take.
  world.disk.capacityBytes = world.disk.usedBytes + 2 * batchOf('b101').length;
  await appendEach(log, ...words(101, 102));
  expect(lengthIn(world)).toBe(dataIn(log));
  await refused(log.append(batchOf('b103')), 'no-space');
  expect(await valuesOf(log)).toEqual(words(1, 102));
});
