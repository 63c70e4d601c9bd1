import { describe, expect, test } from 'vitest';
import { entry, Lab, LabNet } from '../../sim/scenarios/lab.js';
import { type EntryFormat, plainFormat } from '../../src/core/entry-format.js';

const trim = 'trim';
const format: EntryFormat = { ...plainFormat, isEssential: (data) => new TextDecoder().decode(data) === trim };

/** Member 1 leads, and entry 1 is committed. */
function group(voters: number): LabNet {
  const net = new LabNet(Array.from({ length: voters }, (_, at) => new Lab({ id: at + 1, voters, format })));
  net.campaign(1);
  return net;
}

/**
 * Entry 2 is committed, and the leader has data after it that no follower has space for.
 * `unwritten` has entry 2 only in memory.
 */
function fillFollowers(net: LabNet, unwritten?: Lab): void {
  if (unwritten !== undefined) unwritten.isSyncing = false;
  net.lab(1).propose();
  net.settle();
  for (const lab of net.labs.slice(1)) if (lab !== unwritten) lab.step({ kind: 'storage-full' });
  net.lab(1).propose();
  net.settle();
  if (unwritten === undefined) return;
  unwritten.failWrites();
  unwritten.isSyncing = true;
  expect(unwritten.status).toMatchObject({ commitIndex: 2, lastIndex: 2, durableIndex: 1 });
}

function expectTrimToCommit(net: LabNet): void {
  net.pass(1000);
  const leader = net.labs.find(({ role }) => role === 'leader')!;
  const index = leader.status.lastIndex + 1;
  leader.propose(trim);
  net.settle();
  expect(leader.core.commitIndex).toBe(index);
}

describe.each([
  { voters: 3, unable: 2 },
  { voters: 3, unable: 3 },
  { voters: 5, unable: 2 },
])('with $voters voters and full followers, an essential entry is committed', ({ voters, unable }) => {
  test(`although member ${unable} has unwritten entries`, () => {
    const net = group(voters);
    fillFollowers(net, net.lab(unable));
    expectTrimToCommit(net);
  });

  test(`although member ${unable} cannot read an entry that it has acknowledged`, () => {
    const net = group(voters);
    fillFollowers(net);
    // A full disk could not store the repair.
    net.isLost = ({ kind }) => kind === 'fetched';
    net.lab(unable).step({ kind: 'unreadable', indexes: [2] });
    expectTrimToCommit(net);
  });
});

test('a follower counts as full if the committed entries of a probe stay unwritten', () => {
  const net = group(3);
  const [leader, behind, other] = [net.lab(1), net.lab(2), net.lab(3)];
  net.isolate(2);
  leader.propose();
  net.settle();
  net.recover();
  behind.isSyncing = false;
  net.pass(20);
  behind.failWrites();
  behind.isSyncing = true;
  expect(behind.status).toMatchObject({ commitIndex: 2, lastIndex: 2, durableIndex: 1 });
  other.step({ kind: 'storage-full' });
  leader.propose();
  expectTrimToCommit(net);
});

/** Member 3 refuses the leader's data, and member 2 waits for the first part of a snapshot. */
function withSnapshotUnderWay(): LabNet {
  const net = group(3);
  const leader = net.lab(1);
  net.isolate(2);
  leader.propose();
  net.settle();
  const { configuration } = leader.core.configuration;
  const snapshot = { id: 'trimmed', index: 2, term: leader.core.term, configuration, configurationIndex: 0 };
  leader.step({ kind: 'compacted', snapshot, upTo: 2 });
  net.recover();
  net.pass(50);
  expect(leader.status.members).toContainEqual(expect.objectContaining({ state: 'snapshot' }));
  net.lab(3).step({ kind: 'storage-full' });
  leader.propose();
  return net;
}

test('a follower that cannot store its snapshot does not pass for one with space', () => {
  expectTrimToCommit(withSnapshotUnderWay());
});

