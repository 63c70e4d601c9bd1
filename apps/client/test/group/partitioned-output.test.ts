import { partitionOf } from '@commitlog/api/client';
import { describe, expect, test } from 'vitest';
import { type CommitlogError, type Output, text, type WorkerSettings } from '../../src/index.js';
import { ModelWorld } from './model.js';

/** A key for each of three partitions. */
const keys = [0, 1, 2].map(
  (at) => Array.from('abcdefghij').find((key) => partitionOf(key, { count: 3, hash: 'crc32' }) === at)!,
);

/** The record `x01` has results for the partitions 0 and 1. */
const byDigits = (value: string): Output<string> =>
  Array.from(value.slice(1), (at) => ({ value: value[0]!, key: keys[Number(at)] }));

const failing = (bad: string) => (value: string) => {
  if (value.startsWith(bad)) throw new Error('no tea');
  return byDigits(value);
};

class World extends ModelWorld {
  override readonly partitioned = new Map([['out', 3]]);
  #epoch = 0;

  get results(): string[] {
    return keys.map((_, at) => this.valuesOf(`out/${at}`).join(''));
  }

  /** A new owner works from offset 0 for a second. */
  async own(assigned: object = {}, handler = byDigits, settings: Partial<WorkerSettings<string>> = {}) {
    this.#epoch += 1;
    this.assign('in', { epoch: this.#epoch });
    Object.assign(this.assigned[0]!, assigned);
    const [handled, errors]: [string[], string[]] = [[], []];
    const on = { error: ({ message }: Error) => errors.push(message) };
    const consumer = this.consumer({ logs: 'in', maxAttempts: 1, on, ...settings });
    const ended = consumer
      .transform({ to: 'out', codec: text() }, ({ value }) => {
        handled.push(value[0]!);
        return handler(value);
      })
      .catch((error: CommitlogError) => error);
    await this.pass(1000);
    void consumer.close();
    await this.pass(5000);
    return { handled: handled.join(''), errors, failure: await ended };
  }
}

/** The step with `b` has reached the partition 0, but not 1. */
async function interrupted(): Promise<World> {
  const world = new World();
  world.put('in', 'a0', 'b01');
  world.stalled.add('out/1');
  await world.own();
  expect([world.results, world.cursors.get('in')]).toEqual([['ab', '', ''], 1]);
  world.stalled.clear();
  world.put('in', 'c012');
  return world;
}

describe.each([
  ['was lost', { losses: 1 }],
  ['has closed', { cursor: 1n }],
])('after an owner %s in the middle of a step', (_, assigned) => {
  test('the next one repeats only that step, and completes it', async () => {
    const world = await interrupted();
    expect(await world.own(assigned)).toEqual({ handled: 'bc', errors: [] });
    expect(world.results).toEqual(['abc', 'bc', 'c']);
  });

  test.each(['b02', 'b001', 'b1', 'b'])('the changed results %s stop the consumer', async (changed) => {
    const world = await interrupted();
    const { failure } = await world.own(assigned, (value) => byDigits(value.replace('b01', changed)));
    expect(failure).toMatchObject({
      code: 'HANDLER_FAILED',
      offset: 1,
      message: expect.stringContaining('other keys'),
    });
  });

  test('a dead letter with some results is reported', async () => {
    const world = await interrupted();
    const { errors } = await world.own(assigned, failing('b'));
    expect(errors).toEqual([expect.stringContaining('offset 1 of in became a dead letter')]);
    expect(world.results).toEqual(['abc', 'c', 'c']);
  });
});

test('a record with some results is reported if crashes make it a dead letter', async () => {
  const world = await interrupted();
  const { errors } = await world.own({ cursor: 1n, losses: 9, deaths: { offset: 1n, count: 9 } });
  expect(errors).toEqual([expect.stringContaining('offset 1 of in became a dead letter')]);
});

test('the search for a crash begins after the written results, however old the cursor is', async () => {
  const world = new World();
  world.put('in', ...Array(40).fill('a0'));
  await world.own();
  world.put('in', 'b0');
  await world.own({ losses: 3 });
  expect(world.requests.map(({ held }) => held[0]?.recovery?.aloneOffset)).toContain(40n);
});

test('a dead letter before an interrupted step gets no results', async () => {
  const world = new World();
  world.put('in', 'a0', 'b1', 'c01');
  world.stalled.add('out/1');
  await world.own({}, failing('b'));
  world.stalled.clear();
  await world.own({ losses: 1 });
  expect([world.results, world.valuesOf('in.dead')]).toEqual([['ac', 'c', ''], ['b1']]);
});

test('a reset writes all results again', async () => {
  const world = await interrupted();
  await world.own({ resetEpoch: 2 });
  expect(world.results).toEqual(['ababc', 'bc', 'c']);
});

test('continues after retention has removed the input of an interrupted step', async () => {
  const world = await interrupted();
  world.starts.set('in', 2);
  expect(await world.own({ losses: 1 })).toMatchObject({ handled: 'c', failure: undefined });
  expect(world.results).toEqual(['abc', 'c', 'c']);
});

test.each([{ losses: 1 }, { cursor: 1n, isUnfinished: true }, { cursor: 2n, skipped: 1n, losses: 1 }])(
  'names a record with some results that was removed: %o',
  async (assigned) => {
    const world = await interrupted();
    expect(world.requests.flatMap(({ held }) => held).at(-1)).toMatchObject({ isReleased: true, unfinishedOffset: 2n });
    world.removed.set('in', [1]);
    const errors = [expect.stringContaining('only some of the results for offset 1 of in')];
    expect(await world.own(assigned, () => byDigits('c2'))).toEqual({ handled: 'c', errors });
  },
);

test('names such a record although no other one follows', async () => {
  const world = await interrupted();
  world.starts.set('in', 3);
  expect((await world.own({ losses: 1 })).errors).toEqual([expect.stringContaining('results for offset 1 of in')]);
});

test.each([
  ['compaction', 'survey', (world: World) => world.removed.set('in', [1])],
  ['compaction', 'handler', (world: World) => world.removed.set('in', [1])],
  ['retention', 'survey', (world: World) => world.starts.set('in', 3)],
])('saves no progress before it has named such a record: %s, slow %s', async (_, slow, remove) => {
  const world = await interrupted();
  remove(world);
  let resume = (): void => {};
  const resumed = new Promise<void>((resolve) => {
    resume = resolve;
  });
  const output = await world.findOutput('out');
  if (slow === 'survey') world.findOutput = () => resumed.then(() => output);
  Object.assign(world.assigned[0]!, { epoch: 2, cursor: 1n, losses: 1 });
  const named: unknown[] = [];
  const consumer = world.consumer({ logs: 'in', on: { error: ({ offset }) => named.push(offset) } });
  void consumer.transform({ to: 'out', codec: text() }, ({ value }) => resumed.then(() => byDigits(value)));
  const state = () => ({ ...world.requests.at(-1)!.held[0], cursor: world.cursors.get('in'), named });
  await world.pass(3000);
  expect(state()).toMatchObject({ named: [], cursor: 1, skipped: 0n, recovery: { isOver: false } });
  resume();
  await world.pass(3000);
  expect(state()).toMatchObject({ named: [1], cursor: 3, recovery: { isOver: true } });
});

test('saves no progress past such a record when it closes before naming it', async () => {
  const world = await interrupted();
  world.removed.set('in', [1]);
  await world.own({ cursor: 1n, losses: 1 }, failing('c'), { maxAttempts: 1000 });
  expect(world.cursors.get('in')).toBe(1);
  expect(world.requests.flatMap(({ held }) => held).at(-1)).toMatchObject({ isReleased: true, unfinishedOffset: 2n });
});

test("tells the next owner of a former owner's step that it has not completed", async () => {
  const world = await interrupted();
  await world.own({ cursor: 1n, losses: 1 }, failing('b'), { maxAttempts: 1000 });
  expect(world.requests.flatMap(({ held }) => held).at(-1)).toMatchObject({ isReleased: true, unfinishedOffset: 2n });
});

test('does not report a gap that the interrupted step had, too', async () => {
  const world = new World();
  world.put('in', 'a0', 'b01', 'c01', 'd01');
  world.removed.set('in', [2]);
  world.stalled.add('out/1');
  await world.own();
  world.stalled.clear();
  expect(await world.own({ losses: 1 })).toEqual({ handled: 'bd', errors: [] });
  expect(world.results).toEqual(['abd', 'bd', '']);
});

test('after a restore, names removed records that only some partitions have passed', async () => {
  const world = new World();
  world.put('in', 'a01', 'b01', 'c01', 'd01');
  world.removed.set('in', [0, 1, 2]);
  const { errors } = await world.own({ restoredResults: { nextOffsets: [2n] } });
  expect(errors).toEqual([expect.stringContaining('for offsets 0 to 1 of in')]);
});

test('after a restore, each partition continues after its last result', async () => {
  const world = new World();
  world.put('in', 'a012', 'b012', 'c012');
  await world.own({ restoredResults: { nextOffsets: [2n, 1n] } });
  expect(world.results).toEqual(['c', 'bc', 'abc']);
});

test('opens only the partitions that get results', async () => {
  const world = new World();
  world.put('in', 'a1');
  await world.own();
  world.put('in', 'b1');
  await world.own({ cursor: 1n });
  expect([...world.producers.keys()]).toEqual(['out/1 in']);
});

test('refuses an invalid key, and partitions that the consumer reads', async () => {
  const world = new World();
  world.put('in', 'a1');
  await world.own({}, (value) => ({ value, key: 7 as never }));
  expect(world.valuesOf('in.dead')).toEqual(['a1']);
  expect((await world.own({}, byDigits, { logs: ['in', 'out/*'] })).failure?.message).toContain('does not read');
  expect(world.results).toEqual(['', '', '']);
});
