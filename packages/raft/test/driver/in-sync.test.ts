import { expect, onTestFinished, test } from 'vitest';
import { nodeOf, type RaftTransport } from '../../src/index.js';
import { DriverRig, text } from './rig.js';

const timeoutMs = 300;

class FaultyRig extends DriverRig {
  /** The direction that drops everything, such as `ab`. */
  cut = '';
  /** How long entries take to reach a node. */
  delayMs: (to: string) => number = () => 0;

  protected override transportOf(from: string): RaftTransport {
    const whole = this.network.transport(from);
    return {
      ...whole,
      send: (to, lane, packet) => {
        if (this.cut === from + to) return;
        this.clock.after(lane === 'bulk' ? this.delayMs(to) : 0, () => whole.send(to, lane, packet));
      },
      sendHeartbeat: (to, heartbeat) => (this.cut === from + to ? undefined : whole.sendHeartbeat?.(to, heartbeat)),
    };
  }
}

async function sleeping() {
  const rig = await new FaultyRig({}, { canSleep: true }).open();
  onTestFinished(() => rig.stop());
  const leader = await rig.leader();
  await rig.until('sleep', () => rig.groups.every((group) => group.status.isAsleep));
  const [follower, other] = rig.groups.filter((group) => group !== leader);
  const stateOf = (group = leader) => group.sync.find(({ member }) => member === follower!.self)?.state;
  /** @returns the states that the follower had meanwhile */
  const appendFor = async (timeouts: number) => {
    const states = new Set<unknown>();
    for (let at = 0; at < timeouts; at += 1) {
      void leader.propose(text('entry'));
      await rig.pass(timeoutMs);
      states.add(stateOf());
    }
    return [...states];
  };
  return { rig, leader, other: other!, node: nodeOf(follower!.self), stateOf, appendFor };
}

test('a member stays in sync while it sleeps, and when it wakes up', async () => {
  const { rig, leader, stateOf } = await sleeping();
  await rig.pass(31 * timeoutMs);
  expect([stateOf(), leader.status.isAsleep]).toEqual(['in-sync', true]);
  expect(rig.hosts.flatMap(({ unreachable }) => unreachable)).toEqual([]);
  leader.proposeAll([text('entry')]);
  expect([stateOf(), leader.status.isAsleep]).toEqual(['in-sync', false]);
});

test.each(['to', 'from'])('a sleeping member is out of sync while the link %s it is down', async (direction) => {
  const { rig, leader, node, stateOf } = await sleeping();
  const ends = [nodeOf(leader.self), node];
  rig.cut = (direction === 'to' ? ends : ends.toReversed()).join('');
  await rig.pass(13 * timeoutMs);
  expect(stateOf()).toBe('out-of-sync');
  expect(rig.hosts.flatMap(({ unreachable }) => unreachable).sort()).toEqual(ends.toSorted());
  rig.cut = '';
  await rig.pass(2 * timeoutMs);
  expect(stateOf()).toBe('in-sync');
  expect(rig.hosts.flatMap(({ unreachable }) => unreachable)).toEqual([]);
});

test('a member that always lacks the newest entries stays in sync', async () => {
  const { rig, node, appendFor } = await sleeping();
  rig.delayMs = (to) => (to === node ? 5 * timeoutMs : 0);
  expect(await appendFor(40)).toEqual(['in-sync']);
});

test('a member that answers but keeps falling behind is out of sync', async () => {
  const { rig, node, appendFor } = await sleeping();
  const startMs = rig.clock.monotonicMs();
  rig.delayMs = (to) => (to === node ? 3 * (rig.clock.monotonicMs() - startMs) : 0);
  expect(await appendFor(42)).toEqual(['in-sync', 'out-of-sync']);
});

test('a new leader does not assume that a member is in sync', async () => {
  const { rig, leader, other, node, stateOf } = await sleeping();
  rig.delayMs = (to) => (to === node ? 1000 * timeoutMs : 0);
  void leader.transfer(other.self);
  await rig.until('the new leader', () => other.isLeader);
  expect(stateOf(other)).toBe('unknown');
  await rig.pass(10 * timeoutMs);
  expect(stateOf(other)).toBe('out-of-sync');
});
