import {
  type BaseOptions,
  type CompressionAlgorithmValue,
  Consumer,
  compatibilityPartitioner,
  type Message,
  Producer,
} from '@platformatic/kafka';
import { type Connection, print, printAcks, printAssignment, runCommand } from './node-client.js';

function optionsOf({ brokers, tls, login }: Connection): BaseOptions {
  return {
    clientId: 'platformatic',
    bootstrapBrokers: brokers,
    tls,
    ...(login && { sasl: { mechanism: 'PLAIN', ...login } }),
  };
}

await runCommand({
  name: '@platformatic/kafka',
  async produce(connection, topic, batches) {
    const producer = new Producer({
      ...optionsOf(connection),
      idempotent: true,
      partitioner: compatibilityPartitioner,
    });
    for (const batch of batches) {
      const [key, headers] = [Buffer.from(batch.key), new Map([[Buffer.from('codec'), Buffer.from(batch.codec)]])];
      const { offsets } = await producer.send({
        compression: batch.codec as CompressionAlgorithmValue,
        messages: batch.values.map((value) => ({ topic, key, headers, ...(value && { value: Buffer.from(value) }) })),
      });
      printAcks(batch, offsets![0]!.partition, Number(offsets![0]!.offset));
    }
    await producer.close();
  },
  async consume(connection, topic, groupId) {
    const consumer = new Consumer({ ...optionsOf(connection), groupId, heartbeatInterval: 500, maxWaitTime: 500 });
    consumer.on('consumer:group:join', ({ assignments }) => printAssignment(assignments?.[0]?.partitions ?? []));
    const stream = await consumer.consume({ topics: [topic], mode: 'committed', fallbackMode: 'earliest' });
    stream.on('data', ({ partition, offset, key, value, headers }: Message) => {
      print('record', partition, offset, key, value, [...headers].map(([name, text]) => `${name}=${text}`).join(','));
    });
    return async () => {
      await stream.close();
      await consumer.close();
    };
  },
});
