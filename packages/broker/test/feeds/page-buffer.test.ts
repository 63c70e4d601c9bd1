import { SimulatedClock } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import type { FeedRecord } from '../../src/calls/feed-types.js';
import { PageBuffer } from '../../src/feeds/page-buffer.js';

function recordAt(offset: number, valueBytes: number): FeedRecord {
  const value = Buffer.allocUnsafe(valueBytes).fill(offset);
  return { partition: 0, offset, timeMs: 1, key: Buffer.from(`key ${offset}`), value };
}

it.each([0, 100, 1000, 5000])('takes about the memory that it counts, with values of %i bytes', (valueBytes) => {
  const buffer = new PageBuffer({ clock: new SimulatedClock() });
  for (let offset = 0; !buffer.isFull; offset += 1) {
    buffer.add(recordAt(offset, valueBytes));
    // Other work of the node uses the pool between two records.
    Buffer.allocUnsafe(Buffer.poolSize / 4);
  }
  const memory = new Set(buffer.take().flatMap(({ key, value }) => [key!.buffer, value!.buffer]));
  expect([...memory].reduce((sum, { byteLength }) => sum + byteLength, 0)).toBeLessThan(300 * 1024);
});

it('copies records, and leaves the earlier pages unchanged', () => {
  const buffer = new PageBuffer({ clock: new SimulatedClock() });
  const sizes = Array.from({ length: 100 }, (_, offset) => 17 * offset);
  const pages = sizes.map((valueBytes, offset) => {
    const record = recordAt(offset, valueBytes);
    buffer.add(record);
    record.key!.fill(0xff);
    record.value!.fill(0xff);
    return buffer.take();
  });
  expect(pages).toEqual(sizes.map((valueBytes, offset) => [recordAt(offset, valueBytes)]));
});
