import { encodeBatch, stampBatch } from '@commitlog/record';
import { sleep } from '@commitlog/runtime';
import { describe, expect, test } from 'vitest';
import type { BatchSource, GroupWorld } from '../../src/group/world.js';
import {
  type BatchOptions,
  CommitlogError,
  type Consumer,
  giveUp,
  retryLater,
  type WorkerSettings,
} from '../../src/index.js';
import type { StoredBatch } from '../../src/read/stream.js';
import { ModelWorld } from './model.js';

type Handler = Parameters<Consumer<string>['runBatches']>[0];

/** Keeps the stored batches of the log `jobs` apart, each with its own time. */
class BatchWorld extends ModelWorld {
  override progress: ModelWorld['progress'] = new Map();
  /** The offsets of each call. */
  readonly calls: number[][] = [];
  readonly done: number[] = [];
  /** Retention removes this record just before it is read. */
  trimmedOffset: number | undefined;
  readonly #stored: StoredBatch[] = [];

  get sizes(): number[] {
    return this.calls.map(({ length }) => length);
  }

  /** Each value is the record's offset, in four bytes. */
  store(batches: number, length = 1): this {
    for (let count = 0; count < batches; count += 1) {
      const firstOffset = this.#stored.at(-1)?.nextOffset ?? 0;
      const records = offsets(length).map((at) => ({ value: Buffer.from(`${firstOffset + at}`.padStart(4)) }));
      const [bytes, timeMs] = [encodeBatch(records), this.clock.wallMs()];
      stampBatch(bytes, { index: 1, term: 1, baseOffset: firstOffset, appendTime: timeMs });
      this.#stored.push({ bytes, firstOffset, nextOffset: firstOffset + length, term: 1, timeMs });
      this.add('jobs', records);
    }
    return this;
  }

  override read(...how: Parameters<GroupWorld['read']>): BatchSource {
    const source = super.read(...how);
    return {
      get endOffset() {
        return source.endOffset;
      },
      [Symbol.asyncIterator]: () => this.#storedIn(source),
    };
  }

  async *#storedIn(source: BatchSource): AsyncGenerator<StoredBatch, void, undefined> {
    for await (const range of source) {
      for (const batch of this.#stored) {
        if (batch.nextOffset <= range.firstOffset || batch.firstOffset >= range.nextOffset) continue;
        if (batch.firstOffset === this.trimmedOffset) {
          throw new CommitlogError('OFFSET_OUT_OF_RANGE', 'trimmed', { start: batch.nextOffset });
        }
        yield { ...batch, firstOffset: Math.max(batch.firstOffset, range.firstOffset) };
      }
    }
  }

  start(options?: BatchOptions, settings: Partial<WorkerSettings<string>> = {}, handler?: Handler): Consumer<string> {
    this.assign('jobs', { cursor: this.cursors.get('jobs') ?? 0 });
    const consumer = this.consumer({ ...settings, on: { retry() {}, deadLetter() {}, ...settings.on } });
    void consumer.runBatches(async (batch, context) => {
      const given = batch.records.map(({ offset }) => offset);
      this.calls.push(given);
      await handler?.(batch, context);
      this.done.push(...given);
    }, options);
    return consumer;
  }
}

const offsets = (count: number): number[] => [...Array(count).keys()];

function failAt(bad: number, error = new Error('refused')): Handler {
  return ({ records }) => {
    if (records.some(({ offset }) => offset === bad)) throw error;
  };
}

