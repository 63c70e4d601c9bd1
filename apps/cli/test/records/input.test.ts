import { Buffer } from 'node:buffer';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, it } from 'vitest';
import { until } from '../../src/records/input.js';

setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc') as () => void;

const mebibyte = 2 ** 20;

async function* input(chunks: number): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < chunks; at += 1) yield Buffer.alloc(mebibyte, at);
}

it('keeps no input in memory that was read', async () => {
  const { signal } = new AbortController();
  collectGarbage();
  const beforeBytes = process.memoryUsage().arrayBuffers;
  let read = 0;
  let heldBytes = Number.POSITIVE_INFINITY;
  for await (const { length } of until(input(200), signal)) {
    read += length;
    if (read < 200 * mebibyte) continue;
    // V8 frees buffers in the background, and completes that before its next collection.
    collectGarbage();
    collectGarbage();
    heldBytes = process.memoryUsage().arrayBuffers - beforeBytes;
  }
  expect(read).toBe(200 * mebibyte);
  expect(heldBytes).toBeLessThan(100 * mebibyte);
});

it('ends when the signal is aborted, even while no input arrives', async () => {
  const abort = new AbortController();
  async function* stalling(): AsyncGenerator<string> {
    yield 'first';
    abort.abort();
    await new Promise(() => {});
  }
  const seen: string[] = [];
  for await (const each of until(stalling(), abort.signal)) seen.push(each);
  expect(seen).toEqual(['first']);
});
