import { offsetOutOfRange } from '@commitlog/api';
import { encodeBatch, records, stampBatch } from '@commitlog/record';
import { untilAborted } from '@commitlog/runtime';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import type { ReadOptions } from '../../src/index.js';
import type { KeyIndex } from '../../src/reads/key-index/key-index.js';
import { KeyLookups, type KeyLookupsComponents } from '../../src/reads/key-lookups.js';
import { caller } from '../test-broker.js';

/** A log with a record for each key. Compaction has removed those that are `undefined`. */
function logOf(keys: (string | undefined)[], { archivedEnd = 0, bucket = Promise.resolve() } = {}) {
  const log = {
    start: 0,
    archivedEnd,
    historyEnd: 0,
    readRecords: 0,
    lacksBucket: false,
    value: Buffer.alloc(100),
    index: undefined as Partial<KeyIndex> | undefined,
    beforeScan() {},
    onApplied() {},
  };
  async function* read(_: unknown, { from, failover }: ReadOptions, { signal }: { signal: AbortSignal }) {
    if (from !== 'end') log.beforeScan();
    const first = from === 'end' ? keys.length : from === 'start' ? log.start : (from as { offset: number }).offset;
    if (first < log.start) throw offsetOutOfRange(first, { start: log.start, end: keys.length });
    const state = { endOffset: keys.length, compaction: { historyEnd: log.historyEnd } };
    yield { bytes: Buffer.alloc(0), nextOffset: first, ...state };
    for (const [offset, key] of keys.entries()) {
      if (offset < first || key === undefined) continue;
      if (offset < log.archivedEnd && log.lacksBucket && failover !== 'node') throw new Error('no bucket');
      if (offset < log.archivedEnd) await untilAborted(bucket, signal);
      const bytes = encodeBatch([{ key: Buffer.from(key), value: log.value }]);
      stampBatch(bytes, { index: offset + 1, term: 1, baseOffset: offset, appendTime: 0 });
      log.readRecords += 1;
      yield { bytes, nextOffset: offset + 1, ...state };
    }
  }
  const replica = {
    watchAppends(listener: () => void) {
      log.onApplied = listener;
      return () => {};
    },
    get lastArchived() {
      return { nextOffset: log.archivedEnd };
    },
  };
  const router = {
    read: (_log: string, _caller: unknown, { here }: { here: (replica: object, found: object) => unknown }) =>
      here(replica, {}),
  };
  const components = {
    reader: { read },
    router,
    indexes: { use: () => log.index },
    clock: new SimulatedClock(),
  };
  const lookups = new KeyLookups(components as unknown as KeyLookupsComponents);
  const offsetOf = async (key: string, bytesMax?: number, name = 'state') => {
    const found = await lookups.find(
      [name],
      { key: Buffer.from(key), bytesMax },
      { ...caller, signal: new AbortController().signal },
    );
    return found && [...records(found.batch)][0]!.offset;
  };
  return { log, offsetOf };
}

const numbered = (length: number): (string | undefined)[] => Array.from({ length }, (_, at) => `k${at}`);

it('finds the newest record of each key that a trim has left', async () => {
  const keys = [...numbered(100), 'k50', 'k50', ''];
  const { log, offsetOf } = logOf(keys);
  log.start = 10;
  for (const [at, key] of keys.entries())
    expect(await offsetOf(key!)).toBe(at < 10 ? undefined : keys.lastIndexOf(key));
});

it('reads little for a recent key, and each record once for a missing one', async () => {
  const { log, offsetOf } = logOf(numbered(500));
  expect([await offsetOf('k490'), log.readRecords]).toEqual([490, 16]);
  expect([await offsetOf('k'), log.readRecords]).toEqual([undefined, 516]);
});

it('fails when its budget ends before the answer', async () => {
  const { offsetOf } = logOf(numbered(500));
  expect(await offsetOf('k470', 10_000)).toBe(470);
  await expect(offsetOf('k1', 10_000)).rejects.toMatchObject({ code: 'RESOURCE_EXHAUSTED' });
});

it('finds a key that is replaced and compacted during the search', async () => {
  const keys = numbered(100);
  const { log, offsetOf } = logOf(keys);
  log.beforeScan = () => {
    if (log.readRecords > 0) [keys[3], keys[100], log.historyEnd] = [undefined, 'k3', 101];
  };
  expect(await offsetOf('k3')).toBe(100);
});

it('scans on if the index names the record of another key with the same hash', async () => {
  const keys = numbered(100);
  const { log, offsetOf } = logOf(keys);
  log.index = { endOffset: 100, historyEnd: 0, endOfKey: () => 61 };
  expect([await offsetOf('k7'), await offsetOf('k')]).toEqual([7, undefined]);
  keys[60] = undefined;
  expect(await offsetOf('k7')).toBe(7);
});

it('finds a key that was replaced and compacted before the index reached it', async () => {
  const keys = numbered(100);
  const { log, offsetOf } = logOf(keys);
  const endOfKey = (): number => {
    [keys[3], keys[100]] = [undefined, 'k3'];
    return 0;
  };
  log.index = { endOffset: 100, historyEnd: 101, endOfKey };
  expect(await offsetOf('k3')).toBe(100);
});

it('waits for the index when the default budget is not enough, but not with a lower one', async () => {
  const { log, offsetOf } = logOf(numbered(300));
  const update = async (): Promise<void> => {
    index.endOffset = 300;
  };
  const index = { endOffset: 0, historyEnd: 0, endOfKey: () => 2, update };
  [log.index, log.value] = [index, Buffer.alloc(1_000_000)];
  await expect(offsetOf('k1', 10_000)).rejects.toMatchObject({ code: 'RESOURCE_EXHAUSTED' });
  expect(await offsetOf('k1')).toBe(1);
});

it('answers in another log before the queued lookups of a partitioned log', async () => {
  const { offsetOf } = logOf(numbered(10));
  const names = [...Array.from({ length: 100 }, (_, at) => `busy/${at}`), 'quiet'];
  const answered: string[] = [];
  await Promise.all(names.map((name) => offsetOf('k1', undefined, name).then(() => answered.push(name))));
  expect(answered.indexOf('quiet')).toBeLessThan(8);
});

it('finds the keys on both sides of the end of an archive', async () => {
  const { offsetOf } = logOf(numbered(40), { archivedEnd: 35 });
  expect(await Promise.all(['k0', 'k34', 'k35', 'k'].map((key) => offsetOf(key)))).toEqual([0, 34, 35, undefined]);
});

it('finds an archived key through other replicas if this node cannot use the bucket', async () => {
  const { offsetOf, log } = logOf(numbered(40), { archivedEnd: 35 });
  log.lacksBucket = true;
  expect(await offsetOf('k3')).toBe(3);
});

it('finds a local key while other lookups wait for the bucket', async () => {
  const { offsetOf } = logOf(numbered(40), { archivedEnd: 35, bucket: new Promise(() => {}) });
  for (const key of numbered(8)) void offsetOf(key!);
  expect([await offsetOf('k39'), await offsetOf('k35')]).toEqual([39, 35]);
});

it('does not wait for the bucket after an upload has overtaken its scan', async () => {
  const { offsetOf, log } = logOf(numbered(40), { archivedEnd: 5, bucket: new Promise(() => {}) });
  log.beforeScan = () => {
    log.archivedEnd = 35;
    log.beforeScan = () => {};
    log.onApplied();
  };
  expect(await offsetOf('k35')).toBe(35);
});
