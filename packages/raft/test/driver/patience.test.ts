import { type Clock, sleep } from '@commitlog/runtime';
import { describe, expect, onTestFinished, test } from 'vitest';
import { type Envelope, type NodeHeartbeat, nodeOf, type RaftGroup, type RaftTransport } from '../../src/index.js';
import { DriverRig, text } from './rig.js';

const timeoutMs = 300;
/** The longest wait of a follower whose leader's node is silent, with a tick on each side. */
const failoverMs = 1.5 * timeoutMs + 100;
const limitMs = 5 * timeoutMs;

/** Three nodes whose timers, links and files can be slow. */
class SlowRig extends DriverRig {
  /** Added to each timer of a node. */
  readonly lateMs = new Map<string, number>();
  carriesMessage: (from: string, to: string, envelope: Envelope) => boolean = () => true;
  heartbeatAs: (from: string, to: string, heartbeat: NodeHeartbeat) => NodeHeartbeat | null = (_from, _to, it) => it;

  constructor() {
    super({ diskStallMs: timeoutMs }, { canSleep: true });
  }

  protected override clockOf(node: string): Clock {
    return {
      monotonicMs: () => this.clock.monotonicMs(),
      wallMs: () => this.clock.wallMs(),
      after: (ms, callback) => this.clock.after(ms + (this.lateMs.get(node) ?? 0), callback),
    };
  }

  protected override transportOf(node: string): RaftTransport {
    const whole = super.transportOf(node);
    return {
      ...whole,
      send: (to, lane, packet) => {
        const carried = packet.filter((envelope) => this.carriesMessage(node, to, envelope));
        if (carried.length > 0) whole.send(to, lane, carried);
      },
      sendHeartbeat: (to, heartbeat) => {
        const carried = this.heartbeatAs(node, to, heartbeat);
        if (carried !== null) whole.sendHeartbeat?.(to, carried);
      },
    };
  }

  cut(isCut: (from: string, to: string) => boolean): void {
    this.carriesMessage = (from, to) => !isCut(from, to);
    this.heartbeatAs = (from, to, heartbeat) => (isCut(from, to) ? null : heartbeat);
  }

  /** The writes of a member of `g` hang until the returned function is called. */
  hang(member: RaftGroup): () => void {
    const storage = this.storages[this.groups.indexOf(member)]!;
    const write = storage.write.bind(storage);
    let release!: () => void;
    const released = new Promise<void>((resolve) => {
      release = resolve;
    });
    storage.write = (operations) => released.then(() => write(operations));
    onTestFinished(release);
    return release;
  }

  /** Each write of a member of `g` takes the time that `msOf` returns. */
  slowDown(member: RaftGroup, msOf: () => number): void {
    const storage = this.storages[this.groups.indexOf(member)]!;
    const write = storage.write.bind(storage);
    storage.write = (operations) => sleep(msOf(), this.clock).then(() => write(operations));
  }

  /** Proposes an entry every 50 ms, while the member leads. */
  keepBusy(leader: RaftGroup): void {
    void leader.propose(text('work'));
    this.clock.after(50, () => leader.isLeader && this.keepBusy(leader));
  }

  /** Opens a second group, which writes on all nodes. */
  async addBusyGroup(): Promise<void> {
    const members = await Promise.all(this.hosts.map((host, at) => this.openGroup(host, at, 'other')));
    await this.until('a leader of the other group', () => members.some(({ isLeader }) => isLeader));
    this.keepBusy(members.find(({ isLeader }) => isLeader)!);
  }

  async msUntil(what: string, isDone: () => boolean): Promise<number> {
    const beganMs = this.clock.monotonicMs();
    await this.until(what, isDone);
    return this.clock.monotonicMs() - beganMs;
  }

  msUntilReplaced(leader: RaftGroup): Promise<number> {
    return this.msUntil('another leader', () => this.groups.some((group) => group !== leader && group.isLeader));
  }

  /** Changes with each step-down, pre-vote and election. */
  get standing(): string[] {
    return this.groups.map(({ status }) => `${status.role} of ${status.leader} in ${status.term}`);
  }
}

async function expectCalm(rig: SlowRig, ms: number): Promise<void> {
  const before = rig.standing;
  for (let passedMs = 0; passedMs < ms; passedMs += 50) {
    await rig.pass(50);
    expect(rig.standing).toEqual(before);
  }
}

/** A group with work, on nodes that have heard each other. */
async function busyGroup(): Promise<{ rig: SlowRig; leader: RaftGroup; node: string; followers: RaftGroup[] }> {
  const rig = await new SlowRig().open();
  const leader = await rig.leader();
  rig.keepBusy(leader);
  await rig.pass(2 * timeoutMs);
  return { rig, leader, node: nodeOf(leader.self), followers: rig.groups.filter((group) => group !== leader) };
}

