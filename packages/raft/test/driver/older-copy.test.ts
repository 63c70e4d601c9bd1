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

/** Copies the leader's storage, adds uncommitted entries, and elects the next member. */
async function copyOfReplacedLeader(
  rig: DriverRig,
  uncommitted: readonly string[],
): Promise<{ at: number; copy: MemoryStorage }> {
  const first = await rig.leader();
  const at = rig.groups.indexOf(first);
  await rig.pass(500);
  const copy = await copyOf(rig.storages[at]!);
  const { term, lastIndex } = first.status;
  const entries = uncommitted.map(
    (value, place) => ({ index: lastIndex + 1 + place, term, type: 'data', data: text(value) }) as const,
  );
  await copy.write([{ kind: 'persist', entries, repairs: [] }]);
  void first.transfer(rig.members[(at + 1) % rig.members.length]!);
  await rig.pass(500);
  return { at, copy };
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

  test.each([
    ['shorter than', ['x'], ['a', 'b']],
    ['as long as', ['x', 'y'], ['a']],
    ['longer than', ['x', 'y', 'z'], ['a']],
  ])('replaces uncommitted entries of a copy that is %s the log', async (_, uncommitted, committed) => {
    const rig = await new DriverRig().open();
    const { at, copy } = await copyOfReplacedLeader(rig, uncommitted);
    await append(rig, await rig.leader(), committed);
    await restart(rig, at, copy);
    await rig.pass(2000);
    expect(rig.machines[at]!.texts).toEqual(committed);
    expect(rig.problems).toEqual([lost]);
    await rig.stop();
  });

  test('applies nothing wrong under a leader that ignores its report', async () => {
    const rig = await new DriverRig().open();
    const { at, copy } = await copyOfReplacedLeader(rig, ['x', 'y']);
    const leader = await rig.leader();
    await append(rig, leader, ['a']);
    // Earlier releases do not decode this field.
    rig.network.onPacket = (packet) => {
      for (const { message } of packet) Reflect.deleteProperty(message, 'hasLostEntries');
    };
    await restart(rig, at, copy);
    await rig.pass(2000);
    expect(rig.machines[at]!.texts).toEqual([]);
    expect(rig.problems).toEqual([lost]);
    void leader.transfer(rig.members[(at + 2) % rig.members.length]!);
    await rig.until('caught up with the next leader', () => rig.machines[at]!.texts.length > 0);
    expect(rig.machines[at]!.texts).toEqual(['a']);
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
