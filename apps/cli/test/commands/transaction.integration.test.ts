import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import { lastLine, scratch, typed } from '../command-line.js';
import { openTransaction } from '../open-transaction.js';
import { startedAt, valuesOf } from '../restored-node.js';

const patiently = { timeout: 20_000 };

it('an operator lists transactions, aborts one, and finds them in the metrics and the console', async () => {
  const node = await startedAt((await scratch()).dir, { bootstrap: true, 'http.addr': '127.0.0.1:0' });
  const { agent, client, environment } = node;
  const run = (...args: string[]) => typed(['transaction', ...args], { environment });
  expect((await run('list')).out).toBe('there are no unfinished transactions that you may see\n');
  expect((await run('list', '--log', 'ordres')).out).toContain('transactions in "ordres" that');
  await client.logs.create('orders', { partitions: 2 });
  await client.log('orders/1').append('before');
  const reversing = 'shop\u202e1';
  await openTransaction([agent], reversing, ['orders/1', 'default']);
  const other = await openTransaction([agent], 'other', ['default']);
  await client.log('orders/1').append('after');

  expect((await run('list', '--log', 'orders')).out).toMatch(
    /^ +id +subject +state +age +deadline +logs\n +shop\\u\{202e\}1 +shop +open +[\d.]+ m?s +\d{4}-\S+Z +default, orders\/1\n$/,
  );
  expect(await (await fetch(`${agent.httpUrl}/console/transactions`)).json()).toMatchObject({
    transactions: [{ id: 'other', state: 'open', logs: ['default'], isAdmin: true }, { id: reversing }],
  });
  expect((await run('abort', reversing)).out).toBe('aborted the transaction of "shop\\u{202e}1"\n');
  expect(await valuesOf(node, 'orders/1')).toEqual(['before', 'after']);
  await other.coordinator.end(other.producer, 'commit');
  expect(await run('abort', 'other')).toMatchObject({ status: 2, err: expect.stringContaining('is committed') });
  expect(lastLine((await run('list', '--all', '--json')).out)).toEqual({
    transactions: [
      { id: 'other', subject: 'shop', state: 'committed', logs: [] },
      { id: reversing, subject: 'shop', state: 'aborted', logs: [] },
    ],
  });

  await openTransaction([agent], 'third', ['default']);
  const aborted = await fetch(`${agent.httpUrl}/console/abort-transaction?transaction=third`, { method: 'POST' });
  expect(await aborted.json()).toEqual({ isPending: false });
  const metrics = await (await fetch(`http://${agent.adminAddress}/metrics`)).text();
  expect(metrics).toContain('commitlog_transactions_total{outcome="aborted"} 2\n');
  expect(metrics).toContain('commitlog_oldest_transaction_age_seconds 0\n');
  const overdue = { kind: 'transaction-overdue', message: 'The transaction is overdue.' };
  vi.spyOn(agent.node.groups.transactionHealth, 'alarms').mockReturnValue([overdue]);
  const status = await typed(['cluster', 'status'], { environment });
  expect(status).toMatchObject({ status: 1, out: expect.stringContaining(overdue.message) });
});

it('a restore from a node keeps only committed transactions, with their cursors', async () => {
  const { dir } = await scratch();
  const old = await startedAt(join(dir, 'old'), { bootstrap: true, 'small-log.max-bytes': '64 KiB' });
  const { logs, system } = old.agent.node;
  const entryOf = async (name: string) => (await logs.catalog.find(name, { isCurrent: true }))!.log;
  for (const name of ['small', 'large', 'input']) await old.client.logs.create(name);
  for (const name of ['small', 'input', 'input', 'input']) await old.client.log(name).append('x');
  for (let at = 0; at < 3; at += 1) await old.client.log('large').append('x'.repeat(30_000));
  await expect.poll(async () => (await entryOf('large')).carrier, patiently).toBeUndefined();
  await old.client.log('large').append('x');
  const names = ['default', 'small', 'large'];
  for (const [id, offset] of Object.entries({ committed: 1, aborted: 3, open: 3, decided: 2 })) {
    const { coordinator, producer } = await openTransaction([old.agent], id, names);
    const commits = [{ log: (await entryOf('input')).id, offset, metadata: '' }];
    const group = id === 'decided' ? 'billing' : 'audit';
    await coordinator.addGroup(producer, group);
    await coordinator.addOffsets(producer, { group, member: { memberId: '', generation: -1 }, commits });
    if (id === 'aborted' || id === 'committed') await coordinator.end(producer, id === 'aborted' ? 'abort' : 'commit');
  }
  for (const name of names) await old.client.log(name).append('plain');
  // As if the coordinator had stopped right after its decision, before the cursors and markers.
  const key = 'transactions/decided';
  const stored = JSON.parse(Buffer.from((await system.store.get(key))!.value).toString());
  const decided = { ...stored, outcome: 'commit', unfinished: { ...stored.unfinished, outcome: 'commit' } };
  await system.store.transact({ do: [{ kind: 'put', key, value: Buffer.from(JSON.stringify(decided)) }] });
  expect((await entryOf('small')).carrier).toBeDefined();
  await old.stop();

  expect(await typed(['restore', 'old', 'new', '--node-id', 'n1'], { cwd: dir })).toMatchObject({ status: 0, err: '' });
  const restored = await startedAt(join(dir, 'new'));
  for (const name of names) {
    await restored.client.log(name).append('next');
    const values = (await valuesOf(restored, name)).filter((value) => !value.startsWith('x'));
    expect({ name, values }).toEqual({ name, values: ['committed', 'decided', 'plain', 'next'] });
  }
  for (const [group, cursor] of Object.entries({ audit: 1, billing: 2 })) {
    expect((await restored.client.groups.describe(group)).logs).toMatchObject([{ log: 'input', cursor }]);
  }
  const { out } = await typed(['transaction', 'list', '--all', '--json'], { environment: restored.environment });
  expect(lastLine(out)).toEqual({ transactions: [] });
});
