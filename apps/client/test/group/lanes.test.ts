import { decodeProgress, encodeProgress, type groupsV1, laneHashOf } from '@commitlog/api/client';
import { sleep } from '@commitlog/runtime';
import { describe, expect, test, vi } from 'vitest';
import { unobserved } from '../../src/connection/consumer-observer.js';
import { LaneLimit } from '../../src/group/lanes/lane-limit.js';
import { CommitlogError, type Consumer, giveUp, retryLater, type WorkerSettings } from '../../src/index.js';
import { ModelWorld } from './model.js';

const minute = { first: '1min', max: '1min' } as const;

/** A log in which the record at each offset has the key that `keyOf` returns. */
function backlog(count: number, keyOf: (offset: number) => string = String) {
  const world = new ModelWorld();
  world.progress = new Map();
  world.put('jobs', ...Array.from({ length: count }, (_, at) => `${keyOf(at)}:${at}`));
  const done: number[] = [];
  const errors: string[] = [];
  const start = (settings: Partial<WorkerSettings<string>>, handler: Parameters<Consumer<string>['run']>[0]) => {
    world.assign('jobs', { cursor: world.cursors.get('jobs') ?? 0 });
    const consumer = world.consumer({
      ...settings,
      on: { error: ({ code }) => errors.push(code), retry() {}, deadLetter() {}, ...settings.on },
    });
    void consumer.run(async (record, context) => {
      await handler(record, context);
      done.push(record.offset);
    });
    return consumer;
  };
  const work = async (ms: number, ...how: Parameters<typeof start>) => {
    const consumer = start(...how);
    await world.pass(ms);
    await Promise.all([consumer.close(), world.pass(100)]);
  };
  return { world, done, errors, start, work };
}

const offsets = (count: number): number[] => [...Array(count).keys()];
const badOrOwn = (offset: number): string => (offset % 10 === 0 ? 'bad' : `${offset}`);
const failBad = ({ key }: { key: Buffer | undefined }): void => {
  if (`${key}` === 'bad') throw new Error('refused');
};

describe('the order of records', () => {
  /** Later records are quicker, so they overtake earlier ones if they may. */
  async function finishedWith(concurrency: NonNullable<WorkerSettings<string>['concurrency']>) {
    const { world, done, work } = backlog(0);
    const keys = ['a', 'a', '', '', undefined, undefined].map((key) => (key === undefined ? key : Buffer.from(key)));
    world.add(
      'jobs',
      keys.map((key) => ({ key, value: Buffer.from('job') })),
    );
    await work(1000, { concurrency }, ({ offset }) => sleep(100 - offset, world.clock));
    const inOrder = (first: number): boolean => done.indexOf(first) < done.indexOf(first + 1);
    return { count: done.length, key: inOrder(0), emptyKey: inOrder(2), noKey: inOrder(4) };
  }

  test.each([
    [20, { key: true, emptyKey: true, noKey: false }],
    [{ running: 20 }, { key: true, emptyKey: true, noKey: false }],
    ['key', { key: true, emptyKey: true, noKey: true }],
    [{ by: 'record' }, { key: false, emptyKey: false, noKey: false }],
  ] as const)('with concurrency %j is %j', async (concurrency, order) => {
    expect(await finishedWith(concurrency)).toEqual({ count: 6, ...order });
  });
});

