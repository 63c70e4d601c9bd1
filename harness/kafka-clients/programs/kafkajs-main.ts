import kafkajs from 'kafkajs';
import { type Connection, print, printAcks, printAssignment, runCommand } from './node-client.js';

const { CompressionTypes, Kafka, logLevel, Partitioners } = kafkajs;

function connect({ brokers, tls, login }: Connection): kafkajs.Kafka {
  return new Kafka({
    brokers,
    ssl: tls,
    ...(login && { sasl: { mechanism: 'plain', ...login } }),
    logLevel: logLevel.WARN,
    logCreator: () => (entry) => console.error(JSON.stringify(entry.log)),
  });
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