describe('slow nodes', () => {
  test("the leader stays while the group's messages are late, and its nodes are heard", async () => {
    const { rig, leader } = await busyGroup();
    rig.carriesMessage = () => false;
    await expectCalm(rig, 4 * timeoutMs);
    rig.carriesMessage = () => true;
    const outcome = leader.propose(text('after'));
    await expectCalm(rig, 2 * timeoutMs);
    expect(await outcome).toMatchObject({ kind: 'committed' });
  });

  test('time in which the nodes did not run does not count', async () => {
    const { rig } = await busyGroup();
    for (const node of ['a', 'b', 'c']) rig.lateMs.set(node, 200);
    rig.carriesMessage = () => false;
    await expectCalm(rig, 2 * limitMs);
  });

  test('a node whose timers do not fire is heard while it handles packets', async () => {
    const { rig, node, followers } = await busyGroup();
    rig.lateMs.set(node, 10 * timeoutMs);
    await expectCalm(rig, 3 * timeoutMs);
    expect(rig.hosts[rig.groups.indexOf(followers[0]!)]!.isSilent(node)).toBe(false);
  });

  test('a host reports for which share of the time its timer is late', async () => {
    const rig = await new SlowRig().open();
    rig.keepBusy(await rig.leader());
    rig.lateMs.set('a', 150);
    await rig.pass(10_000);
    // Its timer is late for 150 of 200 ms, and the average has reached 63 % of that.
    expect(rig.hosts.map(({ lateness }) => lateness)).toEqual([expect.closeTo(0.47, 1), 0, 0]);
  });

  test('nodes that have been short of processor time give a silent node up to five timeouts', async () => {
    const { rig, leader, node } = await busyGroup();
    for (const each of ['a', 'b', 'c']) rig.lateMs.set(each, 200);
    await rig.pass(10_000);
    rig.lateMs.clear();
    rig.cut((from) => from === node);
    const tookMs = await rig.msUntilReplaced(leader);
    expect(tookMs).toBeGreaterThan(timeoutMs + 100);
    expect(tookMs).toBeLessThan(limitMs);
  });

  test('a group that stays silent elects after five timeouts', async () => {
    const { rig, leader, node } = await busyGroup();
    rig.carriesMessage = (from, to) => from !== node && to !== node;
    const steppedDownMs = await rig.msUntil('a step-down', () => !leader.isLeader);
    expect(steppedDownMs).toBeGreaterThan(limitMs - 100);
    expect(steppedDownMs + (await rig.msUntilReplaced(leader))).toBeLessThan(limitMs + timeoutMs);
  });

  test('a leader that waits confirms no read and commits nothing', async () => {
    const { rig, leader } = await busyGroup();
    rig.carriesMessage = () => false;
    await rig.pass(10);
    const { commitIndex } = leader.status;
    const confirmed: number[] = [];
    leader.read().then(
      (index) => confirmed.push(index),
      () => {},
    );
    await expectCalm(rig, 4 * timeoutMs);
    expect([confirmed, leader.status.commitIndex]).toEqual([[], commitIndex]);
  });

  test('a follower that waits still votes', async () => {
    const { rig, leader, node, followers } = await busyGroup();
    const deaf = nodeOf(followers[0]!.self);
    rig.carriesMessage = (from) => from !== node;
    rig.heartbeatAs = (from, to, heartbeat) => (from === node && to === deaf ? null : heartbeat);
    expect(await rig.msUntilReplaced(leader)).toBeLessThan(failoverMs);
  });

  test('a follower that has missed its `sleep` message wakes the leader', async () => {
    const rig = await new SlowRig().open();
    const leader = await rig.leader();
    rig.carriesMessage = (_from, _to, { message }) => message.kind !== 'sleep';
    await rig.until('sleep', () => leader.status.isAsleep);
    expect(await rig.msUntil('the leader wakes', () => !leader.status.isAsleep)).toBeLessThan(failoverMs);
    await expectCalm(rig, 2 * limitMs);
  });
});