describe('a failing key', () => {
  test('stops no other key, and continues in order after its records were dropped', async () => {
    const { world, done, start } = backlog(25_000, badOrOwn);
    start({ concurrency: 'key', retry: minute, prefetchBytes: 1e6 }, (record, { attempt }) => {
      if (record.offset === 0 && attempt === 1) failBad(record);
    });
    await world.pass(900);
    expect(done).toHaveLength(22_500);
    await world.pass(61_000);
    expect(done.slice(22_500)).toEqual(offsets(2500).map((at) => 10 * at));
    expect([world.cursors.get('jobs'), world.openReadsMax, world.openReads]).toEqual([25_000, 2, 1]);
  });

  test('holds up its log after 10,000 records if no progress is stored, and says so once', async () => {
    const { world, done, errors, work } = backlog(10_500, badOrOwn);
    world.progress = undefined;
    await work(5000, { concurrency: 'key', retry: minute }, failBad);
    expect([Math.max(...done), errors]).toEqual([9999, ['UNSUPPORTED']]);
  });

  test('continues at its first remaining record after a trim, with new attempts', async () => {
    const { world, work } = backlog(40, badOrOwn);
    await work(100, { concurrency: 'key', retry: minute }, failBad);
    world.starts.set('jobs', 15);
    const seen: string[] = [];
    const on = { skipped: (_log: string, count: number) => seen.push(`skipped ${count}`) };
    await work(61_000, { concurrency: 'key', retry: minute, on }, ({ offset }, { attempt }) =>
      seen.push(`${offset} ${attempt}`),
    );
    expect(seen).toEqual(['skipped 15', '20 1', '30 1']);
  });
});

test('a hanging handler does not hold up other keys when the memory is full', async () => {
  const { world, done, start } = backlog(2000, badOrOwn);
  start({ concurrency: 'key', prefetchBytes: 1 }, ({ offset }) => offset === 0 && new Promise(() => {}));
  await world.pass(3000);
  expect(done).toHaveLength(1800);
});

describe.each([1, 5, 'key', { by: 'record', running: 5 }] as const)('with concurrency %j', (concurrency) => {
  test('orderly handovers repeat nothing', async () => {
    const { world, done, work } = backlog(100, badOrOwn);
    for (let owners = 0; owners < 50 && done.length < 100; owners += 1) {
      await work(25, { concurrency }, ({ offset }) => sleep(offset % 10 === 0 ? 20 : 1, world.clock));
    }
    expect(done.toSorted((one, other) => one - other)).toEqual(offsets(100));
  });

  test('attempts and delays survive handovers', async () => {
    const { world, work } = backlog(1, badOrOwn);
    const calls: string[] = [];
    for (let owners = 0; owners < 6; owners += 1) {
      await work(25_000, { concurrency, maxAttempts: 3, retry: minute }, (record, { attempt }) => {
        calls.push(`${attempt} at ${Math.floor(world.clock.monotonicMs() / 1000)}`);
        failBad(record);
      });
    }
    expect(calls).toEqual(['1 at 0', '2 at 60', '3 at 120']);
    expect(world.valuesOf('jobs.dead')).toEqual(['bad:0']);
  });

  test('retryLater uses no attempt, and giveUp needs no further one', async () => {
    const { world } = backlog(1);
    world.assign('jobs');
    const calls: string[] = [];
    void world.consumer({ concurrency, maxAttempts: 2 }).run(async (_record, { attempt }) => {
      calls.push(`${attempt} at ${Math.floor(world.clock.monotonicMs() / 1000)}`);
      if (calls.length === 1) throw retryLater({ afterMs: 20_000 });
      if (calls.length === 2) return retryLater({ atMs: world.clock.wallMs() + 5000 });
      throw giveUp('the address is gone');
    });
    await world.pass(30_000);
    expect(calls).toEqual(['1 at 0', '1 at 20', '1 at 25']);
    expect(world.valuesOf('jobs.dead')).toEqual(['0:0']);
  });

  test('delay holds a record back, but not close()', async () => {
    const { world, done, work } = backlog(2);
    // The model has appended all records at the time 1.
    const settings = { concurrency, delay: `${world.clock.wallMs() + 5000}ms` } as const;
    await work(4800, settings, () => {});
    expect(done).toEqual([]);
    await work(200, settings, () => {});
    expect(done).toEqual([0, 1]);
  });

  test('maxHandlers limits all logs together, and they take turns', async () => {
    const world = new ModelWorld();
    for (const log of ['a', 'b', 'c', 'd', 'e']) {
      world.assign(log);
      world.put(log, ...offsets(20).map(String));
    }
    const started: string[] = [];
    let [running, most] = [0, 0];
    void world.consumer({ concurrency, maxHandlers: 2 }).run(async (_record, { log }) => {
      started.push(log);
      running += 1;
      most = Math.max(most, running);
      await sleep(100, world.clock);
      running -= 1;
    });
    await world.pass(5500);
    expect([most, started.length, new Set(started.slice(0, 8)).size]).toEqual([2, 100, 5]);
  });
});

