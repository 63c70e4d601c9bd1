import { SeededRandom, SimulatedDisk } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import { appendEach, dir, refused, valuesOf, World } from './world.js';

it('creates a missing directory and its parents', async () => {
  const world = new World();
  const log = await world.open({ dir: '/far/down/log' });
  await appendEach(log, 'a');
  expect(await valuesOf(log)).toEqual(['a']);
  await log.close();
});

it('creates a manifest, a segment, SYNCED and HARDSTATE, and no other file', async () => {
  const world = new World();
  await world.open({ storageId: 'ab'.repeat(16) });
  expect(world.names).toEqual(['00000000000000000001-1.log', 'HARDSTATE', 'MANIFEST', 'SYNCED']);
});

it('keeps the storage id that the log was created with', async () => {
  const world = new World();
  const log = await world.open({ storageId: 'ab'.repeat(16) });
  expect(log.hardState).toEqual({ term: 0, vote: null, commitHint: 0, storageId: 'ab'.repeat(16) });
  await log.close();
  const again = await world.open({ storageId: 'cd'.repeat(16) });
  expect(again.hardState.storageId).toBe('ab'.repeat(16));
});

it('creates nothing when create is false and there is no log', async () => {
  const world = new World();
  const error = await refused(world.open({ create: false }), 'wrong-directory');
  expect(error.message).toMatch(/create is false/);
  await world.disk.files.makeDirectory(dir);
  await refused(world.open({ create: false }), 'wrong-directory');
  expect(world.names).toEqual([]);
  await (await world.open()).close();
  await (await world.open({ create: false })).close();
});

it('reports a file in place of the directory or of a parent', async () => {
  const world = new World();
  world.disk.place('/log', Buffer.from('a file'));
  await refused(world.open(), 'wrong-directory');
  await refused(world.open({ dir: '/log/below' }), 'wrong-directory');
  expect(Buffer.from(world.disk.bytesOf('/log')).toString()).toBe('a file');
});

it('refuses a directory with foreign files, names them and keeps them', async () => {
  const world = new World();
  await world.disk.files.makeDirectory(dir);
  world.place('notes.txt', Buffer.from('mine'));
  world.place('photo.jpg', Buffer.from('mine, too'));
  const before = world.snapshot;
  const error = await refused(world.open(), 'wrong-directory');
  expect(error.message).toMatch(/notes\.txt and 1 more/);
  expect(world.snapshot).toEqual(before);
});

it('creates a log in the root of a new file system, next to lost+found', async () => {
  const world = new World();
  await world.disk.files.makeDirectory(`${dir}/lost+found`);
  await (await world.open()).close();
});

it('names the holder of the directory to a second opener, until the first closes', async () => {
  const world = new World();
  const first = await world.open();
  const error = await refused(world.open(), 'locked');
  expect(error.message).toMatch(/another owner/);
  await appendEach(first, 'a');
  await first.close();
  const second = await world.open();
  expect(await valuesOf(second)).toEqual(['a']);
});

it('releases the directory when opening fails', async () => {
  const world = new World();
  await (await world.open()).close();
  await refused(world.open({ cluster: 'ab'.repeat(16) }), 'wrong-directory');
  await (await world.open()).close();
});

it('reports a read-only file system and changes nothing', async () => {
  const world = new World();
  const log = await world.open();
  await appendEach(log, 'a');
  await log.close();
  const before = world.snapshot;
  world.disk.isReadOnly = true;
  await refused(world.open(), 'read-only');
  await refused(world.open({ dir: '/other' }), 'read-only');
  expect(world.snapshot).toEqual(before);
});

it.each([0, 100, 5000, 9000, 9100])(
  'reports a disk with %d free bytes, and creates the log once there is space',
  async (room) => {
    const world = new World(new SimulatedDisk({ capacityBytes: room }));
    await refused(world.open(), 'no-space');
    world.disk.capacityBytes = Number.POSITIVE_INFINITY;
    const log = await world.open();
    await appendEach(log, 'a');
    expect(await valuesOf(log)).toEqual(['a']);
  },
);

it('reports a lack of file descriptors, and opens once some are free', async () => {
  const world = new World();
  await (await world.open()).close();
  for (const path of [/HARDSTATE$/, /SYNCED$/, /\.log$/, /MANIFEST$/]) {
    const failing = world.disk.inject({ method: 'open', path, code: 'EMFILE' });
    const error = await refused(world.open(), 'too-many-files');
    expect(error.message).toMatch(/ulimit/);
    failing.cancel();
  }
  await (await world.open()).close();
});

// Several kill -9 in a row, during start-up too: nats-server 6888.
it('creates the log after kills at every operation of the first start', async () => {
  let at = 1;
  for (; ; at += 1) {
    const world = new World();
    let count = 0;
    world.disk.onOperation = () => {
      count += 1;
      if (count === at) world.disk.cutPower();
    };
    const log = await world.open().catch(() => undefined);
    if (log !== undefined) break;
    // Killed three times in a row, each time a little later.
    let disk = world.disk.clone();
    for (const more of [1, 5, 9]) {
      const next = new World(disk);
      let operations = 0;
      disk.onOperation = () => {
        operations += 1;
        if (operations === more) next.disk.cutPower();
      };
      await next.open().catch(() => undefined);
      disk = disk.clone();
    }
    const after = await new World(disk).open();
    await appendEach(after, 'a');
    expect(await valuesOf(after)).toEqual(['a']);
  }
  expect(at).toBeGreaterThan(1);
});

// A directory that was not synced after a rename, then a power cut: etcd 22340.
it('creates the log after a power cut at any operation of the first start', async () => {
  let at = 1;
  for (; ; at += 1) {
    const world = new World();
    let count = 0;
    world.disk.onOperation = () => {
      count += 1;
      if (count === at) world.disk.cutPower();
    };
    const log = await world.open().catch(() => undefined);
    if (log !== undefined) break;
    const random = new SeededRandom(`first start ${at}`);
    const faults = ['lost', 'names-lost', 'bytes-lost', 'mixed'] as const;
    for (const state of world.disk.crashStates({ random, faults, variantsMax: 6 })) {
      const after = await new World(state.disk).open();
      await appendEach(after, 'a');
      expect(await valuesOf(after)).toEqual(['a']);
    }
  }
  expect(at).toBeGreaterThan(1);
});
