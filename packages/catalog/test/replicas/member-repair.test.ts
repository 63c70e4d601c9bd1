import { DataDirectory, type Identity, storageIdIn } from '@commitlog/cluster';
import {
  componentsOn,
  crashesDuring,
  identity,
  newDisk,
} from '@commitlog/cluster/test/identity/simulated-directory.js';
import { blame, openRepaired } from '@commitlog/cluster/test/internals.js';
import { KvStorage } from '@commitlog/kv';
import { memberId } from '@commitlog/raft';
import { LogStorage } from '@commitlog/replicated-log';
import type { SimulatedDisk } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import { deleteDirectory } from '../../src/replicas/delete-directory.js';

const dir = '/data/logs/default';
const { storageId } = identity;

async function diskOf(nodes: string): Promise<SimulatedDisk> {
  const disk = await newDisk();
  const founders = { voters: nodes.split('').map((node) => memberId(node, storageId)), learners: [] };
  await (await LogStorage.open({ dir, storageId, founders }, componentsOn(disk))).close();
  return disk;
}

/** @returns the storage id under which the member would vote */
async function start(disk: SimulatedDisk): Promise<string> {
  const directory = await DataDirectory.open('/data', disk);
  const components = { ...componentsOn(disk), directory, metrics: { problem() {} } };
  const open = (now: Identity): Promise<LogStorage> => {
    const settings = { dir, storageId: storageIdIn('default', now), create: now.state !== 'whole' };
    return LogStorage.open(settings, components).catch(blame('default'));
  };
  return (await openRepaired(open, components)).storageId;
}

it.each(['MANIFEST', 'HARDSTATE', 'SYNCED'])('replaces a member whose %s is damaged or missing', async (name) => {
  const [damaged, missing] = [await diskOf('abc'), await diskOf('abc')];
  damaged.place(`${dir}/log/${name}`, Buffer.from('damaged'));
  await missing.files.remove(`${dir}/log/${name}`);
  for (const disk of [damaged, missing]) expect(await start(disk)).not.toBe(storageId);
});

it.each([
  ['default', LogStorage, dir, 'SNAPSHOT'],
  ['system', KvStorage, '/data/system', 'raft/SNAPSHOT'],
] as const)('replaces the member of %s if its SNAPSHOT is damaged', async (group, storage, path, file) => {
  const disk = await newDisk();
  const directory = await DataDirectory.open('/data', disk);
  const components = { ...componentsOn(disk), directory, metrics: { problem() {} } };
  const founders = { voters: ['a', 'b', 'c'].map((node) => memberId(node, storageId)), learners: [] };
  // A log that begins at a later offset has a snapshot.
  await (await storage.open({ dir: path, storageId, founders, firstOffset: 5 }, components)).close();
  const open = async (now: Identity): Promise<string> => {
    const opened = await storage.open({ dir: path, storageId: storageIdIn(group, now) }, components);
    await opened.close();
    return opened.storageId;
  };
  const repaired = (): Promise<string> => openRepaired((now) => open(now).catch(blame(group)), components);
  expect(await repaired()).toBe(storageId);

  disk.flipBit(`${path}/${file}`, 300);

  expect(await repaired()).not.toBe(storageId);
  expect(disk.paths()).toContain(`/data/set-aside/${group}-${storageId}/${file}`);
});

it('never starts under the former id, and keeps the files, with a power cut at any sync', async () => {
  const disk = await diskOf('abc');
  disk.flipBit(`${dir}/log/MANIFEST`, 160);
  const segment = disk.paths().find((path) => path.endsWith('.log'))!;
  const bytes = disk.bytesOf(segment);
  for (const crashed of await crashesDuring(disk, () => start(disk))) {
    expect(await start(crashed)).not.toBe(storageId);
    expect(crashed.bytesOf(segment.replace(dir, `/data/set-aside/default-${storageId}`))).toEqual(bytes);
  }
});

it.each([
  ['it is the only voter', 'a'],
  ['the other voter is no quorum', 'ab'],
])('leaves a damaged member as it is if %s', async (_, nodes) => {
  const disk = await diskOf(nodes);
  disk.flipBit(`${dir}/log/MANIFEST`, 160);
  await expect(start(disk)).rejects.toMatchObject({ code: 'corrupt' });
  expect(await disk.files.list('/data')).not.toContain('set-aside');
});

it('does not take a missing directory for damage', async () => {
  const disk = await diskOf('abc');
  await deleteDirectory(`${dir}/log`, disk.files);
  await expect(start(disk)).rejects.toMatchObject({ code: 'wrong-directory' });
});

it('gives the new member the reserve of the damaged one on a full disk', async () => {
  const disk = await diskOf('abc');
  disk.flipBit(`${dir}/log/MANIFEST`, 160);
  disk.capacityBytes = disk.usedBytes + 50_000;
  expect(await start(disk)).not.toBe(storageId);
  expect(disk.bytesOf(`${dir}/RESERVE`).length).toBeGreaterThan(200_000);
});