test.each([5, 'key'] as const)(
  'with concurrency %s, healthy records pass 90 that fail in a row',
  async (concurrency) => {
    const { done, work } = backlog(200);
    await work(100, { concurrency, retry: minute }, ({ offset }) => offset < 90 && Promise.reject(new Error('full')));
    expect(done).toHaveLength(110);
  },
);

test('a healthy key passes hundreds that fail in a row', async () => {
  const { done, work } = backlog(301);
  await work(
    100,
    { concurrency: 'key', retry: minute },
    ({ offset }) => offset < 300 && Promise.reject(new Error('full')),
  );
  expect(done).toEqual([300]);
});

describe('the limit on waiting records', () => {
  const postpone = () => Promise.reject(retryLater({ after: '1d' }));
  const waitingIn = (world: ModelWorld, log = 'jobs') =>
    (world.progress!.get(log) as unknown as groupsV1.Progress).waiting;

  test.each([
    ['key', 15_000, 16_000],
    [{ by: 'record' }, 1000, 1000],
  ] as const)('with %j is from %i to %i, and is reported', async (concurrency, least, most) => {
    const { world, start } = backlog(17_000);
    const warnings = vi.spyOn(unobserved, 'warn').mockReturnValue();
    start({ concurrency }, postpone);
    await world.pass(5000);
    expect(waitingIn(world)).toBeGreaterThanOrEqual(least);
    expect(waitingIn(world)).toBeLessThanOrEqual(most);
    expect(world.progress!.get('jobs')).toMatchObject({ isFull: true });
    expect(warnings.mock.calls[0]![0].message).toMatch(/jobs waits.*limit.*group skip.*giveUp/);
    warnings.mockRestore();
    // Progress that has not changed is not sent again.
    expect(world.requests.at(-1)!.held[0]!.progress).toBeUndefined();
  });

  test('leaves each log 1,000 keys when the consumer has 16,000', () => {
    const total = { count: 0 };
    const fill = (limit: LaneLimit) =>
      offsets(20_000).filter((hash) => limit.admits(hash) && limit.count(hash, 1) === undefined).length;
    const [first, second] = [0, 1].map(() => new LaneLimit('key', undefined, total));
    expect([fill(first!), fill(second!)]).toEqual([16_000, 1000]);
    first!.close();
    expect(fill(second!)).toBe(15_000);
  });
});

describe('a rate', () => {
  test('spaces the starts of each key, also its retries, and delays no other key', async () => {
    const { world, work } = backlog(21, (offset) => (offset < 20 ? 'busy' : 'quiet'));
    const starts: Record<string, number[]> = { busy: [], quiet: [] };
    const settings = { concurrency: { by: 'key', rate: '10/s' }, retry: ['1ms'] } as const;
    await work(3000, settings, ({ key, offset }, { attempt }) => {
      starts[`${key}`]!.push(world.clock.monotonicMs());
      if (offset === 3 && attempt === 1) throw new Error('again');
    });
    const sinceFirst = (all: number[]) => all.map((ms) => ms - starts.busy![0]!);
    expect(sinceFirst(starts.busy!)).toEqual(offsets(21).map((at) => 100 * at));
    expect(sinceFirst(starts.quiet!)).toEqual([0]);
  });

  test('counts from the real start of a record that has waited to run alone', async () => {
    const { world, start } = backlog(8, () => 'a');
    const times: number[] = [];
    start({ concurrency: { by: 'key', rate: '10/s' } }, () => void times.push(world.clock.monotonicMs()));
    Object.assign(world.assigned[0]!, { losses: 3 });
    await world.pass(5000);
    expect(times).toHaveLength(8);
    expect(Math.min(...times.slice(1).map((ms, at) => ms - times[at]!))).toBeGreaterThanOrEqual(100);
  });

  test('does not read the log again for each record that it has dropped', async () => {
    const { world, done, work } = backlog(2000, (offset) => `${offset % 4}`);
    const reads = vi.spyOn(world, 'read');
    await work(6000, { concurrency: { by: 'key', rate: '100/s' }, prefetchBytes: 400_000 }, () => {});
    expect(done).toHaveLength(2000);
    expect(reads.mock.calls.length).toBeLessThan(100);
  });

  test.each([{ rate: '10' }, { rate: '0/s' }, { rate: '0.5/min' }, { rate: 10 }, { by: 'record', rate: '1/s' }])(
    'is refused as %j',
    (concurrency) => {
      expect(() => new ModelWorld().consumer({ concurrency } as object)).toThrow(/concurrency\.rate/);
    },
  );
});

