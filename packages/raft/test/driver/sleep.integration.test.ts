import { SeededRandom } from '@commitlog/simulation';
import { expect, test } from 'vitest';
import { MemoryStorage, memberId, nodeOf, RaftHost, type RaftTransport } from '../../src/index.js';
import { DriverRig, ListMachine, text } from './rig.js';

async function sleeping(): Promise<DriverRig> {
  const rig = new DriverRig({}, { canSleep: true });
  await rig.open();
  await rig.leader();
  await rig.until('sleep', () => rig.groups.every((group) => group.status.isAsleep));
  return rig;
}

test('a sleeping group sends no packets, and takes an append at once', async () => {
  const rig = await sleeping();
  let packets = 0;
  rig.network.onPacket = () => {
    packets += 1;
  };
  await rig.pass(5000);
  expect(packets).toBe(0);
  const leader = await rig.leader();
  const outcome = leader.propose(text('one'));
  await rig.pass(10);
  expect(await outcome).toMatchObject({ kind: 'committed' });
  await rig.stop();
});

test('the others elect a leader when the sleeping one is closed, although its node goes on', async () => {
  const rig = await sleeping();
  const at = rig.groups.findIndex((group) => group.isLeader);
  await rig.hosts[at]!.close('g');
  await rig.until('another leader', () => rig.groups.some((group) => group.isLeader));
  expect(rig.groups[at]!.isLeader).toBe(false);
  await rig.stop();
});

test('a leader stays if the others learn of its earlier restart after its election', async () => {
  const rig = await sleeping();
  const before = await rig.leader();
  const at = rig.groups.findIndex((group) => group !== before);
  await rig.hosts[at]!.stop();
  // The first heartbeats of a node are lost while its connections are opened.
  let isHeard = false;
  const whole = rig.network.transport(nodeOf(rig.members[at]!));
  const transport: RaftTransport = {
    ...whole,
    sendHeartbeat: (to, heartbeat) => (isHeard ? whole.sendHeartbeat?.(to, heartbeat) : undefined),
  };
  const sleep = { random: new SeededRandom('second start') };
  const host = new RaftHost({ electionTimeoutMs: 300 }, { clock: rig.clock, transport, sleep });
  const restarted = await rig.openGroup(host, at);
  [rig.hosts[at], rig.groups[at]] = [host, restarted];
  host.start();
  void before.transfer(restarted.self);
  await rig.until('the new leader', () => rig.groups.every(({ leader }) => leader === restarted.self));
  const { term } = restarted.status;
  isHeard = true;
  await rig.pass(1000);
  expect(restarted.status).toMatchObject({ role: 'leader', term });
  await rig.stop();
});

test('a leader wakes when the replica of a follower is closed, and when it is open again', async () => {
  const rig = await sleeping();
  const leader = await rig.leader();
  const at = rig.groups.findIndex((group) => group !== leader);
  await rig.hosts[at]!.close('g');
  await rig.until('awake', () => !leader.status.isAsleep);
  rig.groups[at] = await rig.openGroup(rig.hosts[at]!, at);
  await rig.until('sleep', () => rig.groups.every((group) => group.status.isAsleep));
  expect(leader.isLeader).toBe(true);
  await rig.stop();
});

test('a new member gets the log of a sleeping group', async () => {
  const rig = await sleeping();
  const leader = await rig.leader();
  const outcome = leader.propose(text('one'));
  await rig.pass(10);
  await outcome;
  const added = memberId('d', 'disk');
  void leader.changeMembers(leader.status.configuration.index, rig.members, [added]);
  await rig.until('sleep without the new member', () => leader.status.isAsleep);
  const host = rig.newHost('d');
  const machine = new ListMachine();
  await rig.openMember(host, { self: added, storage: new MemoryStorage(), machine });
  host.start();
  await rig.until('the log', () => machine.texts.length === 1);
  await Promise.all([rig.stop(), host.stop()]);
});

