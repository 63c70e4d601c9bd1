import { type SnapshotMeta, type StorageOperation, UnreadableError } from '@commitlog/raft';
import { type DiskImage, faults, SeededRandom, SimulatedClock, SimulatedDisk } from '@commitlog/simulation';
import { describe, expect, it } from 'vitest';
import { KvStorage } from '../../src/index.js';
import { fileWith } from './plain-storage.js';

const voters = ['a@1', 'b@1', 'c@1'] as const;

const openOn = (disk: SimulatedDisk): Promise<KvStorage> =>
  KvStorage.open({ dir: '/member', segmentBytes: 4096 }, { files: disk.files, clock: new SimulatedClock() });

function persist(given: Partial<Extract<StorageOperation, { kind: 'persist' }>>): StorageOperation {
  return { kind: 'persist', entries: [], repairs: [], ...given };
}

function snapshotAt(index: number): { readonly meta: SnapshotMeta; readonly position: Parameters<typeof fileWith>[0] } {
  const configuration = { voters, outgoing: [], learners: [] };
  const meta = { id: `snapshot ${index}`, index, term: 1, configuration, configurationIndex: 0 };
  return { meta, position: { index, term: 1, nextOffset: 0, appendTime: 0 } };
}

const stateOf = (index: number): Buffer => Buffer.from(`the state after entry ${index}`.repeat(10));

/** Installs a snapshot that arrives in parts, the first of which is shorter than the position. */
async function install(storage: KvStorage, index: number): Promise<void> {
  const { meta, position } = snapshotAt(index);
  const file = await fileWith(position, stateOf(index));
  for (const [from, to] of [
    [0, 20],
    [20, 200],
    [200, file.length],
  ] as const) {
    await storage.write([{ kind: 'stage-chunk', snapshot: meta, offset: from, data: file.subarray(from, to) }]);
  }
  await storage.write([persist({ install: meta })]);
}

/** The state of the newest snapshot, after checking that it can be read. */
async function newest(storage: KvStorage): Promise<number> {
  const { snapshot } = await storage.load();
  if (snapshot === null) return 0;
  const part = await storage.readSnapshot(snapshot.id, 0, 100_000);
  expect(part).toEqual({
    data: await fileWith(snapshotAt(snapshot.index).position, stateOf(snapshot.index)),
    isLast: true,
  });
  return snapshot.index;
}

describe('KvStorage', () => {
  it('has the old snapshot or the new one after any power cut', async () => {
    const disk = new SimulatedDisk();
    const points: { readonly image: DiskImage; readonly allowed: readonly number[]; readonly what: string }[] = [];
    let allowed = [0];
    disk.onOperation = ({ method, path }) => {
      if (['read', 'list', 'open'].includes(method)) return;
      points.push({ image: disk.image(), allowed, what: `${method} ${path}, expecting ${allowed}` });
    };
    let storage = await openOn(disk);
    const changing = async (to: number, change: () => Promise<unknown>): Promise<void> => {
      allowed = [allowed.at(-1)!, to];
      await change();
      allowed = [to];
    };
    await changing(5, () => install(storage, 5));
    await changing(9, () => install(storage, 9));
    await storage.close();
    storage = await openOn(disk);
    await changing(9, () => storage.load());
    await changing(12, () => install(storage, 12));
    const { meta, position } = snapshotAt(12);
    await changing(12, async () => {
      const data = await storage.writeState(position, [stateOf(12)]);
      await storage.write([{ kind: 'save-snapshot', snapshot: { ...meta, id: 'own' }, data, logStart: 12 }]);
    });
    await storage.close();
    expect(disk.paths().filter((path) => path.includes('/states/'))).toHaveLength(1);
    let states = 0;
    for (const [number, { image, allowed: expected, what }] of points.entries()) {
      const random = new SeededRandom(`crash ${number}`);
      const some = faults.filter((_, at) => (at + number) % 2 === 0);
      for (const { disk: after, description } of new SimulatedDisk({}, image).crashStates({
        random,
        variantsMax: 1,
        faults: some,
      })) {
        states += 1;
        const again = await openOn(after);
        expect(expected, `${what}, ${description}`).toContain(await newest(again));
        await again.close();
      }
    }
    expect(states).toBeGreaterThan(300);
  });

  it('installs no snapshot that was damaged on the way', async () => {
    const disk = new SimulatedDisk();
    const storage = await openOn(disk);
    await install(storage, 5);
    const { meta, position } = snapshotAt(9);
    const file = await fileWith(position, stateOf(9));
    file[100]! ^= 1;
    await storage.write([{ kind: 'stage-chunk', snapshot: meta, offset: 0, data: file }]);
    await expect(storage.write([persist({ install: meta })])).rejects.toThrow('snapshot 9 was damaged on the way');
    await storage.close();
    expect(await newest(await openOn(disk))).toBe(5);
  });

  it('reports a damaged snapshot, and sends no part of it', async () => {
    const disk = new SimulatedDisk();
    const storage = await openOn(disk);
    await install(storage, 5);
    const path = disk.paths().find((each) => each.includes('/states/'))!;
    disk.flipBit(path, 8 * 100);
    await expect(storage.readSnapshot('snapshot 5', 0, 10)).rejects.toThrow(UnreadableError);
  });
});

describe('a snapshot that is being sent', () => {
  const path = '/member/states/1';
  const { meta, position } = snapshotAt(5);

  async function sending(): Promise<{ disk: SimulatedDisk; storage: KvStorage; file: Buffer }> {
    const disk = new SimulatedDisk();
    const storage = await openOn(disk);
    const file = await fileWith(position, Buffer.alloc(1_100_000, 'a state'));
    await storage.write([{ kind: 'stage-chunk', snapshot: meta, offset: 0, data: file }, persist({ install: meta })]);
    await storage.readSnapshot(meta.id, 0, 10);
    return { disk, storage, file };
  }

  it('is read in any order, as several members and retries need', async () => {
    const { storage, file } = await sending();
    for (const offset of [1_040_000, 10, 16_384, 16_384, 0, file.length - 20_000, file.length, 2_000_000]) {
      const part = (await storage.readSnapshot(meta.id, offset, 20_000))!;
      expect(part.data.equals(file.subarray(offset, offset + 20_000)), `at ${offset}`).toBe(true);
      expect(part.isLast).toBe(offset + 20_000 >= file.length);
    }
  });

  it.each([
    ['position', 20],
    ['state', 500_000],
    ['checksum', 1_100_039],
  ])('is unreadable once a bit flips in its %s', async (_, at) => {
    const { disk, storage } = await sending();
    await storage.readSnapshot(meta.id, at - 5, 10);
    disk.flipBit(path, 8 * at);
    await expect(storage.readSnapshot(meta.id, at - 5, 10)).rejects.toThrow(UnreadableError);
  });

  it('is checked if the transfer continues after a restart', async () => {
    const { disk, storage } = await sending();
    await storage.close();
    disk.flipBit(path, 8 * 15);
    await expect((await openOn(disk)).readSnapshot(meta.id, 10, 10)).rejects.toThrow(UnreadableError);
  });
});
