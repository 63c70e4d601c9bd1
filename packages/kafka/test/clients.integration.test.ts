import { producerIdOf } from '@commitlog/record';
import { Consumer, Producer } from '@platformatic/kafka';
import { CompressionTypes, Kafka, type KafkaMessage, logLevel } from 'kafkajs';
import { beforeEach, expect, it } from 'vitest';
import { startMemoryServer } from './memory-server.js';
import { plainText } from './vectors/plain-text.js';

const topic = 'orders';
const value = plainText();
let server: Awaited<ReturnType<typeof startMemoryServer>>;

beforeEach(async () => {
  server = await startMemoryServer();
  return server.stop;
});

function kafkajs(password: string): Kafka {
  return new Kafka({
    brokers: [server.address],
    sasl: { mechanism: 'plain', username: 'me', password },
    logLevel: logLevel.NOTHING,
  });
}

it('kafkajs produces, and consumes in a group', async () => {
  const messages = [
    { key: null, value, timestamp: '1767225600000', headers: { twice: [Buffer.from('1'), Buffer.from('2')] } },
    { key: Buffer.from('gone'), value: null, timestamp: '5' },
  ];
  const producer = kafkajs('secret').producer({ idempotent: true });
  await producer.connect();
  for (const compression of [CompressionTypes.None, CompressionTypes.GZIP])
    await producer.send({ topic, messages, compression });
  await producer.disconnect();
  expect(server.log.map((batch) => producerIdOf(batch))).toEqual([2 ** 52 + 1, 2 ** 52 + 1]);

  const consumer = kafkajs('secret').consumer({ groupId: 'g' });
  await consumer.subscribe({ topic, fromBeginning: true });
  const received = await new Promise<KafkaMessage[]>((resolve, reject) => {
    consumer.run({ eachBatch: async ({ batch }) => resolve(batch.messages) }).catch(reject);
  });
  await consumer.disconnect();
  expect(received).toMatchObject([...messages, ...messages].map((message, i) => ({ ...message, offset: `${i}` })));
});

it('kafkajs shows why its authentication failed', async () => {
  await expect(kafkajs('guess').admin().connect()).rejects.toThrow('wrong username or password');
});

it('@platformatic/kafka produces with each compression, and consumes in a group', async () => {
  const options = {
    clientId: 'test',
    bootstrapBrokers: [server.address],
    sasl: { mechanism: 'PLAIN' as const, username: 'me', password: 'secret' },
  };
  const compressions = ['none', 'gzip', 'snappy', 'lz4'] as const;
  const producer = new Producer(options);
  for (const compression of compressions)
    await producer.send({ compression, messages: [{ topic, key: Buffer.from(compression), value }] });
  await producer.close();

  const consumer = new Consumer({ ...options, groupId: 'g' });
  const received: unknown[] = [];
  for await (const message of await consumer.consume({ topics: [topic], mode: 'earliest' })) {
    if (received.push([message.key.toString(), message.value]) === compressions.length) break;
  }
  await new Promise((resolve) => consumer.close(true, resolve));
  expect(received).toEqual(compressions.map((key) => [key, value]));
});