test('the owner of a member learns that its group has no work, and again when that has changed', async () => {
  const rig = new DriverRig({}, { canSleep: true });
  let isAsleep = false;
  let calls = 0;
  rig.onIdle = () => {
    calls += 1;
    isAsleep = rig.groups.every((group) => group.status.isAsleep);
  };
  await rig.open();
  await rig.until('a call for each member', () => calls === 3);
  expect(isAsleep).toBe(true);
  const outcome = (await rig.leader()).propose(text('one'));
  await rig.until('another call for each member', () => calls === 6);
  expect(await outcome).toMatchObject({ kind: 'committed' });
  await rig.stop();
});

test('hundreds of groups with an append each second send no heartbeats', async () => {
  const rig = new DriverRig({ electionTimeoutMs: 1000 }, { canSleep: true });
  await rig.open();
  const open = (id: number) => Promise.all(rig.hosts.map((host, at) => rig.openGroup(host, at, `many ${id}`)));
  const groups = await Promise.all(Array.from({ length: 200 }, (_, id) => open(id)));
  await rig.until('sleep', () => groups.flat().every(({ status }) => status.isAsleep));
  const leaders = groups.flat().filter(({ isLeader }) => isLeader);
  const kinds = new Set<string>();
  rig.network.onPacket = (packet) => {
    for (const { group, message } of packet) if (group !== 'g') kinds.add(message.kind);
  };
  let idleCalls = 0;
  rig.onIdle = () => {
    idleCalls += 1;
  };
  for (let second = 0; second < 5; second += 1) {
    const outcomes = leaders.map((leader) => leader.propose(text(`${second}`)));
    await rig.pass(1000);
    for (const outcome of outcomes) expect(await outcome).toMatchObject({ kind: 'committed' });
  }
  expect([...kinds].sort()).toEqual(['append', 'append-accepted', 'commit-notice', 'sleep']);
  expect(groups.filter((members) => new Set(members.map((each) => each.appliedIndex)).size > 1)).toEqual([]);
  expect(idleCalls, 'only the members of the group without appends are idle').toBeLessThanOrEqual(3);
  await rig.stop();
});

test('hundreds of groups that are awake keep their leaders with fewer heartbeats', async () => {
  const count = 400;
  const rig = new DriverRig({ electionTimeoutMs: 1000 }, { canSleep: true });
  await rig.open();
  // A leader stays awake while a node that runs has not opened its member.
  const open = (id: number) =>
    Promise.all(rig.hosts.slice(0, 2).map((host, at) => rig.openGroup(host, at, `many ${id}`)));
  const groups = await Promise.all(Array.from({ length: count }, (_, id) => open(id)));
  await rig.until('leaders', () => groups.every((members) => members.every(({ leader }) => leader !== null)));
  const terms = (): number[] => groups.flat().map(({ status }) => status.term);
  const before = terms();
  let heartbeats = 0;
  rig.network.onPacket = (packet) => {
    heartbeats += packet.filter(({ message }) => message.kind === 'heartbeat').length;
  };
  await rig.pass(3000);
  expect(terms()).toEqual(before);
  const perFollowerAndSecond = heartbeats / (2 * count * 3);
  expect(perFollowerAndSecond).toBeGreaterThan(3);
  expect(perFollowerAndSecond).toBeLessThan(5);
  await rig.stop();
});

test('a node is silent after an election timeout without its heartbeats', async () => {
  const rig = await sleeping();
  const isSilent = () => rig.hosts[0]!.isSilent(nodeOf(rig.members[1]!));
  await rig.pass(1000);
  expect([isSilent(), rig.hosts[0]!.isSilent('never-heard')]).toEqual([false, false]);
  await rig.hosts[1]!.stop();
  await rig.pass(100);
  expect(isSilent()).toBe(false);
  await rig.pass(300);
  expect(isSilent()).toBe(true);
  await rig.stop();
});

test('a node is heard only while its heartbeats arrive', async () => {
  const rig = await sleeping();
  const isHeard = () => rig.hosts[0]!.isHeard(nodeOf(rig.members[1]!));
  await rig.pass(1000);
  expect([isHeard(), rig.hosts[0]!.isHeard('never-heard')]).toEqual([true, false]);
  await rig.hosts[1]!.stop();
  await rig.pass(1000);
  expect(isHeard()).toBe(false);
  await rig.stop();
});
