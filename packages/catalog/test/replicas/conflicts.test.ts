import { nodeOf } from '@commitlog/raft';
import { expect, it } from 'vitest';
import { deleteDirectory } from '../../src/replicas/delete-directory.js';
import { LogNodes } from './log-nodes.js';
import { returned } from './returned-node.js';

it.each([
  ['a later term', false],
  ['the same term again', true],
])('a replica keeps its records if an older copy elects a leader of %s', async (_, isLeaderAway) => {
  const nodes = await LogNodes.open('conflict');
  const log = await nodes.create('orders');
  await nodes.settled(log, ['a wanted', 'b wanted', 'c wanted']);
  await nodes.system.pass(500);
  const leader = nodeOf((await nodes.leader(log)).member.self);
  const [copied, follower] = ['a', 'b', 'c'].filter((node) => node !== leader) as [string, string];
  const [away, keeper] = isLeaderAway ? [leader, follower] : [follower, leader];
  const copy = nodes.disks.get(copied)!.clone();
  const appendOn = async (value: string): Promise<number> => {
    await nodes.append(log, value);
    await nodes.system.pass(100);
    return (await nodes.leader(log)).member.status.term;
  };

  await nodes.cutPower(away);
  const term = await appendOn('precious');
  for (const node of [keeper, copied]) await nodes.cutPower(node, 'kept');
  nodes.replaceDisk(copied, copy);
  for (const node of [copied, away]) await nodes.start(node);
  expect((await appendOn('later')) === term).toBe(isLeaderAway);
  await nodes.start(keeper);
  await nodes.system.until('the conflict is found', () => nodes.quarantined.size > 0);

  await nodes.cutPower(keeper);
  const replicas = await nodes.start(keeper);
  await nodes.system.pass(2000);
  expect(await nodes.system.result(replicas.replicaOf(log))).toBeUndefined();
  // The cluster replaces the replica, which would delete it.
  await nodes.start('d');
  nodes.setState(keeper, 'draining');
  await nodes.system.pass(5000);
  expect((await nodes.entryOf(log)).replicas).toContainEqual(expect.objectContaining({ node: keeper, state: 'left' }));
  const disk = nodes.disks.get(keeper)!;
  expect(disk.paths().some((path) => Buffer.from(disk.bytesOf(path)).includes('precious'))).toBe(true);

  for (const id of nodes.quarantined) await deleteDirectory(`/data/logs/${id}`, disk.files);
  nodes.quarantined.clear();
  await nodes.settled(log, [away, copied, 'd'].map((node) => `${node} wanted`).sort());
  await nodes.stop();
});

it('a replaced replica is deleted if no older copy has run', async () => {
  const { nodes, id, disk, alarms } = await returned({ hasCopyRun: false });
  expect(disk.paths().filter((path) => path.includes(id))).toEqual([]);
  expect(alarms()).toEqual([]);
  await nodes.stop();
});

it('a replica that was only in doubt puts no other one in doubt again', async () => {
  const { nodes, alarms } = await returned({ hasCopyRun: true });
  expect(alarms()).toEqual(['quarantine']);
  expect(nodes.quarantines.get('a')!.commits.isInDoubt('busy', 'a@busy')).toBe(false);
  await nodes.stop();
});
