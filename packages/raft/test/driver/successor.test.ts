import { expect, test } from 'vitest';
import { DriverRig } from './rig.js';

/** A group without proposals. `first` would be the successor if both followers were healthy. */
async function idleGroup() {
  const rig = await new DriverRig({ electionTimeoutMs: 1000 }, { canSleep: true }).open();
  const leader = await rig.leader();
  const [first, second] = [0, 1, 2].filter((at) => rig.groups[at] !== leader) as [number, number];
  return { rig, leader, first, second };
}

test('a leader reports the full disk of a follower for as long as it is full', async () => {
  const { rig, leader, first } = await idleGroup();
  const full = (): string[] => leader.status.members.filter(({ isFull }) => isFull).map(({ member }) => member);
  rig.storages[first]!.isFull = true;
  await rig.until('the leader knows it', () => full().length > 0);
  for (let count = 0; count < 100; count += 1) {
    await rig.pass(200);
    expect(full()).toEqual([rig.members[first]]);
  }
  rig.storages[first]!.isFull = false;
  await rig.pass(10_000);
  expect(full()).toEqual([]);
});

test('a leader with a full disk passes over a follower that has stopped', async () => {
  const { rig, leader, first, second } = await idleGroup();
  await rig.hosts[first]!.stop();
  await rig.pass(10);
  const told: string[] = [];
  rig.network.onPacket = (packet) => {
    for (const { message } of packet) if (message.kind === 'timeout-now') told.push(message.to);
  };
  rig.storages[rig.groups.indexOf(leader)]!.isFull = true;
  await rig.until('a transfer', () => told.length > 0);
  expect(told).toEqual([rig.members[second]]);
});
