import { expect, test } from 'vitest';
import { MemoryStorage, memberId } from '../../src/index.js';
import { DriverRig, ListMachine } from './rig.js';

const entry = new Uint8Array(10_000);
const settings = { copyBytesPerSecond: 10 * entry.length, appendBytesMax: entry.length, cacheBytesMax: entry.length };

/** A log of 50 entries, and a new learner, which gets ten of them per second. */
async function copying() {
  const rig = await new DriverRig(settings).open();
  const leader = await rig.leader();
  for (let at = 0; at < 50; at += 1) void leader.propose(entry);
  await rig.until('the log', () => rig.machines.every(({ texts }) => texts.length === 50));
  const [self, host, machine] = [memberId('d', 'disk'), rig.newHost('d'), new ListMachine()];
  await rig.openMember(host, { self, storage: new MemoryStorage(), machine });
  host.start();
  rig.hosts.push(host);
  void leader.changeMembers(leader.status.configuration.index, rig.members, [self]);
  return { rig, leader, copied: () => machine.texts.length };
}

test('a learner copies the log at the given rate', async () => {
  const { rig, copied } = await copying();
  await rig.pass(3000);
  expect(copied()).toBeGreaterThan(24);
  expect(copied()).toBeLessThan(36);
  await rig.until('the whole log', () => copied() === 50);
  await rig.stop();
});

test('a learner catches up although the log grows much faster than that rate', async () => {
  const { rig, leader, copied } = await copying();
  for (let at = 0; at < 700; at += 1) {
    void leader.propose(entry);
    await rig.pass(10);
  }
  expect(copied()).toBeGreaterThan(740);
  await rig.stop();
});

test('a voter that was away has no limit', async () => {
  const rig = await new DriverRig(settings).open();
  const leader = await rig.leader();
  const at = rig.groups.findIndex((group) => group !== leader);
  await rig.hosts[at]!.close('g');
  for (let count = 0; count < 50; count += 1) void leader.propose(entry);
  await rig.pass(500);
  await rig.openGroup(rig.hosts[at]!, at);
  await rig.pass(1000);
  expect(rig.machines[at]!.texts).toHaveLength(50);
  await rig.stop();
});
