import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createTestCluster } from '@commitlog/agent';
import { Kafka, logLevel } from 'kafkajs';
import { type ExpectStatic, it } from 'vitest';
import { apply, openDatabase, type Payment, rebuild } from '../../examples/projection.js';
import { connect, json } from '../../src/index.js';
import { startExample } from './example-process.js';

/** A cluster with the log `payments`, and a database. */
async function openBank(expect: ExpectStatic) {
  const resources = new AsyncDisposableStack();
  const cluster = resources.use(await createTestCluster({ nodes: 1, kafka: true }));
  const client = resources.use(await connect({ servers: cluster.addresses, insecure: true, codec: json<Payment>() }));
  await client.logs.create('payments');
  const { id: logId } = await client.logs.describe('payments');
  const file = join(resources.use(await mkdtempDisposable(join(tmpdir(), 'projection-'))).path, 'balances.db');
  const db = resources.use(openDatabase(file));
  const balances = () =>
    Object.fromEntries(db.prepare('SELECT * FROM balances').all().map(Object.values)) as Record<string, number>;
  const status = async () => (await client.groups.describe('balances')).logs[0];
  return {
    cluster,
    client,
    db,
    balances,
    status,
    pay: (cents: number, account = 'ada') => client.log('payments').append({ account, cents }),
    start: (command: 'run' | 'rebuild', preload?: string) =>
      resources.use(startExample('projection.ts', [command, cluster.addresses[0]!, file], preload)),
    /** Calls the handler as a worker would, but at a moment that the test chooses. */
    deliver: async (offset: number) =>
      apply(client, db, await client.log('payments').get(offset), { log: 'payments', logId }),
    /** Waits until the group has processed all records, including repeated ones. */
    async expectBalances(expected: Record<string, number>) {
      await expect.poll(status).toMatchObject({ lag: 0 });
      expect(balances()).toEqual(expected);
    },
    [Symbol.asyncDispose]: () => resources.disposeAsync(),
  };
}

/** Kills the process at the first statement that contains this text, before or after it runs. */
const crash = (when: 'before' | 'after', statement: string): string => `
  import { DatabaseSync } from 'node:sqlite';
  const { exec } = DatabaseSync.prototype;
  DatabaseSync.prototype.exec = function (sql) {
    if (!sql.includes('${statement}')) return exec.call(this, sql);
    if (${when === 'after'}) exec.call(this, sql);
    process.kill(process.pid, 'SIGKILL');
  };`;

it.concurrent('ignores records that are delivered again', async ({ expect }) => {
  await using bank = await openBank(expect);
  for (const cents of [1, 10]) await bank.pay(cents);
  for (const offset of [0, 0, 1, 0, 1]) await bank.deliver(offset);
  expect(bank.balances()).toEqual({ ada: 11 });
});

it.concurrent.for([
  ['before', {}],
  ['after', { ada: 1 }],
] as const)('applies a record once if a worker crashes %s its commit', async ([when, stored], { expect }) => {
  await using bank = await openBank(expect);
  for (const cents of [1, 10]) await bank.pay(cents);
  expect(await bank.start('run', crash(when, 'COMMIT')).exited).toBe('SIGKILL');
  expect(bank.balances()).toEqual(stored);
  expect(await bank.status()).toMatchObject({ cursor: 0 });

  bank.start('run');
  await bank.expectBalances({ ada: 11 });
});

it.concurrent('applies a record once if two handlers overlap after a gap', async ({ expect }) => {
  await using bank = await openBank(expect);
  const kafka = new Kafka({
    brokers: bank.cluster.kafkaBrokers,
    logLevel: logLevel.NOTHING,
    connectionTimeout: 30_000,
  });
  const producer = kafka.producer({ transactionalId: 'teller' });
  await producer.connect();
  const transaction = await producer.transaction();
  await transaction.send({ topic: 'payments', messages: [{ value: '{"account":"ada","cents":100}' }] });
  await transaction.abort();
  await producer.disconnect();
  const { offset } = await bank.pay(1);
  expect(offset).toBeGreaterThan(0);
  const later = await bank.pay(10);
  await expect(bank.deliver(later.offset)).rejects.toThrow(`the database lacks offset ${offset}`);

  // Both read the position, and then wait for the log's answer about the gap.
  const failures = (await Promise.allSettled([bank.deliver(offset), bank.deliver(offset)])).flatMap((result) =>
    result.status === 'rejected' ? [String(result.reason)] : [],
  );
  expect(failures).toEqual(['Error: another process has changed the position']);
  expect(bank.balances()).toEqual({ ada: 1 });
});

