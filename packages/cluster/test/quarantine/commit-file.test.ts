import { setImmediate } from 'node:timers/promises';
import type { SimulatedDisk } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import { CommitFile } from '../../src/quarantine/commit-file.js';
import { clock, componentsOn, newDisk, random } from '../identity/simulated-directory.js';

const open = (disk: SimulatedDisk): Promise<CommitFile> => CommitFile.open('/data', componentsOn(disk));

it('keeps a hint after 10 ms if the process ends, and after 5 s if the power fails', async () => {
  const disk = await newDisk();
  const commits = await open(disk);
  for (const index of [5, 7, 6]) commits.set('g', 'a@1', { index, term: 2 });
  clock.advance(10);
  expect((await open(disk.clone())).get('g', 'a@1')).toEqual({ index: 7, term: 2 });
  clock.advance(5000);
  await setImmediate();
  const restarted = await open(disk.crash('lost', random));
  expect(restarted.get('g', 'a@1')).toEqual({ index: 7, term: 2 });
  expect([restarted.get('g', 'a@2'), restarted.get('h', 'a@1')]).toEqual([undefined, undefined]);
});

it('ignores a damaged slot, and uses it again on a full disk', async () => {
  const disk = await newDisk();
  const commits = await open(disk);
  for (const group of 'gh') commits.set(group, 'a@1', { index: 5, term: 2 });
  await commits.close();
  disk.flipBit('/data/COMMITS', 22 * 8);
  disk.capacityBytes = disk.usedBytes;
  const second = await open(disk);
  for (const group of 'ij') second.set(group, 'a@1', { index: 9, term: 3 });
  await second.close();
  const third = await open(disk);
  expect(['g', 'h', 'i'].map((group) => third.get(group, 'a@1')?.index)).toEqual([undefined, 5, 9]);
});

it('writes the hints of many replicas together, and keeps those between them', async () => {
  const disk = await newDisk();
  const groups = Array.from({ length: 200 }, (_, at) => `g${at}`);
  const first = await open(disk);
  for (const group of groups) first.set(group, 'a@1', { index: 1, term: 2 });
  await first.close();
  const second = await open(disk);
  const before = disk.operationCount;
  for (const [at, group] of groups.entries()) second.set(group, 'a@1', { index: 1 + (at % 2), term: 2 });
  clock.advance(10);
  // The first hint at once, then two pages.
  expect(disk.operationCount - before).toBe(3);
  const third = await open(disk.clone());
  expect(groups.map((group) => third.get(group, 'a@1')?.index)).toEqual(groups.map((_, at) => 1 + (at % 2)));
});
