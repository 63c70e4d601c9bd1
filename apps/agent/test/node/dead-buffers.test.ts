import { expect, it } from 'vitest';
import { deadBufferCheck } from '../../src/node/dead-buffers.js';

const mebibyte = 1024 * 1024;

/** The sizes of all buffers, in MiB, at which a full collection begins. It leaves `live`. */
function collectedAt(sizes: number[], { heap = 30, live = 0 } = {}): number[] {
  const collected: number[] = [];
  let size = 10;
  const check = deadBufferCheck(
    () => ({ heapBytes: heap * mebibyte, bufferBytes: size * mebibyte }),
    () => {
      collected.push(size);
      size = live;
    },
  );
  for (size of sizes) check();
  return collected;
}

it('collects when buffers pile up, and not again for those that stay in use', () => {
  expect(collectedAt([60, 100, 120, 130, 200, 230], { live: 120 })).toEqual([120, 230]);
});

it('counts from the lowest size since then', () => {
  expect(collectedAt([120, 20, 100, 130], { live: 120 })).toEqual([120, 130]);
});

it('leaves a large heap to V8, whose collections do not stop the node', () => {
  expect(collectedAt([500], { heap: 500 })).toEqual([]);
});
