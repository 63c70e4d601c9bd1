import { expect, it, vi } from 'vitest';
import {
  appendBig,
  appendEach,
  batchesOf,
  batchOf,
  behind,
  big,
  quiet,
  refused,
  stampedAfter,
  valuesIn,
  valuesOf,
  World,
  words,
} from './world.js';

it('appends after the new tail when a truncation is in progress', async () => {
  const world = new World();
  const log = await world.open();
  await appendBig(log, 1, 9);
  const stall = world.disk.stallSyncs();
  const truncated = log.truncateAfter(4);
  await quiet();
  const appended = [log.append(big('c5')), log.append(big('c6'))];
  await quiet();
  expect(log.tail.index).toBe(9);
  stall.end();
  await truncated;
  expect((await Promise.all(appended)).map(({ index }) => index)).toEqual([5, 6]);
  expect(await valuesOf(log)).toEqual([...words(1, 4), 'c5', 'c6']);
});

it('appends after the old tail when the truncation fails', async () => {
  const world = new World();
  const log = await world.open();
  await appendBig(log, 1, 5);
  world.disk.inject({ method: 'write', path: /MANIFEST\.new$/, code: 'ENOSPC' });
  const truncated = refused(log.truncateAfter(2), 'no-space');
  const appended = log.append(big('b6'));
  await truncated;
  expect((await appended).index).toBe(6);
  expect(await valuesOf(log)).toEqual(words(1, 6));
});

it('appends after the new position when a reset is in progress', async () => {
  const world = new World();
  const log = await world.open();
  await appendBig(log, 1, 5);
  const reset = log.reset({ index: 100, term: 3, nextOffset: 500, appendTime: 0 });
  const appended = log.append(batchOf('new'));
  await reset;
  expect(await appended).toMatchObject({ index: 101, term: 3, baseOffset: 500 });
  expect(await valuesOf(log)).toEqual(['new']);
});

/** Lets removals of existing segment files wait for `release`. */
function holdRemovals(world: World) {
  const { files } = world.disk;
  const remove = files.remove.bind(files);
  const held = world.names.filter((name) => name.endsWith('.log'));
  const waiting: string[] = [];
  let release = (): void => {};
  const released = new Promise<void>((resolve) => {
    release = resolve;
  });
  vi.spyOn(files, 'remove').mockImplementation(async (path) => {
    if (held.some((name) => path.endsWith(name))) {
      waiting.push(path);
      await released;
    }
    await remove(path);
  });
  return { waiting, release };
}

it('appends while the file of a replaced segment is removed', async () => {
  const world = new World();
  const log = await world.open();
  await appendBig(log, 1, 11);
  const { waiting, release } = holdRemovals(world);
  const mended = log.mend(log.segments[0]!.id, async function* () {});
  await vi.waitUntil(() => waiting.length > 0);
  await log.append(big('b12'));
  release();
  await mended;
  expect(world.names.filter((name) => waiting[0]!.endsWith(name))).toEqual([]);
  expect(await valuesOf(log)).toEqual(words(1, 12));
});

it('appends while the files of trimmed segments are removed', async () => {
  const world = new World();
  const log = await world.open();
  await appendBig(log, 1, 11);
  const { release } = holdRemovals(world);
  const before = world.names.length;
  await log.trimBefore(7, undefined, { isRemovalAwaited: false });
  await log.append(big('b12'));
  expect(await valuesOf(log)).toEqual(words(7, 12));
  const closed = log.close();
  await quiet();
  expect(world.names).toHaveLength(before);
  release();
  await closed;
  expect(world.names.length).toBeLessThan(before);
});

it('gives a reader every batch in order, or out-of-range, while the log is trimmed', async () => {
  const world = new World();
  const log = await world.open();
  await appendBig(log, 1, 20);
  const values: string[] = [];
  const reading = (async () => {
    for (let next: { index: number } = { index: 1 }; ;) {
      const slice = await log.read({ from: next, maxBytes: 1 });
      if (slice.bytes.length === 0) return;
      values.push(`b${next.index}`);
      next = slice.next;
    }
  })();
  await log.trimBefore(10);
  const code = await reading.then(
    () => 'all was read',
    (error: { code: string }) => error.code,
  );
  expect(['all was read', 'out-of-range']).toContain(code);
  expect(values).toEqual(words(1, values.length));
  expect(await valuesOf(log)).toEqual(words(10, 20));
});

