/** The SDK's producers with default settings, one for each partition. */
import { loadSdk, type sdkSettingsOf } from '../../cluster/sdk.js';
import { recordValue, settings, shape, topics } from './node-producer.js';

const client = await (await loadSdk()).connect(settings as ReturnType<typeof sdkSettingsOf>);
let refused = 0;
for await (const topic of topics()) {
  await Promise.all(Array.from({ length: shape.partitions }, (_, partition) => fill(topic, partition)));
  console.log(`full ${topic}`);
}
console.log(`refused ${refused}`);
await client.close();

async function fill(topic: string, partition: number): Promise<void> {
  const producer = client.log(`${topic}/${partition}`).producer();
  const outcomes: Promise<unknown>[] = [];
  for (let number = partition; number < shape.records; number += shape.partitions) {
    // A producer stops at its first failure. Then each further append fails, and is counted.
    await producer.ready.catch(() => {});
    const failed = (): void => {
      refused += 1;
      console.log(`failed ${topic} ${number}`);
    };
    outcomes.push(producer.append(recordValue(number)).catch(failed));
  }
  await Promise.all(outcomes);
  await producer.close().catch((error: unknown) => console.error(`${topic}/${partition}:`, error));
}
