import assert from 'node:assert/strict';
import { join } from 'node:path';
import { createTestCluster, type TestCluster } from '@commitlog/agent';
import { type Commitlog, connect, type LogHandle, text } from '@commitlog/client';
import { resize } from '../helm/commitlog/files/resize.mjs';
import { repository } from './isolated.js';

const nodes = ['n1', 'n2', 'n3', 'n4', 'n5'];

/**
 * Runs the logic of the chart's job with five nodes. It must refuse to remove an only copy, and
 * then reduce the cluster to one node, which has all records although the others stop at once.
 */
export async function checkScale(): Promise<{ readonly nodes: number; readonly logs: number }> {
  await using cluster = await createTestCluster({ nodes: nodes.length });
  await using client = await open(cluster);
  const replicasByLog = { single: 1, triple: 3, everywhere: 5, deleted: 3 } as const;
  for (const [name, replicas] of Object.entries(replicasByLog)) {
    await client.logs.create(name, { replicas });
    await using writer = await open(cluster);
    const log = writer.log(name);
    await log.append('before');
  }
  await client.logs.delete('deleted');

  const holder = (await client.logs.describe('single')).servers[0]!;
  // The leader leaves, too.
  const leader = (await cluster.leader()).node.identity.nodeId;
  const last = nodes.find((node) => node !== holder && node !== leader)!;
  const leaving = nodes.filter((node) => node !== last);
  const { address, node: survivor } = cluster.agents.get(last)!;
  const lines: string[] = [];
  const shrink = (): Promise<void> =>
    resize(
      { staying: [last], leaving, voters: 1 },
      {
        program: [process.execPath, join(repository, 'dist/lib/main.js')],
        flags: ['--insecure', '--servers', address, '--deadline', '40s'],
        report: (line) => {
          lines.push(line);
          console.error(`scale: ${line}`);
        },
      },
    );

  await cluster.stopNode(holder);
  await assert.rejects(shrink(), new RegExp(`${holder} has the only copy of 1 log, which cannot move`));
  assert.doesNotMatch(lines.join('\n'), /removed|added/);
  for (const node of leaving) {
    assert.equal(await survivor.logs.nodeRecords.isDraining(node, AbortSignal.timeout(60_000)), false);
  }

  await cluster.startNode(holder);
  await using reader = await open(cluster);
  const single = reader.log('single');
  assert.deepEqual(await valuesOf(single), ['before']);
  // A node that is down can leave if its logs have other copies.
  const { servers } = await client.logs.describe('single');
  await cluster.stopNode(leaving.find((node) => ![holder, leader, ...servers].includes(node))!);
  await shrink();
  await Promise.all(leaving.map((node) => cluster.stopNode(node)));

  await client.logs.undelete('deleted');
  for (const name of Object.keys(replicasByLog)) {
    await using writer = await open(cluster);
    const log = writer.log(name);
    await log.append('after');
    assert.deepEqual(await valuesOf(log), ['before', 'after'], name);
  }
  return { nodes: nodes.length, logs: Object.keys(replicasByLog).length };
}

function open({ addresses }: TestCluster): Promise<Commitlog<string>> {
  return connect({ servers: [...addresses], insecure: true, codec: text(), deadline: '1min' });
}

async function valuesOf(log: LogHandle<string>): Promise<readonly unknown[]> {
  const values: unknown[] = [];
  for await (const { value } of log.read({ from: 'start', consistency: 'linearizable' })) values.push(value);
  return values;
}