describe('the size of a call', () => {
  test.each([
    { options: {}, batches: 100, length: 1, sizes: [1, 2, 4, 8, 16, 32, 37] },
    { options: {}, batches: 5, length: 400, sizes: [400, 800, 800] },
    { options: {}, batches: 2, length: 1500, sizes: [1500, 1500] },
    { options: { maxRecords: 40 }, batches: 100, length: 1, sizes: [40, 40, 20] },
    { options: { maxRecords: 40 }, batches: 2, length: 50, sizes: [40, 40, 20] },
    { options: { maxBytes: 19 }, batches: 3, length: 3, sizes: [4, 4, 1] },
    { options: { maxBytes: 1 }, batches: 1, length: 2, sizes: [1, 1] },
  ])('with $options, for $batches batches of $length', async ({ options, batches, length, sizes }) => {
    const world = new BatchWorld().store(batches, length);
    world.start(options);
    await world.pass(10);
    expect([world.sizes, world.done]).toEqual([sizes, offsets(batches * length)]);
  });

  test.each(['handlerTimeout', 'slowHandler'])('grows only while calls stay well within %s', async (limit) => {
    const world = new BatchWorld().store(19);
    world.start({}, { [limit]: '1s' }, ({ records }) => sleep(100 * records.length, world.clock));
    await world.pass(3000);
    expect(world.sizes).toEqual([1, 2, 4, 4, 4, 4]);
  });

  test('ends at each step of the search for a record that ends the process', async () => {
    const world = new BatchWorld().store(40);
    const assign = world.assign.bind(world);
    world.assign = (log) => {
      assign(log);
      world.assigned = [{ ...world.assigned[0]!, losses: 2 }];
    };
    const saved: number[] = [];
    world.start({ maxRecords: 100 }, {}, () => saved.push(world.cursors.get('jobs') ?? 0));
    await world.pass(3000);
    expect({ sizes: world.sizes, saved }).toEqual({ sizes: [16, 16, 8], saved: [0, 16, 32] });
  });

  test('ends at skipped records, but not at compacted ones', async () => {
    const world = new BatchWorld().store(6);
    world.removed.set('jobs', [1]);
    world.trimmedOffset = 3;
    world.start({ maxWait: '100ms' }, { on: { skipped: () => world.calls.push([]) } });
    await world.pass(1000);
    expect(world.calls).toEqual([[0, 2], [], [4, 5]]);
  });

  test.each([null, 5, { maxRecords: 0 }, { maxBytes: 1.5 }, { maxWait: '-1s' }])('is not %j', async (bad) => {
    const running = new BatchWorld().consumer().runBatches(() => {}, bad as BatchOptions);
    await expect(running).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' });
  });
});

describe('waiting for more records', () => {
  test('ends after maxWait or with a full call, and each record keeps its time', async () => {
    const world = new BatchWorld().store(1);
    const agesMs: number[] = [];
    world.start({ maxRecords: 3, maxWait: '500ms' }, {}, ({ records }) => {
      for (const { timeMs } of records) agesMs.push(world.clock.wallMs() - timeMs);
    });
    await world.pass(300);
    await world.store(1).pass(300);
    await world.store(3).pass(0);
    expect({ sizes: world.sizes, agesMs }).toEqual({ sizes: [2, 3], agesMs: [500, 200, 0, 0, 0] });
  });

  test('neither shortens nor extends the delay', async () => {
    const world = new BatchWorld().store(2);
    world.start({ maxRecords: 10 }, { delay: '1s' });
    await world.pass(500);
    await world.store(3).pass(510);
    expect(world.sizes).toEqual([2]);
    await world.pass(500);
    expect(world.sizes).toEqual([2, 3]);
  });

  test('does not delay close(), and leaves the records to the next owner', async () => {
    const world = new BatchWorld().store(2);
    const consumer = world.start({ maxWait: '1min' });
    await world.pass(2000);
    await Promise.all([consumer.close(), world.pass(100)]);
    world.start({ maxRecords: 2 });
    await world.pass(100);
    expect(world.calls).toEqual([[0, 1]]);
  });

  test('drops the records before a seek', async () => {
    const world = new BatchWorld().store(4);
    const consumer = world.start({ maxWait: '500ms' });
    await world.pass(100);
    consumer.seek('jobs', 2);
    await world.pass(1000);
    expect(world.calls).toEqual([[2, 3]]);
  });
});