it.concurrent('waits while the database fails, and skips no record', async ({ expect }) => {
  await using bank = await openBank(expect);
  await bank.pay(1);
  bank.start('run');
  await bank.expectBalances({ ada: 1 });

  // This fails the second statement of the transaction, after the position has changed.
  bank.db.exec('ALTER TABLE balances RENAME TO away');
  for (const cents of [10, 100]) await bank.pay(cents);
  await expect.poll(async () => (await bank.status())?.lastFailure?.attempts).toBeGreaterThanOrEqual(5);
  bank.db.exec('ALTER TABLE away RENAME TO balances');
  await bank.expectBalances({ ada: 111 });
});

it.concurrent('rebuilds the balances while two workers run and payments arrive', async ({ expect }) => {
  await using bank = await openBank(expect);
  await bank.pay(1);
  const workers = [bank.start('run'), bank.start('run')];
  await expect.poll(async () => (await bank.client.groups.describe('balances')).members.length).toBe(2);
  await bank.expectBalances({ ada: 1 });
  bank.db.exec("UPDATE balances SET cents = 999; INSERT INTO balances VALUES ('stray', 1)");

  const { child, exited } = bank.start('rebuild');
  let bob = 0;
  for (; child.exitCode === null; bob += 1) await bank.pay(1, 'bob');
  expect(await exited).toBe(0);
  await bank.expectBalances({ ada: 1, bob });

  for (const worker of workers) worker.child.kill('SIGTERM');
  for (const worker of workers) expect(await worker.exited).toBe(0);
});

it.concurrent('refuses the record of a handler that has stalled during a rebuild', async ({ expect }) => {
  await using bank = await openBank(expect);
  for (const cents of [1, 10]) await bank.pay(cents);
  const worker = bank.start('run');
  await bank.expectBalances({ ada: 11 });
  worker.child.kill('SIGTERM');
  await worker.exited;

  await rebuild(bank.client.groups, bank.db);
  await expect(bank.deliver(1)).rejects.toThrow('the database lacks offset 0 of payments');
  bank.start('run');
  await bank.expectBalances({ ada: 11 });
});

it.concurrent.for([
  ['before', 'resume'],
  ['after', 'resume'],
  ['after', 'rebuild'],
] as const)('survives a rebuild that crashes %s its commit, followed by a %s', async ([when, next], { expect }) => {
  await using bank = await openBank(expect);
  await bank.pay(1);
  bank.start('run');
  await bank.expectBalances({ ada: 1 });

  expect(await bank.start('rebuild', crash(when, 'COMMIT')).exited).toBe('SIGKILL');
  expect(bank.balances()).toEqual(when === 'before' ? { ada: 1 } : {});
  await bank.pay(10);
  await (next === 'resume' ? bank.client.groups.resume('balances') : rebuild(bank.client.groups, bank.db));
  await bank.expectBalances({ ada: 11 });
});

it.concurrent('refuses to pass records that the log has removed', async ({ expect }) => {
  await using bank = await openBank(expect);
  for (const cents of [1, 10]) await bank.pay(cents);
  await bank.client.logs.trim('payments', { before: 1 });
  await expect(bank.deliver(1)).rejects.toMatchObject({ code: 'OFFSET_OUT_OF_RANGE' });
});

it.concurrent('refuses to rebuild from a log that has lost its first records', async ({ expect }) => {
  await using bank = await openBank(expect);
  for (const cents of [1, 10]) await bank.pay(cents);
  bank.start('run');
  await bank.expectBalances({ ada: 11 });
  await bank.client.logs.trim('payments', { before: 1 });

  await expect(rebuild(bank.client.groups, bank.db)).rejects.toThrow('payments no longer has its first records');
  await bank.pay(100);
  await bank.expectBalances({ ada: 111 });
});
