import type { replicasV1 } from '@commitlog/api';
import { encodeBatch, nullHeader } from '@commitlog/record';
import { afterEach, expect, it } from 'vitest';
import type { CatalogLog } from '../../src/records/catalog-types.js';
import { LogRecovery } from '../../src/recovery/log-recovery.js';
import { type VerifyLogsComponents, verifyLogs } from '../../src/recovery/verify-logs.js';
import { LogNodes } from '../replicas/log-nodes.js';
import { inspecting } from './inspected-nodes.js';

let nodes: LogNodes;
let log: CatalogLog;
afterEach(() => nodes.stop());

const result = <T>(promise: Promise<T>): Promise<T> => nodes.system.result(promise);
const survivors = ['a=2', 'c=1', '', 'd=1'];

/** A log that `compact` leaves with {@link survivors}. */
async function created(): Promise<void> {
  nodes = await LogNodes.open('compacted');
  const { catalog } = nodes.system;
  const { id } = await result(catalog.create('orders', { compaction: {} }));
  ({ log } = await result(catalog.activate(id)));
  await write('a=1', 'a=2', 'b=1', 'c=1', 'b', 'd=1');
  await nodes.system.pass(200);
}

/** A key without a value is deleted. */
async function write(...values: string[]): Promise<void> {
  for (const value of values) {
    const content = value.includes('=')
      ? { value: Buffer.from(value) }
      : { value: Buffer.alloc(0), headers: [{ key: nullHeader }] };
    await result((await nodes.leader(log)).append(encodeBatch([{ key: Buffer.from(value[0]!), ...content }])));
  }
}

async function compact(): Promise<void> {
  const leader = await nodes.leader(log);
  const { since } = await result(leader.compact());
  while (!(await result(leader.compact(since))).isDone) await nodes.system.pass(50);
  await nodes.system.pass(200);
}

async function verified(others: Partial<VerifyLogsComponents> = {}) {
  const responses: replicasV1.VerifyLogsResponse[] = [];
  const onProgress = async (response: replicasV1.VerifyLogsResponse): Promise<void> => void responses.push(response);
  const components = { ...inspecting(nodes), catalog: nodes.system.catalog, onProgress, ...others };
  await result(verifyLogs({ name: 'orders', bytesPerSecond: 0n }, components));
  return { records: responses.at(-1)!.records, ...responses.findLast((each) => each.verified)!.verified };
}

async function recover(): Promise<void> {
  const recovery = new LogRecovery('orders', inspecting(nodes));
  await result(recovery.carryOut((await result(recovery.plan())).planId));
}

it('compares the compacted records and the later ones, and counts no removed record', async () => {
  await created();
  await compact();
  await write('a=3');
  expect(await verified()).toMatchObject({ records: 5n, differences: [], omissions: [] });

  const inspectorOf: VerifyLogsComponents['inspectorOf'] = (node) => ({
    checkArchive: (request, call) => inspecting(nodes).inspectorOf(node).checkArchive(request, call),
    getChecksums: async (request) => {
      const answer = await inspecting(nodes).inspectorOf(node).getChecksums(request);
      return { ...answer, batches: answer.batches.filter(({ nextOffset }) => node !== 'c' || nextOffset !== 4) };
    },
  });
  expect((await verified({ inspectorOf })).differences).toMatchObject([{ startOffset: 2n, endOffset: 4n }]);
});

it('does not take a replica that has missed a compaction for a different one', async () => {
  await created();
  const { member } = await nodes.leader(log);
  nodes.network.disconnect(member.status.self.startsWith('c@') ? 'b' : 'c');
  await compact();
  const omissions = [{ reason: 'the replicas have not applied the same compaction' }];
  expect(await verified()).toMatchObject({ differences: [], omissions });
});

it('moves the compacted records to another node, and recovers the log from there', async () => {
  await created();
  await compact();
  await nodes.start('d');
  nodes.setState('b', 'draining');
  await nodes.settled(log, ['a wanted', 'c wanted', 'd wanted']);
  expect(await verified()).toMatchObject({ nodes: ['a', 'c', 'd'], differences: [], omissions: [] });
  for (const name of 'ac') await nodes.cutPower(name);
  await recover();
  expect(await nodes.valuesOf(log)).toEqual(survivors);
  await write('a=3');
  await compact();
  expect(await nodes.valuesOf(log)).toEqual([...survivors.slice(1), 'a=3']);
});
