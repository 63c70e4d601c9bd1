import { createTestCluster, type TestCluster } from '@commitlog/agent';
import { sleep } from '@commitlog/runtime';
import { nodeClock, nodeFiles } from '@commitlog/runtime/node';
import { expect, it, onTestFinished, vi } from 'vitest';
import { type Result, typed } from '../command-line.js';

interface RaftLeader {
  readonly self: string;
  readonly sync: readonly { readonly member: string; readonly state: string }[];
}

function status(cluster: TestCluster, ...args: string[]): Promise<Result> {
  return typed(['cluster', 'status', ...args, '--insecure', '--servers', cluster.addresses.join(',')]);
}

it('is not healthy after a node has stopped, before gossip has noticed it', async () => {
  const cluster = await createTestCluster({ nodes: 3, settings: { 'gossip.profile': 'wan' } });
  onTestFinished(() => cluster.stop());
  expect(await status(cluster, '--wait', '2min')).toMatchObject({ status: 0 });

  await cluster.stopNode('n3');

  expect(await status(cluster)).toMatchObject({ status: 1, out: expect.stringMatching(/^2 of 3 voters are up \(n3 /) });
});

it('names a node that cannot open a replica, until it can', async () => {
  let isReadOnly = false;
  const makeDirectory = nodeFiles.makeDirectory.bind(nodeFiles);
  const spy = vi.spyOn(nodeFiles, 'makeDirectory').mockImplementation(async (path, durable) => {
    if (isReadOnly && path.includes('/n3/logs/')) throw Object.assign(new Error('read-only'), { code: 'EROFS' });
    return await makeDirectory(path, durable);
  });
  onTestFinished(() => spy.mockRestore());
  const cluster = await createTestCluster({ nodes: 3, settings: { 'small-log.max-bytes': 0 } });
  onTestFinished(() => cluster.stop());
  expect(await status(cluster, '--wait', '2min')).toMatchObject({ status: 0 });
  isReadOnly = true;
  const environment = { COMMITLOG_INSECURE: 'true', COMMITLOG_SERVERS: cluster.addresses.join(',') };
  expect(await typed(['log', 'create', 'orders'], { environment })).toMatchObject({ status: 0 });
  const input = [Buffer.from('tea')];
  expect(await typed(['produce', '--log', 'orders'], { environment, input })).toMatchObject({ status: 0 });

  await expect
    .poll(() => status(cluster))
    .toMatchObject({ status: 1, out: expect.stringContaining('some replicas on n3 keep failing') });

  isReadOnly = false;
  expect(await status(cluster, '--wait', '2min')).toMatchObject({ status: 0 });
});

it('names a replica that is not in sync, and keeps the nodes that its log needs', async () => {
  await using cluster = await createTestCluster({ nodes: 3 });
  const environment = { COMMITLOG_INSECURE: 'true', COMMITLOG_SERVERS: cluster.addresses.join(',') };
  const run = (line: string) => typed(line.split(' '), { environment, input: [Buffer.from('tea')] });
  for (const line of [
    'cluster status --wait 2min',
    'log create orders',
    'produce --log orders',
    'cluster status --wait 2min',
  ]) {
    expect(await run(line)).toMatchObject({ status: 0 });
  }
  // Nodes that activate a log together may each create a carrier, of which one gets the log.
  const { carrier } = (await (await cluster.leader()).node.logs.catalog.find('orders', { isCurrent: true }))!;
  const members = [...cluster.agents.values()].flatMap(({ node }) => node.replicas).map(({ member }) => member);
  const leader = members.find(({ id, isLeader }) => id === carrier!.group && isLeader) as unknown as RaftLeader;
  const behind = leader.sync.findIndex(({ member }) => member !== leader.self);
  const sync = leader.sync.with(behind, { ...leader.sync[behind]!, state: 'out-of-sync' });
  const reported = vi.spyOn(leader, 'sync', 'get').mockReturnValue(sync);
  const nodes = sync.map(({ member }) => member.split('@')[0]!);
  const inSync = nodes.toSpliced(behind, 1).sort();

  expect(JSON.parse((await run('cluster status --json')).out)).toMatchObject({
    isWell: false,
    mayBeLost: 0,
    logs: { fragile: 1, examples: ['orders'], outOfSync: { nodeIds: [nodes[behind]] } },
    alarms: [{ kind: 'out-of-sync' }],
  });
  expect(JSON.parse((await run('log describe orders --json')).out)).toMatchObject({ inSync });
  expect((await run(`cluster remove ${inSync[0]}`)).err).toMatch(/some\slogs\swould\sstop/);
  expect((await run('cluster members')).out.match(/n\d(?=.*not in sync)/g)).toEqual([nodes[behind]]);

  // A new leader reports nothing until it can judge all voters.
  reported.mockReturnValue(sync.with(behind, { ...sync[behind]!, state: 'unknown' }));
  expect((await run(`cluster remove ${inSync[0]}`)).err).toMatch(/no\sleader\shas\sconfirmed/);
});

it('--wait ends with the state of an unhealthy cluster whose servers are slow', async () => {
  const cluster = await createTestCluster({ nodes: 1, settings: { 'target-voters': 3 } });
  onTestFinished(() => cluster.stop());
  const { adminService } = (await cluster.leader()).node;
  const listMembers = adminService.listMembers.bind(adminService);
  vi.spyOn(adminService, 'listMembers').mockImplementation(async (request, context) => {
    await sleep(300, nodeClock);
    return await listMembers(request, context);
  });

  expect(await status(cluster, '--wait', '5s')).toMatchObject({
    status: 1,
    out: expect.stringContaining('The cluster needs 3 voters'),
  });
});

it('passes over a server that was removed and still runs', async () => {
  const cluster = await createTestCluster({ nodes: 4 });
  onTestFinished(() => cluster.stop());
  const run = (...args: string[]) =>
    typed(['cluster', ...args, '--insecure', '--servers', cluster.addresses.join(',')]);
  expect(await run('remove', 'n1', '--deadline', '2min')).toMatchObject({ status: 0 });
  await expect.poll(() => cluster.agents.get('n1')!.node.log.member.leader).toBeNull();

  expect(await typed(['cluster', 'status', '--insecure', '--servers', cluster.addresses[0]!])).toMatchObject({
    status: 1,
    out: expect.stringMatching(/^n1 was removed from the cluster/),
  });
  expect(await typed(['cluster', 'members', '--insecure', '--servers', cluster.addresses[0]!])).toMatchObject({
    status: 0,
    out: expect.stringMatching(/^ +n2 .* alive, sync unknown/m),
    err: expect.stringMatching(/knows\sno\sleader/),
  });
  expect(await status(cluster, '--wait', '2min')).toMatchObject({ status: 0 });
  expect(await run('members')).toMatchObject({
    out: expect.stringMatching(/^ +n\d +\S+ +leader +alive +\d/m),
    err: '',
  });
  expect(await run('drain', 'n2', '--cancel')).toMatchObject({ status: 0 });
});

it('answers a client outside while only some nodes have an external address', async () => {
  const cluster = await createTestCluster({ nodes: 3 });
  onTestFinished(() => cluster.stop());
  await cluster.stopNode('n3');
  const { externalAddress } = await cluster.startNode('n3', { 'external.listen': '127.0.0.1:0' });

  const result = await typed(['cluster', 'status', '--wait', '2min', '--insecure', '--servers', externalAddress!]);

  expect(result).toMatchObject({ status: 0, out: expect.stringMatching(/^All 3 voters are up/) });

  const alarms = [{ kind: 'no-leader', message: 'Look at it.' }];
  vi.spyOn(cluster.agents.get('n1')!.node.logs.catchUp, 'alarms').mockReturnValue(alarms);
  expect(await typed(['cluster', 'status', '--insecure', '--servers', externalAddress!])).toMatchObject({
    status: 1,
    out: expect.stringMatching(/Alarm\sof\sn1/),
  });
});