test('a leader waits for a long snapshot, although the other follower is full', () => {
  const net = withSnapshotUnderWay();
  const leader = net.lab(1);
  for (let part = 0; part < 20; part += 1) {
    const { read } = leader.effects.findLast((effect) => effect.kind === 'read-snapshot')!;
    leader.step({ kind: 'snapshot-read', read, data: new Uint8Array(1), isLast: false });
    net.pass(50);
  }
  expect(leader.status).toMatchObject({ role: 'leader', isRefusingData: false });
});

test('a follower that cannot store a repair does not pass for one with space', () => {
  const net = group(3);
  const [leader, damaged] = [net.lab(1), net.lab(2)];
  // It accepts the next entry as a probe, but its hole keeps it from acknowledging that.
  net.isolate(2);
  leader.propose(trim);
  net.settle();
  damaged.step({ kind: 'storage-full' });
  damaged.step({ kind: 'unreadable', indexes: [1] });
  net.isLost = ({ kind }) => kind === 'fetched';
  net.pass(50);
  net.lab(3).step({ kind: 'storage-full' });
  leader.propose();
  expectTrimToCommit(net);
});

test('a follower whose hole has filled its window does not pass for one with space', () => {
  const settings = { inflightCountMax: 1 };
  const net = new LabNet([1, 2, 3].map((id) => new Lab({ id, voters: 3, format, settings })));
  net.campaign(1);
  net.isLost = ({ kind }) => kind === 'fetched';
  net.lab(2).step({ kind: 'unreadable', indexes: [1] });
  net.lab(1).propose();
  net.settle();
  for (const number of [2, 3]) net.lab(number).step({ kind: 'storage-full' });
  net.lab(1).propose();
  expectTrimToCommit(net);
});

test('a leader waits for a follower with a slow disk, although the other one is full', () => {
  const net = group(3);
  net.pass(1000);
  net.lab(2).isSyncing = false;
  net.lab(3).step({ kind: 'storage-full' });
  net.lab(1).propose();
  net.pass(800);
  expect(net.lab(1).status).toMatchObject({ role: 'leader', isRefusingData: false });
  net.lab(2).sync();
  net.settle();
  expect(net.lab(1).status).toMatchObject({ role: 'leader', commitIndex: 2 });
});

test('a leader waits for a follower that has just returned, although the other one is full', () => {
  const net = group(3);
  net.isolate(2);
  net.lab(3).step({ kind: 'storage-full' });
  net.lab(1).propose();
  net.pass(1000);
  net.recover();
  net.lab(2).isSyncing = false;
  net.pass(50);
  net.lab(2).sync();
  net.settle();
  expect(net.lab(1).status).toMatchObject({ role: 'leader', commitIndex: 2, isRefusingData: false });
});

test('a leader waits for a snapshot that continues after an outage', () => {
  const net = withSnapshotUnderWay();
  net.isolate(2);
  net.pass(1000);
  net.recover();
  net.pass(200);
  expect(net.lab(1).status).toMatchObject({ role: 'leader', isRefusingData: false });
});

test('a longer log is not asked to campaign, even if the shortest that can win does not respond', () => {
  const net = group(5);
  for (const number of [3, 4, 5]) net.lab(number).step({ kind: 'storage-full' });
  net.lab(1).propose();
  const asked = new Set<string>();
  net.isLost = ({ kind, to }) => {
    if (kind === 'timeout-now') asked.add(to);
    return kind === 'timeout-now';
  };
  net.pass(1000);
  expect([...asked]).toEqual([3, 4, 5].map((number) => net.lab(number).self));
});

test('a restarted full follower commits what precedes the entries that it refuses', () => {
  const follower = new Lab({ id: 2, voters: 3, log: [1, 1, 1], term: 2 });
  follower.step({ kind: 'storage-full' });
  follower.append(1, { term: 2, prevIndex: 2, prevTerm: 1, entries: [entry(3, 2)], commit: 3 });
  // Its own third entry is not the leader's.
  expect(follower.status).toMatchObject({ commitIndex: 2, lastIndex: 3 });
});
