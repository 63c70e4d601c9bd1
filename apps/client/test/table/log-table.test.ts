import { type CompactionView, encodeBatch, type RecordInput, stampBatch } from '@commitlog/record';
import { describe, expect, test } from 'vitest';
import { type Codec, CommitlogError, json, type Table, text } from '../../src/index.js';
import { localCopyOf, tombstoneOf } from '../../src/public/record.js';
import type { StoredBatch } from '../../src/read/stream.js';
import { LogTable } from '../../src/table/log-table.js';
import type { TableBatches, TableLog, TableRead } from '../../src/table/table-logs.js';
import { Changes } from '../../src/waiting/changes.js';
import { ModelWorld } from '../group/model.js';

/** A compacted log in memory, with one record in each batch. */
class ModelLog {
  records: { readonly offset: number; readonly timeMs: number; readonly record: RecordInput }[] = [];
  view: CompactionView = { generation: 0, firstOffset: 0, historyEnd: 0, purgedOffset: 0 };
  readonly id: string;
  isCompacted = true;
  end = 0;
  timeMs = 0;
  /** Number of batches that reads get before they wait. */
  allowed = Number.POSITIVE_INFINITY;
  trouble: CommitlogError | undefined;
  readonly #cuts: number[] = [];
  readonly #changes = new Changes();

  constructor(id = 'first') {
    this.id = id;
  }

  /** `a=1` sets a key, and `a` deletes it. */
  put(...texts: string[]): this {
    for (const [key, value] of texts.map((each) => each.split('=') as [string, string?])) {
      this.add(value === undefined ? tombstoneOf({ key }, 0) : { key: Buffer.from(key), value: Buffer.from(value) });
    }
    return this;
  }

  add(record: RecordInput): number {
    this.records.push({ offset: this.end, timeMs: this.timeMs, record });
    this.#changes.notify();
    return this.end++;
  }

  change(fields: Partial<ModelLog>): void {
    Object.assign(this, fields);
    this.#changes.notify();
  }

  /** Keeps the last record, and the newest value of each key. */
  compact(): void {
    const newest = new Map(this.records.map((each) => [`${each.record.key}`, each]));
    const expired = [...newest.values()].filter(({ record, offset }) => record.headers && offset < this.end - 1);
    const purgedOffset = Math.max(this.view.purgedOffset, ...expired.map(({ offset }) => offset + 1));
    this.records = this.records.filter((each) => newest.get(`${each.record.key}`) === each && !expired.includes(each));
    this.view = { ...this.view, generation: this.view.generation + 1, historyEnd: this.end, purgedOffset };
  }

  trim(firstOffset: number): void {
    this.records = this.records.filter(({ offset }) => offset >= firstOffset);
    this.change({ view: { ...this.view, firstOffset } });
  }

  /** Loses the records from an offset on. */
  goBack(end: number): this {
    this.#cuts.push(end);
    this.change({ end, records: this.records.filter(({ offset }) => offset < end) });
    return this;
  }

