import { createTestCluster } from '@commitlog/agent';
import { resultSourceOf } from '@commitlog/record';
import { expect, onTestFinished, test } from 'vitest';
import { connect, text } from '../../src/index.js';

test('a result replaces the source header that it has copied from its input', async () => {
  const cluster = await createTestCluster({ nodes: 1 });
  onTestFinished(() => cluster.stop());
  await using client = await connect({ servers: cluster.addresses, insecure: true, codec: text(), deadline: '1min' });
  const log = client.log('default');
  await log.append('', { headers: { by: 'ada' } });
  await using consumer = client.consumer({ group: 'rounds', logs: 'default' });
  void consumer.transform({ to: 'default', codec: text() }, (record) =>
    // oxlint-disable-next-line typescript/no-misused-spread -- programs copy records this way
    record.value.length < 3 ? { ...record, value: `${record.value}+` } : undefined,
  );
  const { headers } = (await Array.fromAsync(log.read({ follow: true, limit: 4 }))).at(-1)!;
  expect(headers.map(({ key }) => key)).toEqual(['by', 'commitlog-source']);
  expect(resultSourceOf(headers)).toMatchObject({ nextOffset: 3 });
});
