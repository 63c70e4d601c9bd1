import { decodeProgress, encodeProgress } from '@commitlog/api/client';
import { afterEach, beforeEach, describe, expect, type MockInstance, test, vi } from 'vitest';
import { unobserved } from '../../src/connection/consumer-observer.js';
import { type Codec, giveUp, retryLater, text, type WorkerSettings } from '../../src/index.js';
import { ModelWorld } from './model.js';

const hourMs = 3_600_000;
let warnings: MockInstance<typeof unobserved.warn>;
beforeEach(() => {
  warnings = vi.spyOn(unobserved, 'warn').mockReturnValue();
});
afterEach(() => warnings.mockRestore());

type How = 'run' | 'runBatches' | 'loop';

/** A worker on the records `a:1`, `a:2` and `b:3`. */
function started(how: How, settings: Partial<WorkerSettings<string>>, handle: (value: string) => void, assigned = {}) {
  const world = new ModelWorld();
  world.progress = new Map();
  world.put('in', 'a:1', 'a:2', 'b:3');
  world.assign('in');
  Object.assign(world.assigned[0]!, assigned);
  const done: string[] = [];
  const consumer = world.consumer({ ...settings, on: { retry() {}, deadLetter() {} } });
  const handleAll = (records: readonly { value: string }[]) => {
    for (const { value } of records) handle(value);
    done.push(...records.map(({ value }) => value));
  };
  const loop = async () => {
    for await (const record of consumer) {
      handleAll([record]);
      record.ack();
    }
  };
  if (how === 'run') void consumer.run((record) => handleAll([record]));
  else void (how === 'loop' ? loop() : consumer.runBatches(({ records }) => handleAll(records)));
  return { world, done, letters: () => world.valuesOf('in.dead') };
}

function refusing(refused: string, isDown: () => boolean = () => true, error: Error = new Error('down')) {
  return (value: string) => {
    if (value === refused && isDown()) throw error;
    return value;
  };
}

const codecOf = (check: (value: string) => string): Codec<string> => ({
  encode: (value) => text().encode(value),
  decode: (bytes) => check(text().decode(bytes)),
});

describe('by default', () => {
  test.each([
    ['run', 1],
    ['run', 5],
    ['run', 'key'],
    ['runBatches', 1],
  ] as const)('%s with concurrency %s skips no record of a key, and says so', async (how, concurrency) => {
    let isDown = true;
    const { world, done, letters } = started(
      how,
      { concurrency },
      refusing('a:1', () => isDown),
    );
    await world.pass(hourMs / 2);
    expect(warnings.mock.lastCall![0].message).toContain('`commitlog group skip billing --log in --offset 0`');
    isDown = false;
    await world.pass(61_000);
    expect([done.filter((value) => value.startsWith('a')), letters()]).toEqual([['a:1', 'a:2'], []]);
  });

  test('a record that runs in any order gets 20 attempts', async () => {
    const handle = vi.fn<(value: string) => void>(refusing('a:1'));
    const { world, letters } = started('run', { concurrency: { by: 'record' } }, handle);
    await world.pass(hourMs / 4);
    expect([handle.mock.calls.length, letters()]).toEqual([20 + 2, ['a:1']]);
  });

  test('a failing record becomes a dead letter when half of its retention has passed', async () => {
    const retentionMs = BigInt(new ModelWorld().clock.wallMs());
    const { world, done, letters } = started('run', {}, refusing('a:1'), {
      retentionMs: (3n * retentionMs) / 2n + 100_000n,
    });
    await world.pass(10_000);
    expect(letters()).toEqual([]);
    await world.pass(hourMs / 4);
    expect([letters(), done]).toEqual([['a:1'], ['a:2', 'b:3']]);
  });

  test('a backlog that is older than its retention outlasts a short outage', async () => {
    let isDown = true;
    const { world, done, letters } = started(
      'run',
      {},
      refusing('a:1', () => isDown),
      { retentionMs: 1000n },
    );
    await world.pass(2000);
    isDown = false;
    await world.pass(10_000);
    expect([letters(), done]).toEqual([[], ['a:1', 'a:2', 'b:3']]);
  });

  test('without stored progress, a record that has ended ten processes runs again after a minute', async () => {
    const { world, done } = started('run', {}, () => {}, { losses: 12, deaths: { offset: 0n, count: 10 } });
    world.progress = undefined;
    await world.pass(70_000);
    expect(done).toEqual(['a:1', 'a:2', 'b:3']);
  });

  test('a record that has failed more often than it has ended processes is held too', async () => {
    const { world, done } = started('run', {}, () => {}, { losses: 12, deaths: { offset: 0n, count: 10 } });
    const retry = { attempts: 500, dueAtMs: 1, isPostponed: false };
    const { data } = encodeProgress({ front: 1, lanes: [{ hash: 0, offset: 0, retry }] });
    world.progress!.set('in', { sequence: 0, data });
    await world.pass(120_000);
    expect([done, world.requests.at(-1)!.held[0]!.lastFailure?.error]).toEqual([
      [],
      expect.stringContaining('10 times'),
    ]);
  });

  describe.each([
    ['run', 1, []],
    ['run', 'key', ['b:3']],
    ['loop', 1, []],
  ] as const)('in %s with concurrency %s, a record that has ended ten processes', (how, concurrency, others) => {
    test.each([
      ['retry', []],
      ['dead-letter', ['a:1']],
    ])('waits for the decision %s', async (kind, skipped) => {
      const crashes = { losses: 12, deaths: { offset: 0n, count: 10 } };
      const { world, done, letters } = started(how, { concurrency }, () => {}, crashes);
      await world.pass(hourMs / 4);
      expect([done, letters()]).toEqual([others, []]);
      expect(warnings.mock.lastCall![0].message).toContain('group skip');
      const note = { id: 1, offset: 0n, lane: 0n, outcome: { kind, attempts: 10 } };
      Object.assign(world.assigned[0]!, { jobs: { busyLanes: [], notes: [note] } });
      await world.pass(10_000);
      expect([letters(), done.length]).toEqual([skipped, 3 - skipped.length]);
    });
  });
});