it('shows no reader a partial batch or a disk error while the log is truncated', async () => {
  const world = new World();
  const log = await world.open();
  await appendBig(log, 1, 20);
  const reads = Array.from({ length: 20 }, (_, at) => log.read({ from: { index: at + 1 }, maxBytes: 1 }));
  await log.truncateAfter(5);
  const outcomes = reads.map((read) =>
    read.then(
      ({ bytes }) => valuesIn(bytes).join(),
      (error: { code: string }) => error.code,
    ),
  );
  for (const [at, outcome] of (await Promise.all(outcomes)).entries()) {
    expect([`b${at + 1}`, '', 'out-of-range']).toContain(outcome);
  }
  expect(log.damage).toEqual([]);
});

it('makes pending appends durable before closing, and refuses later ones', async () => {
  const world = new World();
  const log = await world.open();
  const stall = world.disk.stallSyncs();
  const appended = Array.from({ length: 8 }, (_, at) => log.append(big(`b${at + 1}`)));
  await quiet();
  const closed = log.close();
  const late = refused(log.append(batchOf('late')), 'closed');
  await quiet();
  stall.end();
  await Promise.all([...appended, closed, late]);
  expect(await valuesOf(await world.open())).toEqual(words(1, 8));
});

it('completes pending changes and hard states before closing', async () => {
  const world = new World();
  const log = await world.open();
  await appendBig(log, 1, 9);
  const changes = [
    log.trimBefore(3),
    log.truncateAfter(6),
    log.saveHardState({ ...log.hardState, term: 8 }),
    log.close(),
  ];
  await Promise.all(changes);
  const again = await world.open();
  expect(again.hardState.term).toBe(8);
  expect(await valuesOf(again)).toEqual(words(3, 6));
});

it('leaves no open file, lock or timer after close', async () => {
  const world = new World();
  const open = new Map<string, number>();
  world.disk.onOperation = ({ method, path }) => {
    if (method === 'open') open.set(path, (open.get(path) ?? 0) + 1);
    if (method === 'close') open.set(path, (open.get(path) ?? 0) - 1);
  };
  const log = await world.open();
  await appendBig(log, 1, 12);
  await valuesOf(log);
  await log.truncateAfter(8);
  await log.trimBefore(5);
  await log.close();
  expect([...open.values()].every((count) => count === 0)).toBe(true);
  expect(world.clock.nextTimerMs()).toBeUndefined();
  await (await world.open()).close();
});

// A slow or starved consumer must not harm others: etcd 17529.
it('wakes 1,000 idle followers with one batch, without polling', async () => {
  const world = new World();
  const log = await world.open();
  await appendEach(log, 'old');
  const followers = Array.from({ length: 1000 }, () => log.records({ from: 'end', follow: true }));
  const waiting = followers.map((follower) => follower.next());
  await quiet();
  const before = world.disk.operationCount;
  await quiet();
  expect(world.disk.operationCount).toBe(before);
  await appendEach(log, 'news');
  for (const { value } of await Promise.all(waiting)) expect(value?.value.toString()).toBe('news');
  for (const follower of followers) await follower.return();
});

// An idle consumer must never go back or skip: etcd 15271.
it('delivers each batch once to a follower, across many segments', async () => {
  const world = new World();
  const log = await world.open();
  const met: number[] = [];
  const following = (async () => {
    for await (const { offset } of log.records({ from: 'start', follow: true, maxBytes: 1500 })) {
      met.push(offset);
      if (offset === 59) return;
    }
  })();
  for (let round = 0; round < 12; round += 1) {
    await Promise.all(Array.from({ length: 5 }, (_, at) => log.append(big(`b${round * 5 + at}`))));
  }
  await following;
  expect(met).toEqual(Array.from({ length: 60 }, (_, at) => at));
});

// Twenty single appends at once get twenty offsets, not one: platformatic/kafka 326.
it('assigns each of twenty concurrent appends its own offset', async () => {
  const log = await new World().open();
  const appended = await Promise.all(Array.from({ length: 20 }, (_, at) => log.append(batchOf(`${at}`))));
  expect(appended.map(({ baseOffset }) => baseOffset)).toEqual(Array.from({ length: 20 }, (_, at) => at));
});

it('returns the batch as appended, even if the caller changes its buffer later', async () => {
  const log = await new World().open();
  const batch = batchOf('kept');
  await log.append(batch);
  const before = (await batchesOf(log)).get(1)!;
  batch.fill(0);
  expect((await batchesOf(log)).get(1)!.equals(before)).toBe(true);
});

