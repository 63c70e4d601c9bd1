import { LogNodes } from '@commitlog/catalog/test/replicas/log-nodes.js';
import { encodeBatch } from '@commitlog/record';
import { expect, it } from 'vitest';
import { ReplicationDelays } from '../../src/observability/replication-delays.js';

/** Three nodes with one log, whose delays are observed on its leader. */
async function observed(seed: string) {
  const nodes = await LogNodes.open(seed);
  const log = await nodes.create('orders');
  await nodes.system.pass(5000);
  const [leader, ...followers] = [...nodes.running]
    .map(([node, { replicas }]) => ({ node, member: replicas.openReplicaOf(log)!.member }))
    .sort((one, other) => Number(other.member.isLeader) - Number(one.member.isLeader));
  const delays = new ReplicationDelays(nodes.system.clock);
  const scrape = (down?: string) => delays.observe([leader!.member], (node) => node !== down);
  return { nodes, log, scrape, followers: followers.map(({ node }) => node) };
}

it('measures for how long a follower with a blocked disk is behind, also while appends go on', async () => {
  const { nodes, log, scrape, followers } = await observed('one blocked');
  const [blocked, working] = followers as [string, string];
  const stall = nodes.disks.get(blocked)!.stallSyncs();
  for (const value of ['a', 'b', 'c']) {
    await nodes.append(log, value);
    scrape();
    await nodes.system.pass(10_000);
  }
  const { commitMs, followersMs } = scrape();
  expect([commitMs, followersMs.get(working)]).toEqual([0, 0]);
  expect(followersMs.get(blocked)).toBeGreaterThanOrEqual(30_000);
  expect([...scrape(blocked).followersMs.keys()]).toEqual([working]);

  stall.end();
  await nodes.system.pass(1000);
  expect(scrape().followersMs.get(blocked)).toBe(0);
  await nodes.stop();
});

it('measures for how long a batch is not committed', async () => {
  const { nodes, log, scrape, followers } = await observed('two blocked');
  const stalls = followers.map((node) => nodes.disks.get(node)!.stallSyncs());
  const appending = (await nodes.leader(log)).append(encodeBatch([{ value: Buffer.from('waits') }]));
  await nodes.system.pass(100);
  scrape();
  await nodes.system.pass(10_000);
  expect(scrape().commitMs).toBe(10_000);

  for (const stall of stalls) stall.end();
  await nodes.system.result(appending);
  expect(scrape().commitMs).toBe(0);
  await nodes.stop();
});