describe('a held record whose deaths the cluster has forgotten', () => {
  /** The progress of a worker that has held `a:1`, and has ended its search. */
  async function heldProgress(assigned = {}) {
    const crashes = { losses: 12, deaths: { offset: 0n, count: 10 } };
    const { world } = started('run', { concurrency: 'key' }, () => {}, { ...crashes, ...assigned });
    await world.pass(5000);
    expect(world.requests.at(-1)!.held[0]!.recovery).toMatchObject({ isOver: true });
    return world.progress!.get('in')!;
  }

  test('ends only one more process after a retry', async () => {
    const held = await heldProgress();
    const lane = BigInt(decodeProgress(held.data!)!.lanes[0]!.hash);
    const jobs = { busyLanes: [], notes: [{ id: 1, offset: 0n, lane, outcome: { kind: 'retry', attempts: 10 } }] };
    let atCrash: typeof held | undefined;
    const crash = (): void => {
      atCrash ??= retrying.world.progress!.get('in');
    };
    const retrying = started('run', { concurrency: 'key' }, crash);
    retrying.world.progress!.set('in', held);
    await retrying.world.pass(3000);
    Object.assign(retrying.world.assigned[0]!, { jobs });
    await retrying.world.pass(3000);
    expect([retrying.done, retrying.world.cursors.get('in')]).toEqual([['a:1', 'a:2'], 3]);

    const next = started('run', { concurrency: 'key' }, () => {}, { losses: 1 });
    next.world.progress!.set('in', atCrash!);
    await next.world.pass(hourMs / 4);
    expect([next.done, next.letters()]).toEqual([[], []]);
  });

  test('becomes a dead letter at half of its retention, without running again', async () => {
    const retention = { retentionMs: 2n * BigInt(new ModelWorld().clock.wallMs()) + 100_000n };
    const held = await heldProgress(retention);
    const { world, done, letters } = started('run', { concurrency: 'key' }, () => {}, retention);
    world.progress!.set('in', held);
    await world.pass(60_000);
    expect([letters(), done]).toEqual([['a:1'], ['a:2']]);
  });
});

describe.each(['run', 'runBatches', 'loop'] as const)('in %s, the error of a codec', (how) => {
  test('is stored with its attempts, so that an operator can skip its record', async () => {
    const { world, done, letters } = started(how, { codec: codecOf(refusing('a:2')) }, () => {});
    await world.pass(120_000);
    expect(world.requests.at(-1)).toMatchObject({ progressFormat: 'log/1', takesNotes: true });
    const { lanes } = decodeProgress(world.progress!.get('in')!.data!)!;
    expect(lanes.map(({ offset, retry }) => [offset, retry!.attempts >= 10])).toEqual([[1, true]]);
    const note = { id: 1, offset: 1n, lane: 0n, outcome: { kind: 'dead-letter', attempts: 10 } };
    Object.assign(world.assigned[0]!, { jobs: { busyLanes: [], notes: [note] } });
    await world.pass(3000);
    expect([done, letters(), world.cursors.get('in')]).toEqual([['a:1', 'b:3'], ['a:2'], 3]);
  });

  test('is a failed attempt', async () => {
    let isDown = true;
    const { world, done, letters } = started(how, { codec: codecOf(refusing('a:2', () => isDown)) }, () => {});
    await world.pass(120_000);
    expect(done).toEqual(['a:1']);
    isDown = false;
    await world.pass(61_000);
    expect([done, letters(), world.cursors.get('in')]).toEqual([['a:1', 'a:2', 'b:3'], [], 3]);
  });

  test.each([
    [{ maxAttempts: 3 }, new Error('down')],
    [{}, giveUp('not JSON')],
  ])('makes a dead letter with %j and %s', async (limit, error) => {
    const { world, done, letters } = started(
      how,
      { ...limit, codec: codecOf(refusing('a:2', undefined, error)) },
      () => {},
    );
    await world.pass(3000);
    expect([done, letters(), world.cursors.get('in')]).toEqual([['a:1', 'b:3'], ['a:2'], 3]);
  });
});

test.each([
  [{ retry: ['5s', '1s', '20s'] }, new Error('down'), [5000, 1000, 20_000, 20_000]],
  [{}, retryLater({ afterMs: 0 }), [100, 200, 400, 800]],
  [{}, retryLater({ atMs: -1 }), [100, 200, 400, 800]],
] as const)('with %j, the waits after %s are %j', async (settings, error, waits) => {
  const times: number[] = [];
  const { world } = started('run', settings, () => {
    times.push(world.clock.monotonicMs());
    throw error;
  });
  await world.pass(60_000);
  expect(times.slice(1, 5).map((ms, at) => ms - times[at]!)).toEqual(waits);
});

test.each([[[]], [['5']], [['5s', 7]]])('refuses the waits %j', (retry) => {
  expect(() => new ModelWorld().consumer({ retry } as object)).toThrow(/^retry/);
});
