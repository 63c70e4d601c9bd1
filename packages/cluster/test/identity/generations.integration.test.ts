import { setImmediate } from 'node:timers/promises';
import { faults, type SimulatedDisk } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import { areBranches } from '../../src/identity/branches.js';
import { type Generation, Generations } from '../../src/identity/generations.js';
import { clock, componentsOn, identity, newDisk, random } from './simulated-directory.js';

const peer = { nodeId: 'b', storageId: 'e'.repeat(32) };

function open(disk: SimulatedDisk): Promise<Generations> {
  return Generations.open({ path: '/data', identity }, componentsOn(disk));
}

async function raise(generations: Generations): Promise<Generation> {
  clock.advance(5000);
  generations.heard(peer, undefined);
  await setImmediate();
  return generations.current!;
}

it.each(['stopped', 'running'])('recognises the copy of a %s node, however often it starts', async (state) => {
  const disk = await newDisk();
  const first = await open(disk);
  const before = await raise(first);
  const copy = disk.clone();
  const seen = await raise(state === 'running' ? first : await open(disk));
  for (let start = 0; start < 400; start += 1) {
    const generations = await open(copy);
    expect([generations.includes(before), generations.includes(seen)]).toEqual([true, false]);
    // Some starts reach a node that knows nothing.
    if (start % 4 === 0) await raise(generations);
    await generations.close();
  }
});

it('includes every announced generation after power cuts, failed syncs and full disks', async () => {
  let disk = await newDisk();
  const announced: Generation[] = [];
  for (let start = 0; start < 600; start += 1) {
    const generations = await open(disk);
    expect(announced.filter((each) => !generations.includes(each))).toEqual([]);
    const running = disk;
    const last = disk.operationCount + random.below(60);
    disk.capacityBytes = random.chance(0.1) ? disk.usedBytes : Number.POSITIVE_INFINITY;
    if (random.chance(0.1)) disk.inject({ method: 'sync', code: 'EIO' });
    disk.onOperation = () => {
      if (running.operationCount === last) running.cutPower();
    };
    for (let round = 0; round < 3; round += 1) await raise(generations);
    if (generations.current !== undefined) announced.push(generations.current);
    disk = random.chance(0.3) ? disk.clone() : disk.crash(random.pick(faults), random, 64);
  }
  expect(announced.length).toBeGreaterThan(300);
  const runs = announced.map((each) => ({ ...each, first: each.first!, storageId: identity.storageId }));
  expect(runs.filter((one) => runs.some((other) => areBranches(one, other)))).toEqual([]);
});

it('remembers each disk of another node, and its quarantine until it is heard', async () => {
  const disk = await newDisk();
  const generations = await open(disk);
  generations.heard(peer, { run: 'x', count: 7 });
  generations.heard({ ...peer, storageId: 'f'.repeat(32) }, { run: 'y', count: 1 });
  generations.heard(peer, { run: 'x', count: 0.5 });
  generations.noteQuarantined('b');
  await setImmediate();
  const restarted = await open(disk.crash('lost', random));
  expect(restarted.seenOf('b')).toMatchObject([{ count: 7 }, { count: 1 }]);
  expect(restarted.quarantined).toEqual(['b']);
  restarted.heard(peer, undefined);
  expect(restarted.quarantined).toEqual([]);
});

it('accepts a copy once, and recognises it again if it is put back again', async () => {
  const disk = await newDisk();
  const [copy, again] = [disk.clone(), disk.clone()];
  const original = await open(disk);
  const seen = [await raise(original), await raise(original)];
  await (await open(copy)).accept(seen[0]!.count);
  const accepted = await open(copy);
  expect(seen.map((each) => accepted.includes(each))).toEqual([true, true]);
  expect((await open(again)).includes(await raise(accepted))).toBe(false);
});

it('does not take a damaged file for an older copy', async () => {
  const disk = await newDisk();
  const seen = await raise(await open(disk));
  disk.flipBit('/data/GENERATIONS', 200);
  await raise(await open(disk));
  expect((await open(disk)).includes(seen)).toBe(true);
});
