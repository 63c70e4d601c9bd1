import { once } from 'node:events';
import { setImmediate as settle } from 'node:timers/promises';
import { partitioningOf, partitionOf } from '@commitlog/api';
import { encodeBatch, stampBatch } from '@commitlog/record';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import { Permissions } from '../../src/calls/permissions.js';
import { type FeedComponents, follow } from '../../src/feeds/feed.js';
import type { Call, Caller, FeedPage, ReadOptions } from '../../src/index.js';
import { caller } from '../test-broker.js';

/** A compacted log. Each partition has one batch of three records, and two of them fill a page. */
function logOf(count: number) {
  const logs = Array.from({ length: count }, (_, at) => `state/${at}`);
  const bytes = encodeBatch([0, 1, 2].map(() => ({ value: Buffer.alloc(140_000) })));
  stampBatch(bytes, { index: 1, term: 1, baseOffset: 0, appendTime: 5 });
  const log = {
    heldSlices: 0,
    purgedOffset: 0,
    starts: [] as unknown[],
    followed: { partitions: 0 },
    appended: Promise.resolve(),
  };
  async function* read(_: Call, { from }: ReadOptions, { signal }: Caller) {
    log.starts.push(from);
    const slice = {
      bytes: Buffer.alloc(0),
      lineage: '1-5',
      compaction: { historyEnd: 3, purgedOffset: log.purgedOffset },
    };
    const { offset = 0 } = from as { offset?: number };
    yield { ...slice, nextOffset: offset, endOffset: from === 'start' ? 0 : 3 };
    await log.appended;
    log.heldSlices += 1;
    try {
      if (offset < 3) yield { ...slice, bytes, nextOffset: 3, endOffset: 3 };
    } finally {
      log.heldSlices -= 1;
    }
    if (!signal.aborted) await once(signal, 'abort');
  }
  const names = {
    find: async (name: string) => ({ name, count, logs }),
    entryOf: async (name: string) => ({ log: { name, id: name } }),
  };
  const components = {
    ...{ caller, names, permissions: new Permissions(caller), reader: { read }, followed: log.followed },
    ...{ clock: new SimulatedClock(), logs: {}, uses: { hold() {} } },
  } as unknown as FeedComponents;
  return { log, open: (after?: string) => follow('state', { from: 'start', after }, components) };
}

async function untilReady(pages: AsyncIterable<FeedPage>): Promise<FeedPage[]> {
  const taken: FeedPage[] = [];
  for await (const page of pages) if (taken.push(page) && page.isReady) break;
  return taken;
}

const placesIn = (pages: FeedPage[]) =>
  pages.flatMap(({ records }) => records.map(({ partition, offset }) => `${partition}:${offset}`)).sort();

it('continues after each page, also within a batch, without a gap or a repetition', async () => {
  const { log, open } = logOf(2);
  const pages = await untilReady(open());
  for (const [at, { position }] of pages.entries()) {
    const joined = [...pages.slice(0, at + 1), ...(await untilReady(open(position)))];
    expect(placesIn(joined)).toEqual(['0:0', '0:1', '0:2', '1:0', '1:1', '1:2']);
  }
  expect(log.starts).toContainEqual({ offset: 2, lineage: '1-5' });
});

it('keeps a slice for only 8 partitions while its reader waits', async () => {
  const { log, open } = logOf(40);
  // All partitions wait at their ends before they get their records.
  log.appended = settle();
  const pages = open();
  const first = [(await pages.next()).value!, (await pages.next()).value!];
  await settle();
  expect(log.heldSlices).toBe(8);
  expect(placesIn([...first, ...(await untilReady(pages))])).toHaveLength(120);
  expect(log.followed.partitions).toBe(0);
});

it.each([
  [0, 2, 0],
  [3, 3, 0],
  [0, 3, 1],
])('at offset 2, with tombstones expired before %i and then %i, resets %i times', async (before, after, resets) => {
  const { log, open } = logOf(1);
  log.purgedOffset = before;
  const [, page] = await untilReady(open());
  log.purgedOffset = after;
  const pages = await untilReady(open(page!.position));
  expect(pages.filter(({ reset }) => reset !== undefined)).toHaveLength(resets);
  expect(placesIn(pages)).toEqual(resets === 0 ? ['0:2'] : ['0:0', '0:1', '0:2']);
});

