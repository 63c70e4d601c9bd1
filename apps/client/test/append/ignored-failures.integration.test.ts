import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { createTestCluster, type TestCluster } from '@commitlog/agent';
import { afterAll, beforeAll, test } from 'vitest';
import { connect } from '../../src/index.js';

let cluster: TestCluster;

beforeAll(async () => {
  cluster = await createTestCluster({ nodes: 1 });
  await using client = await connect({ servers: cluster.addresses, insecure: true });
  await client.logs.create('orders');
  await client.logs.create('sales', { partitions: 2 });
  await client.logs.create('customers', { compact: true });
});
afterAll(() => cluster.stop());

/** Runs statements in a program that closes its client at the end. */
async function run(statements: string): Promise<{ code?: number; stderr: string }> {
  const program = `
    import { connect, json } from 'commitlog';
    const client = await connect({ servers: '${cluster.addresses[0]}', insecure: true, codec: json(), deadline: '1min' });
    const [orders, missing] = [client.log('orders'), client.log('odrers')];
    const tooLarge = 'x'.repeat(9_000_000);
    ${statements};
    await client.close();
  `;
  const cwd = new URL('../../../..', import.meta.url);
  return promisify(execFile)(process.execPath, ['--input-type=module', '--eval', program], {
    cwd,
    timeout: 120_000,
  }).catch((error) => error);
}

test.for([
  ['an append', 'missing.append(1)', 'LOG_NOT_FOUND'],
  ['an invalid append after a valid one', 'orders.append(1); orders.append(1n)', 'INVALID_ARGUMENT'],
  ['a batch', 'missing.appendBatch([{ value: 1 }])', 'LOG_NOT_FOUND'],
  ['a deletion', "missing.delete('ada')", 'LOG_NOT_FOUND'],
  ['an append to partitions', "await client.log('sales').append(1); client.log('sales').append(tooLarge)", 'TOO_LARGE'],
  ['a batch for partitions', "(await client.partitioned('sales')).appendBatch([{ value: tooLarge }])", 'TOO_LARGE'],
  ['a transaction', "client.transaction([{ log: 'odrers', records: [{ value: 1 }] }])", 'LOG_NOT_FOUND'],
  ['a change of a table', "(await client.table('customers')).set('ada', tooLarge)", 'TOO_LARGE'],
  ["a producer's append", 'missing.producer().append(1)', 'LOG_NOT_FOUND'],
  ["a producer's write", 'missing.producer().write(1); await client.close(); process.exit(0)', 'there is no log'],
  ["a producer's close", 'const producer = missing.producer(); producer.write(1); producer.close()', 'LOG_NOT_FOUND'],
  [
    'each append to a failed producer',
    'const producer = missing.producer(); for (;;) { producer.append(1); await new Promise(setImmediate); }',
    'PRODUCER_FAILED',
  ],
  [
    'an append to a producer whose first failure it has caught',
    'const producer = orders.producer(); await producer.append(1n).catch(() => {}); producer.append(2)',
    'has stopped before all its records were acknowledged',
  ],
  ['the end of a worker', "client.consumer({ group: 'a', logs: 'orders' }).run()", 'INVALID_ARGUMENT'],
])('a program fails if it ignores the failure of %s', async ([, statements, text], { expect }) => {
  expect(await run(statements!)).toMatchObject({ code: 1, stderr: expect.stringContaining(text!) });
});

test('a program that awaits `ready` after each append can catch a failure from between them', async ({ expect }) => {
  const statements = `
    const producer = missing.producer();
    try {
      for (;;) {
        producer.append(1);
        await producer.ready;
        await new Promise((resolve) => process.once('warning', resolve));
      }
    } catch ({ code }) {
      console.log(code);
    }`;
  expect(await run(statements)).toEqual({ stdout: 'LOG_NOT_FOUND\n', stderr: expect.any(String) });
});

test.for([
  ['one after another', 'for (const one of [1, 2, 3].map((n) => missing.append(n))) await one.catch(() => {})'],
  [
    'in an order other than that of the failures',
    'for (const one of [orders.append(1), orders.append(1n), missing.append(1)]) try { await one; } catch {}',
  ],
  ['all together', 'await Promise.all([orders.append(1), missing.append(1), orders.append(1n)]).catch(() => {})'],
  ["of a producer's append", 'await missing.producer().append(1).catch(() => {})'],
  [
    'when it closes its producer',
    'const producer = missing.producer(); producer.write(1); producer.append(2); await producer.close().catch(() => {})',
  ],
])('a program is not disturbed if it catches failures %s', async ([, statements], { expect }) => {
  expect(await run(statements!)).toEqual({ stdout: '', stderr: '' });
});