it('does not return a damaged checkpoint, and keeps the rest of the log', async () => {
  const world = new World();
  const log = await world.open({ checkpoint: ({ index }) => Buffer.from(`up to ${index}`) });
  await appendBig(log, 1, 9);
  const [first, second] = log.checkpoints;
  world.flip(world.names.find((name) => name.startsWith('CHECKPOINT'))!, 26);
  expect(await log.readCheckpoint(first!)).toBeUndefined();
  expect((await log.readCheckpoint(second!))?.toString()).toBe('up to 6');
  await world.remove(world.names.findLast((name) => name.startsWith('CHECKPOINT'))!);
  expect(await log.readCheckpoint(second!)).toBeUndefined();
  expect(await valuesOf(log)).toEqual(words(1, 9));
});

it('applies concurrent truncations and appends in call order', async () => {
  const world = new World();
  const log = await world.open();
  await appendBig(log, 1, 9);
  const first = log.truncateAfter(7);
  const between = log.append(batchOf('between'));
  const second = log.truncateAfter(3);
  const after = log.append(batchOf('after'));
  await Promise.all([first, second, after]);
  expect(await between).toMatchObject({ index: 8 });
  expect(await valuesOf(log)).toEqual([...words(1, 3), 'after']);
});

it('reports to a waiting reader that the batches it read were truncated', async () => {
  const world = new World();
  const log = await world.open();
  await appendBig(log, 1, 5);
  const reading = (async () => {
    for await (const _ of log.slices({ from: 'start', follow: true }));
  })();
  const told = reading.catch((error: unknown) => error);
  await quiet();
  await log.truncateAfter(3);
  await appendBig(log, 6, 9);
  expect(await told).toMatchObject({ code: 'out-of-range' });
});

it('refuses the next read when the batches read before were replaced', async () => {
  const world = new World();
  const log = await world.open();
  await appendBig(log, 1, 5);
  const { next } = await log.read({ from: { index: 5 } });
  expect(next.index).toBe(6);
  await log.truncateAfter(3);
  world.clock.advance(1000);
  await appendBig(log, 6, 9);
  await refused(log.read({ from: next }), 'out-of-range');
});

it('closes while mending waits for a replica that never answers', async () => {
  const world = new World();
  const log = await world.open();
  await appendBig(log, 1, 9);
  const { segmentId } = world.placeOf(log, 2);
  world.damage(log, 2, 'body');
  const mending = log.mend(segmentId, () => ({
    [Symbol.asyncIterator]: () => ({ next: () => new Promise(() => {}) }),
  }));
  const told = mending.catch((error: unknown) => error);
  await quiet();
  await log.close();
  expect(await told).toMatchObject({ code: 'closed' });
});

it('trims to a known position when a batch before the new start is damaged', async () => {
  const world = new World();
  const log = await world.open();
  await appendBig(log, 1, 9);
  const known = await log.positionAt(5);
  world.damage(log, 5, 'header');
  await refused(log.trimBefore(6), 'damaged');
  await refused(log.trimBefore(7, known), 'settings');
  await log.trimBefore(6, known);
  expect(log.start).toEqual(known);
  expect(await valuesOf(log)).toEqual(words(6, 9));
  await log.close();
  expect(await valuesOf(await world.open())).toEqual(words(6, 9));
});

// An invalid position must not reach the manifest, which could then not be read.
it.each([{ index: 2 }, { index: 2, term: Number.NaN, nextOffset: 2, appendTime: 1 }, null])(
  'refuses to trim to a start known as %j, and can be reopened',
  async (known) => {
    const world = new World();
    const log = await world.open();
    await appendBig(log, 1, 9);
    await refused(log.trimBefore(3, known as never), 'settings');
    await log.close();
    expect(await valuesOf(await world.open())).toEqual(words(1, 9));
  },
);

// All fields must be checked before the log is removed.
it.each([
  {},
  { index: 5 },
  { index: 5, nextOffset: 5 },
  { index: 5, term: 1, nextOffset: 5, appendTime: undefined },
  undefined,
  null,
])('refuses a reset to %j, and loses nothing', async (position) => {
  const world = new World();
  const log = await world.open();
  await appendBig(log, 1, 9);
  await refused(log.reset(position as never), 'settings');
  await refused(log.reset(behind(5), 'state' as never), 'settings');
  expect(await valuesOf(log)).toEqual(words(1, 9));
});

