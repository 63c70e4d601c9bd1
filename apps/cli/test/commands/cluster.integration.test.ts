import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { createTestCluster, type TestCluster } from '@commitlog/agent';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { commitlog, lastLine, type Result, scratch, typed } from '../command-line.js';

let cluster: TestCluster;

beforeAll(async () => {
  cluster = await createTestCluster({ nodes: 3, settings: { zone: 'rack-1' } });
});

afterAll(() => cluster.stop());

function run(...args: string[]): Promise<Result> {
  return typed([...args, '--insecure', '--servers', cluster.addresses.join(',')]);
}

/** A busy machine may have cost the cluster its leader for a moment. */
async function untilHealthy(): Promise<void> {
  expect(await run('cluster', 'status', '--wait', '2min')).toMatchObject({ status: 0 });
}

async function append(...values: string[]): Promise<void> {
  const leader = await cluster.leader();
  const { ApiChannel, ChannelCredentials, logV1 } = await import('@commitlog/api');
  using channel = new ApiChannel({ target: leader.address }, { credentials: ChannelCredentials.createInsecure() });
  const log = channel.client(logV1.LogDefinition);
  for (const value of values)
    await log.produce({ log: '', record: { value: Buffer.from(value), offset: 0n, term: 0n, type: 0 } });
}

describe('a healthy cluster of three', () => {
  beforeEach(untilHealthy);

  it('status reports its health with exit status 0', async () => {
    const { status, out } = await run('cluster', 'status');
    expect(out).toMatch(/^All 3 voters are up: appends go on if one of them fails\.\n\n {2}cluster +[0-9a-f]{32}\n/);
    expect(out).toMatch(/^ {2}voters +n1, n2, n3; 3 wanted$/m);
    expect(status).toBe(0);
    const json = lastLine((await run('cluster', 'status', '--json')).out);
    expect(json).toMatchObject({ voters: 3, votersUp: 3, quorum: 2, mayBeLost: 1, isWell: true, learners: 0 });
    expect(json.term).toBeTypeOf('number');
  });

  it('members lists all nodes with their progress and zone, from any server', async () => {
    // A node tells the others its zone soon after its start.
    await expect
      .poll(async () => (await run('cluster', 'members')).out)
      .toMatch(/^ {2}n1 +127\.0\.0\.1:\d+ +(leader|voter) +alive +\d+ +rack-1$/m);
    const lines = (await run('cluster', 'members', '--output', 'ndjson')).out.trimEnd().split('\n');
    expect(lines.map((line) => (JSON.parse(line) as { nodeId: string }).nodeId)).toEqual(['n1', 'n2', 'n3']);
    for (const line of lines) expect((JSON.parse(line) as { matchIndex: unknown }).matchIndex).toBeTypeOf('number');
  });

  it('transfer hands leadership to the given node', async () => {
    for (const node of ['n2', 'n3', 'n3']) {
      const { status, out } = await run('cluster', 'transfer', node);
      expect({ status, out }).toMatchObject({
        status: 0,
        out: expect.stringMatching(`^${node} is the leader, in term \\d+\n$`),
      });
    }
    const empty = await run('cluster', 'transfer', '');
    expect(empty).toMatchObject({ status: 2, err: expect.stringContaining('found an empty string') });
    const { status, err } = await run('cluster', 'transfer', 'n9');
    expect({ status, err }).toEqual({
      status: 4,
      err: 'commitlog: "n9" is not a voter, so it cannot become the leader\n',
    });
  });

  it('drain names the next step, and --cancel ends it', async () => {
    expect(await run('cluster', 'drain', 'n3')).toMatchObject({
      status: 0,
      out: `no log besides "default" needs n3. To remove it: commitlog cluster remove n3 --servers ${cluster.addresses.join(',')} --insecure\n`,
    });
    expect(await run('cluster', 'drain', 'n3', '--cancel')).toMatchObject({
      status: 0,
      out: 'n3 can store new logs again\n',
    });
    expect(await run('cluster', 'drain', 'n9')).toMatchObject({
      status: 4,
      err: expect.stringContaining('there is no node "n9"'),
    });
  });

  it('log info and trim report what exists and what is deleted', async () => {
    await append('a', 'b', 'c', 'd');
    expect(lastLine((await run('log', 'info', '--json')).out)).toMatchObject({
      log: 'default',
      start: 0,
      end: 4,
      records: 4,
    });
    expect((await run('log', 'info')).out).toMatch(/^ {2}records +4, offsets 0 to 3$/m);
    expect(await run('log', 'trim', '--before', '2', '--dry-run')).toMatchObject({
      status: 0,
      out: 'up to 2 records would be deleted, offsets 0 to 1; batches are only deleted whole\n',
    });
    expect(lastLine((await run('log', 'info', '--json')).out)).toMatchObject({ start: 0 });
    expect(await run('log', 'trim', '--before', '2')).toMatchObject({
      status: 0,
      out: 'deleted 2 records: the log now starts at offset 2\n',
    });
    for (const also of [[], ['--dry-run']]) {
      expect(await run('log', 'trim', '--before', '9', ...also)).toMatchObject({
        status: 4,
        err: expect.stringContaining('offset 9'),
      });
    }
    expect(await run('log', 'info', '--log', 'nope')).toMatchObject({
      status: 4,
      err: expect.stringContaining('nope'),
    });
    expect(await run('log', 'trim')).toMatchObject({ status: 2, err: expect.stringContaining('--before') });
  });
});

