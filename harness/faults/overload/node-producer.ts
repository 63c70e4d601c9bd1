/** What the producers for Node.js share. `producer-process.ts` describes their input and output. */
import { createInterface } from 'node:readline';
import type { TopicShape } from './topic.js';

const [settingsText = '', partitions, records, valueBytes] = process.argv.slice(2);

export const settings: unknown = JSON.parse(settingsText);
export const shape: TopicShape = {
  partitions: Number(partitions),
  records: Number(records),
  valueBytes: Number(valueBytes),
};

export async function* topics(): AsyncGenerator<string> {
  console.log('next');
  for await (const topic of createInterface({ input: process.stdin })) {
    yield topic;
    console.log('next');
  }
}

export function recordValue(number: number): Buffer {
  const value = Buffer.allocUnsafe(shape.valueBytes).fill('.');
  value.write(String(number));
  return value;
}