test('last attempts keep their time while one record in ten fails', async () => {
  const { world, done, work } = backlog(2000, badOrOwn);
  const concurrency = { by: 'record', running: 4 } as const;
  await work(5500, { concurrency, maxAttempts: 2, retry: { first: '5s', max: '5s' } }, failBad);
  expect([world.valuesOf('jobs.dead').length, done.length]).toEqual([200, 1800]);
});

test('keys that fail slowly leave half of the slots to the others', async () => {
  const { world, done, start } = backlog(100);
  start({ concurrency: { by: 'key', running: 4, unfinished: 50 }, maxAttempts: 1000 }, async ({ offset }) => {
    await sleep(offset < 10 ? 1000 : 1, world.clock);
    if (offset < 10) throw retryLater({ afterMs: 1 });
  });
  await world.pass(6000);
  expect(done).toHaveLength(90);
});

describe('keys that are retried without a pause', () => {
  /** The first ten records are never finished. The next ten have one key. */
  async function finishedWith(settings: Partial<WorkerSettings<string>>, failsOnce?: number): Promise<number[]> {
    const { world, done, start } = backlog(20, (offset) => `${Math.min(offset, 10)}`);
    start(settings, async ({ offset }, { attempt }) => {
      await sleep(500, world.clock);
      if (offset < 10) throw retryLater({ afterMs: 1 });
      if (offset === failsOnce && attempt === 1) throw new Error('refused');
    });
    await world.pass(30_000);
    return done;
  }

  test.each([{ concurrency: { by: 'key', running: 1 } }, { concurrency: 'key', maxHandlers: 2 }] as const)(
    'leave turns to a healthy key with %j',
    async (settings) => {
      expect(await finishedWith(settings)).toEqual(offsets(20).slice(10));
    },
  );

  test('leave turns to a later record that has failed once', async () => {
    expect(await finishedWith({ concurrency: { by: 'key', running: 2 } }, 10)).toEqual(offsets(20).slice(10));
  });

  test('do not prolong the search for a crash', async () => {
    const { world } = backlog(1);
    world.assign('jobs');
    world.assigned[0]!.losses = 3;
    const sync = world.sync.bind(world);
    world.sync = (request) => sleep(10, world.clock).then(() => sync(request));
    void world.consumer({ concurrency: 'key' }).run(async () => {
      await sleep(100, world.clock);
      throw retryLater({ afterMs: 1 });
    });
    await world.pass(3000);
    expect(world.requests.at(-1)!.held[0]!.recovery?.isOver).toBe(true);
  });

  test('leave turns to new records during the search for a crash', async () => {
    const { world, done, start } = backlog(12);
    start({ concurrency: 2 }, async ({ offset }) => {
      await sleep(100, world.clock);
      if (offset < 10) throw retryLater({ afterMs: 1 });
    });
    world.assigned[0]!.losses = 3;
    await world.pass(20_000);
    expect(done).toEqual([10, 11]);
  });

  test('let a healthy key read its dropped records again', async () => {
    const { world, done, start } = backlog(220, (offset) => `${Math.min(offset, 20)}`);
    start({ concurrency: { by: 'key', running: 4 }, prefetchBytes: 40_000 }, async ({ offset }) => {
      await sleep(offset === 20 ? 3000 : 50, world.clock);
      if (offset < 20) throw retryLater({ afterMs: 1 });
    });
    await world.pass(30_000);
    expect(done).toHaveLength(200);
  });
});

