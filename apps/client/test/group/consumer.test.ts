import { encodeBatch, type RecordHeader } from '@commitlog/record';
import { expect, test, vi } from 'vitest';
import { CursorReading } from '../../src/group/cursor-reading.js';
import { GroupSyncs, type SyncedMember } from '../../src/group/membership/syncs.js';
import { CommitlogError, json, text } from '../../src/index.js';
import type { Reading } from '../../src/public/reading.js';
import { leaseMs, ModelWorld } from './model.js';

/** Promises that a test resolves one by one, to control when a handler ends. */
class Handlers {
  readonly started: string[] = [];
  readonly #open = new Map<string, { readonly resolve: () => void; readonly reject: (error: Error) => void }>();

  readonly run = ({ value }: { readonly value: string }): Promise<void> => {
    this.started.push(value);
    return new Promise((resolve, reject) => this.#open.set(value, { resolve, reject }));
  };

  end(value: string): void {
    this.#open.get(value)!.resolve();
  }
}

test('processes records in order, saves the cursor, and continues with new ones', async () => {
  const world = new ModelWorld();
  world.assign('orders', { cursor: 1 });
  world.put('orders', 'a:0', 'a:1', 'a:2');
  const found: string[] = [];
  const consumer = world.consumer();
  const ended = consumer.run(({ value }, { log }) => found.push(`${log} ${value}`));
  await world.pass(1000);
  expect(found).toEqual(['orders a:1', 'orders a:2']);
  expect(world.cursors.get('orders')).toBe(3);
  expect(consumer.logs).toEqual([{ log: 'orders', cursor: 3, lag: 0, isPaused: false }]);
  world.put('orders', 'a:3');
  await world.pass(0);
  await Promise.all([consumer.close(), world.pass(1000), ended]);
  expect(found.at(-1)).toBe('orders a:3');
  expect(world.cursors.get('orders')).toBe(4);
  expect(world.requests.at(-1)).toMatchObject({ isLeaving: true, held: [{ isReleased: true }] });
});

test.each([
  ['reports cursors that it could not save', { values: ['a:1'], outageMs: leaseMs, reports: 1 }],
  ['reports no unsaved cursors if a retry succeeds', { values: ['a:1'], outageMs: 100, reports: 0 }],
  ['reports no unsaved cursors if none has moved', { values: [], outageMs: leaseMs, reports: 0 }],
])('close() %s', async (_, { values, outageMs, reports }) => {
  const world = new ModelWorld();
  world.assign('orders');
  world.put('orders', 'a:0');
  const errors: CommitlogError[] = [];
  const consumer = world.consumer({ on: { error: (error) => errors.push(error) } });
  const ended = consumer.run(() => {});
  await world.pass(1000);
  const cause = new CommitlogError('UNAVAILABLE', 'no server', { retryable: true });
  world.trouble = cause;
  world.put('orders', ...values);
  await world.pass(0);
  const closed = consumer.close();
  await world.pass(outageMs);
  world.trouble = undefined;
  await Promise.all([closed, ended, world.pass(leaseMs)]);
  const report = { code: 'UNAVAILABLE', retryable: false, message: expect.stringContaining('log "orders"'), cause };
  expect(errors.filter((error) => error !== cause)).toMatchObject(Array(reports).fill(report));
});

test('close() saves the cursors after the process was blocked for longer than the lease', async () => {
  const world = new ModelWorld();
  world.assign('orders');
  const errors: CommitlogError[] = [];
  const consumer = world.consumer({ on: { error: (error) => errors.push(error) } });
  const ended = consumer.run(() => {});
  await world.pass(1000);
  world.put('orders', 'a:0');
  await world.pass(0);
  const nowMs = world.clock.monotonicMs.bind(world.clock);
  vi.spyOn(world.clock, 'monotonicMs').mockImplementation(() => nowMs() + 2 * leaseMs);
  await Promise.all([consumer.close(), ended, world.pass(leaseMs)]);
  expect(world.requests.at(-1)).toMatchObject({ isLeaving: true, held: [{ cursor: 1n }] });
  expect(errors.filter(({ retryable }) => !retryable)).toEqual([]);
});

test('close() ends a transform whose results wait for a lease that has ended', async () => {
  const world = new ModelWorld();
  world.assign('orders');
  world.put('orders', 'a:0');
  const outage = new CommitlogError('UNAVAILABLE', 'no server', { retryable: true });
  vi.spyOn(world, 'openProducer').mockRejectedValue(outage);
  const consumer = world.consumer({ logs: 'orders' });
  const ended = vi.fn<() => void>();
  void consumer.transform({ to: 'bills', codec: text() }, () => undefined).then(ended);
  await world.pass(100);
  world.trouble = outage;
  await world.pass(3 * leaseMs);
  void consumer.close();
  await world.pass(100);
  expect(ended).toHaveBeenCalled();
});

test('releases a log that moves after its running handler, and goes on with the others', async () => {
  const world = new ModelWorld();
  world.assign('a');
  world.assign('b');
  world.put('a', 'a:0', 'a:1');
  world.put('b', 'b:0', 'b:1');
  const handlers = new Handlers();
  const consumer = world.consumer();
  void consumer.run(handlers.run);
  await world.pass(0);
  world.assigned = world.assigned.filter(({ log }) => log === 'b');
  await world.pass(1000);
  handlers.end('b:0');
  await world.pass(500);
  expect(handlers.started).toEqual(['a:0', 'b:0', 'b:1']);
  expect(world.requests.at(-1)!.held).toHaveLength(2);
  handlers.end('a:0');
  await world.pass(0);
  // At once, not with the next regular call.
  expect(world.requests.at(-1)!.held[0]).toMatchObject({ logId: 'a', cursor: 1n, isReleased: true });
  await world.pass(1000);
  expect(world.requests.at(-1)!.held.map(({ logId }) => logId)).toEqual(['b']);
  expect(handlers.started).not.toContain('a:1');
});

test('reports skipped records with the cursor that has passed them', async () => {
  const world = new ModelWorld();
  world.assign('orders');
  world.put('orders', 'a:0');
  const handlers = new Handlers();
  void world.consumer().run(handlers.run);
  await world.pass(0);
  world.starts.set('orders', 3);
  world.put('orders', 'a:1', 'a:2', 'a:3');
  await world.pass(2000);
  // The next owner would begin at 0, and count these records again.
  expect(world.requests.at(-1)!.held).toMatchObject([{ skipped: 0n }]);
  handlers.end('a:0');
  await world.pass(2000);
  expect(handlers.started).toEqual(['a:0', 'a:3']);
  expect([world.cursors.get('orders'), world.requests.at(-1)!.held[0]!.skipped]).toEqual([3, 2n]);
});

test('a dead letter names only the last group that has given up on it', async () => {
  const world = new ModelWorld();
  world.assign('retry');
  world.add('retry', [
    { value: Buffer.from('a'), headers: [{ key: 'commitlog-dead-group', value: Buffer.from('mail') }] },
  ]);
  void world.consumer({ maxAttempts: 1 }).run(() => Promise.reject(new Error('no money')));
  await world.pass(1000);
  const groups = world.logs.get('retry.dead')![0]!.headers!.filter(({ key }) => key === 'commitlog-dead-group');
  expect(groups.map(({ value }) => `${value}`)).toEqual(['billing']);
});

test('starts no handler after the lease, aborts the signal, and continues when it is renewed', async () => {
  const world = new ModelWorld();
  world.assign('orders');
  world.put('orders', 'a:0', 'a:1');
  const handlers = new Handlers();
  let signal: AbortSignal | undefined;
  void world.consumer().run((record, context) => {
    signal = context.signal;
    return handlers.run(record);
  });
  await world.pass(0);
  world.trouble = new CommitlogError('UNAVAILABLE', 'no server', { retryable: true });
  await world.pass(leaseMs - 1);
  expect(signal!.aborted).toBe(false);
  await world.pass(2);
  expect(signal!.aborted).toBe(true);
  handlers.end('a:0');
  await world.pass(10_000);
  expect(handlers.started).toEqual(['a:0']);
  world.trouble = undefined;
  await world.pass(2000);
  handlers.end('a:0');
  await world.pass(2000);
  expect(handlers.started).toEqual(['a:0', 'a:0', 'a:1']);
  expect([signal!.aborted, world.cursors.get('orders')]).toEqual([false, 1]);
});

test('starts again from the new cursor after a reset', async () => {
  const world = new ModelWorld();
  world.assign('orders');
  world.put('orders', 'a:0', 'a:1');
  const found: string[] = [];
  void world.consumer().run(({ value }) => found.push(value));
  await world.pass(0);
  world.assign('orders', { epoch: 2, resetEpoch: 2 });
  await world.pass(2000);
  expect(found).toEqual(['a:0', 'a:1', 'a:0', 'a:1']);
  expect(world.requests.at(-1)!.held).toMatchObject([{ epoch: 2 }]);
});

test('keeps the order of each key, and moves the cursor only over what is processed', async () => {
  const world = new ModelWorld();
  world.assign('orders');
  world.put('orders', 'a:0', 'b:0', 'a:1', 'b:1');
  const handlers = new Handlers();
  const consumer = world.consumer({ concurrency: 'key' });
  void consumer.run(handlers.run);
  await world.pass(0);
  expect(handlers.started).toEqual(['a:0', 'b:0']);
  handlers.end('b:0');
  await world.pass(0);
  expect(handlers.started).toEqual(['a:0', 'b:0', 'b:1']);
  expect(consumer.logs[0]!.cursor).toBe(0);
  handlers.end('a:0');
  await world.pass(0);
  expect(consumer.logs[0]!.cursor).toBe(2);
});

test('retries a record with growing delays, then writes a dead letter with its origin', async () => {
  const world = new ModelWorld();
  world.assign('orders');
  world.put('orders', 'a:0', 'a:1');
  const attempts: number[] = [];
  const consumer = world.consumer({ maxAttempts: 3 });
  void consumer.run(({ value }, { attempt }) => {
    if (value !== 'a:0') return;
    attempts.push(attempt);
    throw new Error('no such customer');
  });
  await world.pass(1000);
  expect(attempts).toEqual([1, 2, 3]);
  expect(consumer.logs[0]!.cursor).toBe(2);
  const [letter] = world.logs.get('orders.dead')!;
  const headers = Object.fromEntries(letter!.headers!.map(({ key, value }) => [key, `${value}`]));
  expect(headers).toEqual({
    'commitlog-dead-log': 'orders',
    'commitlog-dead-offset': '0',
    'commitlog-dead-group': 'billing',
    'commitlog-dead-attempts': '3',
    'commitlog-dead-error': 'Error: no such customer',
  });
});

test('leaves out headers if a record near the size limit has no room for them', async () => {
  const sizeOf = (headers: readonly RecordHeader[]): number =>
    encodeBatch([{ key: Buffer.from('a'), value: Buffer.from('a:0'), headers }]).length;
  const names = ['log', 'offset', 'group', 'attempts'].map((name) => `commitlog-dead-${name}`);
  const withoutError = names.map((key, at) => ({ key, value: Buffer.from(['orders', '0', 'billing', '1'][at]!) }));
  for (const [letterBytesMax, found] of [
    [sizeOf(withoutError), names],
    [sizeOf(withoutError) - 1, []],
    [sizeOf([]), []],
  ] as const) {
    const world = new ModelWorld();
    world.letterBytesMax = letterBytesMax;
    world.assign('orders');
    world.put('orders', 'a:0');
    const consumer = world.consumer({ maxAttempts: 1 });
    void consumer.run(() => Promise.reject(new Error('no such customer')));
    await world.pass(1000);
    expect(world.valuesOf('orders.dead')).toEqual(['a:0']);
    expect(world.logs.get('orders.dead')![0]!.headers!.map(({ key }) => key)).toEqual(found);
    expect(consumer.logs[0]!.cursor).toBe(1);
  }
});

test('stops with the failure if there is no dead-letter log', async () => {
  const world = new ModelWorld();
  world.assign('orders');
  world.put('orders', 'a:0');
  const cause = new Error('no such customer');
  const ended = world
    .consumer({ maxAttempts: 1, deadLetterLog: false })
    .run(() => Promise.reject(cause))
    .catch((error: unknown) => error);
  await world.pass(1000);
  expect(await ended).toMatchObject({ code: 'HANDLER_FAILED', offset: 0, cause });
  expect(world.cursors.has('orders')).toBe(false);
});

test('gives a failing batch again record by record, so that one record becomes a dead letter', async () => {
  const world = new ModelWorld();
  world.assign('orders');
  world.put('orders', 'a:0', 'a:1', 'a:2');
  const processed: string[] = [];
  void world.consumer({ maxAttempts: 2 }).runBatches(({ records }) => {
    if (records.some(({ value }) => value === 'a:1')) throw new Error('no such customer');
    processed.push(...records.map(({ value }) => value));
  });
  await world.pass(2000);
  expect(processed).toEqual(['a:0', 'a:2']);
  expect(world.valuesOf('orders.dead')).toEqual(['a:1']);
  expect(world.cursors.get('orders')).toBe(3);
});

test('pauses and continues, and goes back without moving the saved cursor', async () => {
  const world = new ModelWorld();
  world.assign('orders');
  world.put('orders', 'a:0', 'a:1');
  const found: string[] = [];
  const consumer = world.consumer();
  void consumer.run(({ value }) => found.push(value));
  await world.pass(1000);
  consumer.pause('orders');
  world.put('orders', 'a:2');
  await world.pass(1000);
  expect(found).toEqual(['a:0', 'a:1']);
  consumer.resume();
  await world.pass(1000);
  expect(found).toEqual(['a:0', 'a:1', 'a:2']);
  consumer.seek('orders', 1);
  await world.pass(1000);
  expect(found).toEqual(['a:0', 'a:1', 'a:2', 'a:1', 'a:2']);
  expect(world.cursors.get('orders')).toBe(3);
  expect(() => consumer.seek('invoices', 1)).toThrow('does not have the log');
});

test('reads many logs in turns, because a server allows 128 streams per connection', async () => {
  const world = new ModelWorld();
  const logs = Array.from({ length: 300 }, (_, at) => `orders/${at}`);
  for (const log of logs) world.assign(log);
  const found = new Set<string>();
  void world.consumer().run((_record, { log }) => found.add(log));
  for (const log of logs) world.put(log, 'a:0');
  await world.pass(3000);
  expect([found.size, world.openReadsMax]).toEqual([300, 64]);
  found.clear();
  for (const log of logs) world.put(log, 'a:1');
  await world.pass(3000);
  expect(found.size).toBe(300);
});

test('a loop moves the cursor with ack(), and closes the consumer when it is left', async () => {
  const world = new ModelWorld();
  world.assign('a');
  world.assign('b');
  world.put('a', 'a:0', 'a:1');
  world.put('b', 'b:0');
  const found: string[] = [];
  const loop = (async () => {
    for await (const record of world.consumer()) {
      found.push(`${record.log} ${record.value}`);
      if (record.value !== 'a:1') record.ack();
      if (found.length === 3) break;
    }
  })();
  await world.pass(1000);
  await loop;
  expect(found.toSorted()).toEqual(['a a:0', 'a a:1', 'b b:0']);
  expect(Object.fromEntries(world.cursors)).toEqual({ a: 1, b: 1 });
  expect(world.requests.at(-1)!.isLeaving).toBe(true);
});

test.each(['lost', 'answer lost'] as const)(
  'transform writes each result once, also when an append is %s and after a takeover',
  async (failure) => {
    const world = new ModelWorld();
    world.assign('orders');
    world.put('orders', 'a:0', 'skip', 'a:1');
    const transform = () => {
      const consumer = world.consumer({ logs: 'orders' });
      world.owner = consumer.memberId;
      void consumer.transform({ to: 'invoices', codec: text() }, ({ value }) =>
        value === 'skip' ? undefined : [{ value: `${value} net` }, { value: `${value} tax` }],
      );
    };
    world.nextAppend = failure;
    transform();
    await world.pass(500);
    const results = ['a:0 net', 'a:0 tax', 'a:1 net', 'a:1 tax'];
    expect(world.valuesOf('invoices')).toEqual(results);
    // The next owner begins at a cursor that is behind.
    world.assign('orders', { epoch: 2 });
    transform();
    world.put('orders', 'a:2');
    await world.pass(500);
    expect(world.valuesOf('invoices')).toEqual([...results, 'a:2 net', 'a:2 tax']);
  },
);

test('transform drops no result when another log has taken the place of its output', async () => {
  const world = new ModelWorld();
  world.assign('orders');
  world.put('orders', 'a:0');
  void world.consumer({ logs: 'orders' }).transform({ to: 'invoices', codec: text() }, ({ value }) => ({ value }));
  await world.pass(500);
  // An undeleted log, in which the producer has appended more records.
  world.logs.delete('invoices');
  world.put('invoices', 'older', 'old');
  world.producers.set('invoices orders', { id: 2, epoch: 1, lastOffset: 1 });
  world.nextAppend = 'lost';
  world.put('orders', 'a:1');
  await world.pass(500);
  expect(world.valuesOf('invoices')).toEqual(['older', 'old', 'a:1']);
});

test('transform writes no result twice when its output was created again', async () => {
  const world = new ModelWorld();
  world.assign('orders');
  world.put('orders', 'a:0');
  // The first append to the new log gets no answer.
  const on = {
    error: (): void => {
      if (!world.logs.has('invoices')) world.nextAppend = 'answer lost';
    },
  };
  void world.consumer({ logs: 'orders', on }).transform({ to: 'invoices', codec: text() }, ({ value }) => ({ value }));
  await world.pass(500);
  world.logs.delete('invoices');
  world.producers.set('invoices orders', { id: 2, epoch: 0, lastOffset: undefined });
  world.nextAppend = 'lost';
  world.put('orders', 'a:1');
  await world.pass(500);
  expect(world.valuesOf('invoices')).toEqual(['a:1']);
});

test('a refused member stops with the reason', async () => {
  const world = new ModelWorld();
  world.trouble = new CommitlogError('PERMISSION_DENIED', 'no grant to join "billing"');
  const ended = world
    .consumer()
    .run(() => {})
    .catch((error: unknown) => error);
  await world.pass(0);
  expect(await ended).toMatchObject({ code: 'PERMISSION_DENIED' });
});

test.each([
  [{ group: 'a/b' }, 'group: expected 1 to 128 letters'],
  [{ logs: [] }, 'logs: expected 1 to 100 names or patterns'],
  [{ logs: 5 as never }, "logs: expected a name, a pattern such as 'orders/*', or a list of them, got 5"],
  [{ retry: null as never }, 'retry: expected a value such as'],
  [{ on: null as never }, 'on: expected an object with callbacks, got null'],
  [{ logs: 'or*ders' }, 'logs: expected a log name'],
  [{ concurrency: 0 }, 'concurrency: expected a whole number from 1 to 1000, got 0'],
  [{ from: 'now' as 'end' }, "from: expected 'start', 'end', { time } or { offset }"],
])('refuses the settings %j', (settings, message) => {
  expect(() => new ModelWorld().consumer(settings)).toThrow(message);
});

test('refuses a missing handler, before any record could become a dead letter', async () => {
  const missing = undefined as unknown as () => void;
  await expect(new ModelWorld().consumer().run(missing)).rejects.toThrow('handler: expected a function, got undefined');
});

/** A read that always has the next record. */
function endlessRead(first: number): Reading<string> {
  const reading = {
    nextOffset: first,
    close: async () => {},
    async *[Symbol.asyncIterator]() {
      for (;;) yield { offset: this.nextOffset++ };
    },
  };
  return reading as unknown as Reading<string>;
}

test('a read with a cursor reports the records that the cluster has skipped for it', async () => {
  const world = new ModelWorld();
  world.assign('orders', { cursor: 5 });
  world.assigned[0]!.skipped = 3n;
  const counts: number[] = [];
  const init = { cursor: 'export', log: 'orders', from: undefined, deadlineMs: 1000, signal: undefined };
  const reading = new CursorReading(
    { ...init, read: endlessRead, onSkipped: (_, count) => counts.push(count) },
    { world, syncs: new GroupSyncs(world), onOver: () => {} },
  );
  await Promise.all([reading[Symbol.asyncIterator]().next(), world.pass(0)]);
  expect(counts).toEqual([3]);
});

test('a read with a cursor does not undo a reset', async () => {
  const world = new ModelWorld();
  world.assign('orders', { cursor: 5 });
  const init = { cursor: 'export', log: 'orders', from: undefined, deadlineMs: 1000, signal: undefined };
  const components = { world, syncs: new GroupSyncs(world), onOver: () => {} };
  const reading = new CursorReading({ ...init, read: endlessRead }, components);
  const loop = reading[Symbol.asyncIterator]();
  await Promise.all([loop.next(), world.pass(0)]);
  world.assign('orders', { epoch: 2, resetEpoch: 2 });
  await world.pass(1000);
  await Promise.all([expect(loop.next()).rejects.toThrow('was reset'), world.pass(1000)]);
  expect(world.requests.at(-1)!.held).toMatchObject([{ epoch: 2, isReleased: true, cursor: undefined }]);
});

test.each([
  ['its end', 2],
  ['break', 1],
])('a read with a cursor has a saveError if the save after %s fails', async (how, cursor) => {
  const world = new ModelWorld();
  world.assign('orders');
  const read = () => Object.assign([{ offset: 0 }, { offset: 1 }], { close() {} }) as unknown as Reading<string>;
  const init = { cursor: 'export', log: 'orders', from: undefined, deadlineMs: 1000, signal: undefined, read };
  const saveErrorAfter = async (trouble: CommitlogError | undefined): Promise<unknown> => {
    world.trouble = undefined;
    const reading = new CursorReading(init, { world, syncs: new GroupSyncs(world), onOver: () => {} });
    for await (const { offset } of reading) {
      world.trouble = trouble;
      if (how === 'break' && offset === 1) break;
    }
    return reading.saveError;
  };
  const cause = new CommitlogError('UNAVAILABLE', 'no server responds', { retryable: true });
  const [failed] = await Promise.all([saveErrorAfter(cause), world.pass(leaseMs)]);
  expect(failed).toMatchObject({ code: 'UNAVAILABLE', retryable: false, cause });
  const [saved] = await Promise.all([saveErrorAfter(undefined), world.pass(leaseMs)]);
  expect([saved, world.cursors.get('orders')]).toEqual([undefined, cursor]);
});

test('a read with a cursor reports trimmed records, and keeps its limit', async () => {
  const world = new ModelWorld();
  world.assign('orders');
  // The log is trimmed up to offset 10 while its first two records are read.
  const read = (first: number, _logId: string, limit = 5): Reading<string> => {
    const records = (async function* () {
      for (let offset = first; offset < first + limit; offset += 1) {
        if (offset === 2) throw new CommitlogError('OFFSET_OUT_OF_RANGE', 'trimmed', { start: 10 });
        yield { offset };
      }
    })();
    return Object.assign(records, { close: async () => {} }) as unknown as Reading<string>;
  };
  const init = { cursor: 'export', log: 'orders', from: undefined, deadlineMs: 1000, signal: undefined };
  const components = { world, syncs: new GroupSyncs(world), onOver: () => {} };
  const offsets: number[] = [];
  const skipped: unknown[] = [];
  const onSkipped = (log: string, count: number) => skipped.push([log, count]);
  const loop = async (): Promise<void> => {
    for await (const { offset } of new CursorReading({ ...init, limit: 5, read, onSkipped }, components))
      offsets.push(offset);
  };
  await Promise.all([loop(), world.pass(1000)]);
  expect(offsets).toEqual([0, 1, 10, 11, 12]);
  expect(skipped).toEqual([['orders', 8]]);
});

test.each([
  ['UNAVAILABLE', 'after the deadline'],
  ['ABORTED', 'when its signal is aborted'],
])('a read with a cursor and no lease fails with %s %s', async (code) => {
  const world = new ModelWorld();
  world.assign('orders');
  const abort = new AbortController();
  const init = { cursor: 'export', log: 'orders', from: undefined, deadlineMs: 5000, signal: abort.signal };
  const components = { world, syncs: new GroupSyncs(world), onOver: () => {} };
  const reading = new CursorReading({ ...init, read: endlessRead }, components);
  const loop = reading[Symbol.asyncIterator]();
  await Promise.all([loop.next(), world.pass(0)]);
  world.trouble = new CommitlogError('UNAVAILABLE', 'no server responds', { retryable: true });
  await world.pass(leaseMs);
  const failed = vi.fn<(error: unknown) => void>();
  loop.next().catch(failed);
  await world.pass(4000);
  expect(failed).not.toHaveBeenCalled();
  if (code === 'ABORTED') abort.abort();
  await world.pass(code === 'ABORTED' ? 0 : 1000);
  expect(failed).toHaveBeenCalledWith(expect.objectContaining({ code }));
  expect(reading.nextOffset).toBe(1);
});

test('reads a log although as many others as there are streams are paused', async () => {
  const world = new ModelWorld();
  const logs = Array.from({ length: 65 }, (_, at) => `log-${at}`);
  for (const log of logs) {
    world.assign(log);
    world.put(log, log);
  }
  const found: string[] = [];
  const consumer = world.consumer({ prefetchBytes: 1 });
  for (const log of logs.slice(0, 64)) consumer.pause(log);
  void consumer.run(({ value }) => found.push(value));
  await world.pass(5000);
  expect(found).toEqual(['log-64']);
});

test('continues with a log that was deleted and brought back under another name', async () => {
  const world = new ModelWorld();
  world.assign('orders');
  const found: string[] = [];
  void world.consumer().run(({ value }, { log }) => found.push(`${log} ${value}`));
  await world.pass(0);
  world.assigned = [{ ...world.assigned[0]!, log: 'old-orders' }];
  world.put('old-orders', 'a:0');
  await world.pass(1000);
  expect(found).toEqual(['old-orders a:0']);
});

test('a loop may wait for the end of its consumer after ack()', async () => {
  const world = new ModelWorld();
  world.assign('orders');
  world.put('orders', 'a:0', 'a:1');
  const consumer = world.consumer();
  const found: string[] = [];
  const loop = (async () => {
    for await (const record of consumer) {
      found.push(record.value);
      record.ack();
      await consumer.close();
    }
  })();
  await world.pass(1000);
  await loop;
  expect([found, world.cursors.get('orders')]).toEqual([['a:0'], 1]);
});

test('an offset after the end does not become the saved cursor', async () => {
  const world = new ModelWorld();
  world.assign('orders');
  world.put('orders', 'a:0', 'a:1');
  const consumer = world.consumer();
  void consumer.run(() => {});
  await world.pass(1000);
  consumer.seek('orders', 1000);
  await world.pass(1000);
  expect(world.cursors.get('orders')).toBe(2);
});

test('refuses settings with which every record fails, or which never end', () => {
  const world = new ModelWorld();
  expect(() => world.consumer({ codec: json as never })).toThrow('codec: expected json()');
  const deadLetterLog = 'orders/failed';
  expect(() => world.consumer({ logs: 'orders/*', deadLetterLog })).toThrow("'orders/*' includes 'orders/failed'");
  world.consumer({ logs: ['orders/new', deadLetterLog], deadLetterLog });
});

test('members wait longer for a slow cluster', async () => {
  const world = new ModelWorld();
  const limitsMs: number[] = [];
  let answerMs = 2000;
  const syncs = new GroupSyncs({
    ...{ clock: world.clock, random: world.random },
    sync: async (request, limitMs) => {
      limitsMs.push(limitMs);
      await new Promise<void>((resolve) => void world.clock.after(Math.min(answerMs, limitMs), resolve));
      if (answerMs < limitMs) return await world.sync(request);
      throw new CommitlogError('DEADLINE_EXCEEDED', 'no answer in time', { retryable: true });
    },
  });
  const request = () => ({ held: [] }) as unknown as ReturnType<SyncedMember['request']>;
  const answers: unknown[] = [];
  syncs.add({ request, answered: (state) => answers.push(state), unanswered: () => {} });
  await world.pass(10_000);
  expect(answers).not.toEqual([]);
  expect(limitsMs.slice(0, 4)).toEqual([1000, 1000, 3000, 3000]);
  answerMs = 10;
  await world.pass(10_000);
  expect(limitsMs.at(-1)).toBe(1000);
});

test('members take turns when their progress does not fit into one call', async () => {
  const world = new ModelWorld();
  const syncs = new GroupSyncs(world);
  const served: string[] = [];
  for (const name of 'abc') {
    const request: SyncedMember['request'] = (room) => {
      if (room.bytes > 0) served.push(name);
      member.crowdedReports = room.bytes > 0 ? 0 : member.crowdedReports + 1;
      room.bytes = 0;
      return { held: [] } as never;
    };
    const member = { crowdedReports: 0, request, answered: () => {}, unanswered: () => {} };
    syncs.add(member);
  }
  await world.pass(6000);
  expect(served.slice(0, 6).join('')).toBe('abcabc');
});

test('more members than a server accepts in a call take several', async () => {
  const world = new ModelWorld();
  const calls: number[] = [];
  const syncs = new GroupSyncs({
    ...{ clock: world.clock, random: world.random },
    sync: (request) => {
      calls.push(request.members.length);
      return world.sync(request);
    },
  });
  const request = () => ({ held: [] }) as unknown as ReturnType<SyncedMember['request']>;
  const answers: unknown[] = [];
  const answered = (state: unknown) => answers.push(state);
  for (let count = 0; count < 1001; count += 1) syncs.add({ request, answered, unanswered: () => {} });
  await world.pass(0);
  expect([calls, answers.length]).toEqual([[1000, 1], 1001]);
});

test.each([
  ['a plain object', { status: 503 }, 'status: 503'],
  ['an object without a prototype', Object.create(null), 'an object without a message'],
  ['a string', 'no such customer', 'no such customer'],
])('a dead letter describes %s that the handler has thrown', async (_, thrown, description) => {
  const world = new ModelWorld();
  world.assign('orders');
  world.put('orders', 'a:0');
  void world.consumer({ maxAttempts: 1 }).run(() => Promise.reject(thrown));
  await world.pass(1000);
  const header = world.logs.get('orders.dead')?.[0]?.headers?.find(({ key }) => key === 'commitlog-dead-error');
  expect(header?.value?.toString()).toBe(description);
  expect(world.cursors.get('orders')).toBe(1);
});

test('stops when a callback throws a value that is not an error', async () => {
  const world = new ModelWorld();
  world.assign('orders');
  const assigned = (): void => {
    throw Object.create(null);
  };
  let failure: unknown;
  const ended = world.consumer({ on: { assigned } }).run(() => {});
  ended.catch((error) => {
    failure = error;
  });
  await world.pass(5000);
  expect(failure).toMatchObject({ code: 'HANDLER_FAILED' });
});

test('stops when the promise of a callback rejects', async () => {
  const world = new ModelWorld();
  world.assign('orders');
  const cause = new Error('no database');
  let failure: unknown;
  const assigned = (): unknown => Promise.reject(cause);
  const ended = world.consumer({ on: { assigned } }).run(() => {});
  ended.catch((error) => {
    failure = error;
  });
  await world.pass(5000);
  expect(failure).toMatchObject({ code: 'HANDLER_FAILED', cause, message: expect.stringContaining('on.assigned') });
  expect(world.openReads).toBe(0);
});

test('close() ends a transform whose output keeps failing, and the next one writes once', async () => {
  const world = new ModelWorld();
  world.assign('orders');
  world.put('orders', 'a:0');
  const transform = () => {
    const consumer = world.consumer({ logs: 'orders' });
    void consumer.transform({ to: 'invoices', codec: text() }, ({ value }) => ({ value }));
    return consumer;
  };
  const first = transform();
  await world.pass(500);
  const opening = vi.spyOn(world, 'openProducer').mockRejectedValue(new CommitlogError('UNAVAILABLE', 'no leader'));
  world.nextAppend = 'answer lost';
  world.put('orders', 'a:1');
  await world.pass(500);
  let isClosed = false;
  void first.close().then(() => {
    isClosed = true;
  });
  await world.pass(10_000);
  expect(isClosed).toBe(true);
  expect(world.cursors.get('orders')).toBe(1);
  opening.mockRestore();
  world.assign('orders', { epoch: 2, cursor: 1 });
  transform();
  world.put('orders', 'a:2');
  await world.pass(500);
  expect(world.valuesOf('invoices')).toEqual(['a:0', 'a:1', 'a:2']);
});

test('starts no handler when the callback assigned closes the consumer', async () => {
  const world = new ModelWorld();
  for (const log of ['a', 'b']) {
    world.assign(log);
    world.put(log, `${log}:0`);
  }
  const found: string[] = [];
  const consumer = world.consumer({ on: { assigned: () => void consumer.close() } });
  const ended = consumer.run(({ value }) => found.push(value));
  await world.pass(5000);
  expect(found).toEqual([]);
  await ended;
  expect(world.openReads).toBe(0);
});

test.each([
  ['null', null],
  ['[ undefined ]', [undefined]],
])('the dead letter explains that a transform has returned %s', async (found, result) => {
  const world = new ModelWorld();
  world.assign('orders');
  world.put('orders', 'a:0');
  const consumer = world.consumer({ logs: 'orders', maxAttempts: 1 });
  void consumer.transform({ to: 'invoices', codec: text() }, () => result as never);
  await world.pass(1000);
  const header = world.logs.get('orders.dead')?.[0]?.headers?.find(({ key }) => key === 'commitlog-dead-error');
  expect(header?.value?.toString()).toContain(`expected { value }, a list of them, or undefined, got ${found}`);
});

test('transform saves no cursor after a trimmed range before earlier results are written', async () => {
  const world = new ModelWorld();
  world.assign('orders');
  const skipped: number[] = [];
  const consumer = world.consumer({ logs: 'orders', on: { skipped: (_, count) => skipped.push(count) } });
  void consumer.transform({ to: 'invoices', codec: text() }, ({ value }) => ({ value }));
  world.put('orders', 'a:0');
  await world.pass(500);
  const opening = vi.spyOn(world, 'openProducer').mockRejectedValue(new CommitlogError('UNAVAILABLE', 'no leader'));
  world.nextAppend = 'lost';
  world.put('orders', 'a:1');
  await world.pass(500);
  world.starts.set('orders', 4);
  world.put('orders', 'a:2', 'a:3', 'a:4');
  await world.pass(3000);
  expect([world.cursors.get('orders'), skipped]).toEqual([1, []]);
  opening.mockRestore();
  await world.pass(10_000);
  expect([world.cursors.get('orders'), skipped]).toEqual([5, [2]]);
  expect(world.valuesOf('invoices')).toEqual(['a:0', 'a:1', 'a:4']);
});

test('transform writes results again after a seek back that precedes its first record', async () => {
  const world = new ModelWorld();
  const target = { to: 'invoices', codec: text() };
  world.assign('orders');
  world.put('orders', 'a:0', 'a:1');
  const first = world.consumer({ logs: 'orders' });
  void first.transform(target, ({ value }) => ({ value }));
  await world.pass(1000);
  await Promise.all([first.close(), world.pass(1000)]);
  world.assign('orders', { epoch: 2, cursor: 2 });
  const second = world.consumer({ logs: 'orders' });
  void second.transform(target, ({ value }) => ({ value }));
  await world.pass(1000);
  second.seek('orders', 1);
  await world.pass(1000);
  expect(world.valuesOf('invoices')).toEqual(['a:0', 'a:1', 'a:1']);
});

test('a late ack moves the cursor over the dead letters after its record', async () => {
  const world = new ModelWorld();
  world.assign('orders');
  world.put('orders', '"a"', 'x', 'y', '"b"', 'z');
  const consumer = world.consumer({ maxAttempts: 1, codec: json<string>() });
  const records: { ack(): void }[] = [];
  void (async () => {
    for await (const record of consumer) records.push(record);
  })();
  await world.pass(1000);
  expect(world.valuesOf('orders.dead')).toEqual(['x', 'y', 'z']);
  expect(consumer.logs[0]!.cursor).toBe(0);
  records[0]!.ack();
  expect(consumer.logs[0]!.cursor).toBe(3);
  records[1]!.ack();
  await Promise.all([consumer.close(), world.pass(1000)]);
  expect(world.cursors.get('orders')).toBe(5);
});

test('transform writes no result twice after a seek forward while it opens its output', async () => {
  const world = new ModelWorld();
  const target = { to: 'invoices', codec: text() };
  world.assign('orders');
  world.put('orders', 'a:0', 'a:1', 'a:2');
  const first = world.consumer({ logs: 'orders' });
  void first.transform(target, ({ value }) => ({ value }));
  await world.pass(1000);
  await Promise.all([first.close(), world.pass(1000)]);
  // The saved cursor is behind the results, as after a crash.
  world.assign('orders', { epoch: 2, cursor: 0 });
  world.put('orders', 'a:3');
  const second = world.consumer({ logs: 'orders' });
  const get = world.get.bind(world);
  vi.spyOn(world, 'get').mockImplementationOnce((log, offset) => {
    second.seek('orders', second.logs[0]!.cursor + 1);
    return get(log, offset);
  });
  void second.transform(target, ({ value }) => ({ value }));
  await world.pass(1000);
  expect(world.valuesOf('invoices')).toEqual(['a:0', 'a:1', 'a:2', 'a:3']);
});

test('a late ack moves the cursor over dead letters and trimmed records between them', async () => {
  const world = new ModelWorld();
  world.assign('orders');
  world.put('orders', '"a"', 'w', '"b"', 'x');
  const consumer = world.consumer({ maxAttempts: 1, codec: json<string>() });
  const records: { ack(): void }[] = [];
  void (async () => {
    for await (const record of consumer) records.push(record);
  })();
  await world.pass(1000);
  world.starts.set('orders', 5);
  world.put('orders', '"trimmed"', 'y', '"c"', 'z');
  await world.pass(1000);
  for (const record of records.slice(0, 2)) record.ack();
  await world.pass(2000);
  expect(world.requests.at(-1)!.held).toMatchObject([{ skipped: 1n }]);
  expect(world.cursors.get('orders')).toBe(6);
});

test('a loop ends although its calls of next() overlapped', async () => {
  const world = new ModelWorld();
  for (const log of ['a', 'b']) {
    world.assign(log);
    world.put(log, `${log}:0`);
  }
  const iterator = world.consumer()[Symbol.asyncIterator]();
  await Promise.all([iterator.next(), iterator.next(), world.pass(1000)]);
  void iterator.return!();
  await world.pass(5000);
  expect(world.requests.at(-1)!.held.filter(({ isReleased }) => !isReleased)).toEqual([]);
});
