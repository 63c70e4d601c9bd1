import { ApiError, offsetOutOfRange } from '@commitlog/api';
import type { CatalogLog } from '@commitlog/catalog';
import { expect, it } from 'vitest';
import type { ReadOptions } from '../../src/index.js';
import { ForkRead } from '../../src/reads/fork-reads.js';

const fork = { source: 'source', offset: 1000, asked: { offset: 1000, subOffset: 0 } };
const log = { id: 'fork', name: 'fork', settings: {}, stream: { fork } } as CatalogLog;

/** Reads a fork with the records 1000 to 1999 from its start. @returns the offsets of the slices */
async function read(ofSource: (options: ReadOptions) => readonly [next: number, end: number]): Promise<number[]> {
  const forkRead = new ForkRead(
    log,
    { from: 'start' },
    {
      logOf: async (id) => ({ id, name: id, settings: {} }) as CatalogLog,
      async *readOwn(call, options) {
        const [nextOffset, endOffset] = call.log === 'fork' ? [1000, 2000] : ofSource(options);
        yield { bytes: Buffer.alloc(0), nextOffset, endOffset };
      },
    },
  );
  const offsets: number[] = [];
  for await (const { nextOffset } of forkRead.inherited(fork)) offsets.push(nextOffset);
  return offsets;
}

it('asks the leader where the source begins if its replica is behind', async () => {
  expect(await read(({ linearizable }) => (linearizable ? [500, 3000] : [0, 0]))).toEqual([500]);
});

it("names the fork's offsets if the source is trimmed during the read", async () => {
  const reading = read(({ from }) => {
    if (from === 'start') return [0, 9000];
    throw offsetOutOfRange(0, { start: 5000, end: 9000 });
  });
  await expect(reading).rejects.toMatchObject({ metadata: { offset: '0', start: '1000', end: '2000' } });
});

it('asks to try again if the source is trimmed while its start is read', async () => {
  const reading = read(() => {
    throw offsetOutOfRange(0, { start: 5000, end: 9000 });
  });
  await expect(reading).rejects.toMatchObject({ code: 'UNAVAILABLE' });
});

it('asks to try again if the source is purged during the read', async () => {
  const reading = read(({ from }) => {
    if (from === 'start') return [0, 9000];
    throw new ApiError('LOG_NOT_FOUND', 'there is no log "source"');
  });
  await expect(reading).rejects.toMatchObject({ code: 'UNAVAILABLE' });
});

it('finds the start of an archived source without reading its first batch', async () => {
  const forkRead = new ForkRead(
    log,
    { from: 'start' },
    {
      logOf: async (id) => ({ id, name: id, settings: { archive: {} } }) as CatalogLog,
      async *readOwn(call, { from }) {
        const bytes = Buffer.alloc(0);
        if (call.log === 'fork') yield { bytes, nextOffset: 1000, endOffset: 2000 };
        else if (from === 'end') yield { bytes, nextOffset: 3000, endOffset: 3000, trimmedOffset: 400 };
        else throw new ApiError('UNAVAILABLE', 'the archive is unavailable');
      },
    },
  );
  expect((await forkRead.inherited(fork).next()).value).toMatchObject({ nextOffset: 400 });
});

it('continues at its own records after a damaged object of the source', async () => {
  const reading = read(({ from }) => {
    if (from === 'start') return [0, 9000];
    throw new ApiError('UNAVAILABLE', 'damaged', { metadata: { archive: 'damaged', continue_at: 5000 } });
  });
  await expect(reading).rejects.toMatchObject({ metadata: { archive: 'damaged', continue_at: '1000' } });
});