test('at most 10,000 records finish beyond the saved progress', async () => {
  const { world, done, start } = backlog(10_500);
  start({ concurrency: 'key' }, ({ offset }) => {
    if (offset > 0) return;
    world.trouble = new CommitlogError('UNAVAILABLE', 'no server');
    throw retryLater({ afterMs: 60_000 });
  });
  await world.pass(500);
  expect(done).toHaveLength(10_000);
  world.trouble = undefined;
  await world.pass(2000);
  expect(done).toHaveLength(10_499);
});

test('a record that waits for a retry or for its key does not hold its batch', async () => {
  // The long key keeps the batch out of Node.js's pool, which it would share with the copies.
  const keys = ['bad', 'bad', 'k'.repeat(Buffer.poolSize)];
  const { world, start } = backlog(2000, (offset) => keys[offset] ?? `${offset}`);
  const buffers: ArrayBufferLike[] = [];
  start({ concurrency: 'key' }, (record, { attempt }) => {
    if (record.offset < 3) buffers.push(record.key!.buffer);
    if (record.offset === 0 && attempt === 1) failBad(record);
  });
  await world.pass(500);
  // The order is 0, 2, 0, 1.
  expect(buffers.map((buffer) => buffer === buffers[0])).toEqual([true, true, false, false]);
});

test('a burst of one key does not hold up the others when the memory is full', async () => {
  const { world, done, start } = backlog(501, (offset) => (offset < 500 ? 'busy' : 'other'));
  start({ concurrency: 'key', prefetchBytes: 1 }, () => sleep(500, world.clock));
  await world.pass(3000);
  expect(done).toContain(500);
});

test("a lane that resumes at the record of another one does not take that record's delay", async () => {
  const { world, done, work } = backlog(3, (offset) => (offset === 1 ? 'bad' : 'good'));
  const lanes = ['good', 'bad'].map((key, offset) => ({
    hash: laneHashOf('key', { offset, key: Buffer.from(key) }),
    offset,
    retry: key === 'bad' ? { attempts: 1, dueAtMs: world.clock.wallMs() + 60_000, isPostponed: true } : undefined,
  }));
  world.progress!.set('jobs', { sequence: 0, data: encodeProgress({ front: 3, lanes }).data });
  world.cursors.set('jobs', 1);
  await work(1000, { concurrency: 'key' }, () => {});
  expect(done).toEqual([2]);
});

test('fetches the first lane again while all ready ones are too far ahead', async () => {
  const { world, done, start } = backlog(10_010);
  world.progress = undefined;
  const concurrency = { by: 'key', running: 1, unfinished: 5 } as const;
  start({ concurrency, prefetchBytes: 1 }, ({ offset }, { attempt }) => {
    if (offset === 0 && attempt === 1) throw new Error('refused');
  });
  await world.pass(2000);
  expect(done).toHaveLength(10_010);
});

test.each([{}, { handlerTimeout: '5s' } as const])('each call has its own signal, with %j', async (settings) => {
  const { work } = backlog(3);
  const signals: AbortSignal[] = [];
  await work(100, { concurrency: 3, closeTimeout: '0ms', ...settings }, ({ offset }, context) => {
    signals.push({ ...context }.signal);
    return offset > 0 && new Promise(() => {});
  });
  // The consumer no longer knows the signal of a handler that has ended.
  expect([new Set(signals).size, ...signals.map(({ aborted }) => aborted)]).toEqual([3, false, true, true]);
});

test('a worker without lanes waits for each inherited delay only at its record', async () => {
  const { world, done, start } = backlog(4);
  const retry = (afterMs: number) => ({ attempts: 0, dueAtMs: world.clock.wallMs() + afterMs, isPostponed: true });
  const lanes = [undefined, retry(5000), retry(60_000)].map((retry, offset) => ({ hash: offset, offset, retry }));
  world.progress!.set('jobs', { sequence: 0, data: encodeProgress({ front: 4, lanes }).data, format: 'record/1' });
  start({}, () => {});
  await world.pass(2000);
  const { wait } = world.requests.at(-1)!.held[0]!;
  expect([done, wait]).toEqual([[0], { reason: 'postponed', untilMs: BigInt(lanes[1]!.retry!.dueAtMs) }]);
  await world.pass(4000);
  expect(done).toEqual([0, 1]);
  await world.pass(55_000);
  expect([done, world.cursors.get('jobs')]).toEqual([[0, 1, 2], 4]);
});