  get #state(): Omit<TableBatches, typeof Symbol.asyncIterator> {
    const { id: logId, end: endOffset, view } = this;
    const compaction = this.isCompacted ? view : undefined;
    return { logId, endOffset, compaction, trimmedOffset: view.firstOffset, lineage: `${this.#cuts.length}` };
  }

  read(how: TableRead): TableBatches {
    const batches = { ...this.#state, [Symbol.asyncIterator]: () => this.#batches(batches, how) } as TableBatches;
    return batches;
  }

  async *#batches(state: TableBatches, how: TableRead): AsyncGenerator<StoredBatch> {
    const { end } = this;
    let { offset: at = this.view.firstOffset, lineage = state.lineage } = how;
    let toldStart: number | undefined;
    do {
      if (this.trouble !== undefined) throw this.trouble;
      const hasLost = this.#cuts.slice(Number(lineage)).some((cut) => cut < at);
      if (hasLost || at < this.view.firstOffset) throw new CommitlogError('OFFSET_OUT_OF_RANGE', 'removed');
      ({ lineage } = Object.assign(state, this.#state));
      const next = this.records.find(({ offset }) => offset >= at);
      if (next === undefined && toldStart !== state.trimmedOffset) {
        toldStart = state.trimmedOffset;
        yield { bytes: Buffer.alloc(0), firstOffset: at, nextOffset: at, term: 0, timeMs: 0 };
      } else if (next === undefined || this.allowed === 0) await this.#changes.next();
      else {
        const { offset, timeMs, record } = next;
        const bytes = encodeBatch([record]);
        stampBatch(bytes, { index: 1, term: 1, baseOffset: offset, appendTime: timeMs });
        this.allowed -= 1;
        at = offset + 1;
        yield { bytes, firstOffset: offset, nextOffset: at, term: 1, timeMs };
      }
    } while ((how.follow || at < Math.min(end, this.end)) && !how.signal.aborted);
  }
}

const notFound = new CommitlogError('LOG_NOT_FOUND', 'there is no such log');
const all = Number.POSITIVE_INFINITY;

/** The logs that have the name of a table. Each key belongs to the first of them. */
class World extends ModelWorld {
  partitions: ModelLog[];

  constructor(...partitions: ModelLog[]) {
    super();
    this.partitions = partitions;
  }

  replace(...partitions: ModelLog[]): void {
    for (const log of this.partitions) log.change({ trouble: notFound });
    this.partitions = partitions;
  }

  table<T = string>({ maxBytes = 1e6, codec = text() as Codec<T> } = {}): LogTable<T> {
    const logOf = (log: ModelLog, at: number): TableLog => ({
      read: (how) => log.read(how),
      append: async (record) => ({ offset: this.partitions[at]!.add(record), logId: this.partitions[at]!.id }),
    });
    const open = async () => {
      if (this.partitions.length === 0) throw notFound;
      const logs = this.partitions.map(logOf);
      return { logs, append: async (record: RecordInput) => ({ ...(await logs[0]!.append(record)), partition: 0 }) };
    };
    const logs = { open, onDisconnected() {}, close: async () => {} };
    return new LogTable(
      { name: 'people', codec, maxBytes, spareBytes: 1000, deadlineMs: 5000 },
      { logs, clock: this.clock, random: this.random },
    );
  }

  async load<T = string>(options?: { maxBytes?: number; codec?: Codec<T> }): Promise<Table<T>> {
    const table = this.table(options);
    await table.load(undefined);
    return table;
  }
}

const contentOf = (table: Table<string>) => Object.fromEntries(table);

/** Collects changes as `key: previous > value`, and then the code of an error or `end`. */
function watch(table: Table<string>, options?: { signal: AbortSignal }): string[] {
  const seen: string[] = [];
  void (async () => {
    for await (const { key, previous = '', value = '' } of table.changes(options))
      seen.push(`${key}:${previous}>${value}`);
    seen.push('end');
  })().catch(({ code }) => seen.push(code));
  return seen;
}

test('has the newest value of each key, and reports each change in order', async () => {
  const log = new ModelLog().put('a=1', 'b=1', 'a=2', 'b', 'empty=');
  log.add({ value: Buffer.from('no key') });
  const world = new World(log);
  const table = await world.load();
  expect([[...table.keys()], [...table.values()], table.size, table.has('b')]).toEqual([
    ['a', 'empty'],
    ['2', ''],
    2,
    false,
  ]);
  const abort = new AbortController();
  const [seen, aborted] = [watch(table), watch(table, { signal: abort.signal })];
  abort.abort();
  log.put('a=3', 'a=3', 'c=1', 'a', 'never');
  await world.pass(0);
  await table.close();
  await world.pass(0);
  expect([seen, aborted]).toEqual([['a:2>3', 'c:>1', 'a:3>', 'end'], ['ABORTED']]);
  expect(() => table.get('a')).toThrow('the table was closed');
  await expect(table.set('a', '1')).rejects.toMatchObject({ code: 'CLOSED', outcome: 'not-applied' });
  expect(world.clock.nextTimerMs()).toBeUndefined();
});

test('a set waits until the table has read it, and says so if that takes too long', async () => {
  const log = new ModelLog();
  const world = new World(log);
  const table = await world.load();
  log.change({ allowed: 0 });
  const first = table.set('a', '1').then(() => table.get('a'));
  const second = table.delete('b').catch((error: unknown) => error);
  await world.pass(1000);
  log.change({ allowed: 1 });
  await world.pass(5000);
  expect(await first).toBe('1');
  expect(await second).toMatchObject({ code: 'DEADLINE_EXCEEDED', message: expect.stringContaining('has the record') });
});

describe('while compaction overtakes it', () => {
  test('it has loaded only when it has the keys that were replaced meanwhile', async () => {
    const log = new ModelLog().put('a=1', 'b=1', 'c=1');
    const world = new World(log);
    log.change({ allowed: 1 });
    const table = world.table();
    const loaded = table.load(undefined).then(() => contentOf(table));
    await world.pass(0);
    log.put('b=2').compact();
    log.change({ allowed: all });
    await world.pass(100);
    expect(await loaded).toEqual({ a: '1', b: '2', c: '1' });
  });

  test('it notices a missed tombstone in a log that has become compacted meanwhile', async () => {
    const log = new ModelLog().put('a=1');
    log.isCompacted = false;
    const world = new World(log);
    const table = await world.load();
    log.change({ allowed: 0, isCompacted: true });
    log.put('a', 'b=1').compact();
    log.change({ allowed: all });
    await world.pass(100);
    expect(contentOf(table)).toEqual({ b: '1' });
  });

  test('it loads again after a missed tombstone, and shows its old values until then', async () => {
    const log = new ModelLog().put('a=1', 'b=1', 'c=1');
    const world = new World(log);
    const table = await world.load();
    const seen = watch(table);
    log.change({ allowed: 0 });
    log.put('a', 'b=2', 'd=1').compact();
    log.change({ allowed: 3 });
    await world.pass(100);
    expect(contentOf(table)).toEqual({ a: '1', b: '1', c: '1' });
    log.change({ allowed: all });
    await world.pass(100);
    expect([contentOf(table), seen]).toEqual([{ b: '2', c: '1', d: '1' }, ['a:1>', 'b:1>2', 'd:>1']]);
  });
});

test.each([
  ['that it has read', 1, { b: '1', c: '1' }],
  ['that it has not read', 3, { c: '1' }],
])('drops the keys of trimmed records %s', async (_, firstOffset, content) => {
  const log = new ModelLog().put('a=1', 'b=1');
  const world = new World(log);
  const table = await world.load();
  log.put('x', 'c=1').trim(firstOffset);
  await world.pass(100);
  expect([contentOf(table), table.problem]).toEqual([content, undefined]);
});

test('keeps its values during an outage, names the problem, and then continues', async () => {
  const log = new ModelLog().put('a=1');
  const world = new World(log);
  const table = await world.load();
  log.put('a=2').change({ trouble: new CommitlogError('UNAVAILABLE', 'no server') });
  await world.pass(60_000);
  expect([table.get('a'), table.problem?.code]).toEqual(['1', 'UNAVAILABLE']);
  await expect(world.load()).rejects.toMatchObject({ code: 'UNAVAILABLE' });
  log.change({ trouble: undefined });
  await world.pass(1000);
  expect([table.get('a'), table.problem]).toEqual(['2', undefined]);
});

describe('with a new log that has its name', () => {
  test('it shows the old values until all partitions have loaded', async () => {
    const world = new World(new ModelLog().put('a=1', 'b=1', 'c=1'));
    const table = await world.load();
    const seen = watch(table);
    world.replace();
    await world.pass(10_000);
    expect([table.size, table.problem]).toEqual([3, notFound]);
    const slow = new ModelLog('third').put('c=2');
    slow.change({ allowed: 0 });
    world.replace(new ModelLog('second').put('b=1'), slow);
    await world.pass(2000);
    expect(seen).toEqual([]);
    slow.change({ allowed: all });
    await world.pass(0);
    expect([contentOf(table), seen, table.problem]).toEqual([{ b: '1', c: '2' }, ['a:1>', 'c:1>2'], undefined]);
  });

  test('a set does not mistake an offset of the old log for its own', async () => {
    const world = new World(new ModelLog().put('a=1', 'b=1'));
    const table = await world.load();
    world.replace(new ModelLog('second'));
    const written = table.set('c', '1').then(() => contentOf(table));
    await world.pass(1000);
    expect(await written).toEqual({ c: '1' });
  });
});

describe('with a key in two partitions', () => {
  test('the newest record counts, for a table that follows and for a new one', async () => {
    const [home, other] = [new ModelLog(), new ModelLog('other')];
    const world = new World(home, other);
    const table = await world.load();
    const steps = [
      [other, 5, 'a=1', '1'],
      [home, 4, 'a=2', '1'],
      [home, 6, 'a=3', '3'],
      [home, 7, 'a', undefined],
      [other, 6, 'a=4', undefined],
      [home, 8, 'a=5', '5'],
      [other, 9, 'a', undefined],
      [home, 10, 'a=6', '6'],
    ] as const;
    for (const [log, timeMs, record, shown] of steps) {
      log.change({ timeMs });
      log.put(record);
      await world.pass(0);
      expect([table.get('a'), (await world.load()).get('a')]).toEqual([shown, shown]);
    }
  });

  test('set and delete remove the value of the other partition', async () => {
    const [home, other] = [new ModelLog().put('a=1', 'b=1'), new ModelLog('other')];
    other.change({ timeMs: 1e9 });
    const world = new World(home, other.put('a=2', 'b=2'));
    const table = await world.load();
    await Promise.all([table.set('a', '3'), table.delete('b')]);
    expect([contentOf(table), contentOf(await world.load())]).toEqual([{ a: '3' }, { a: '3' }]);
  });

  test('a deletion never shows the older value of the other partition', async () => {
    const [home, other] = [new ModelLog(), new ModelLog('other').put('a=old')];
    home.change({ timeMs: 5 });
    const world = new World(home.put('a=new'), other);
    const seen = watch(await world.load());
    home.put('a', 'a=again');
    await world.pass(0);
    expect(seen).toEqual(['a:new>', 'a:>again']);
  });

  test.each([
    ['value', 'a=second', ['a:second>']],
    ['tombstone', 'a', []],
  ])('shows no older value if it reads the removal of a %s before the deletion', async (_, second, changes) => {
    const [home, other] = [new ModelLog().put('a=first'), new ModelLog('other')];
    other.change({ timeMs: 5 });
    const world = new World(home, other.put(second));
    const seen = watch(await world.load());
    home.change({ timeMs: 6, allowed: 0 });
    home.put('a');
    other.add(localCopyOf(tombstoneOf({ key: 'a' }, 0)));
    await world.pass(100);
    home.change({ allowed: all });
    await world.pass(0);
    expect(seen).toEqual(changes);
  });

  test.each([0, 1, 2, 9])('a local tombstone keeps the next value, with %i batches read before it', async (allowed) => {
    const [home, other] = [new ModelLog(), new ModelLog('other')];
    const world = new World(home, other);
    const following = await world.load();
    home.change({ timeMs: 5, allowed });
    other.change({ allowed: 0 });
    home.put('a', 'a=next');
    other.put('a=old').change({ timeMs: 9 });
    other.add(localCopyOf(tombstoneOf({ key: 'a' }, 0)));
    await world.pass(100);
    const loading = world.load();
    await world.pass(100);
    other.change({ allowed: all });
    await world.pass(100);
    home.change({ allowed: all });
    await world.pass(1000);
    expect([following.get('a'), (await loading).get('a')]).toEqual(['next', 'next']);
  });

  test('set appends no tombstone, which would delete the key in a copy of the log', async () => {
    const [home, other] = [new ModelLog(), new ModelLog('other').put('a=1')];
    home.change({ timeMs: 5 });
    const table = await new World(home, other).load();
    await table.set('a', '2');
    expect([table.get('a'), other.end]).toEqual(['2', 1]);
    await table.delete('a');
    expect([table.get('a'), other.end]).toEqual([undefined, 2]);
  });

  test('set takes effect after a tombstone from a leader whose clock is ahead', async () => {
    const [home, other] = [new ModelLog(), new ModelLog('other')];
    other.change({ timeMs: 1e9 });
    const world = new World(home, other.put('a'));
    const table = await world.load();
    await table.set('a', '1');
    expect([contentOf(table), contentOf(await world.load())]).toEqual([{ a: '1' }, { a: '1' }]);
  });

  test('a deleted value stays away when the table forgets the tombstone', async () => {
    const [home, other] = [new ModelLog().put('a=1'), new ModelLog('other')];
    other.change({ timeMs: 5 });
    const world = new World(home, other);
    const table = await world.load();
    const seen = watch(table);
    other.put('a', ...Array.from({ length: 50 }, (_, at) => `k${at}`));
    await world.pass(0);
    // This makes the table choose among the rows of the key again.
    other.add(localCopyOf(tombstoneOf({ key: 'a' }, 0)));
    await world.pass(0);
    expect([seen, contentOf(table), contentOf(await world.load())]).toEqual([['a:1>'], {}, {}]);
  });
});

test('refuses a set beyond its size, and ends if others exceed it', async () => {
  const log = new ModelLog().put('a=1', 'a=2', 'a=3', 'b=1');
  const world = new World(log);
  const table = await world.load({ maxBytes: 500 });
  const seen = watch(table);
  await expect(table.set('c', '1')).rejects.toMatchObject({ code: 'TOO_LARGE', outcome: 'not-applied' });
  await table.set('a', '4');
  log.put('c=1');
  await world.pass(0);
  expect(() => table.get('a')).toThrow('more than its 500 bytes of memory: raise maxBytes');
  expect(seen.at(-1)).toBe('TOO_LARGE');
  await expect(world.load({ maxBytes: 500 })).rejects.toMatchObject({ code: 'TOO_LARGE' });
});

describe('with many keys that later records delete', () => {
  const keys = Array.from({ length: 50 }, (_, at) => `k${at}`);
  const values = keys.map((key) => `${key}=1`);

  test.each([1, 3])('it loads %i partitions if their current keys fit', async (count) => {
    const logs = Array.from({ length: count }, (_, at) =>
      new ModelLog().put(`a${at}=1`, `b${at}=1`, ...values, `b${at}=2`, ...keys),
    );
    const world = new World(...logs);
    const table = await world.load({ maxBytes: 406 * count });
    expect([table.size, table.get('a0'), table.get('b0')]).toEqual([2 * count, '1', '2']);
    await expect(world.load({ maxBytes: 406 * count - 1 })).rejects.toMatchObject({ code: 'TOO_LARGE' });
  });

  test('it catches up after it was behind', async () => {
    const log = new ModelLog().put('a=1');
    const world = new World(log);
    const table = await world.load({ maxBytes: 500 });
    const seen = watch(table);
    log.put(...values, 'a=2', ...keys);
    await world.pass(1000);
    expect([contentOf(table), table.problem]).toEqual([{ a: '2' }, undefined]);
    // It has never held all of them.
    expect(seen).not.toContain('k10:>1');
  });

  test('it keeps a key whose tombstone a recovery removes during the load', async () => {
    const log = new ModelLog().put('a=1', ...values.slice(0, 8), ...keys.slice(0, 8), 'a');
    const world = new World(log);
    log.change({ allowed: log.end });
    const loaded = world.load({ maxBytes: 500 });
    await world.pass(0);
    log.goBack(log.end - 1).put('b=1');
    log.change({ allowed: all });
    await world.pass(1000);
    expect(contentOf(await loaded)).toEqual({ a: '1', b: '1' });
  });
});

test('loads again if its log went back during an outage', async () => {
  const log = new ModelLog().put('a=1', 'a=2', 'lost=1');
  const world = new World(log);
  const table = await world.load();
  const seen = watch(table);
  log.change({ trouble: new CommitlogError('UNAVAILABLE', 'no server') });
  await world.pass(1000);
  log.goBack(1).put('b=1', 'c=1').change({ trouble: undefined });
  await world.pass(5000);
  expect([seen, table.problem]).toEqual([['lost:1>', 'a:2>1', 'b:>1', 'c:>1'], undefined]);
});

test('a loop that falls too far behind ends, and the table continues', async () => {
  const table = await new World(new ModelLog()).load();
  const changes = table.changes();
  for (let count = 0; count < 20; count += 1) await table.set('a', `${count}`.padEnd(900_000));
  await expect(changes.next()).rejects.toMatchObject({ code: 'OVERLOADED' });
  expect(table.get('a')?.trim()).toBe('19');
});

test('a value that the codec cannot decode affects only its key', async () => {
  const table = await new World(new ModelLog().put('a={', 'b=null')).load({ codec: json() });
  expect([table.get('b'), table.has('b')]).toEqual([null, true]);
  expect(() => table.get('a')).toThrow(`cannot decode the value of the key 'a' in "people"`);
  await table.set('a', 1);
  expect(table.get('a')).toBe(1);
});

test('keys that are not UTF-8 stay apart, and can be deleted', async () => {
  const log = new ModelLog().put('\uFFFD=text', '😀=text');
  for (const byte of [0xfe, 0xff]) log.add({ key: Buffer.of(0, byte), value: Buffer.from(`${byte}`) });
  const table = await new World(log).load();
  await Promise.all([table.delete('\0\uDCFE'), table.delete('😀')]);
  expect(contentOf(table)).toEqual({ '\uFFFD': 'text', '\0\uDCFF': '255' });
  for (const key of ['\uD800', '\uDCC3\uDCA9', 7 as never]) {
    await expect(table.set(key, '1')).rejects.toMatchObject({ code: 'INVALID_ARGUMENT', outcome: 'not-applied' });
  }
});

test.each([
  ['thé', Buffer.from('thé')],
  ['\0\uDCFF', Uint8Array.of(1, 0, 0xff, 1).subarray(1, 3)],
])('takes the key %j as bytes', async (text, key) => {
  const table = await new World(new ModelLog()).load();
  await table.set(key, '1');
  expect([table.get(text), table.get(key), table.has(key)]).toEqual(['1', '1', true]);
  await table.delete(key);
  expect(table.size).toBe(0);
});

test('has no value for a record without a key', async () => {
  const table = await new World(new ModelLog().put('undefined=1', '=2')).load();
  expect([table.get(undefined), table.has(undefined)]).toEqual([undefined, false]);
  await expect(table.set(undefined as never, '1')).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' });
});
