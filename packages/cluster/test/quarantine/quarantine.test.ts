import { dirname } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import type { SimulatedDisk } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import { CompleteMark } from '../../src/identity/complete-mark.js';
import { DataDirectory, storageIdIn } from '../../src/identity/data-directory.js';
import { decideQuarantine, readQuarantine, type Suspect } from '../../src/quarantine/findings.js';
import { Quarantine } from '../../src/quarantine/quarantine.js';
import { clock, componentsOn, crashesDuring, identity, newDisk, random } from '../identity/simulated-directory.js';

const { storageId } = identity;
const { signal } = new AbortController();
const stored = ['logs/default/data', 'logs/r1/data', 'system/data'];

async function open(disk: SimulatedDisk): Promise<{ directory: DataDirectory; quarantine: Quarantine }> {
  const directory = await DataDirectory.open('/data', disk);
  return { directory, quarantine: await Quarantine.open(directory, componentsOn(disk)) };
}

/** The node makes the finding on a full disk, and then loses power. */
async function diskWith(suspect: Suspect): Promise<SimulatedDisk> {
  const disk = await newDisk();
  for (const path of stored) {
    await disk.files.makeDirectory(dirname(`/data/${path}`));
    disk.place(`/data/${path}`, Buffer.from(path));
  }
  await new CompleteMark('/data', disk).set();
  const { quarantine } = await open(disk);
  disk.capacityBytes = disk.usedBytes;
  quarantine.add(suspect, 'found');
  await quarantine.close();
  disk.capacityBytes = Number.POSITIVE_INFINITY;
  return disk.crash('lost', random);
}

it('keeps a node from starting until its directory is accepted', async () => {
  const disk = await diskWith({ scope: 'directory', storageId, count: 3 });
  const { quarantine, directory } = await open(disk);
  const released = quarantine.untilReleased(signal).then(() => 'released');
  expect(await Promise.race([released, setImmediate('waits')])).toBe('waits');
  await decideQuarantine('/data', 'accept', disk);
  clock.advance(1000);
  await released;
  expect(quarantine.generations.includes({ run: 'x', count: 3 })).toBe(true);
  expect(directory.identity).toEqual(identity);
  expect(await readQuarantine('/data', disk)).toEqual([]);
});

it('remembers an accepted directory with the lowest ends, until it is discarded', async () => {
  const disk = await diskWith({ scope: 'directory', storageId, count: 3 });
  await decideQuarantine('/data', 'accept', disk);
  const { quarantine: first } = await open(disk);
  await first.untilReleased(signal);
  await first.accepted.addEnds(new Map([['a', 5]]));

  const crashed = disk.crash('lost', random);
  const { quarantine } = await open(crashed);
  expect([quarantine.accepted.isSet, quarantine.accepted.hasEnds]).toEqual([true, true]);
  await quarantine.accepted.set();
  expect(quarantine.accepted.hasEnds).toBe(false);
  await quarantine.accepted.addEnds(new Map(Object.entries({ a: 9, b: 2 })));
  expect(Object.fromEntries(quarantine.accepted.ends)).toEqual({ a: 5, b: 2 });

  await quarantine.addLoss('lost again');
  await decideQuarantine('/data', 'discard', crashed);
  await quarantine.untilReleased(signal);
  expect([quarantine.accepted.isSet, quarantine.accepted.ends.size]).toEqual([false, 0]);
});

it('doubts all replicas after a conflict, except for an accepted one', async () => {
  const disk = await newDisk();
  const { quarantine } = await open(disk);
  const groups = ['default', 'system'];
  for (const group of groups) quarantine.commits.set(group, `a@${storageId}`, { index: 1, term: 1 });
  quarantine.add({ scope: 'default', storageId }, 'found');
  await setImmediate();
  await decideQuarantine('/data', 'accept', disk);
  await quarantine.untilReleased(signal);
  expect(groups.map((group) => quarantine.commits.isInDoubt(group, `a@${storageId}`))).toEqual([false, true]);
});

it('applies a decision only to what the operator has seen', async () => {
  const disk = await diskWith({ scope: 'log', log: 'l', storageId: 'r1' });
  const { quarantine } = await open(disk);
  await quarantine.untilReleased(signal);
  await decideQuarantine('/data', 'discard', disk);
  quarantine.add({ scope: 'log', log: 'l', storageId: 'r2' }, 'later');
  await quarantine.close();
  expect([quarantine.has('r1'), quarantine.has('r2')]).toEqual([false, true]);
  expect([...quarantine.alarms()].map(({ kind }) => kind)).toEqual(['quarantine', 'set-aside']);
});

it.each<[Suspect, string[], string[]]>([
  [{ scope: 'directory', storageId, count: 3 }, [], []],
  [{ scope: 'default', storageId }, ['logs/r1/data', 'system/data'], ['system']],
  [{ scope: 'system', storageId }, ['logs/default/data', 'logs/r1/data'], ['default']],
  [{ scope: 'log', log: 'l', storageId: 'r1' }, ['logs/default/data', 'system/data'], ['default', 'system']],
])('discards only $scope, and deletes nothing, with a power cut at any sync', async (suspect, staying, sameMembers) => {
  const disk = await diskWith(suspect);
  await decideQuarantine('/data', 'discard', disk);
  const first = await open(disk);
  expect(first.quarantine.hasReplicas).toBe(true);
  for (const crashed of await crashesDuring(disk, () => first.quarantine.untilReleased(signal))) {
    const { quarantine, directory } = await open(crashed);
    await quarantine.untilReleased(signal);
    const paths = crashed.paths().filter((path) => path.endsWith('/data'));
    expect(paths.map((path) => `${Buffer.from(crashed.bytesOf(path))}`).sort()).toEqual(stored);
    expect(stored.filter((path) => paths.includes(`/data/${path}`))).toEqual(staying);
    expect(quarantine.hasReplicas).toBe(!staying.includes('logs/r1/data'));
    const groups = ['default', 'system'] as const;
    expect(groups.filter((group) => storageIdIn(group, directory.identity!) === storageId)).toEqual(sameMembers);
    // The replica of a log clears the mark when it is found missing.
    expect(await new CompleteMark('/data', crashed).isSet()).toBe(suspect.scope === 'log');
  }
});
