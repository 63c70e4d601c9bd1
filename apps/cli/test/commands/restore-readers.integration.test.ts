import { join } from 'node:path';
import { type LogToRestore, restoreDataDirectory } from '@commitlog/agent';
import { text } from '@commitlog/client';
import { encodeBatch, type RecordInput, stampBatch } from '@commitlog/record';
import { nodeClock as clock, nodeFiles as files, nodeRandom as random } from '@commitlog/runtime/node';
import { expect, it } from 'vitest';
import { scratch } from '../command-line.js';
import { type StartedNode, startedAt } from '../restored-node.js';

const patiently = { timeout: 60_000 };
const kept = { key: Buffer.from('a'), value: Buffer.from('1') };

async function* batchesOf(...records: RecordInput[]): AsyncGenerator<Buffer> {
  for (const [baseOffset, record] of records.entries()) {
    const batch = encodeBatch([record]);
    stampBatch(batch, { index: baseOffset + 1, term: 1, baseOffset, appendTime: 1 });
    yield batch;
  }
}

/** Starts a node whose log `default` has one restored record. */
async function restored(...logs: LogToRestore[]): Promise<StartedNode> {
  const dir = join((await scratch()).dir, 'data');
  const init = { dir, nodeId: 'n1', clusterName: 'commitlog', batches: batchesOf(kept), logs };
  await restoreDataDirectory(init, { files, clock, random });
  return await startedAt(dir, { 'http.addr': '127.0.0.1:0' });
}

it('a read of `default` notices a second restore of the same backup', async () => {
  const [first, second] = await Promise.all([restored(), restored()]);
  await first.client.log('default').append('lost');
  const reading = first.client.log('default').read();
  for await (const _ of reading);
  await first.stop();
  await second.client.log('default').append('new');
  const nextAt = (offset: number) =>
    second.client
      .log('default')
      .read({ from: { offset, lineage: reading.lineage } })
      [Symbol.asyncIterator]()
      .next();
  await expect(nextAt(2)).rejects.toMatchObject({ code: 'OFFSET_OUT_OF_RANGE', logWentBack: true });
  expect((await nextAt(1)).value.value).toBe('new');
});

it('HTTP reads and the console notice that their log went back', async () => {
  const [first, second] = await Promise.all([restored(), restored()]);
  const get = ({ agent }: StartedNode, path: string) => fetch(`${agent.httpUrl}/${path}`);
  await first.client.log('default').append('lost');
  const paths: string[] = [];
  for (const query of ['records?log=default', 'records?log=default&last=5', 'search?log=default']) {
    const { lineage } = (await (await get(first, `console/${query}&offset=0`)).json()) as { lineage: string };
    paths.push(`console/${query}&offset=2&lineage=${lineage}`);
  }
  for (const offset of ['-1', 'now']) {
    const { headers } = await get(first, `streams/default?offset=${offset}`);
    paths.push(`streams/default?offset=${encodeURIComponent(headers.get('record-position')!)}`);
  }
  await first.client.log('default').append('later');
  await second.client.log('default').append('new');
  for (const path of paths) {
    expect(await (await get(first, path)).text()).toContain('later');
    expect(await (await get(second, path)).text()).toMatch(/went back|or restored/);
  }
});

it('a read of partitions notices that other records have its offsets', async () => {
  const [first, second] = await Promise.all([restored(), restored()]);
  const before = await first.client.partitioned('orders', 2);
  await before.partitions[1]!.append('lost');
  const reading = before.read();
  for await (const _ of reading);
  const after = await second.client.partitioned('orders', 2);
  await after.partitions[1]!.append('new');
  const stored = JSON.parse(JSON.stringify({ offsets: [0, 1], lineages: reading.lineages }));
  expect(await before.read(stored)[Symbol.asyncIterator]().next()).toMatchObject({ done: true });
  await expect(after.read(stored)[Symbol.asyncIterator]().next()).rejects.toMatchObject({
    logWentBack: true,
    partition: 1,
  });
});

it('reads, cursors and groups pass a gap at the end of a log', async () => {
  const stub = { value: Buffer.alloc(0), headers: [{ key: 'commitlog-source', value: Buffer.from('x') }] };
  const { client } = await restored({
    ...{ id: 'old', name: 'state', createdMs: 1, settings: { replicas: 1, retention: {}, compaction: {} } },
    batches: batchesOf(kept, stub),
    compacted: { firstOffset: 0, end: { nextOffset: 2, term: 1, appendTime: 1 } },
  });
  const reading = client.log('state').read({ cursor: 'export' });
  const offsets: number[] = [];
  for await (const { offset } of reading) offsets.push(offset);
  expect([offsets, reading.nextOffset, reading.lag]).toEqual([[0], 2, 0]);
  await expect(client.log('state').get(1)).rejects.toMatchObject({ code: 'RECORD_COMPACTED' });
  await client.logs.create('copy');
  void client.consumer({ group: 'each', logs: 'state' }).run(() => {});
  void client
    .consumer({ group: 'copier', logs: 'state' })
    .transform({ to: 'copy', codec: text() }, ({ value }) => ({ value }));
  for (const group of ['export', 'each', 'copier']) {
    await expect
      .poll(() => client.groups.describe(group), patiently)
      .toMatchObject({ logs: [{ cursor: 2, skipped: 0 }] });
  }
});