describe('faults end the wait', () => {
  test.each([
    ['sends nothing', (node: string) => (from: string) => from === node],
    ['is cut off', (node: string) => (from: string, to: string) => from === node || to === node],
  ])("the leader's node %s", async (_, cutOf) => {
    const { rig, leader, node } = await busyGroup();
    rig.cut(cutOf(node));
    expect(await rig.msUntilReplaced(leader)).toBeLessThan(failoverMs);
  });

  test("the leader's node receives nothing, and says that it has stepped down", async () => {
    const { rig, leader, node } = await busyGroup();
    rig.cut((_from, to) => to === node);
    rig.carriesMessage = (_from, to, { message }) =>
      to !== node && !(message.from === leader.self && message.kind === 'request-pre-vote');
    expect(await rig.msUntilReplaced(leader)).toBeLessThan(timeoutMs + failoverMs);
  });

  test("the leader's node receives nothing, and only its campaign shows that", async () => {
    const { rig, leader, node } = await busyGroup();
    rig.cut((_from, to) => to === node);
    rig.heartbeatAs = (_from, to, heartbeat) => (to === node ? null : { ...heartbeat, left: [] });
    expect(await rig.msUntilReplaced(leader)).toBeLessThan(timeoutMs + failoverMs);
  });

  test("the leader's replica is closed, and its node goes on", async () => {
    const { rig, leader } = await busyGroup();
    await rig.hosts[rig.groups.indexOf(leader)]!.close('g');
    expect(await rig.msUntilReplaced(leader)).toBeLessThan(failoverMs);
  });

  test("the leader's node restarts without the group", async () => {
    const { rig, leader, node } = await busyGroup();
    rig.carriesMessage = (from) => from !== node;
    rig.heartbeatAs = (from, _to, heartbeat) => (from === node ? { ...heartbeat, start: 1 } : heartbeat);
    expect(await rig.msUntilReplaced(leader)).toBeLessThan(failoverMs);
  });

  test("the followers' replicas are closed, and their nodes go on", async () => {
    const { rig, leader, followers } = await busyGroup();
    for (const follower of followers) await rig.hosts[rig.groups.indexOf(follower)]!.close('g');
    expect(await rig.msUntil('a step-down', () => !leader.isLeader)).toBeLessThan(failoverMs);
  });
});

describe('slow disks', () => {
  test('a leader hands over after one timeout if no write of its node ends', async () => {
    const { rig, leader } = await busyGroup();
    rig.hang(leader);
    expect(await rig.msUntilReplaced(leader)).toBeLessThan(failoverMs);
  });

  test('a leader with one hanging file hands over after five timeouts', async () => {
    const { rig, leader } = await busyGroup();
    await rig.addBusyGroup();
    rig.hang(leader);
    await expectCalm(rig, 4 * timeoutMs);
    expect(await rig.msUntilReplaced(leader)).toBeLessThan(2 * timeoutMs);
  });

  test('a follower with a late write takes entries while other writes of its node end', async () => {
    const { rig, leader, followers } = await busyGroup();
    await rig.addBusyGroup();
    rig.hang(followers[0]!);
    await rig.pass(2 * timeoutMs);
    const { lastIndex } = leader.status;
    await rig.pass(10);
    expect(followers[0]!.status.lastIndex).toBeGreaterThanOrEqual(lastIndex);
  });

  test('the leader stays while all disks stall, also if its own recovers last', async () => {
    const { rig, leader, followers } = await busyGroup();
    const releaseLeader = rig.hang(leader);
    const releases = followers.map((follower) => rig.hang(follower));
    await expectCalm(rig, 3 * timeoutMs);
    for (const release of releases) release();
    await expectCalm(rig, 100);
    releaseLeader();
    await expectCalm(rig, 2 * timeoutMs);
  });

  test('the leader stays while all disks are equally slow, but out of step', async () => {
    const { rig, leader, followers } = await busyGroup();
    const firstWritesMs = [3 * timeoutMs];
    for (const follower of followers) rig.slowDown(follower, () => 2 * timeoutMs);
    rig.slowDown(leader, () => firstWritesMs.pop() ?? 2 * timeoutMs);
    await expectCalm(rig, 4 * limitMs);
  });

  test('the leader stays while a write takes over five timeouts on each busy disk', async () => {
    const { rig } = await busyGroup();
    await rig.addBusyGroup();
    for (const member of rig.groups) rig.slowDown(member, () => 2 * limitMs);
    await expectCalm(rig, 6 * limitMs);
  });

  test('the leader stays during a write of 20 calls, each as slow as on the other disks', async () => {
    const { rig, leader, followers } = await busyGroup();
    await rig.addBusyGroup();
    const callMs = timeoutMs / 2;
    for (const follower of followers) rig.slowDown(follower, () => callMs);
    const longWritesMs = [20 * callMs];
    rig.slowDown(leader, () => longWritesMs.pop() ?? callMs);
    await expectCalm(rig, 3 * limitMs);
  });

  test('a leader whose only write is late stays while syncs of its node end', async () => {
    const { rig, leader } = await busyGroup();
    rig.hang(leader);
    for (let count = 0; count < 8; count += 1) {
      await expectCalm(rig, timeoutMs / 2);
      for (const watcher of rig.syncWatchers) watcher({ waitMs: 0, syncMs: 1, diskMs: 1 });
    }
    expect(await rig.msUntilReplaced(leader)).toBeLessThan(failoverMs);
  });

  test('a leader whose write hangs hands over, also if all disks had stalled together', async () => {
    const { rig, leader, followers } = await busyGroup();
    await rig.addBusyGroup();
    for (const follower of followers) {
      const firstWritesMs = [10 * timeoutMs];
      rig.slowDown(follower, () => firstWritesMs.pop() ?? 0);
    }
    rig.slowDown(leader, () => 1000 * timeoutMs);
    expect(await rig.msUntilReplaced(leader)).toBeLessThan(45 * timeoutMs);
  });

  test('a leader hands over if only its own disk is slow', async () => {
    const { rig, leader } = await busyGroup();
    rig.slowDown(leader, () => 3 * timeoutMs);
    expect(await rig.msUntilReplaced(leader)).toBeLessThan(failoverMs);
  });

  test('a leader steps down after five timeouts if all disks hang', async () => {
    const { rig, leader } = await busyGroup();
    for (const member of rig.groups) rig.hang(member);
    expect(await rig.msUntil('a step-down', () => !leader.isLeader)).toBeLessThan(limitMs + timeoutMs);
  });
});