test('quick handlers store no progress', async () => {
  const { world, done, work } = backlog(2000);
  await work(5000, { concurrency: 10 }, () => sleep(20, world.clock));
  expect([done.length, world.progress!.size]).toEqual([2000, 0]);
});

test('after a seek, no handler starts before the stored progress is gone', async () => {
  const { world, done, start } = backlog(10, badOrOwn);
  const consumer = start({ concurrency: 'key', retry: minute }, failBad);
  await world.pass(1100);
  world.trouble = new CommitlogError('UNAVAILABLE', 'no server');
  consumer.seek('jobs', 5);
  await world.pass(500);
  expect(done.slice(9)).toEqual([]);
  world.trouble = undefined;
  await world.pass(2000);
  expect(done.slice(9)).toEqual([5, 6, 7, 8, 9]);
});

test('close() waits for a cluster that is only slow', async () => {
  const { world, start } = backlog(3);
  const consumer = start({}, () => {});
  await world.pass(100);
  world.trouble = new CommitlogError('DEADLINE_EXCEEDED', 'no answer in time');
  const closed = consumer.close();
  await world.pass(5000);
  world.trouble = undefined;
  await Promise.all([closed, world.pass(2000)]);
  expect(world.cursors.get('jobs')).toBe(3);
});

test.each([
  { concurrency: { by: 'partition' } },
  { concurrency: [] },
  { concurrency: { by: 'key', running: 20, unfinished: 10 } },
  { maxHandlers: 0 },
  { delay: 1000 },
])('refuses %j', (settings) => {
  expect(() => new ModelWorld().consumer(settings as never)).toThrow(new RegExp(`${Object.keys(settings)}.*expected`));
});

test.each([5000, {}, { afterMs: Number.NaN }, { afterMs: 1, atMs: 1 }])('retryLater refuses %j', (time) => {
  expect(() => retryLater(time as never)).toThrow('expected { afterMs } or { atMs }');
});

test('the hash of a key stays as stored progress has it', () => {
  expect(laneHashOf('key', { offset: 0, key: Buffer.from('customer-7') })).toMatchInlineSnapshot(`239891377008369`);
});

test('an error that cannot be printed still makes a dead letter', async () => {
  const { world, work } = backlog(1);
  await work(1000, { concurrency: 'key', maxAttempts: 2 }, async () => {
    throw Object.assign(new Error(), { message: { toString: 1 }, stack: undefined });
  });
  expect(world.valuesOf('jobs.dead')).toEqual(['0:0']);
});

test('logs whose progress does not fit into one call are released in later ones', async () => {
  const { world } = backlog(0);
  const retry = { attempts: 1, dueAtMs: 2 ** 45, isPostponed: false };
  const lanes = offsets(1000).map((offset) => ({ hash: offset, offset, retry }));
  const { data } = encodeProgress({ front: 1000, lanes });
  world.read = () => ({ endOffset: 1000, [Symbol.asyncIterator]: () => ({ next: () => new Promise(() => {}) }) });
  for (const log of offsets(210).map(String)) {
    world.assign(log);
    world.progress!.set(log, { sequence: 0, data });
  }
  // Its shorter delays change the progress of all logs.
  const consumer = world.consumer({ concurrency: 2 });
  void consumer.run(() => {});
  await world.pass(0);
  await Promise.all([consumer.close(), world.pass(2500)]);
  expect([...world.progress!.values()].filter(({ sequence }) => sequence === 1)).toHaveLength(210);
});

