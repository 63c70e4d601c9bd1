/** The default producer of kafkajs. It has no buffer, so each call is awaited. */

import { readFileSync } from 'node:fs';
import kafkajs from 'kafkajs';
import type { LibrdkafkaSettings } from '../../cluster/kafka-access.js';
import { recordValue, settings, shape, topics } from './node-producer.js';

const recordsPerCall = 3000;

const given = settings as LibrdkafkaSettings;
const file = (name: 'ca' | 'certificate' | 'key'): string => readFileSync(given[`ssl.${name}.location`], 'utf8');
let refused = 0;
const producer = new kafkajs.Kafka({
  brokers: given['bootstrap.servers'].split(','),
  ssl: { ca: file('ca'), cert: file('certificate'), key: file('key') },
  // It logs each error, also one that it retries.
  logLevel: kafkajs.logLevel.ERROR,
  logCreator: () => (entry) => {
    refused += 1;
    console.error(JSON.stringify(entry.log));
  },
}).producer();

await producer.connect();
for await (const topic of topics()) {
  for (let first = 0; first < shape.records; first += recordsPerCall) {
    const numbers = Array.from({ length: Math.min(recordsPerCall, shape.records - first) }, (_, at) => first + at);
    const messages = numbers.map((number) => ({ partition: number % shape.partitions, value: recordValue(number) }));
    await producer.send({ topic, messages }).catch((error: unknown) => {
      refused += 1;
      console.error(error);
      for (const number of numbers) console.log(`failed ${topic} ${number}`);
    });
  }
  console.log(`full ${topic}`);
}
console.log(`refused ${refused}`);
await producer.disconnect();