it('--servers may be repeated', async () => {
  const args = ['--servers', '127.0.0.1:1', '--servers', cluster.addresses[0]!];
  const { status } = await typed(['cluster', 'status', '--insecure', ...args]);
  expect(status).toBe(0);
});

it('--wait returns when the cluster is healthy', async () => {
  expect(await run('cluster', 'status', '--wait')).toMatchObject({ status: 0, out: expect.stringMatching(/^All 3/) });
});

describe('who answers', () => {
  it('skips a server that does not answer', async () => {
    const servers = `127.0.0.1:1,${cluster.addresses[0]}`;
    const { status } = await typed(['cluster', 'status', '--insecure', '--servers', servers]);
    expect(status).toBe(0);
  });

  it('a silent server leaves time for the others and does not keep the process running', async () => {
    const silent = createServer((socket) => void socket.on('error', () => {})).listen(0, '127.0.0.1');
    onTestFinished(() => void silent.close());
    await once(silent, 'listening');
    const address = `127.0.0.1:${(silent.address() as AddressInfo).port}`;
    const passedOver = await typed([
      'cluster',
      'status',
      '--insecure',
      '--servers',
      `${address},${cluster.addresses[0]}`,
    ]);
    expect(passedOver.status).toBe(0);

    const { dir } = await scratch();
    await typed(['cert', 'ca'], { cwd: dir });
    await typed(['cert', 'client', 'root'], { cwd: dir });
    const me = ['--tls-ca', 'ca/ca.crt', '--tls-cert', 'root.crt', '--tls-key', 'root.key'];
    const asked = ['cluster', 'status', ...me, '--servers', address, '--deadline', '500ms'];
    const { status, err } = await commitlog(['-C', dir, ...asked]);
    expect({ status, err }).toEqual({
      status: 3,
      err: expect.stringMatching(/^commitlog: no server answered within 500 ms\./),
    });
  });

  it('reports why each server failed, with exit status 3, also as JSON', async () => {
    const { status, out, err } = await typed([
      'cluster',
      'status',
      '--insecure',
      '--servers',
      '127.0.0.1:1,127.0.0.1:2',
      '--deadline',
      '2s',
      '--json',
    ]);
    expect(status).toBe(3);
    expect(err).toMatch(
      /^commitlog: no server answered within 2\.0 s\. 127\.0\.0\.1:1: .*ECONNREFUSED.*; 127\.0\.0\.1:2: .*\n$/,
    );
    expect(lastLine(out)).toMatchObject({ error: { code: 'UNAVAILABLE' } });
  });

  it('refuses missing certificates with exit status 2', async () => {
    const files = '--tls-ca /nowhere/ca.crt --tls-cert /nowhere/me.crt --tls-key /nowhere/me.key';
    const { status, err } = await typed(['cluster', 'status', ...files.split(' ')]);
    expect(status).toBe(2);
    expect(err).toMatch(/^commitlog: \/nowhere\/\S+ cannot be read: it does not exist\n$/);
  });
});

// Last, because it changes the membership.
describe('changes of the membership', () => {
  it('target-voters changes how many nodes vote', async () => {
    const voters = async (): Promise<unknown> => lastLine((await run('cluster', 'status', '--json')).out).voters;
    for (const number of [1, 3]) {
      expect(await run('cluster', 'target-voters', `${number}`)).toMatchObject({ status: 0 });
      await expect.poll(voters).toBe(number);
    }
    expect(await run('cluster', 'target-voters', '2')).toMatchObject({
      status: 2,
      err: expect.stringContaining('1, 3, 5'),
    });
    await untilHealthy();
  });

  it('status is 1 when a node is stopped, and no other may fail', async () => {
    const leader = (await cluster.leader()).node.log.member.self;
    const follower = ['n1', 'n2', 'n3'].find((node) => !leader.startsWith(`${node}@`))!;
    await cluster.stopNode(follower);
    await expect
      .poll(async () => (await run('cluster', 'status')).out)
      .toMatch(new RegExp(`^2 of 3 voters are up \\(${follower} is (stopped|down)\\): appends stop if one more fails`));
    expect((await run('cluster', 'status')).status).toBe(1);

    const running = [...cluster.agents.keys()][0]!;
    expect(await run('cluster', 'remove', running)).toMatchObject({
      status: 4,
      err: expect.stringContaining(`start or remove ${follower} first`),
    });
    expect(await run('cluster', 'remove', follower)).toMatchObject({
      status: 0,
      out: expect.stringContaining('was removed'),
    });
    const members = lastLine((await run('cluster', 'members', '--json')).out).members;
    expect(members).toContainEqual(expect.objectContaining({ nodeId: follower, role: 'removed' }));
    expect(await run('cluster', 'add', follower)).toMatchObject({
      status: 0,
      out: expect.stringContaining('was added'),
    });
    expect(await run('cluster', 'remove', 'n9')).toMatchObject({ status: 4 });
  });

  it('waits for a leader until the deadline, then exits with status 3', async () => {
    const [one, ...others] = [...cluster.agents.keys()];
    for (const node of others) await cluster.stopNode(node);
    const server = cluster.agents.get(one!)!.address;
    await expect
      .poll(
        async () =>
          lastLine((await typed(['cluster', 'status', '--insecure', '--servers', server, '--json'])).out).leaderId,
        { timeout: 120_000 },
      )
      .toBe('');
    const { status, err } = await commitlog([
      'cluster',
      'transfer',
      '--insecure',
      '--servers',
      server,
      '--deadline',
      '5s',
    ]);
    expect({ status, err }).toEqual({ status: 3, err: 'commitlog: the cluster had no leader for 5000 ms\n' });
  });
});