it('refuses a reader when the node follows too many partitions', async () => {
  const { log, open } = logOf(2);
  log.followed.partitions = 19_999;
  await expect(open().next()).rejects.toMatchObject({ code: 'OVERLOADED' });
  expect(log.followed.partitions).toBe(19_999);
});

it('partitions that wait for a transaction leave their turns to the others', async () => {
  const logs = Array.from({ length: 20 }, (_, at) => `state/${at}`);
  const opened: string[] = [];
  async function* read({ log }: Call, _: ReadOptions, { signal }: Caller) {
    opened.push(log);
    yield { bytes: Buffer.alloc(0), nextOffset: 0, endOffset: 3, blockedBy: { firstOffset: 0 } };
    await once(signal, 'abort');
  }
  const names = {
    find: async (name: string) => ({ name, count: logs.length, logs }),
    entryOf: async (name: string) => ({ log: { name, id: name } }),
  };
  const ended = new AbortController();
  const components = {
    ...{ caller: { ...caller, signal: ended.signal }, names, permissions: new Permissions(caller), reader: { read } },
    ...{ followed: { partitions: 0 }, clock: new SimulatedClock(), logs: {}, uses: { hold() {} } },
  } as unknown as FeedComponents;
  const ready = untilReady(follow('state', { from: 'start' }, components));
  await settle();
  expect(opened).toEqual(logs);
  ended.abort(new Error('the reader has left'));
  await expect(ready).rejects.toThrow('the reader has left');
});

/**
 * A log that has grown from 1 to 2 partitions. A trim has removed the newer record of a key from
 * partition 1, and partition 0 has the replaced one, followed by a record without a key.
 *
 * @param counts those in the entries of the partitions, which are read after that of the log
 */
function trimmedAfterGrowth(counts: readonly number[], laterRecord: Promise<unknown> = Promise.resolve()) {
  const partitioned = { count: 2, hash: 'crc32', earlierCounts: [1] } as const;
  const logs = ['state/0', 'state/1'];
  const key = Buffer.from(['a', 'd'].find((each) => partitionOf(each, partitioned) === 1)!);
  async function* read({ log }: Call, _: ReadOptions, { signal }: Caller) {
    if (log === logs[1]) yield { bytes: Buffer.alloc(0), nextOffset: 1, endOffset: 1 };
    for (const baseOffset of log === logs[0] ? [0, 1] : []) {
      if (baseOffset === 1) await laterRecord;
      const bytes = encodeBatch([{ key: baseOffset === 0 ? key : undefined, value: Buffer.from('1') }]);
      stampBatch(bytes, { index: 1, term: 1, baseOffset, appendTime: 5 });
      yield { bytes, nextOffset: baseOffset + 1, endOffset: 2 };
    }
    if (!signal.aborted) await once(signal, 'abort');
  }
  const bounds = async (log: string) =>
    log === logs[0] ? { startOffset: 0, endOffset: 2 } : { startOffset: 1, endOffset: 1 };
  const names = {
    find: async (name: string) => ({ name, partitioned, logs }),
    entryOf: async (name: string) => {
      const index = logs.indexOf(name);
      const partition = { ...partitioningOf(counts, 'crc32'), index, generationEnds: [index === 0 ? 2 : 0] };
      return { log: { name, id: name, partition } };
    },
  };
  const components = {
    ...{ caller, names, permissions: new Permissions(caller), reader: { read, bounds }, followed: { partitions: 0 } },
    ...{ clock: new SimulatedClock(), logs() {}, uses: { hold() {} } },
  } as unknown as FeedComponents;
  return follow('state', { from: 'start' }, components);
}

it.each([
  ['after a growth', [1, 2]],
  ['while the log grows again', [1, 2, 4]],
])('leaves out a value whose newer record was trimmed, %s', async (_, counts) => {
  expect(placesIn(await untilReady(trimmedAfterGrowth(counts)))).toEqual(['0:1']);
});

it('tells its position after records that it has left out', async () => {
  const later = Promise.withResolvers<void>();
  const pages = trimmedAfterGrowth([1, 2], later.promise);
  const first = (await pages.next()).value!;
  const next = pages.next();
  await settle();
  later.resolve();
  const { records, position } = (await next).value!;
  expect(records).toEqual([]);
  expect(position).not.toBe(first.position);
  await pages.return();
});
