import { nodeOf } from '@commitlog/raft';
import { expect, it } from 'vitest';
import { deleteDirectory } from '../../src/logs/delete-directory.js';
import { ReplacedReplicas } from '../../src/quarantine/replaced-replicas.js';
import { LogNodes } from './log-nodes.js';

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

/** Starts node `a` after the cluster has replaced its replica. */
async function returned({ wasAccepted } = { wasAccepted: false }) {
  const nodes = await LogNodes.open('returned');
  const log = await nodes.create('orders');
  const { replicas } = await nodes.settled(log, ['a wanted', 'b wanted', 'c wanted']);
  const { id } = replicas.find(({ node }) => node === 'a')!;
  await nodes.cutPower('a');
  await nodes.start('d');
  nodes.setState('a', 'gone');
  await nodes.system.pass(5000);
  const quarantined: string[] = [];
  const setAside: string[] = [];
  nodes.replaced = new ReplacedReplicas({
    clock: nodes.system.clock,
    quarantinedNodes: () => quarantined,
    wasAccepted: () => wasAccepted,
    setAside: async (replica) => void setAside.push(replica),
  });
  await nodes.start('a');
  const hasFiles = (): boolean =>
    nodes.disks
      .get('a')!
      .paths()
      .some((path) => path.includes(id));
  return { nodes, log, id, quarantined, setAside, hasFiles };
}

it('a returning node keeps its replaced replica if another one turns out to be an older copy', async () => {
  const { nodes, log, id, quarantined, setAside, hasFiles } = await returned();
  await nodes.system.pass(2000);
  quarantined.push('b');
  await nodes.system.pass(10_000);
  expect(hasFiles()).toBe(true);
  expect((await nodes.entryOf(log)).replicas).toContainEqual(expect.objectContaining({ id, state: 'left' }));
  expect(nodes.replaced!.alarms()).toHaveLength(1);

  quarantined.pop();
  await nodes.settled(log, ['b wanted', 'c wanted', 'd wanted']);
  expect(setAside).toEqual([id]);
  await nodes.stop();
});

it.each([
  ['deleted if nothing is in doubt', false],
  ['set aside if it was accepted after a conflict', true],
])('a replaced replica is %s', async (_, wasAccepted) => {
  const { nodes, id, setAside, hasFiles } = await returned({ wasAccepted });
  await nodes.system.pass(7000);
  expect(hasFiles()).toBe(false);
  expect(setAside).toEqual(wasAccepted ? [id] : []);
  await nodes.stop();
});
