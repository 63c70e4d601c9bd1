import { describe, expect, test } from 'vitest';
import { MemoryStorage, type Problem, type RaftGroup } from '../../src/index.js';
import { DriverRig, ListMachine, text } from './rig.js';

async function copyOf(storage: MemoryStorage): Promise<MemoryStorage> {
  const { hardState, lastIndex } = await storage.load();
  const copy = new MemoryStorage();
  const entries = await storage.read(1, lastIndex, Number.POSITIVE_INFINITY);
  await copy.write([{ kind: 'persist', hardState, entries, repairs: [] }]);
  return copy;
}

async function restart(rig: DriverRig, at: number, storage: MemoryStorage): Promise<void> {
  await rig.hosts[at]!.close('g');
  rig.storages[at] = storage;
  rig.machines[at] = new ListMachine();
  rig.groups[at] = await rig.openGroup(rig.hosts[at]!, at);
}

async function append(rig: DriverRig, leader: RaftGroup, texts: readonly string[]): Promise<void> {
  for (const value of texts) void leader.propose(text(value));
  await rig.pass(2000);
}

const lost: Problem = { group: 'g', kind: 'entries-lost' };

describe('a follower that starts from an older copy of its storage', () => {
  test.each([
    ['an idle group', {}, []],
    ['a group with new entries', {}, ['e']],
    ['a group that has compacted its log', { snapshotEvery: 2, trailing: 0 }, []],
  ])('catches up with the same leader in %s', async (_, init, later) => {
    const rig = await new DriverRig(init, { isSleepUnderstood: () => true }).open();
    const copies = await Promise.all(rig.storages.map(copyOf));
    const leader = await rig.leader();
    const { term } = leader.status;
    const at = rig.groups.findIndex((group) => group !== leader);
    await append(rig, leader, ['a', 'b', 'c', 'd']);
    await restart(rig, at, copies[at]!);
    await append(rig, leader, later);
    expect(rig.machines[at]!.texts).toEqual(['a', 'b', 'c', 'd', ...later]);
    expect(leader.status.term).toBe(term);
    expect(rig.problems).toEqual([lost]);
    expect(rig.failures).toEqual([]);
    await rig.stop();
  });

  test('does not apply an entry of the copy that was never committed', async () => {
    const rig = await new DriverRig().open();
    const first = await rig.leader();
    const at = rig.groups.indexOf(first);
    await rig.pass(500);
    const copy = await copyOf(rig.storages[at]!);
    const { term, lastIndex } = first.status;
    const entry = { index: lastIndex + 1, term, type: 'data', data: text('never committed') } as const;
    await copy.write([{ kind: 'persist', entries: [entry], repairs: [] }]);
    void first.transfer(rig.members[(at + 1) % rig.members.length]!);
    await rig.pass(500);
    await append(rig, await rig.leader(), ['a', 'b']);
    await restart(rig, at, copy);
    await rig.pass(2000);
    expect(rig.machines[at]!.texts).toEqual(['a', 'b']);
    await rig.stop();
  });

  test('differs from one that was only away, which reports no problem', async () => {
    const rig = await new DriverRig().open();
    const leader = await rig.leader();
    const at = rig.groups.findIndex((group) => group !== leader);
    await rig.hosts[at]!.close('g');
    await append(rig, leader, ['a', 'b']);
    await restart(rig, at, rig.storages[at]!);
    await rig.pass(2000);
    expect(rig.machines[at]!.texts).toEqual(['a', 'b']);
    expect(rig.problems).toEqual([]);
    await rig.stop();
  });
});
