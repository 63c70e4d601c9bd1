import type { CatalogLog } from '@commitlog/catalog';
import { LogRecovery } from '@commitlog/catalog/test/internals.js';
import { inspecting } from '@commitlog/catalog/test/recovery/inspected-nodes.js';
import { LogNodes } from '@commitlog/catalog/test/replicas/log-nodes.js';
import { encodeBatch } from '@commitlog/record';
import { afterEach, describe, expect, it } from 'vitest';
import type { ReadOptions, Slices } from '../../src/calls/read-types.js';
import { readReplica } from '../../src/reads/replica-reads.js';

let nodes: LogNodes;
let log: CatalogLog;
afterEach(() => nodes.stop());

const result = <T>(promise: Promise<T>): Promise<T> => nodes.system.result(promise);
const wentBack = { code: 'OFFSET_OUT_OF_RANGE', metadata: { problem: 'went-back' } };

async function created(kind: string): Promise<void> {
  nodes = await LogNodes.open('readers', 'abc', kind === 'small' ? 4096 : 0);
  const { catalog } = nodes.system;
  const { id } = await result(catalog.create('orders', kind === 'compacted' ? { compaction: {} } : {}));
  ({ log } = await result(catalog.activate(id)));
  await write('a');
}

/** Appends a record for each letter, which is its key. */
async function write(keys: string): Promise<void> {
  for (const key of keys) {
    await result((await nodes.leader(log)).append(encodeBatch([{ key: Buffer.from(key), value: Buffer.of(1) }])));
  }
  await nodes.system.pass(200);
}

async function compact(): Promise<void> {
  const leader = await nodes.leader(log);
  const { since } = await result(leader.compact());
  while (!(await result(leader.compact(since))).isDone) await nodes.system.pass(50);
}

async function follow(from: ReadOptions['from']): Promise<Slices> {
  const { signal } = new AbortController();
  return readReplica(await nodes.leader(log), { from, follow: true }, { signal, stalls: undefined });
}

/** The position of a reader after its first slice. */
async function begin(from: ReadOptions['from']) {
  const { nextOffset: offset, lineage } = (await result((await follow(from)).next())).value!;
  return { offset, lineage };
}

/** Loses the offsets 1 and 2. @returns the position of a reader after them */
async function goBack() {
  await nodes.cutPower('c');
  await write('xy');
  const ahead = await begin('end');
  for (const name of 'ab') await nodes.cutPower(name);
  await nodes.start('c');
  const recovery = new LogRecovery('orders', inspecting(nodes));
  await result(recovery.carryOut((await result(recovery.plan())).planId));
  return ahead;
}

describe.each(['large', 'small', 'compacted'])('in a %s log', (kind) => {
  it('a read continues after a recovery only if it has passed no lost record', async () => {
    await created(kind);
    const ahead = await goBack();
    for (const key of 'bcde') {
      for (const offset of [2, 3]) await expect(begin({ ...ahead, offset })).rejects.toMatchObject(wentBack);
      expect(await begin({ ...ahead, offset: 1 })).toMatchObject({ offset: 1 });
      await write(key);
    }
  });

  it('a waiting read learns of a trim, and can continue at the new start', async () => {
    await created(kind);
    const slices = await follow('end');
    const { lineage, trimmedOffset } = (await result(slices.next())).value!;
    const next = slices.next();
    await result((await nodes.leader(log)).trim(1));
    expect([trimmedOffset, (await result(next)).value]).toMatchObject([undefined, { nextOffset: 1, trimmedOffset: 1 }]);
    expect(await begin({ offset: 1, lineage })).toMatchObject({ offset: 1 });
  });
});

it('a compaction neither hides a recovery, nor looks like one', async () => {
  await created('compacted');
  const ahead = await goBack();
  const later = await begin('end');
  await write('aaaa');
  await compact();
  await expect(begin(ahead)).rejects.toMatchObject(wentBack);
  expect(await begin(later)).toMatchObject({ offset: 1 });
});

it('refuses a lineage that no read has returned', async () => {
  await created('large');
  await expect(begin({ offset: 1, lineage: 'x' })).rejects.toMatchObject({ code: 'INVALID_REQUEST' });
});
