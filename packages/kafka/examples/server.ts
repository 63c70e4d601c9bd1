import { createServer } from 'node:net';
import { fromKafkaBatch, type Handlers, KafkaError, serveStream } from '@commitlog/kafka';
import { records } from '@commitlog/record';

const [host, port] = ['127.0.0.1', Number(process.argv[2] ?? 9092)];

const handlers: Handlers = {
  // Every topic exists, with one partition on this server.
  Metadata: ({ topics }) => ({
    brokers: [{ nodeId: 1, host, port }],
    topics: topics?.map(({ name }) => ({ name, partitions: [{ leaderId: 1 }] })),
  }),
  Produce: ({ topicData }, { quota }) => ({
    responses: topicData.map(({ name, partitionData }) => ({
      name,
      partitionResponses: partitionData.map(({ index, records: bytes }) => {
        try {
          const batch = fromKafkaBatch(bytes, { quota });
          for (const { value } of records(batch)) console.log([name, value.toString()]);
          return { index, baseOffset: 0 };
        } catch (error) {
          if (error instanceof KafkaError) return { index, ...error.fields };
          throw error;
        }
      }),
    })),
  }),
  // librdkafka uses the current record format only if the server also lists Fetch.
  Fetch: () => ({}),
};

createServer({ allowHalfOpen: true }, (socket) => serveStream(socket, {}, { handlers })).listen(port, host);
