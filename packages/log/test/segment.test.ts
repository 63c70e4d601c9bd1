import { LogError } from '@commitlog/log';
import { PosixError } from '@commitlog/simulation';
import { describe, expect, it } from 'vitest';
import { appendBig, batchOf, readAround, refused, valuesIn, valuesOf, World, words } from './world.js';

it('names the second of two adjacent damaged batches, so that a reader can skip it', async () => {
  const world = new World();
  const log = await world.open({ segmentBytes: 1 << 20 });
  await appendBig(log, 1, 5);
  const [second, third] = [world.placeOf(log, 2), world.placeOf(log, 3)];
  world.flip(second.name, second.at + 20);
  world.flip(third.name, third.at + 70);
  const error = await log.read({ from: { index: 3 } }).catch((failed: unknown) => failed);
  expect(error).toBeInstanceOf(LogError);
  expect((error as LogError).damage!.firstIndex).toBeLessThanOrEqual(3);
  expect((error as LogError).damage!.lastIndex).toBeGreaterThanOrEqual(3);
});

it('names the missing batches of a truncated last segment, so readers can skip them', async () => {
  const world = new World();
  const log = await world.open({ segmentBytes: 1 << 20 });
  await appendBig(log, 1, 4);
  await log.close();
  const name = world.names[0]!;
  world.place(name, world.bytesOf(name).subarray(0, 64 + 1500));
  expect(await readAround(await world.open())).toEqual({ values: ['b1'], holes: [2, 3, 4] });
});

it('reports unreadable blocks as damaged batches, and reads the others', async () => {
  const world = new World();
  const log = await world.open({ segmentBytes: 64 * 1024 });
  await appendBig(log, 1, 80);
  // The second block of the file fails permanently.
  world.disk.onOperation = ({ method, path, position = 0, bytes = 0 }) => {
    if (method !== 'read' || !path.endsWith('-1.log')) return;
    if (position < 8192 && position + bytes > 4096) throw Object.assign(new Error('EIO'), { code: 'EIO' });
  };
  const { values, holes } = await readAround(log);
  expect(holes.length).toBeGreaterThanOrEqual(3);
  expect(holes.length).toBeLessThanOrEqual(9);
  expect(values).toEqual(words(1, 80).filter((word) => !holes.includes(Number(word.slice(1)))));
});

describe('a disk that fails a read only once', () => {
  // The error must not name an earlier hole or the whole segment, or a reader that skips damage
  // would go back.
  it.each([true, false])('reads the batch (damage elsewhere: %s)', async (isDamaged) => {
    const world = new World();
    const log = await world.open({ segmentBytes: 2 ** 20 });
    await appendBig(log, 1, 12);
    if (isDamaged) {
      world.damage(log, 2, 'body');
      await refused(log.read({ from: { index: 2 } }), 'damaged');
    }
    const { next } = await log.read({ from: { index: 8 }, maxBytes: 1 });
    const failing = world.disk.inject({ method: 'read', path: /\.log$/, code: 'EIO', times: 3 });
    expect(valuesIn((await log.read({ from: next, maxBytes: 1 })).bytes)).toEqual(['b9']);
    expect(failing.failedCount).toBeGreaterThan(0);
    expect(log.damage.map(({ firstIndex, lastIndex }) => [firstIndex, lastIndex])).toEqual(isDamaged ? [[2, 2]] : []);
  });

  // A header that cannot be read must not be taken for zeros.
  it('truncates the log when the look-up of the truncation hits the failed read', async () => {
    let failedInTruncation = 0;
    for (let after = 0; ; after += 1) {
      const world = new World();
      const log = await world.open({ segmentBytes: 2 ** 20 });
      await appendBig(log, 1, 6);
      // One read of the whole header, then block by block those of a header that spans two blocks.
      const failing = world.disk.inject({ method: 'read', path: /\.log$/, code: 'EIO', after, times: 3 });
      await log.truncateAfter(4);
      failedInTruncation += failing.failedCount;
      expect(await valuesOf(log)).toEqual(words(1, 4));
      if (failing.failedCount === 0) break;
    }
    expect(failedInTruncation).toBeGreaterThan(0);
  });
});

// Otherwise a reader that retries would keep the disk busy.
it.each(['header', 'body'] as const)('does not read the segment again for a known hole (damaged %s)', async (part) => {
  const world = new World();
  const log = await world.open({ segmentBytes: 1 << 24 });
  const batch = 64 * 1024;
  for (let index = 1; index <= 60; index += 1) await log.append(batchOf(`b${index} ${'.'.repeat(batch)}`));
  world.damage(log, 5, part);
  const { segmentId } = world.placeOf(log, 4);
  await refused(log.read({ from: { index: 5 } }), 'damaged');
  let read = 0;
  world.disk.onOperation = ({ method, bytes = 0 }) => {
    if (method === 'read') read += bytes;
  };
  for (const from of [{ index: 5 }, { offset: 4 }]) {
    const { damage } = await refused(log.read({ from, maxBytes: 1 }), 'damaged');
    expect(damage).toMatchObject({ segmentId, firstIndex: 5, lastIndex: 5 });
  }
  if (part === 'header') await refused(log.positionAt(5), 'damaged');
  // All reads together take less than half of the segment.
  expect(read).toBeLessThan(30 * batch);
});

it('serves a batch in a known hole once the disk can read it again', async () => {
  const world = new World();
  const log = await world.open({ segmentBytes: 1 << 20 });
  await appendBig(log, 1, 6);
  world.disk.onOperation = ({ method, path }) => {
    if (method === 'read' && path.endsWith('.log')) throw new PosixError('EIO', method, path);
  };
  await refused(log.read({ from: { index: 5 }, maxBytes: 1 }), 'damaged');
  world.disk.onOperation = undefined;
  world.disk.inject({ method: 'read', path: /\.log$/, code: 'EIO', times: 3 });
  expect(valuesIn((await log.read({ from: { index: 5 }, maxBytes: 1 })).bytes)).toEqual(['b5']);
});
