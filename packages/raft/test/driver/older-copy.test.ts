import { describe, expect, test } from 'vitest';
import {
  type CommitHint,
  ConflictError,
  MemoryStorage,
  type Problem,
  plainFormat,
  type RaftGroup,
} from '../../src/index.js';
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
    const rig = await new DriverRig(init, { canSleep: true }).open();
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

describe('a group in which an older copy votes', () => {
  async function stored(storage: MemoryStorage): Promise<string[]> {
    const entries = await storage.read(1, (await storage.load()).lastIndex, Number.POSITIVE_INFINITY);
    return entries.filter(({ type }) => type === 'data').map(({ data }) => Buffer.from(data).toString());
  }

  /** Commits entries on the leader and one follower, and stops the third member before that. */
  async function withoutThird(rig: DriverRig) {
    const leader = await rig.leader();
    await rig.pass(500);
    const keeper = rig.groups.indexOf(leader);
    const [copied, away] = [(keeper + 1) % 3, (keeper + 2) % 3];
    const copy = await copyOf(rig.storages[copied]!);
    await rig.hosts[away]!.close('g');
    await append(rig, leader, ['a', 'b', 'c']);
    return { keeper, copied, away, copy };
  }

  test.each([0, 3, 6])('a restarted member keeps its committed entries against %i others', async (count) => {
    const hints = new Map<string, CommitHint>();
    const rig = await new DriverRig(
      {},
      { commits: { get: (_, member) => hints.get(member), set: (_, member, hint) => hints.set(member, hint) } },
    ).open();
    const { keeper, copied, away, copy } = await withoutThird(rig);
    await rig.hosts[keeper]!.close('g');
    await restart(rig, copied, copy);
    await restart(rig, away, rig.storages[away]!);
    await append(rig, await rig.leader(), Array(count).fill('later'));
    await restart(rig, keeper, rig.storages[keeper]!);
    await rig.pass(2000);
    expect(rig.failures).toEqual([expect.any(ConflictError)]);
    expect(rig.groups[keeper]!.state).toBe('failed');
    expect(await stored(rig.storages[keeper]!)).toEqual(['a', 'b', 'c']);
    await rig.stop();
  });

  test.each([true, false])('a snapshot replaces no log that is in doubt: %s', async (isInDoubt) => {
    const doubted = new Set<string>();
    const rig = await new DriverRig(
      { snapshotEvery: 10, trailing: 0 },
      { commits: { get: () => undefined, set() {}, isInDoubt: (_, member) => doubted.has(member) } },
    ).open();
    const { keeper, copied, away, copy } = await withoutThird(rig);
    await rig.hosts[keeper]!.close('g');
    await restart(rig, copied, copy);
    await restart(rig, away, rig.storages[away]!);
    await append(rig, await rig.leader(), Array(20).fill('later'));
    if (isInDoubt) doubted.add(rig.members[keeper]!);
    await restart(rig, keeper, rig.storages[keeper]!);
    await rig.pass(2000);
    expect(rig.failures.map((error) => error instanceof ConflictError)).toEqual(isInDoubt ? [true] : []);
    const kept = isInDoubt ? await stored(rig.storages[keeper]!) : rig.machines[keeper]!.texts;
    expect(kept).toEqual(isInDoubt ? ['a', 'b', 'c'] : Array(20).fill('later'));
    await rig.stop();
  });

  test('a copy that has learned of its loss elects no leader that lacks the entries', async () => {
    const rig = await new DriverRig().open();
    const { keeper, copied, away, copy } = await withoutThird(rig);
    rig.network.onPacket = (packet) => {
      if (packet.some(({ message }) => 'hasLostEntries' in message)) void rig.groups[keeper]!.stop();
    };
    await restart(rig, copied, copy);
    await rig.until('the loss is known', () => rig.problems.length > 0);
    await restart(rig, away, rig.storages[away]!);
    await rig.pass(3000);
    expect(rig.groups.filter(({ isLeader }) => isLeader)).toEqual([]);
    await restart(rig, keeper, rig.storages[keeper]!);
    await rig.until('all have the entries', () => rig.machines.every(({ texts }) => texts.join('') === 'abc'));
    await rig.stop();
  });

  test.each([
    [7, []],
    [8, [expect.any(ConflictError)]],
  ])('compares the stamp 7 of a term with the stamp %i of its leader', async (prevStamp, failures) => {
    const rig = await new DriverRig({}, { format: { ...plainFormat, stampOf: () => 7 } }).open();
    const leader = await rig.leader();
    await append(rig, leader, ['a']);
    const follower = rig.groups.find((group) => group !== leader)!;
    const { term, lastIndex } = leader.status;
    follower.receive({
      ...{ kind: 'append', id: 1, from: leader.self, to: follower.self, term },
      ...{ prevIndex: lastIndex, prevTerm: term, prevStamp, entries: [], commit: lastIndex },
    });
    expect(rig.failures).toEqual(failures);
    await rig.stop();
  });
});
