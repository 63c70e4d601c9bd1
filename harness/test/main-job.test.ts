/** The main job from end to end, with the program and the SDK that users install. */

import { readFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { get } from 'node:https';
import { json } from 'node:stream/consumers';
import { logV1 } from '@commitlog/api';
import { expect, it, onTestFinished } from 'vitest';
import { connected } from '../../apps/agent/test/kafka/clients.js';
import { runCommand } from '../cluster/command-line.js';
import { kafkajsOf, patientKafkajs } from '../cluster/kafka-access.js';
import { ProcessCluster } from '../cluster/process-cluster.js';
import { connectSdk } from '../cluster/sdk.js';

it('keeps each record once and in order when the leader is killed, for every kind of client', async () => {
  const cluster = await ProcessCluster.launch({ hasHttp: true, hasKafka: true, hasTokens: true });
  onTestFinished(() => cluster.stop());
  const commitlog = (...args: string[]) => runCommand(cluster, args);
  await commitlog('cluster', 'status', '--wait');
  const client = await connectSdk(cluster, { deadlineMs: 120_000 });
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

  const brokers = cluster.running.map(({ host, kafkaPort }) => `${host}:${kafkaPort}`);
  const kafka = await kafkajsOf(cluster, { ...patientKafkajs, brokers });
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
  const ca = await readFile(cluster.tlsFiles('writer').ca);
  for (const node of cluster.running) {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const options = { ca, headers: { authorization: `Bearer ${token}` } };
      get(`https://${node.host}:${node.httpPort}/streams/orders?offset=-1`, options, resolve).on('error', reject);
    });
    expect(await json(response)).toEqual(numbers);
  }
});
