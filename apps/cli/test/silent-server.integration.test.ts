import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ApiServer, adminV1, groupsV1, logsV1, logV1, manyLogsV1, ServerCredentials } from '@commitlog/api';
import { describe, expect, it, onTestFinished } from 'vitest';
import { scratch, typed } from './command-line.js';

const services = [
  logV1.LogDefinition,
  logsV1.LogsDefinition,
  manyLogsV1.ManyLogsDefinition,
  groupsV1.GroupsDefinition,
  adminV1.AdminServiceDefinition,
];

/**
 * Runs a command against a server that accepts all requests, and sends a signal at the first one
 * that the server leaves open. The command's deadline is longer than the test's timeout.
 *
 * @param answers the response to the first call of each method. The server also says that it leads
 */
async function interrupted(line: string, answers: Readonly<Record<string, object>> = {}) {
  const stop = new AbortController();
  const unused = new Map(Object.entries(answers));
  const server = new ApiServer(
    { address: '127.0.0.1:0' },
    { credentials: ServerCredentials.createInsecure(), security: 'insecure', onDefect: console.error },
  );
  const address = (): string => `127.0.0.1:${server.port}`;
  const answer = (method: string): object => {
    if (method === 'getServers')
      return {
        term: 1n,
        servers: [{ id: 'n1', rpcAddr: address(), isLeader: true }],
        clusterId: 'c'.repeat(32),
        timeMs: BigInt(Date.now()),
      };
    if (method === 'getClusterStatus') {
      return adminV1.GetClusterStatusResponse.fromPartial({ leaderId: 'n1', leaderAddress: address() });
    }
    const response = unused.get(method);
    unused.delete(method);
    if (response !== undefined) return response;
    stop.abort();
    return new Promise(() => {});
  };
  for (const service of services) {
    const methods = Object.keys(service.methods).map((method) => [method, () => answer(method)]);
    server.serve(service, Object.fromEntries(methods));
  }
  await server.start();
  onTestFinished(() => server.stop(0));
  const { dir } = await scratch();
  await writeFile(join(dir, 'keyring'), 'ab'.repeat(32));
  // One record of the older service, for `import`: its length, and the value "a".
  await writeFile(join(dir, '0.store'), Buffer.from('00000000000000030a0161', 'hex'));
  const args = [...line.split(' '), '--insecure', '--servers', address(), '--deadline', '1h'];
  return await typed(args, { cwd: dir, interruption: stop.signal });
}

const describeGroup = groupsV1.DescribeGroupResponse.fromPartial({
  group: { group: 'billing' },
  logs: [{ log: 'orders', logId: '1', deadLetterLog: 'orders.dead' }],
});

describe('a signal during a request that the server never answers', () => {
  const ended = { status: 130, err: 'commitlog: interrupted\n' };

  it.each([
    'token create --log a --allow consume',
    'log list',
    'log describe orders',
    'group list',
    'group describe billing',
    'transaction list',
    'group reset billing --to end --dry-run',
    'group replay billing',
    'group replay billing --log orders',
    'backup backup',
    'backup backup --log orders',
    'import .',
    'consume',
    'consume --group billing',
  ])('ends %s', async (line) => {
    expect(await interrupted(line)).toMatchObject(ended);
  });

  it.each([
    'log create orders',
    'log create orders --partitions 2',
    'log change orders --retention 1d',
    'log delete orders --yes',
    'log undelete orders',
    'group reset billing --to end',
    'group delete billing --yes',
    'cluster add n2',
    'cluster drain n2',
    'cluster drain n2 --cancel',
    'cluster remove n2',
    'cluster transfer',
    'cluster target-voters 3',
    'cluster finalize',
    'cluster record-limit 8MiB',
    'keyring install keyring',
    'keyring use 1',
    'keyring remove 1',
  ])('says that the outcome of %s is unknown', async (line) => {
    const err = 'commitlog: interrupted: the cluster may or may not have made the change\n';
    expect(await interrupted(line)).toEqual({ status: 130, out: '', err });
  });

  it('says that a confirmed cluster drain continues', async () => {
    const confirmed = adminV1.DrainNodeResponse.fromPartial({ logsLeft: 1, isDraining: true });
    expect(await interrupted('cluster drain n2', { drainNode: confirmed })).toMatchObject({
      status: 130,
      err: expect.stringMatching(
        /^commitlog: interrupted: the cluster continues to drain n2\. To stop it: commitlog cluster drain n2 --cancel --servers \S+ --insecure\n$/,
      ),
    });
  });

  it('says whether log trim has begun', async () => {
    const line = 'log trim orders --before 1';
    const getLogInfo = adminV1.GetLogInfoResponse.fromPartial({ endOffset: 2n });
    expect(await interrupted(line)).toEqual({
      status: 130,
      out: '',
      err: 'commitlog: interrupted: nothing was trimmed\n',
    });
    const err = 'commitlog: interrupted: the cluster may or may not have made the change\n';
    expect(await interrupted(line, { getLogInfo })).toEqual({ status: 130, out: '', err });
  });

  it('says whether log compact has begun', async () => {
    const describeLog = { log: { log: 'orders', compaction: {} } };
    const answers = { describeLog: logsV1.DescribeLogResponse.fromPartial(describeLog) };
    expect((await interrupted('log compact orders')).err).toBe('commitlog: interrupted: nothing was compacted\n');
    expect(await interrupted('log compact orders', answers)).toMatchObject({
      status: 130,
      err: expect.stringContaining('runs that have begun continue'),
    });
  });

  it('ends backup while it lists the logs', async () => {
    const listGroups = groupsV1.ListGroupsResponse.fromPartial({});
    expect(await interrupted('backup backup', { listGroups })).toMatchObject(ended);
  });

  it('ends backup while it reads a log', async () => {
    const listGroups = groupsV1.ListGroupsResponse.fromPartial({});
    const listLogs = logsV1.ListLogsResponse.fromPartial({ logs: [{ log: 'orders', id: '1' }] });
    expect(await interrupted('backup backup', { listGroups, listLogs })).toMatchObject(ended);
  });

  it('ends group replay while it lists the logs', async () => {
    expect(await interrupted('group replay billing', { describeGroup })).toMatchObject(ended);
  });

  it('ends group replay while it asks for the end of the dead letters', async () => {
    const listLogs = logsV1.ListLogsResponse.fromPartial({ logs: [{ log: 'orders.dead', deadLettersOf: '1' }] });
    expect(await interrupted('group replay billing', { describeGroup, listLogs })).toMatchObject(ended);
  });

  it('lets log delete report a deletion that the server has confirmed', async () => {
    const describeLog = logsV1.DescribeLogResponse.fromPartial({ log: { log: 'orders' } });
    const deleteLog = logsV1.DeleteLogResponse.fromPartial({ log: { log: 'orders' } });
    expect(await interrupted('log delete orders --yes', { describeLog, deleteLog })).toMatchObject({
      status: 0,
      out: expect.stringContaining('deleted the log "orders"'),
    });
  });

  it('ends bench while it appends', async () => {
    expect(await interrupted('bench produce --log default', { listMembers: { members: [] } })).toMatchObject(ended);
  });
});
