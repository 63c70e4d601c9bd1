import kafkajs from 'kafkajs';
import { type Connection, print, printAcks, printAssignment, runCommand } from './node-client.js';

const { CompressionTypes, Kafka, logLevel, Partitioners } = kafkajs;

function connect({ brokers, tls, login, tokenUrl }: Connection): kafkajs.Kafka {
  return new Kafka({
    brokers,
    ssl: tls,
    ...(login && { sasl: { mechanism: 'plain', ...login } }),
    ...(tokenUrl && { sasl: { mechanism: 'oauthbearer', oauthBearerProvider: () => fetchToken(tokenUrl) } }),
    logLevel: logLevel.WARN,
    logCreator: () => (entry) => console.error(JSON.stringify(entry.log)),
  });
}

async function fetchToken(url: string): Promise<{ value: string }> {
  const response = await fetch(url, { method: 'POST', body: new URLSearchParams('grant_type=client_credentials') });
  return { value: ((await response.json()) as { access_token: string }).access_token };
}

await runCommand({
  name: 'kafkajs',
  async produce(connection, topic, batches) {
    const createPartitioner = Partitioners.DefaultPartitioner;
    const producer = connect(connection).producer({ idempotent: true, createPartitioner });
    await producer.connect();
    for (const batch of batches) {
      const { codec, key, values } = batch;
      const [ack] = await producer.send({
        topic,
        compression: codec === 'gzip' ? CompressionTypes.GZIP : CompressionTypes.None,
        messages: values.map((value) => ({ key, value, headers: { codec } })),
      });
      printAcks(batch, ack!.partition, Number(ack!.baseOffset));
    }
    await producer.disconnect();
  },
  async count(connection, topic, values) {
    const producer = connect(connection).producer({ createPartitioner: Partitioners.DefaultPartitioner });
    await producer.connect();
    for await (const value of values) {
      const [ack] = await producer.send({ topic, messages: [{ value }] });
      print('ack', ack!.partition, ack!.baseOffset);
    }
    await producer.disconnect();
  },
  async consume(connection, topic, groupId) {
    const consumer = connect(connection).consumer({ groupId, heartbeatInterval: 500, maxWaitTimeInMs: 500 });
    consumer.on(consumer.events.GROUP_JOIN, ({ payload }) => printAssignment(payload.memberAssignment[topic] ?? []));
    await consumer.subscribe({ topic, fromBeginning: true });
    await consumer.run({
      async eachMessage({ partition, message: { offset, key, value, headers = {} } }) {
        const pairs = Object.entries(headers).map(([name, text]) => `${name}=${text}`);
        print('record', partition, offset, key, value, pairs.join(','));
      },
    });
    return () => consumer.disconnect();
  },
});
