/**
 * Readers that leave while the node still has data for them. HTTP/2 limits that data and the rate
 * of cancellations for each connection, and beyond a limit it fails for all of its users.
 */
import { once } from 'node:events';
import { readFile, rm } from 'node:fs/promises';
import { connect as connectHttp2, constants } from 'node:http2';
import { logV1 } from '@commitlog/api';
import type { Commitlog } from '@commitlog/client';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { leaderOf } from '../../cluster/log-leader.js';
import { type NodeProcess, ProcessCluster } from '../../cluster/process-cluster.js';
import { connectSdk } from '../../cluster/sdk.js';
import { eventually } from '../../cluster/waiting.js';

const log = 'events';
const reads = 2000;
const readsAtOnce = 50;
/** A leak of one batch for each read would be hundreds of megabytes. */
const growthBytesMax = 16e6;

const reportLiveBytes = `
import { renameSync, writeFileSync } from 'node:fs';
process.on('SIGURG', () => {
  gc();
  gc();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  writeFileSync(process.env.FAULT_PATH + '.new', String(heapUsed + arrayBuffers));
  renameSync(process.env.FAULT_PATH + '.new', process.env.FAULT_PATH);
});`;

let cluster: ProcessCluster;
let client: Commitlog;
let nodes: Record<'with' | 'without', NodeProcess>;

beforeAll(async () => {
  cluster = await ProcessCluster.launch({ hasHttp: true, hasTokens: true, preload: reportLiveBytes });
  client = await connectSdk(cluster);
  await client.logs.create(log, { replicas: 1, contentType: 'application/json' });
  const value = Buffer.from(JSON.stringify('x'.repeat(2000)));
  const producer = client.log(log).producer();
  for (let count = 0; count < 150; count += 1) if (!producer.write(value)) await producer.ready;
  await producer.close();
  const leader = await leaderOf(cluster, log);
  nodes = { with: leader, without: cluster.nodes.find((node) => node !== leader)! };
});
afterAll(async () => {
  await client.close();
  await cluster.stop();
});

async function liveBytesOf(node: NodeProcess): Promise<number> {
  const path = cluster.faultPath(node);
  await rm(path, { force: true });
  node.process!.kill('SIGURG');
  return Number(await eventually(() => readFile(path, 'utf8')));
}

async function expectLevelMemory(readAndLeave: () => Promise<void>): Promise<void> {
  const repeat = async (times: number): Promise<void> => {
    const reader = async (): Promise<void> => {
      for (let count = 0; count < times / readsAtOnce; count += 1) await readAndLeave();
    };
    await Promise.all(Array.from({ length: readsAtOnce }, reader));
  };
  await repeat(100);
  const before = await Promise.all(cluster.nodes.map(liveBytesOf));
  await repeat(reads);
  const growth = async () => {
    const after = await Promise.all(cluster.nodes.map(liveBytesOf));
    return Math.max(...after.map((bytes, at) => bytes - before[at]!));
  };
  // A node learns of the last cancellations a moment later.
  await expect.poll(growth).toBeLessThan(growthBytesMax);
}

it('a client of the SDK works after thousands of loops that were left early', async () => {
  await expectLevelMemory(async () => {
    for await (const { offset } of client.log(log).read()) if (offset === 0) return;
    throw new Error('the read had no record');
  });
  await client.log(log).append(Buffer.from('"later"'));
}, 600_000);

// The SDK reads from a replica, and replaces a broken connection. These clients do neither.
it.for(['with', 'without'] as const)('gRPC reads through a node %s the replica', { timeout: 600_000 }, async (kind) => {
  const logs = cluster.client(nodes[kind], logV1.LogDefinition);
  await expectLevelMemory(async () => {
    for await (const _ of logs.read(logV1.ReadRequest.create({ log, from: { $case: 'offset', value: 0n } }))) return;
    throw new Error('the read had no record');
  });
});

it.for(['with', 'without'] as const)('pages read through a node %s the replica', { timeout: 600_000 }, async (kind) => {
  const { token } = await client.logs.createToken({ logs: log, allow: 'consume' });
  const ca = await readFile(cluster.tlsFiles('writer').ca);
  const session = connectHttp2(`https://${nodes[kind].host}:${nodes[kind].httpPort}`, { ca });
  onTestFinished(() => session.destroy());
  await expectLevelMemory(async () => {
    const request = session.request({
      ':path': `/streams/${log}?offset=-1&live=sse`,
      authorization: `Bearer ${token}`,
    });
    const [headers] = await once(request, 'response');
    expect(headers).toHaveProperty(':status', 200);
    // The page reads nothing, so the node is left with data that it cannot send.
    await once(request, 'readable');
    request.close(constants.NGHTTP2_CANCEL);
    request.destroy();
  });
});