describe('while 40 logs have 1,000 failing keys each', () => {
  const logs = offsets(40).map((at) => `jobs/${at}`);
  async function failing() {
    const world = new ModelWorld();
    world.progress = new Map();
    for (const log of logs) {
      world.put(log, ...offsets(1000).map((at) => `${at}:job`));
      world.assign(log);
    }
    const error = new Error('down');
    const consumer = world.consumer({ concurrency: 'key', retry: ['1h'], on: { retry() {} } });
    void consumer.run(() => {
      throw error;
    });
    await world.pass(5000);
    /** Changes the progress of each log. @returns the logs whose progress each call has */
    const changeAll = async (passMs: number) => {
      for (const log of logs) world.put(log, '0:next');
      world.requests.length = 0;
      await world.pass(passMs);
      return world.requests.map(({ held }) => held.filter(({ progress }) => progress).map(({ logId }) => logId));
    };
    return { world, consumer, changeAll };
  }

  test('their progress takes turns, and is not sent again until it changes', async () => {
    const calls = await (await failing()).changeAll(6000);
    expect(calls.map(({ length }) => length)).toEqual([11, 11, 11, 7, 0, 0]);
    expect(new Set(calls.flat()).size).toBe(logs.length);
  });

  test('a release and the decision of an operator do not wait for a turn', async () => {
    const { world, consumer, changeAll } = await failing();
    const note = { id: 1, offset: 5n, lane: 0n, outcome: { kind: 'retry', attempts: 1 } };
    Object.assign(world.assigned.at(-1)!, { jobs: { busyLanes: [], notes: [note] } });
    await world.pass(1000);
    expect((await changeAll(1000))[0]).toContain(logs.at(-1));
    await Promise.all([consumer.close(), world.pass(100)]);
    expect(logs.map((log) => decodeProgress(world.progress!.get(log)!.data!)!.front)).toEqual(logs.map(() => 1001));
  });
});

test('retries whose records were dropped share a read of the log', async () => {
  const { world, start } = backlog(1000);
  const attempts = vi.fn<Parameters<typeof start>[1]>(({ offset }) => {
    throw retryLater({ afterMs: 10_000 + 10 * offset });
  });
  start({ concurrency: 'key', prefetchBytes: 1 }, attempts);
  await world.pass(5000);
  const reads = vi.spyOn(world, 'read');
  await world.pass(16_500);
  expect(new Set(attempts.mock.calls.slice(1000).map(([{ offset }]) => offset)).size).toBe(1000);
  expect(reads.mock.calls.length).toBeLessThan(50);
});

test('a dead letter does not wait for a free handler', async () => {
  const world = new ModelWorld();
  for (const log of ['a', 'b']) {
    world.assign(log);
    world.put(log, 'job');
  }
  void world.consumer({ concurrency: 'key', maxHandlers: 1, on: { deadLetter() {} } }).run(async (_, { log }) => {
    await sleep(log === 'a' ? 100 : 10_000, world.clock);
    throw giveUp('gone');
  });
  await world.pass(1000);
  expect(world.valuesOf('a.dead')).toEqual(['job']);
});

test.each([
  [1000, ['0:0']],
  [0, []],
])('a last attempt during close() gets one try at a letter of up to %i bytes', async (bytesMax, letters) => {
  const { world, work } = backlog(1);
  world.letterBytesMax = bytesMax;
  await work(100, {}, () => sleep(150, world.clock).then(() => Promise.reject(giveUp('gone'))));
  expect([world.valuesOf('jobs.dead'), world.cursors.get('jobs') ?? 0]).toEqual([letters, letters.length]);
});

test('one failing key does not stop a log with one handler', async () => {
  const { done, work } = backlog(3, badOrOwn);
  await work(100, { concurrency: { by: 'key', running: 1 }, retry: minute }, failBad);
  expect(done).toEqual([1, 2]);
});

test('retryLater keeps its delay if the lease has lapsed meanwhile', async () => {
  const { world, start } = backlog(1);
  const lapses: boolean[] = [];
  start({}, async (_, { signal }) => {
    world.trouble = new CommitlogError('UNAVAILABLE', 'no server', { retryable: true });
    await sleep(20_000, world.clock);
    world.trouble = undefined;
    lapses.push(signal.aborted);
    throw retryLater({ afterMs: 3_600_000 });
  });
  await world.pass(60_000);
  expect(lapses).toEqual([true]);
});
