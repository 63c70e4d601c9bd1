import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { constants } from 'node:os';
import { join } from 'node:path';
import { adminV1, fromStatus, logsV1, logV1, manyLogsV1 } from '@commitlog/api';
import { connectFrames, membershipV1, peerV1 } from '@commitlog/api/peer';
import { connect } from '@commitlog/client';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { type NodeProcess, ProcessCluster } from '../../cluster/process-cluster.js';
import { sdkSettingsOf } from '../../cluster/sdk.js';
import { judge } from '../../faults/judge.js';
import { RecordedLoad } from '../../faults/recorded-load.js';
import { TraceRecorder } from '../../faults/trace-recorder.js';
import { leaveTimeline } from './leave-timeline.js';

const recordOf = (value: string) => ({ value: Buffer.from(value), offset: 0n, term: 0n, type: 0 });

/**
 * Three agents as processes, with mutual TLS. The tests share them, and run one after the other.
 */
describe('three processes with certificates', () => {
  let cluster: ProcessCluster;
  let recorder: TraceRecorder;
  const log = (node: NodeProcess, subject?: string) => cluster.client(node, logV1.LogDefinition, subject);

  beforeAll(async () => {
    cluster = await ProcessCluster.create();
    recorder = new TraceRecorder(cluster.nodes);
    await cluster.startAll();
  });
  beforeEach(({ onTestFailed, task }) => onTestFailed(() => leaveTimeline(recorder, task.name)));
  afterAll(async () => {
    recorder.stop();
    await cluster.stop();
  });

  /** No record may be lost, doubled, reordered or different on two nodes. */
  async function judged(load: RecordedLoad): Promise<void> {
    await load.stop();
    await load.collect();
    const { problems, passed } = judge(load.history);
    expect(problems).toEqual([]);
    expect(passed).toBe(true);
  }

  it('serves single and streamed records on every node', async () => {
    // On a busy machine another node may become the leader in between.
    const offset = await vi.waitFor(async () => {
      const leader = log(await cluster.leader());
      const first = await leader.produce({ record: recordOf('tea'), log: '' });
      const stream = leader.produceStream();
      for (const value of ['milk', 'sugar']) await stream.write({ record: recordOf(value), log: '' });
      stream.end();
      for await (const _ of stream);
      return first.offset;
    }, 120_000);
    for (const node of cluster.nodes) {
      const { record } = await log(node).consume({ offset, log: '' });
      expect(Buffer.from(record!.value).toString()).toBe('tea');
      const seen: string[] = [];
      for await (const { record: next } of log(node).consumeStream({ offset, log: '' })) {
        seen.push(Buffer.from(next!.value).toString());
        if (seen.length === 3) break;
      }
      expect(seen).toEqual(['tea', 'milk', 'sugar']);
    }
  });

  it('refuses clients without a grant, and reveals nothing else', async () => {
    const node = await cluster.leader();
    const denied = { code: 'PERMISSION_DENIED' };
    await expect(log(node, 'stranger').produce({ record: recordOf('x'), log: '' })).rejects.toMatchObject(denied);
    await expect(log(node, 'stranger').consume({ offset: 0n, log: 'unheard-of' })).rejects.toMatchObject(denied);
    await expect(log(node, 'reader').produce({ record: recordOf('x'), log: '' })).rejects.toMatchObject(denied);
    await expect(log(node, 'reader').consume({ offset: 0n, log: '' })).resolves.toBeDefined();
    const admin = cluster.client(node, adminV1.AdminServiceDefinition, 'reader');
    await expect(admin.listMembers({})).rejects.toMatchObject(denied);
    expect((await log(node, 'stranger').getServers({})).servers.length).toBe(3);
  });

  it('ends only those idle reads of ReadMany whose permission is revoked', async () => {
    const leader = await cluster.leader();
    const logs = cluster.client(leader, logsV1.LogsDefinition);
    // Two of the nodes pass on the reads of a log with one replica.
    for (const name of ['idle/empty', 'idle/used']) {
      await vi.waitFor(() => logs.createLog(logsV1.CreateLogRequest.fromPartial({ log: name, replicas: 1 })), 60_000);
    }
    await vi.waitFor(() => log(leader).produce({ record: recordOf('tea'), log: 'idle/used' }), 60_000);
    const names = ['default', 'idle/empty', 'idle/used'];
    const states = new Map<string, string>();
    const ways = cluster.nodes.flatMap((node) => [
      { way: `gRPC to ${node.name}`, node, settings: {} },
      { way: `frames to ${node.name}`, node, settings: { framedTo: cluster.addressOf(node) } },
    ]);
    for (const address of cluster.nodes.map((node) => cluster.addressOf(node))) {
      expect(await cluster.channel(address, 'reader').connectFrames(address)).toBe(true);
    }
    const streams = ways.map(({ way, node, settings }) => {
      const stream = cluster.client(node, manyLogsV1.ManyLogsDefinition, 'reader').readMany(settings);
      const follow = async (): Promise<void> => {
        for (const [at, name] of names.entries()) {
          const value = logV1.ReadRequest.fromPartial({ log: name, follow: true });
          await stream.write({ number: BigInt(at), action: { $case: 'read', value } });
          await stream.write({ number: BigInt(at), action: { $case: 'more', value: 100 } });
        }
        for await (const { number, result } of stream) {
          states.set(`${way} ${number}`, result?.$case === 'end' ? fromStatus(result.value).code : 'open');
        }
      };
      follow().catch(() => states.clear());
      return stream;
    });
    const untilStates = (...expected: readonly string[]) =>
      vi.waitFor(() => {
        for (const { way } of ways) expect(names.map((_, at) => states.get(`${way} ${at}`))).toEqual(expected);
      }, 20_000);
    await untilStates('open', 'open', 'open');
    await writeFile(join(cluster.dir, 'policy.csv'), 'p, reader, idle/*, consume, deny\n', { flag: 'a' });
    await untilStates('open', 'PERMISSION_DENIED', 'PERMISSION_DENIED');
    for (const stream of streams) stream.cancel();
  });

  it("has the SDK's first shared append on frames", async () => {
    const framedCalls = (): Promise<number> => cluster.total('commitlog_rpc_framed_calls');
    await using client = await connect({ ...sdkSettingsOf(cluster), deadline: '2min' });
    await client.logs.create('framed', { partitions: 12 });
    const log = await client.partitioned('framed');
    await vi.waitUntil(async () => (await framedCalls()) === 0, 20_000);
    await Promise.all(log.partitions.map((partition) => partition.append(Buffer.alloc(0))));
    expect(await framedCalls()).toBeGreaterThan(0);
  });

  it('audits a denial that does not end its call', async () => {
    const node = await cluster.leader();
    const many = cluster.client(node, manyLogsV1.ManyLogsDefinition, 'stranger');
    await vi.waitFor(() => many.locateLogs({ logs: ['payroll'], forAppend: true }), 60_000);
    await writeFile(join(cluster.dir, 'policy.csv'), 'p, writer, billing, join, deny\n', { flag: 'a' });
    await vi.waitFor(async () => {
      const stream = log(node).append();
      await stream.write({ log: '', batch: Buffer.alloc(0), group: 'billing' });
      stream.end();
      for await (const { result } of stream) {
        expect(result?.$case === 'error' && fromStatus(result.value).code).toBe('PERMISSION_DENIED');
      }
    }, 20_000);
    await vi.waitFor(async () => {
      const denials = (await readFile(cluster.logPath(node), 'utf8')).match(
        /"action":"\w+","log":"(payroll|billing)"/g,
      );
      expect(denials).toEqual(['"action":"produce","log":"payroll"', '"action":"join","log":"billing"']);
    }, 10_000);
  });

  it('refuses a client certificate for methods of nodes, regardless of the handshake', async () => {
    const node = await cluster.leader();
    const handshake = {
      ...{ protocolMin: 1, protocolMax: 1, toNodeId: '', toStorageId: '' },
      clusterId: '',
      nodeId: 'n2',
      storageId: 's',
    };
    const denied = { code: 'PERMISSION_DENIED' };
    const membership = cluster.client(node, membershipV1.MembershipServiceDefinition);
    await expect(membership.identify({ handshake })).rejects.toMatchObject(denied);
    await expect(membership.leave({ handshake })).rejects.toMatchObject(denied);
    const closed = new AbortController();
    onTestFinished(() => closed.abort());
    const init = { target: cluster.addressOf(node), signal: closed.signal };
    const raft = await connectFrames(init, { credentials: cluster.credentials('writer') });
    raft.send([peerV1.Handshake.encode(handshake).finish()]);
    await expect(raft.receive(() => {})).rejects.toMatchObject(denied);
  });

  it('a killed leader under load: another one leads, and all nodes have every acknowledged record once', async () => {
    const load = await RecordedLoad.onDefault(cluster, { writers: 4, recordsPerBatch: 5 });
    await load.acknowledge(200);
    const leader = await cluster.leader();
    await cluster.signal(leader, 'SIGKILL');
    await load.acknowledge(200);
    await cluster.start(leader);
    await load.acknowledge(200);
    await judged(load);
  });

  it('all nodes killed under load: after a restart all have every acknowledged record once', async () => {
    const load = await RecordedLoad.onDefault(cluster, { writers: 4, recordsPerBatch: 5 });
    await load.acknowledge(200);
    await Promise.all(cluster.nodes.map((node) => cluster.signal(node, 'SIGKILL')));
    await cluster.start(...cluster.nodes);
    await load.acknowledge(200);
    await judged(load);
  });

  it('a leader that stops under load transfers leadership, exits with 0, and loses no record', async () => {
    const load = await RecordedLoad.onDefault(cluster, { writers: 4, recordsPerBatch: 5 });
    await load.acknowledge(200);
    const leader = await cluster.leader(3);
    expect(await cluster.signal(leader, 'SIGTERM')).toBe(0);
    expect(await readFile(cluster.logPath(leader), 'utf8')).toContain('transferred leadership');
    await load.acknowledge(200);
    await cluster.start(leader);
    await judged(load);
  });

  it('a leader that is asked twice to stop exits at once, and loses no record', async () => {
    const load = await RecordedLoad.onDefault(cluster, { writers: 4, recordsPerBatch: 5 });
    await load.acknowledge(200);
    const leader = await cluster.leader(3);
    const process = leader.process!;
    const ended = once(process, 'exit');
    // Both signals wait until the process continues, so there is no time to stop in between.
    for (const signal of ['SIGSTOP', 'SIGTERM', 'SIGINT', 'SIGCONT'] as const) process.kill(signal);
    const [status, signal] = (await ended) as [number | null, NodeJS.Signals | null];
    // While the disk is in use, the signal itself ends the process. A shell shows the same status.
    expect([128 + 15, 128 + 2]).toContain(status ?? 128 + constants.signals[signal!]);
    await load.acknowledge(200);
    await cluster.start(leader);
    await judged(load);
  });

  it('a timeline of a failed test would show these events', async () => {
    const file = join(cluster.dir, 'timelines', 'all.html');
    expect(await recorder.leave('all', file)).toContain(file);
    const page = await readFile(file, 'utf8');
    const seen = [...page.matchAll(/"node":"(n\d)@\w+".*"event":"(crash|role)"(?:.*"role":"(leader)")?/g)];
    const nodesOf = (what: string): Set<string> =>
      new Set(seen.filter((each) => each.includes(what)).map((each) => each[1]!));
    expect([...nodesOf('crash')].toSorted(), 'all were killed').toEqual(['n1', 'n2', 'n3']);
    expect(nodesOf('leader').size, 'and another led').toBeGreaterThan(1);
  });
});
