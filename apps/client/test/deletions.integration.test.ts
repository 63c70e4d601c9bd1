import { createTestCluster, type TestCluster } from '@commitlog/agent';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { type Commitlog, connect, json } from '../src/index.js';

let cluster: TestCluster;
let client: Commitlog<unknown>;
const open = () => connect({ servers: cluster.addresses, insecure: true, codec: json(), deadlineMs: 120_000 });

beforeAll(async () => {
  cluster = await createTestCluster({ nodes: 3 });
  client = await open();
});
afterAll(async () => {
  await client.close();
  await cluster.stop();
});

/** A log in whose partition `other` another partitioner has written the key `ada`. */
async function withStrayKey(name: string) {
  const log = await client.partitioned(name, 3, { compact: true, replicas: 1 });
  const home = log.partitionOf('ada');
  const [other, third] = log.partitions.filter((each) => each !== home);
  await other!.append('old', { key: 'ada' });
  await log.append('new', { key: 'ada' });
  const valuesIn = async (partition: Commitlog<unknown>): Promise<string> => {
    const values: unknown[] = [];
    for await (const { key, value, isTombstone } of partition.read({ consistency: 'linearizable' })) {
      if (`${key}` === 'ada') values.push(isTombstone ? 'deleted' : value);
    }
    return values.join(' ');
  };
  return { log, other: other!, third: third!, values: () => Promise.all([home, other!, third!].map(valuesIn)) };
}

test('a deletion reaches exactly the partitions that have its key, and keeps its order', async () => {
  const { log, other, third, values } = await withStrayKey('spread');
  // More than one call searches.
  for (const partition of [other, third]) await partition.append('x'.repeat(3_000_000), { key: 'filler' });
  await Promise.all([log.delete('ada'), log.append('newer', { key: 'ada' })]);
  expect(await values()).toEqual(['new deleted newer', 'old deleted', '']);
  await third.append('late', { key: 'ada' });
  await log.delete('ada');
  expect(await values()).toEqual(['new deleted newer deleted', 'old deleted', 'late deleted']);
});

test('a refused deletion changes no partition, and closing the client completes one', async () => {
  const { log, values } = await withStrayKey('closed');
  await expect(log.delete('ada', { expectedOffset: 0 })).rejects.toMatchObject({ code: 'OFFSET_MISMATCH' });
  expect(await values()).toEqual(['new', 'old', '']);
  const leaving = await open();
  void (await leaving.partitioned('closed')).delete('ada');
  await leaving.close();
  expect(await values()).toEqual(['new deleted', 'old deleted', '']);
});

test('a deletion fails, and names the partition that it cannot search', async () => {
  const { log, other } = await withStrayKey('incomplete');
  await client.logs.delete(other.name);
  await expect(log.delete('ada')).rejects.toMatchObject({
    outcome: 'unknown',
    partition: log.partitions.indexOf(other),
  });
});
