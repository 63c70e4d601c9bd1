import { createTestCluster } from '@commitlog/agent';
import { Kafka, type KafkaMessage, logLevel } from 'kafkajs';
import { expect, it, onTestFinished } from 'vitest';
import { connect, json } from '../src/index.js';

it('shares records with a Kafka client: key, headers, time and null values', async () => {
  const cluster = await createTestCluster({ nodes: 1, kafka: true });
  const client = await connect({ servers: cluster.addresses, insecure: true, deadline: '1min' });
  const log = client.log('default');
  const kafka = new Kafka({ brokers: cluster.kafkaBrokers, logLevel: logLevel.NOTHING, connectionTimeout: 30_000 });
  const [producer, consumer] = [
    kafka.producer({ idempotent: true }),
    kafka.consumer({ groupId: 'g', maxWaitTimeInMs: 100 }),
  ];
  onTestFinished(async () => {
    await Promise.all([producer.disconnect(), consumer.disconnect(), client.close()]);
    await cluster.stop();
  });
  await producer.connect();
  const messages = [
    { key: 'a', value: 'from Kafka', timestamp: '1000', headers: { by: 'kafkajs' } },
    { key: 'a', value: null, timestamp: '2000' },
  ];
  await producer.send({ topic: 'default', messages });
  await log.append(Buffer.from('from the SDK'), { key: 'b', producerTimeMs: 3000, headers: { by: 'sdk' } });
  await log.append(Buffer.alloc(0), { key: 'b', producerTimeMs: 4000, headers: { 'commitlog-null': '' } });

  const read = [];
  for await (const { key, value, producerTimeMs: time, headers } of log.read({ from: 'start', limit: 2 })) {
    read.push([`${key}`, `${value}`, time, headers.map((header) => `${header.key}=${header.value ?? ''}`)]);
  }
  expect(read).toEqual([
    ['a', 'from Kafka', 1000, ['by=kafkajs']],
    ['a', '', 2000, ['commitlog-null=']],
  ]);

  const deleted = await log.withCodec(json()).get(1);
  expect([deleted.value, deleted.isTombstone, (await log.get(0)).isTombstone]).toEqual([null, true, false]);

  await consumer.subscribe({ topic: 'default', fromBeginning: true });
  const received: KafkaMessage[] = [];
  await consumer.run({ eachMessage: async ({ message }) => void received.push(message) });
  await expect.poll(() => received.length, { timeout: 60_000 }).toBe(4);
  expect(received.slice(2)).toMatchObject([
    {
      key: Buffer.from('b'),
      value: Buffer.from('from the SDK'),
      timestamp: '3000',
      headers: { by: Buffer.from('sdk') },
    },
    { key: Buffer.from('b'), value: null, timestamp: '4000', headers: {} },
  ]);
});
