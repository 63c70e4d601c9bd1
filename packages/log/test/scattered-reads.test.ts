import { openLog } from '@commitlog/log';
import { encodeBatch, indexOf } from '@commitlog/record';
import { expect, it, onTestFinished } from 'vitest';
import { dir, World } from './world.js';

const batchOf = (text: string, bytes = 100): Buffer => encodeBatch([{ value: Buffer.alloc(bytes, text) }]);

/** A log of 200 small batches and a large one. Its reads change the bytes of `damaged`. */
async function given() {
  const { disk, clock } = new World();
  const state = { reads: [] as number[], damaged: undefined as string | undefined };
  const open: typeof disk.files.open = async (...args) => {
    const file = await disk.files.open(...args);
    const read = file.read.bind(file);
    file.read = async (bytes, position) => {
      state.reads.push(bytes.length);
      const length = await read(bytes, position);
      const at = state.damaged === undefined ? -1 : Buffer.from(bytes).indexOf(state.damaged);
      if (at >= 0) bytes[at] = 0;
      return length;
    };
    return file;
  };
  const files = new Proxy(disk.files, {
    get: (all, name) => (name === 'open' ? open : Reflect.get(all, name)?.bind(all)),
  });
  const log = await openLog({ dir, indexSpacingBytes: 512 }, { files, clock });
  onTestFinished(() => log.close());
  const batches = Array.from({ length: 200 }, (_, at) => batchOf(`<${at + 1}>`));
  await Promise.all([...batches, batchOf('large', 100_000)].map((batch) => log.append(batch)));
  state.reads = [];
  return { log, state };
}

it('reads distant batches with one small read each, and neighbours together', async () => {
  const { log, state } = await given();
  const indexes = [10, 11, 13, 100, 200];
  expect((await log.readEach(indexes)).map((batch) => indexOf(batch))).toEqual(indexes);
  expect(state.reads).toHaveLength(3);
  expect(Math.max(...state.reads)).toBeLessThan(2000);
});

it('reports a damaged batch, and returns its intact neighbours', async () => {
  const { log, state } = await given();
  state.damaged = '<11>';
  expect((await log.readEach([10, 12])).map((batch) => indexOf(batch))).toEqual([10, 12]);
  await expect(log.readEach([10, 11])).rejects.toMatchObject({ code: 'damaged' });
});