describe('a new group', () => {
  /** Opens the members at these places. The first one is on the node `a`. */
  async function found(rig: SlowRig, ...places: number[]): Promise<RaftGroup[]> {
    const members = await Promise.all(places.map((at) => rig.openGroup(rig.hosts[at]!, at, 'new')));
    for (const member of members) member.found(rig.members[0]);
    return members;
  }

  test.each([
    ['the first member', [1, 2], [0]],
    ['the other members', [0], [1, 2]],
  ])('has one election, won by the first member, if %s open late', async (_who, early, late) => {
    const { rig } = await busyGroup();
    const members = await found(rig, ...early);
    const { term } = (await rig.openGroup(rig.hosts[0]!, 0, 'untouched')).status;
    await rig.pass(4 * timeoutMs);
    members.push(...(await found(rig, ...late)));
    await rig.until('a leader', () => members.every(({ leader }) => leader !== null));
    for (const { leader, status } of members) expect([leader, status.term]).toEqual([rig.members[0], term + 1]);
  });

  test('writes its votes once if they take longer than a timeout', async () => {
    const { rig } = await busyGroup();
    rig.carriesMessage = (_from, _to, { group, message }) => group !== 'new' || message?.kind !== 'vote-granted';
    const members = await found(rig, 0, 1, 2);
    const { term } = members[0]!.status;
    await rig.pass(3 * timeoutMs);
    rig.carriesMessage = () => true;
    await rig.until('a leader', () => members[0]!.isLeader);
    expect(members[0]!.status.term).toBe(term);
  });

  test('elects another member after five timeouts if the first one never opens', async () => {
    const { rig } = await busyGroup();
    const members = await found(rig, 1, 2);
    const ms = await rig.msUntil('a leader', () => members.some(({ isLeader }) => isLeader));
    expect(ms).toBeLessThan(limitMs + failoverMs);
  });

  test('does not wait for a first member whose node is silent', async () => {
    const { rig } = await busyGroup();
    rig.cut((from, to) => from === 'a' || to === 'a');
    const members = await found(rig, 1, 2);
    const ms = await rig.msUntil('a leader', () => members.some(({ isLeader }) => isLeader));
    expect(ms).toBeLessThan(timeoutMs + failoverMs);
  });
});

test('a group on late nodes sleeps, although answers take longer than a heartbeat', async () => {
  const rig = await new SlowRig().open();
  const leader = await rig.leader();
  for (const { self } of rig.groups) rig.lateMs.set(nodeOf(self), 100);
  await rig.pass(10 * timeoutMs);
  const held = new Set<Envelope>();
  rig.carriesMessage = (_from, to, envelope) => {
    held.add(envelope);
    rig.clock.after(150, () => rig.groups.find(({ self }) => nodeOf(self) === to)!.receive(envelope.message));
    return false;
  };
  const outcome = leader.propose(text('work'));
  await expectCalm(rig, 20 * timeoutMs);
  expect(await outcome).toMatchObject({ kind: 'committed' });
  expect(rig.hosts.map(({ sleeping }) => sleeping)).toEqual([1, 1, 1]);
  expect(held.size).toBeLessThanOrEqual(16);
});

test('a late leader postpones heartbeats', async () => {
  const rig = await new SlowRig().open();
  const leader = await rig.leader();
  rig.lateMs.set(nodeOf(leader.self), 100);
  await rig.pass(10 * timeoutMs);
  const kinds: string[] = [];
  rig.carriesMessage = (_from, _to, { message }) => kinds.push(message.kind) < 0;
  void leader.propose(text('work'));
  await rig.pass(timeoutMs);
  expect(kinds).not.toContain('heartbeat');
});
