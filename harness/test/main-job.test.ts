/** The main job from end to end, with the program and the SDK that users install. */
import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { get } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { logV1 } from '@commitlog/api';
import { freePorts } from '@commitlog/runtime/node';
import { expect, it, onTestFinished } from 'vitest';
import { connected, kafkajs } from '../../apps/agent/test/kafka/clients.js';
import { installedProgram, ProcessCluster } from '../cluster/process-cluster.js';
import { connectSdk, installedSdk } from '../cluster/sdk.js';

async function threeNodes() {
  const dir = await mkdtemp(join(tmpdir(), 'commitlog-main-job-'));
  await writeFile(join(dir, 'tokens'), `${'ab'.repeat(32)}\n`, { mode: 0o600 });
  const ports = await freePorts(6);
  const addressOf = (first: number) => (node: { name: string }) => `127.0.0.1:${ports[first + Number(node.name[1])]}`;
  const [httpOf, kafkaOf] = [addressOf(-1), addressOf(2)];
  const cluster = await ProcessCluster.create(dir, ['n1', 'n2', 'n3'], {
    flags: ['--http-token-keys', join(dir, 'tokens')],
    flagsOf: (node) => ['--http-addr', httpOf(node), '--kafka-listen', kafkaOf(node)],
  });
  onTestFinished(async () => {
    await cluster.stop();
    await rm(dir, { recursive: true, force: true });
  });
  await cluster.start(...cluster.nodes);
  const { ca, cert, key } = cluster.tlsFiles('writer');
  const commitlog = async (...args: string[]) => {
    const servers = cluster.running.map((node) => cluster.addressOf(node)).join();
    const flags = ['--servers', servers, '--tls-ca', ca, '--tls-cert', cert, '--tls-key', key, '--deadline', '2min'];
    return (await promisify(execFile)(process.execPath, [installedProgram[0]!, ...args, ...flags])).stdout;
  };
  const tls = { ca: await readFile(ca), cert: await readFile(cert), key: await readFile(key) };
  return { cluster, commitlog, tls, httpOf, kafkaOf };
}

it('keeps each record once and in order when the leader is killed, for every kind of client', async () => {
  const { cluster, commitlog, tls, httpOf, kafkaOf } = await threeNodes();
  await cluster.leader(3);
  await commitlog('cluster', 'status', '--wait');
  const client = await connectSdk(installedSdk, cluster, { deadlineMs: 120_000 });
  onTestFinished(() => client.close());
  await client.logs.create('orders', { contentType: 'application/json' });
  const numbers = Array.from({ length: 1000 }, (_, number) => number);
  const append = (number: number) => client.log('orders').append(Buffer.from(`${number}`));

  const appended = await Promise.all(numbers.slice(0, 300).map(append));
  const { servers } = await cluster.client(cluster.nodes[0]!, logV1.LogDefinition).getServers({ log: 'orders' });
  const inFlight = Promise.all(numbers.slice(300, 600).map(append));
  await cluster.signal(cluster.node(servers.find(({ isLeader }) => isLeader)!.id), 'SIGKILL');
  const afterKill = Promise.all(numbers.slice(600, 999).map(append));
  appended.push(...(await inFlight), ...(await afterKill));
  expect(appended.map(({ offset }) => offset)).toEqual(numbers.slice(0, 999));

  const kafka = kafkajs(cluster.running.map(kafkaOf), { ssl: tls });
  const producer = await connected(kafka.producer({ idempotent: true }));
  await producer.send({ topic: 'orders', messages: [{ value: '999' }] });

  const byGroup = () => commitlog('consume', '--log', 'orders', '--group', 'billing', '--no-follow');
  expect(await byGroup()).toBe(`${numbers.join('\n')}\n`);
  expect(await byGroup()).toBe('');

  const byKafka: number[] = [];
  const consumer = await connected(kafka.consumer({ groupId: 'shipping', maxWaitTimeInMs: 100 }));
  await consumer.subscribe({ topic: 'orders', fromBeginning: true });
  await consumer.run({ eachMessage: async ({ message }) => void byKafka.push(Number(`${message.value}`)) });
  await expect.poll(() => byKafka).toEqual(numbers);

  const token = (await commitlog('token', 'create', '--log', 'orders', '--allow', 'consume')).trim();
  for (const node of cluster.running) {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const options = { ca: tls.ca, headers: { authorization: `Bearer ${token}` } };
      get(`https://${httpOf(node)}/streams/orders?offset=-1`, options, resolve).on('error', reject);
    });
    expect(await json(response)).toEqual(numbers);
  }
});