// Invalid arguments must not cause a TypeError, and append must reject instead of throwing.
it('truncates everything after a start whose batch is damaged', async () => {
  const world = new World();
  const log = await world.open();
  await appendBig(log, 1, 9);
  const start = await log.positionAt(5);
  world.damage(log, 5, 'header');
  await refused(log.truncateAfter(5), 'damaged');
  await log.trimBefore(6, start);
  await log.truncateAfter(5);
  expect([log.start, log.tail, log.damage]).toEqual([start, start, []]);
  await log.append(big('c6'));
  await log.close();
  expect(await valuesOf(await world.open())).toEqual(['c6']);
});

it('refuses invalid arguments with a LogError', async () => {
  const log = await new World().open();
  const any = log as never as Record<string, (argument?: unknown) => Promise<unknown>>;
  for (const batch of [undefined, 'text', { value: Buffer.from('x') }, [batchOf('x')]]) {
    expect((await refused(any.append!(batch), 'invalid-batch')).message).toMatch(/encodeBatch/);
    await refused(any.appendStamped!(Array.isArray(batch) ? [batch] : batch), 'invalid-batch');
  }
  for (const from of [undefined, null, 'begin', 5, {}]) {
    expect((await refused(any.read!({ from }), 'settings')).message).toMatch(/'start', 'end'/);
    await refused(log.records({ from: from as never }).next(), 'settings');
  }
  await refused(any.read!(), 'settings');
  await refused(any.saveHardState!({ term: 1, commitHint: 0, storageId: '0'.repeat(32) }), 'settings');
  for (const setting of [{ segmentBytes: 8192n }, { create: 'no' }, { checkpoint: 'x' }]) {
    await refused(new World().open(setting as never), 'settings');
  }
});

// The position that an append resolves to must be a copy of the log's own tail.
it('does not change when a caller changes a returned object', async () => {
  const world = new World();
  const log = await world.open({
    checkpoint: (at) => {
      Object.assign(at, { index: 77 });
      return Buffer.from('s');
    },
  });
  const spoil = (given: object | undefined): void => {
    Object.assign(given!, { index: 41, nextOffset: 7, term: 9, position: 1 });
  };
  for (let number = 1; number <= 9; number += 1) {
    spoil(await log.append(big(`b${number}`)));
    spoil(await log.appendStamped([stampedAfter(log.tail, batchOf(`s${number}`))]));
    for (const given of [log.durable, log.tail, log.start, log.firstOnDisk]) spoil(given);
    for (const { base, end } of log.segments) [base, end].forEach(spoil);
    for (const index of [0, log.durable.index]) spoil(await log.positionAt(index));
  }
  log.checkpoints.forEach(spoil);
  const values = await valuesOf(log);
  expect(values.length).toBe(18);
  expect(await log.readCheckpoint(log.checkpoints[0]!)).toEqual(Buffer.from('s'));
  await log.close();
  const again = await world.open();
  expect([await valuesOf(again), again.damage]).toEqual([values, []]);
});

// Truncated batches must not count as durable while the truncation is in progress. Otherwise a
// follower at the new end would be told that there is more, find nothing and ask again without end,
// which would block the truncation.
it('does not report truncated batches as reached while the truncation syncs', async () => {
  const world = new World();
  const log = await world.open();
  await appendEach(log, 'a', 'b', 'c', 'd');
  let stall: ReturnType<typeof world.disk.stallSyncs> | undefined;
  world.disk.onOperation = ({ method, path }) => {
    if (method === 'sync' && path.endsWith('SYNCED')) stall ??= world.disk.stallSyncs();
  };
  const truncated = log.truncateAfter(2);
  await quiet();
  expect([stall !== undefined, log.durable.index]).toEqual([true, 2]);
  let isReached = false;
  const waiting = log.reached(3).then(() => {
    isReached = true;
  });
  await quiet();
  expect(isReached).toBe(false);
  const following = log.slices({ from: { index: 3 }, follow: true }).next();
  stall!.end();
  await truncated;
  await appendEach(log, 'new');
  await waiting;
  expect(valuesIn((await following).value!.bytes)).toEqual(['new']);
});

// The start and the tail of a reset must change together, or the log would begin after its end.
it('never begins after its end during a reset', async () => {
  const world = new World();
  const log = await world.open();
  await appendBig(log, 1, 4);
  const seen = new Set<string>();
  const look = (): void => {
    const [start, durable, tail] = [log.start.index, log.durable.index, log.tail.index];
    seen.add(`${start} ${durable} ${tail}`);
  };
  world.disk.onOperation = look;
  await Promise.all([log.reset(behind(50)), log.reset(behind(2))]);
  look();
  expect([...seen]).toEqual(['0 4 4', '50 50 50', '2 2 2']);
});