describe('a call that fails', () => {
  test.each([
    { maxAttempts: 1, error: new Error('refused'), alone: 1 },
    { maxAttempts: 3, error: new Error('refused'), alone: 3 },
    { maxAttempts: 3, error: giveUp('gone'), alone: 1 },
  ])('makes one dead letter, with $maxAttempts attempts and $error', async ({ maxAttempts, error, alone }) => {
    const world = new BatchWorld().store(50, 2);
    world.start({ maxRecords: 100 }, { maxAttempts }, failAt(21, error));
    await world.pass(5000);
    expect(world.valuesOf('jobs.dead')).toEqual(['  21']);
    expect(world.done).toEqual(offsets(100).filter((offset) => offset !== 21));
    expect(world.calls.filter((call) => `${call}` === '21')).toHaveLength(alone);
    expect(world.sizes.at(-2)).toBe(32);
  });

  test('comes again whole after retryLater', async () => {
    const world = new BatchWorld().store(5);
    world.start({ maxRecords: 10 }, { maxAttempts: 1 }, failAt(0, retryLater({ afterMs: 1000 })));
    await world.pass(2500);
    expect([world.sizes, world.valuesOf('jobs.dead')]).toEqual([[5, 5, 5], []]);
  });

  test('keeps its attempts and its delay in a handover', async () => {
    const world = new BatchWorld().store(5);
    const seen: string[] = [];
    const beganMs = world.clock.monotonicMs();
    for (let owners = 0; owners < 2; owners += 1) {
      const consumer = world.start({ maxRecords: 10 }, { retry: { first: '1s', max: '1s' } }, (batch, { attempt }) => {
        seen.push(`${batch.records.length} at ${world.clock.monotonicMs() - beganMs}, attempt ${attempt}`);
        throw new Error('refused');
      });
      await world.pass(1200);
      await Promise.all([consumer.close(), world.pass(100)]);
    }
    expect(seen).toEqual(['5 at 0, attempt 1', '1 at 1000, attempt 1', '1 at 2000, attempt 2']);
  });
});

test('calls stay below a size that the handler has refused twice', async () => {
  const world = new BatchWorld().store(200);
  world.start({}, {}, ({ records }) => records.length > 10 && Promise.reject(new Error('too many')));
  await world.pass(5000);
  expect([world.sizes.filter((size) => size > 10), world.done]).toEqual([[16, 16], offsets(200)]);
});

test('reports a failed call that is split at once', async () => {
  const world = new BatchWorld().store(1, 3);
  const delays: number[] = [];
  world.start({}, { maxAttempts: 1, on: { retry: (_, delayMs) => delays.push(delayMs) } }, failAt(2));
  await world.pass(100);
  expect(delays).toEqual([0]);
});

describe('frequent handovers', () => {
  const settings = { maxAttempts: 5, retry: { first: '1s', max: '1s' } } as const;
  async function handOver(world: BatchWorld, handler: Handler): Promise<void> {
    for (let owners = 0; owners < 20; owners += 1) {
      const consumer = world.start({ maxRecords: 10 }, settings, handler);
      await world.pass(600);
      await Promise.all([consumer.close(), world.pass(10)]);
    }
  }

  test('do not keep a bad record of a stored batch from becoming a dead letter', async () => {
    const world = new BatchWorld().store(1, 5);
    await handOver(world, failAt(0));
    expect([world.done, world.valuesOf('jobs.dead')]).toEqual([[1, 2, 3, 4], ['   0']]);
  });

  test('do not merge the records of a batch that was split', async () => {
    const world = new BatchWorld().store(1, 5);
    for (let owners = 0; owners < 5; owners += 1) {
      const consumer = world.start({}, { maxAttempts: 1 }, ({ records }) =>
        records.length > 1 ? Promise.reject(new Error('refused')) : sleep(100, world.clock),
      );
      await world.pass(50);
      await Promise.all([consumer.close(), world.pass(100)]);
    }
    expect(world.sizes).toEqual([5, 1, 1, 1, 1, 1]);
  });

  test('do not charge the failure of a merged call to its first record', async () => {
    const world = new BatchWorld().store(2);
    const attempts: number[] = [];
    await handOver(world, (batch, context) => {
      if (batch.nextOffset === 1) attempts.push(context.attempt);
      return failAt(1)(batch, context);
    });
    expect(attempts).toEqual([1]);
  });
});
