import type { Log } from '@commitlog/log';
import { directBlockBytes } from '@commitlog/runtime';
import { expect, it } from 'vitest';
import { batchOf, World } from './world.js';

/** Ten batches fill a period. */
const batchBytes = 10_000;
const directBytesPerSecond = 10 * batchBytes;

async function open(settings = { directBytesPerSecond }) {
  const world = new World();
  const log = await world.open({ segmentBytes: 1 << 30, ...settings });
  let ways = '';
  world.disk.onOperation = ({ method, path, position, bytes }) => {
    if (method !== 'write' || !path.endsWith('.log')) return;
    ways += position! % directBlockBytes === 0 && bytes! % directBlockBytes === 0 ? 'd' : 'c';
  };
  /** @returns for each batch `d` if it was written directly, and `c` if it was cached */
  const append = async (count: number, afterEach: () => unknown = () => {}): Promise<string> => {
    ways = '';
    for (let at = 0; at < count; at += 1) {
      await log.append(batchOf('x'.repeat(batchBytes)));
      await afterEach();
    }
    return ways;
  };
  return { world, log, append };
}

const readLast = (log: Log, isBackground = false) => log.read({ from: { index: log.durable.index }, isBackground });

it('bypasses the cache after a fast period, until the log grows slowly', async () => {
  const { world, append } = await open();
  expect(await append(40, () => world.clock.advance(50))).toMatch(/^c{9}d+$/);
  expect(await append(40, () => world.clock.advance(150))).toMatch(/^d{1,7}c+$/);
});

it('caches the first batches after a pause', async () => {
  const { world, append } = await open();
  await append(15);
  world.clock.advance(1001);
  expect(await append(12)).toMatch(/^c{9}d+$/);
});

it('keeps a fast log in the cache while it has a reader, and for a while after that', async () => {
  const { log, append } = await open();
  expect(await append(50, () => readLast(log))).toMatch(/^c+$/);
  expect(await append(100)).toMatch(/^c{79}d+$/);
});

it('returns to the cache within a period when a reader arrives', async () => {
  const { log, append } = await open();
  await append(20);
  expect(await append(30, () => readLast(log))).toMatch(/^d{9}c+$/);
});

it('ignores background reads, and a look at the last batch', async () => {
  const { log, append } = await open();
  await append(10);
  await readLast(log);
  expect(await append(30, () => readLast(log, true))).toMatch(/^d+$/);
});

it('keeps a fast log with short groups in the cache', async () => {
  const { append } = await open({ directBytesPerSecond: 600 * batchBytes });
  expect(await append(700)).toMatch(/^c+$/);
});

it('never bypasses the cache with a rate of 0', async () => {
  const { append } = await open({ directBytesPerSecond: 0 });
  expect(await append(30)).toMatch(/^c+$/);
});
