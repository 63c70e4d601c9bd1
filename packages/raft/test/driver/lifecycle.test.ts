import { describe, expect, test } from 'vitest';
import { Gate, One, outcomeOf } from './one.js';
import { DriverRig, text, turns } from './rig.js';

describe('a stopping member', () => {
  test('waits for the apply in progress', async () => {
    const gate = new Gate();
    const log: string[] = [];
    const machine = { apply: () => gate.opened.then(() => void log.push('applied')) };
    const one = await new One({ machine }).open();
    void one.group.propose(text('x'));
    await one.pass(50);
    const stopped = one.host.stop().then(() => log.push('stopped'));
    expect(await outcomeOf(stopped)).toBe('pending');
    await expect(one.openGroup('g')).rejects.toThrow('is open on this node already');
    gate.open();
    await stopped;
    expect(log).toEqual(['applied', 'stopped']);
  });

  test('waits for the write in progress, also when it is stopped twice', async () => {
    const gate = new Gate();
    const one = await new One().open();
    const write = one.memory.write.bind(one.memory);
    one.memory.write = (operations) => gate.opened.then(() => write(operations));
    void one.group.propose(text('x'));
    await turns();
    const [first, second, third] = [one.group.stop(), one.group.stop(), one.host.stop()];
    expect(await outcomeOf(Promise.race([first, second, third]))).toBe('pending');
    gate.open();
    await Promise.all([first, second, third]);
  });

  test('is not a leader, and says why it refuses calls', async () => {
    const one = await new One().open();
    await one.host.stop();
    expect(one.group).toMatchObject({ isLeader: false, leader: null, state: 'stopped' });
    expect(one.group.status).toMatchObject({ role: 'follower', leader: null });
    await expect(one.group.read()).rejects.toMatchObject({ code: 'ERR_RAFT_STOPPED' });
    expect(await one.group.transfer(one.self)).toBe(false);
  });
});

test('a failed member is not a leader, and every later error has the cause', async () => {
  const cause = new Error('a bug in the state machine');
  const one = await new One({ machine: { apply: () => Promise.reject(cause) } }).open();
  void one.group.propose(text('x'));
  await one.pass(100);
  expect(one.failures).toEqual([cause]);
  expect(one.group).toMatchObject({ isLeader: false, leader: null, state: 'failed' });
  await expect(one.group.read()).rejects.toMatchObject({ code: 'ERR_RAFT_FAILED', cause });
  await expect(one.group.snapshot()).rejects.toMatchObject({ code: 'ERR_RAFT_FAILED', cause });
  await one.host.stop();
  await expect(one.group.read()).rejects.toMatchObject({ code: 'ERR_RAFT_FAILED', cause });
});

describe('a group that is being opened', () => {
  test('has one member on its disk when it is opened twice', async () => {
    const one = new One();
    one.host.start();
    const opened = await Promise.allSettled([one.openGroup('g'), one.openGroup('g')]);
    expect(opened.map(({ status }) => status)).toEqual(['fulfilled', 'rejected']);
    await one.host.stop();
  });

  test.each(['stop', 'close'] as const)('does not start when the host is told to %s', async (how) => {
    const one = new One();
    one.host.start();
    const opening = one.openGroup('g');
    const closed = how === 'stop' ? one.host.stop() : one.host.close('g');
    await expect(opening).rejects.toMatchObject({ code: 'ERR_RAFT_STOPPED' });
    await closed;
    const again = await one.openGroup('g');
    expect(again.state).toBe('running');
    await one.host.stop();
  });

  test('can be opened again after its disk could not be loaded', async () => {
    const one = new One();
    const load = one.memory.load.bind(one.memory);
    one.memory.load = () => Promise.reject(new Error('not mounted'));
    await expect(one.openGroup('g')).rejects.toThrow('not mounted');
    one.memory.load = load;
    await one.open();
    expect(one.group.isLeader).toBe(true);
    await one.host.stop();
  });
});

test('a host that was never started can be stopped', async () => {
  const one = new One();
  const group = await one.openGroup('g');
  const read = group.read();
  await one.host.stop();
  expect(await outcomeOf(read)).toMatchObject({ code: 'ERR_RAFT_STOPPED' });
});

test('each caller hears the result of its own transfer when the second replaces the first', async () => {
  const rig = await new DriverRig().open();
  const leader = await rig.leader();
  const [one, other] = rig.groups.filter((group) => group !== leader);
  rig.network.disconnect(one!.self.slice(0, 1));
  const transfers = [leader.transfer(one!.self), leader.transfer(other!.self)];
  await rig.until('another leads', () => other!.isLeader);
  expect(await Promise.all(transfers)).toEqual([false, true]);
  expect(await other!.transfer(other!.self)).toBe(false);
  await rig.stop();
});

test.each([
  { trailing: -5 },
  { trailing: Number.NaN },
  { snapshotEvery: -1 },
  { snapshotEvery: 0.5 },
  { idleCheckMs: 0 },
  { heartbeatMs: 60 },
])('refuses the settings %o', async (init) => {
  await expect(new One({ init }).open()).rejects.toThrow(Object.keys(init)[0]);
});

test('a new leader is elected at once when the host of the last one stops', async () => {
  const rig = await new DriverRig({ electionTimeoutMs: 10_000 }).open();
  const leader = await rig.leader();
  const others = rig.groups.filter((group) => group !== leader);
  await rig.hosts[rig.groups.indexOf(leader)]!.stop();
  await rig.pass(500);
  expect(others.filter(({ isLeader }) => isLeader)).toHaveLength(1);
  await rig.stop();
});

test('the first member of a new group leads at once, although the others open it later', async () => {
  const rig = await new DriverRig().open();
  const [host, ...others] = rig.hosts;
  const first = await rig.openGroup(host!, 0, 'new');
  first.found();
  await rig.pass(30);
  const later = await Promise.all(others.map((other, at) => rig.openGroup(other, at + 1, 'new')));
  await rig.pass(50);
  expect(later.map(({ leader }) => leader)).toEqual([first.self, first.self]);
  await rig.stop();
});
