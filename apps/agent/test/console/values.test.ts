import { Buffer } from 'node:buffer';
import { ApiError } from '@commitlog/api';
import type { Call, ReadOptions } from '@commitlog/broker';
import { brokerWith, caller } from '@commitlog/broker/test/test-broker.js';
import { encodeBatch, nullHeader, stampBatch } from '@commitlog/record';
import { TaskLimit } from '@commitlog/runtime';
import { expect, it } from 'vitest';
import type { ConsoleRequest } from '../../src/console/request.js';
import { valuesOf } from '../../src/console/values.js';

/** A compacted log with two partitions. Its replica lacks each record until the leader is asked. */
class Customers {
  /** One record each. */
  readonly batches: (Buffer | undefined)[][] = [[], []];
  generation = 0;
  nowMs = 0;
  onStep = (): void => {};
  findKey = async (): Promise<object | undefined> => undefined;
  readonly #ends = [0, 0];

  /** @param records `a=1` is a value, `a` a tombstone, and `=1` has no key */
  append(partition: number, ...records: string[]): this {
    const batches = this.batches[partition]!;
    for (const [key, value] of records.map((record) => record.split('='))) {
      const headers = value === undefined ? [{ key: nullHeader }] : [];
      const batch = encodeBatch([{ ...(key && { key: Buffer.from(key) }), value: Buffer.from(value ?? ''), headers }]);
      stampBatch(batch, { baseOffset: batches.length, index: 1, term: 1, appendTime: ++this.nowMs });
      batches.push(batch);
    }
    return this;
  }

  async values(key = '', limit = '9') {
    const partitioned = { find: async () => ({ id: 'a', name: 'c', count: 2, settings: { compaction: {} } }) };
    const catalog = { partitioned, find: async (id: string) => ({ log: { id, partition: { of: 'a' } } }) };
    const { names, permissions } = brokerWith({ logs: { catalog } }).session(caller);
    const after = (_ms: number, run: () => void) => {
      this.onStep();
      queueMicrotask(run);
      return { cancel() {} };
    };
    const { records, ...rest } = await valuesOf({
      ...{ parameters: { log: 'c', key, limit }, context: caller, searches: new TaskLimit(1) },
      session: { names, permissions, read: this.#read.bind(this), findKey: this.findKey },
      clock: { monotonicMs: () => this.nowMs, after },
    } as unknown as ConsoleRequest);
    return { ...rest, rows: records.map((record) => `${record.key!.text}=${record.value.text}`) };
  }

  async *#read({ log }: Call, { from, linearizable }: ReadOptions) {
    const partition = Number(log.split('/')[1]);
    if (linearizable) this.#ends[partition] = this.batches[partition]!.length;
    const end = this.#ends[partition];
    const batches = this.batches[partition]!.slice(from === 'start' ? 0 : (from as { offset: number }).offset, end);
    const bytes = Buffer.concat(batches.filter((batch) => batch !== undefined));
    yield { bytes, nextOffset: end, endOffset: end, compaction: { generation: this.generation } };
  }
}

const busy: string[] = new Array(2000).fill('busy=1');

it('shows the newest value of each key that is not deleted, the last changed first', async () => {
  const log = new Customers()
    .append(0, '=0', 'a=1', 'b=1', 'ab=', ...busy, 'b')
    .append(1, 'd=1')
    .append(0, 'a=2');
  expect(await log.values()).toEqual({ rows: ['a=2', 'd=1', 'busy=1', 'ab='], hasMore: false, unread: 0 });
  expect(await log.values('', '2')).toMatchObject({ rows: ['a=2', 'd=1'], hasMore: true });
  expect(await log.values('B')).toMatchObject({ rows: ['busy=1', 'ab='] });
});

it('shows no value that the unread part of another partition may replace', async () => {
  const log = new Customers().append(1, 'a=old').append(0, 'a=new', ...busy);
  expect(await log.values()).toMatchObject({ rows: ['busy=1', 'a=new'] });
  log.onStep = () => {
    log.nowMs += 2000;
  };
  expect(await log.values()).toEqual({ rows: ['busy=1'], hasMore: false, unread: 501 });
});

it('shows no value that a tombstone in another partition has replaced', async () => {
  const log = new Customers().append(1, 'a=1', 'b=1', 'c=1', 'd=1', 'e=1').append(0, 'd', 'e', ...busy);
  expect(await log.values()).toMatchObject({ rows: ['busy=1', 'c=1', 'b=1', 'a=1'], hasMore: false });
  // The deleted rows had taken the places of older ones.
  expect(await log.values('', '2')).toMatchObject({ rows: ['busy=1'], hasMore: true });
});

it('looks up a whole key that is beyond the budget', async () => {
  const log = new Customers().append(0, 'a=1', 'c', ...busy, 'ab=1');
  log.onStep = () => {
    log.nowMs += 2000;
  };
  log.findKey = async () => ({ log: 'c/0', batch: log.batches[0]![0] });
  expect(await log.values('a')).toMatchObject({ rows: ['a=1', 'ab=1'] });
  log.findKey = async () => ({ log: 'c/0', batch: log.batches[0]![1] });
  expect(await log.values('c')).toMatchObject({ rows: [] });
  log.findKey = () => Promise.reject(new ApiError('RESOURCE_EXHAUSTED', 'budget'));
  expect(await log.values('a')).toMatchObject({ rows: ['ab=1'], isKeyUnknown: true });
});

it('begins again if compaction removes a value during the read', async () => {
  const log = new Customers().append(0, 'a=1', 'a=2', ...busy);
  log.onStep = () => {
    log.onStep = () => {};
    log.append(0, 'a').batches[0]![1] = undefined;
    log.generation += 1;
  };
  expect(await log.values()).toMatchObject({ rows: ['busy=1'] });
});
