import { createTestCluster, type TestCluster } from '@commitlog/agent';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { lastLine, type TypedOptions, typed } from '../command-line.js';

let cluster: TestCluster;

beforeAll(async () => {
  cluster = await createTestCluster({ nodes: 4 });
});

afterAll(() => cluster.stop());

const run = (args: string, options: TypedOptions = {}) =>
  typed([...args.split(' '), '--insecure', '--servers', cluster.addresses.join(','), '--deadline', '2min'], options);

it('a node that is being drained stays in use once another command cancels that', async () => {
  const cancelled = async (): Promise<string> => {
    let isOver = false;
    const drained = run('cluster drain n4').finally(() => {
      isOver = true;
    });
    while (!isOver) expect(await run('cluster drain n4 --cancel')).toMatchObject({ status: 0 });
    return (await drained).err;
  };
  // On a busy machine, the node may be drained before the other command runs.
  await expect.poll(cancelled).toBe('commitlog: another command has cancelled the draining of n4\n');
});

it('removes a running node with the only copy of a log only by force, or after a drain', async () => {
  expect(await run('log create orders --replicas 1')).toMatchObject({ status: 0 });
  expect(await run('produce --log orders', { input: [Buffer.from('tea\n')] })).toMatchObject({ status: 0 });
  const [node] = lastLine((await run('log describe orders --json')).out).servers as string[];
  expect(await run(`cluster remove ${node}`)).toMatchObject({
    status: 4,
    err: expect.stringMatching(`only copy of 1 log .orders.*cluster drain ${node}.*--force`),
  });
  expect((await run('cluster members')).out).not.toContain('removed');
  const warning = `commitlog: warning: only ${node} has the records of 1 log (orders), which have stopped`;
  expect(await run(`cluster remove ${node} --force`)).toMatchObject({
    status: 0,
    err: expect.stringContaining(warning),
  });

  expect(await run(`cluster add ${node}`)).toMatchObject({ status: 0 });
  await expect.poll(() => run(`cluster drain ${node}`)).toMatchObject({ status: 0 });
  expect(await run(`cluster remove ${node}`)).toMatchObject({ status: 0, err: '' });
  await cluster.stopNode(node!);
  expect((await run('consume --log orders')).out).toBe('tea\n');
});

it('commands find the new leader although the first server is the old one, which was removed', async () => {
  const small = await createTestCluster({ nodes: 3 });
  onTestFinished(() => small.stop());
  const leader = await small.leader();
  const others = small.addresses.filter((address) => address !== leader.address);
  const servers = [leader.address, ...others].join(',');
  const ask = (args: string) => typed([...args.split(' '), '--insecure', '--servers', servers, '--deadline', '2min']);
  const [nodeId] = [...small.agents].find(([, agent]) => agent === leader)!;
  await expect.poll(async () => (await ask('cluster members')).out.match(/voter|leader/g)).toHaveLength(3);
  expect(await ask(`cluster remove ${nodeId}`)).toMatchObject({ status: 0 });
  expect(await ask(`cluster add ${nodeId}`)).toMatchObject({ status: 0 });
});

it('a node with leave-on-stop stays a member while it has the only copy of a log', async () => {
  const leaving = await createTestCluster({ nodes: 3, settings: { 'leave-on-stop': true } });
  onTestFinished(() => leaving.stop());
  const environment = {
    COMMITLOG_INSECURE: 'true',
    COMMITLOG_SERVERS: leaving.addresses.join(),
    COMMITLOG_DEADLINE: '2min',
  };
  const there = (args: string, options: TypedOptions = {}) => typed(args.split(' '), { environment, ...options });
  await there('log create single --replicas 1');
  await there('produce --log single', { input: [Buffer.from('tea\n')] });
  const [node] = lastLine((await there('log describe single --json')).out).servers as string[];
  await leaving.stopNode(node!);
  expect((await leaving.leader()).node.removed).toEqual(new Set());
  await leaving.startNode(node!);
  expect((await there('consume --log single')).out).toBe('tea\n');
});
