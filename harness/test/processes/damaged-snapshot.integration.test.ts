import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { adminV1 } from '@commitlog/api';
import type { LogHandle } from '@commitlog/client';
import { expect, it, onTestFinished } from 'vitest';
import { ProcessCluster } from '../../cluster/process-cluster.js';
import { connectSdk } from '../../cluster/sdk.js';
import { until } from '../../cluster/waiting.js';

async function valuesOf(log: LogHandle): Promise<string[]> {
  const values: string[] = [];
  for await (const { value } of log.read({ from: 'start' })) values.push(Buffer.from(value).toString());
  return values;
}

it('a single node names its damaged snapshot, and serves all logs once that is removed', async () => {
  const cluster = await ProcessCluster.create({ nodes: 1 });
  onTestFinished(() => cluster.stop());
  const node = cluster.node('n1');
  const logged = (): Promise<string> => readFile(cluster.logPath(node), 'utf8');
  await cluster.start(node);
  const before = await connectSdk(cluster, { deadlineMs: 30_000 });
  await before.logs.create('orders', {});
  await before.log('orders').append(Buffer.from('order'));
  for (const value of ['tea', 'milk']) await before.log('default').append(Buffer.from(value));
  await before.close();
  await cluster.client(node, adminV1.AdminServiceDefinition).trimLog({ log: '', beforeOffset: 1n });
  const path = join(cluster.dataDir('n1'), 'logs/default/SNAPSHOT');
  await until('the snapshot is saved', async () => (await readFile(path)).length > 0);
  await cluster.signal(node, 'SIGTERM');

  await writeFile(path, 'damaged');
  await expect(cluster.start(node)).rejects.toThrow('does not serve');
  expect(await logged()).toContain(`this node cannot run: ${path} is damaged`);
  expect(await logged()).toContain('docs/recover.md');

  await rm(path);
  await cluster.start(node);
  const after = await connectSdk(cluster, { deadlineMs: 30_000 });
  onTestFinished(() => after.close());
  for (const log of [after.log('default'), after.log('orders')]) await log.append(Buffer.from('next'));
  expect(await valuesOf(after.log('default'))).toEqual(['milk', 'next']);
  expect(await valuesOf(after.log('orders'))).toEqual(['order', 'next']);
  await expect.poll(logged, { timeout: 10_000 }).toContain('This replica has forgotten the producers');
});
