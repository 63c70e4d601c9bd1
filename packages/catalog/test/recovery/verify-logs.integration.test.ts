import type { replicasV1 } from '@commitlog/api';
import { afterEach, describe, expect, it } from 'vitest';
import type { CatalogLog } from '../../src/records/catalog-types.js';
import { type VerifyLogsComponents, verifyLogs } from '../../src/recovery/verify-logs.js';
import { LogNodes } from '../replicas/log-nodes.js';
import { inspecting } from './inspected-nodes.js';

const clusters: LogNodes[] = [];
afterEach(async () => {
  for (const nodes of clusters.splice(0)) await nodes.stop();
});

const large = 'x'.repeat(20_000);
const clean = { differences: [], omissions: [] };

/** Each call has the same seed, so the clusters differ only in these values. */
async function clusterWith(smallBytesMax: number, values: readonly string[]): Promise<[LogNodes, CatalogLog]> {
  const nodes = await LogNodes.open('verify', 'abc', smallBytesMax);
  clusters.push(nodes);
  const log = await nodes.create('orders');
  for (const value of values) await nodes.append(log, value);
  await nodes.system.pass(200);
  return [nodes, log];
}

/** Verifies at 64 KiB per second. */
async function verifying(nodes: LogNodes, others: Partial<VerifyLogsComponents> = {}, name = 'orders') {
  const responses: replicasV1.VerifyLogsResponse[] = [];
  const onProgress = async (response: replicasV1.VerifyLogsResponse): Promise<void> => void responses.push(response);
  const components = { ...inspecting(nodes), catalog: nodes.system.catalog, onProgress, ...others };
  await verifyLogs({ name, bytesPerSecond: 65_536n }, components);
  return { records: responses.at(-1)!.records, logs: responses.flatMap(({ verified }) => verified ?? []) };
}

const verified: typeof verifying = (nodes, ...others) => nodes.system.result(verifying(nodes, ...others));

describe.each([
  ['a log with its own group', 0],
  ['a small log', 300_000],
])('%s', (_, smallBytesMax) => {
  it('is compared completely, at the given rate', async () => {
    const [nodes] = await clusterWith(smallBytesMax, Array(10).fill(large));
    const startMs = nodes.system.clock.monotonicMs();
    expect(await verified(nodes)).toEqual({
      records: 11n,
      logs: [{ log: 'orders', nodes: ['a', 'b', 'c'], ...clean }],
    });
    expect(nodes.system.clock.monotonicMs() - startMs).toBeGreaterThan(3000);
  });

  it('has its differing and missing offsets named, with the nodes', async () => {
    const [nodes] = await clusterWith(smallBytesMax, [large, large, 'tea', 'milk', large, 'sugar']);
    const [twin] = await clusterWith(smallBytesMax, [large, large, 'TEA', 'MILK', large]);
    const inspectorOf: VerifyLogsComponents['inspectorOf'] = (node) =>
      inspecting(node === 'a' ? twin : nodes).inspectorOf(node);
    const { logs } = await twin.system.result(verified(nodes, { inspectorOf }));
    const majority = { nodes: ['b', 'c'], isMissing: false };
    expect(logs[0]!.differences).toEqual([
      { startOffset: 3n, endOffset: 5n, variants: [majority, { nodes: ['a'], isMissing: false }] },
      { startOffset: 6n, endOffset: 7n, variants: [majority, { nodes: ['a'], isMissing: true }] },
    ]);
  });

  it('raises no alarm while it grows, is trimmed, and moves to another group and node', async () => {
    const [nodes, log] = await clusterWith(smallBytesMax, Array(8).fill(large));
    const runs: ReturnType<typeof verifying>[] = [];
    await nodes.start('d');
    for (let round = 0; round < 30; round += 1) {
      if (round % 3 === 0) runs.push(verifying(nodes));
      if (round === 18) nodes.setState('b', 'draining');
      // A log that moves refuses changes.
      await nodes.append(log, large).catch(() => {});
      if (round % 4 === 3) await nodes.system.result((await nodes.leader(log)).trim(round >> 1)).catch(() => {});
      await nodes.system.pass(70);
    }
    const results = await nodes.system.result(Promise.all(runs));
    for (const { logs } of results) expect(logs).toMatchObject([clean]);
    expect(results.at(-1)!.records).toBeGreaterThan(10n);
    expect((await nodes.settled(log, ['a wanted', 'c wanted', 'd wanted'])).carrier).toBeUndefined();
    expect((await nodes.leader(log)).firstOffset).toBeGreaterThan(5);
  });
});

it('compares the other replicas if a node is down or silent', async () => {
  const [nodes] = await clusterWith(0, ['tea']);
  await nodes.cutPower('c');
  const without = (reason: string) => ({
    records: 2n,
    logs: [{ differences: [], omissions: [{ node: 'c', reason }] }],
  });
  expect(await verified(nodes)).toMatchObject(without('the node is down'));
  expect(await verified(nodes, { liveness: { mayAnswer: () => true } })).toMatchObject(
    without('the node does not answer: no connection'),
  );
});

it('waits for an election', async () => {
  const [nodes, log] = await clusterWith(0, ['tea']);
  for (const name of 'abc') await nodes.cutPower(name);
  for (const name of 'abc') await nodes.start(name);
  expect(nodes.open(log).some(({ member }) => member.isLeader)).toBe(false);
  expect(await verified(nodes)).toMatchObject({ records: 2n, logs: [clean] });
});

it('compares a batch that it finds damaged once it is repaired', async () => {
  const [nodes] = await clusterWith(0, [`tea${large}`, large, large]);
  const disk = nodes.disks.get('c')!;
  const placeIn = (path: string): number => Buffer.from(disk.bytesOf(path)).indexOf('teaxx');
  const path = disk.paths().find((each) => placeIn(each) >= 0)!;
  const file = await disk.files.open(path, 'write');
  file.write([Buffer.from('T')], placeIn(path));
  await file.close();
  expect(placeIn(path)).toBe(-1);
  expect(await verified(nodes)).toMatchObject({ records: 4n, logs: [clean] });
  expect(disk.paths().some((each) => placeIn(each) >= 0)).toBe(true);
});

it('does not take a replica that is behind for a different one', async () => {
  const [nodes, log] = await clusterWith(0, []);
  await nodes.running.get('c')!.host.stop();
  await nodes.append(log, 'tea');
  expect((await verified(nodes)).logs).toMatchObject([{ differences: [], omissions: [{ node: 'c' }] }]);
});

it('raises no alarm for a log that is deleted meanwhile', async () => {
  const [nodes] = await clusterWith(0, Array(10).fill(large));
  const run = verifying(nodes);
  await nodes.system.pass(500);
  await nodes.system.result(nodes.system.catalog.delete('orders'));
  expect((await nodes.system.result(run)).logs).toMatchObject([clean]);
});

it('finds the partitions of a name, and refuses an unknown one', async () => {
  const [nodes] = await clusterWith(4096, []);
  for (const name of ['events/0', 'events/1', 'events/other']) await nodes.create(name);
  const { logs } = await verified(nodes, {}, 'events');
  expect(logs.map(({ log }) => log).sort()).toEqual(['events/0', 'events/1']);
  await expect(verified(nodes, {}, 'event')).rejects.toMatchObject({ code: 'not-found' });
});
