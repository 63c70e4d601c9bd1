import { decodeProgress, type groupsV1, partitionOf } from '@commitlog/api/client';
import type { RecordInput } from '@commitlog/record';
import { describe, expect, test } from 'vitest';
import { keylessPartitionOf } from '../../src/group/results/written-results.js';
import type { GroupProducer, GroupWorld, ProducerOwner } from '../../src/group/world.js';
import { CommitlogError, retryLater, text } from '../../src/index.js';
import { encodedParts } from '../../src/transaction/routed-parts.js';
import { ModelWorld } from './model.js';

/** Its logs refuse all batches with a value that ends in `!`. */
class World extends ModelWorld {
  refusal = new CommitlogError('INVALID_ARGUMENT', 'no shouting', { outcome: 'not-applied' });
  isRefusing = true;
  correct = (value: string): string => value;
  readonly calls: string[] = [];
  readonly errors: string[] = [];
  readonly transactor: NonNullable<GroupWorld['transactor']> = {
    encode: (parts, codec) => encodedParts(parts, codec, { nowMs: 0, random: this.random }),
    run: async (parts) => {
      await this.#admit(parts.flatMap(({ records }) => records));
      for (const { log, records } of parts) this.add(log, records);
      return [];
    },
  };

  override async openProducer(log: string, owner: ProducerOwner): Promise<GroupProducer> {
    const producer = await super.openProducer(log, owner);
    return { ...producer, append: (records) => this.#admit(records).then(() => producer.append(records)) };
  }

  /** Gives a released log to its member again. */
  override async sync(request: groupsV1.SyncRequest): Promise<groupsV1.SyncResponse> {
    const [held] = request.members[0]!.held;
    const [log] = this.assigned;
    if (held?.isReleased && held.epoch === log?.epoch) {
      const { cursor = log.cursor, unfinishedOffset } = held;
      const saved = BigInt(Math.max(Number(cursor), this.cursors.get('in') ?? 0));
      this.assigned = [{ ...log, epoch: log.epoch + 1, cursor: saved, isUnfinished: unfinishedOffset !== undefined }];
    }
    return await super.sync(request);
  }

  /** Copies each value of `in` to `out`, except for `-`. */
  start(how: 'transact' | 'transform', epoch = 1, limit: { maxAttempts?: number } = { maxAttempts: 1 }) {
    this.assign('in', { epoch });
    Object.assign(this.assigned[0]!, { losses: epoch - 1 });
    const on = { retry() {}, deadLetter() {}, error: ({ message }: Error) => this.errors.push(message) };
    const consumer = this.consumer({ logs: 'in', ...limit, on });
    const resultsOf = (value: string) => {
      this.calls.push(value);
      return value === '-' ? [] : [{ value: this.correct(value), key: value[0]! }];
    };
    const running =
      how === 'transact'
        ? consumer.transact(({ value }) => [{ log: 'out', records: resultsOf(value) }])
        : consumer.transform({ to: 'out', codec: text() }, ({ value }) => resultsOf(value));
    return { consumer, ended: running.catch((error: CommitlogError) => error) };
  }

  async #admit(records: readonly RecordInput[]): Promise<void> {
    await new Promise<void>((resolve) => this.clock.after(1, resolve));
    if (this.isRefusing && records.some(({ value }) => Buffer.from(value).toString().endsWith('!'))) throw this.refusal;
  }
}

describe.each(['transact', 'transform'] as const)('%s', (how) => {
  test('makes dead letters of only the records whose results are refused', async () => {
    const world = new World();
    world.put('in', 'a', 'b', 'c!', '-', 'd', 'e!', 'f!', 'g', 'h!', '-');
    world.start(how);
    await world.pass(3000);
    expect([world.valuesOf('out').join(''), world.valuesOf('in.dead').join('')]).toEqual(['abdg', 'c!e!f!h!']);
    expect([world.cursors.get('in'), world.errors]).toEqual([10, []]);
  });

  test.each([
    new CommitlogError('PERMISSION_DENIED', 'denied', { outcome: 'not-applied' }),
    new CommitlogError('INVALID_ARGUMENT', 'in doubt', { outcome: 'unknown' }),
  ])('stops at a failure that is $message', async (refusal) => {
    const world = Object.assign(new World(), { refusal });
    world.put('in', 'a!');
    const { ended } = world.start(how);
    await world.pass(3000);
    expect([await ended, world.valuesOf('in.dead')]).toMatchObject([{ code: refusal.code }, []]);
  });

  test('runs the handler again from a record whose results were refused', async () => {
    const world = Object.assign(new World(), { progress: new Map() });
    world.put('in', 'a', '-', 'b!', 'c');
    world.start(how, 1, {});
    await world.pass(5000);
    world.correct = (value) => value.replace('!', '');
    await world.pass(10_000);
    expect([world.valuesOf('out'), world.cursors.get('in'), world.errors]).toEqual([['a', 'b', 'c'], 4, []]);
    expect(world.calls.join('')).toMatch(/^a-b!c(b!){3,}c$/);
  });

  test('counts the attempts of a refused record while a later one fails', async () => {
    const world = Object.assign(new World(), { progress: new Map() });
    world.put('in', 'a!', 'b');
    world.correct = (value) => {
      if (value === 'b') throw retryLater({ after: '1h' });
      return value;
    };
    world.start(how, 1, { maxAttempts: 3 });
    await world.pass(5000);
    expect([world.calls.filter((value) => value === 'a!').length, world.valuesOf('in.dead')]).toEqual([3, ['a!']]);
    expect(decodeProgress(world.progress.get('in')!.data!)!.lanes).toMatchObject([{ offset: 1 }]);
  });

  test('without stored progress, writes refused results again, before any later ones', async () => {
    const world = new World();
    world.put('in', 'a', 'b!', 'c');
    world.start(how, 1, {});
    await world.pass(600_000);
    expect([world.valuesOf('out'), world.valuesOf('in.dead'), world.cursors.get('in')]).toEqual([['a'], [], 1]);
    world.isRefusing = false;
    await world.pass(62_000);
    expect([world.valuesOf('out'), world.cursors.get('in')]).toEqual([['a', 'b!', 'c'], 3]);
  });

  test('lets an operator skip a record whose results are refused', async () => {
    const world = Object.assign(new World(), { progress: new Map() });
    world.put('in', 'a!', 'b');
    world.start(how, 1, {});
    await world.pass(10_000);
    const note = { id: 1, offset: 0n, lane: 0n, outcome: { kind: 'dead-letter', attempts: 1 } };
    Object.assign(world.assigned[0]!, { jobs: { busyLanes: [], notes: [note] } });
    await world.pass(3000);
    expect([world.valuesOf('out'), world.valuesOf('in.dead')]).toEqual([['b'], ['a!']]);
  });

  test('continues after a seek while results are refused, and closes while they are', async () => {
    const world = new World();
    world.put('in', 'a!', 'b');
    const { consumer, ended } = world.start(how, 1, {});
    await world.pass(3000);
    consumer.seek('in', 1);
    await world.pass(3000);
    world.put('in', 'c!', 'd');
    await world.pass(3000);
    void consumer.close();
    await world.pass(1000);
    expect([await ended, world.valuesOf('out'), world.cursors.get('in')]).toEqual([undefined, ['b'], 2]);
  });
});

test('transform does not repeat the results that other partitions took from a refused step', async () => {
  const [a, b] = [0, 1].map((at) =>
    Array.from('abcdefgh').find((key) => partitionOf(key, { count: 2, hash: 'crc32' }) === at),
  );
  const world = new World();
  world.partitioned.set('out', 2);
  world.put('in', `${a}0`, `${a}1`, `${b}2`, `${b}3!`, `${a}4`, `${b}5`);
  const expected = [`${a}0,${a}1,${a}4`, `${b}2,${b}5`, []];
  // The second owner begins at offset 0 again, as after a crash.
  for (const epoch of [1, 2]) {
    const { consumer } = world.start('transform', epoch);
    await world.pass(5000);
    expect([`${world.valuesOf('out/0')}`, `${world.valuesOf('out/1')}`, world.errors]).toEqual(expected);
    expect(world.cursors.get('in')).toBe(6);
    void consumer.close();
    await world.pass(5000);
  }
});

test('transform writes each result once if a partition refuses one several times', async () => {
  const [a, b] = [0, 1].map((at) =>
    Array.from('abcdefgh').find((key) => partitionOf(key, { count: 2, hash: 'crc32' }) === at),
  );
  const world = Object.assign(new World(), { progress: new Map() });
  world.partitioned.set('out', 2);
  world.put('in', `${a}0`, `${a}1`, `${b}2`, `${b}3!`, `${a}4`, `${b}5`);
  world.start('transform', 1, {});
  await world.pass(5000);
  world.correct = (value) => value.replace('!', '');
  await world.pass(10_000);
  expect([`${world.valuesOf('out/0')}`, `${world.valuesOf('out/1')}`, world.errors]).toEqual([
    `${a}0,${a}1,${a}4`,
    `${b}2,${b}3,${b}5`,
    [],
  ]);
});

test('transform loses no result if a corrected program gives a key to a refused one', async () => {
  const keys = [0, 1].map((at) =>
    'abcdefgh'.split('').find((key) => partitionOf(key, { count: 2, hash: 'crc32' }) === at),
  );
  const key = keys[1 - keylessPartitionOf('in', { count: 2, hash: 'crc32' })]!;
  const world = new World();
  world.partitioned.set('out', 2);
  const output = { ...(await world.findOutput('out')), rules: { needsKey: true } };
  world.findOutput = async () => output;
  world.put('in', 'a', 'b', 'keyless!', 'c');
  const run = (resultOf: (value: string) => { value: string; key?: string }) =>
    world
      .consumer({ logs: 'in', deadLetterLog: false, maxAttempts: 1 })
      .transform({ to: 'out', codec: text() }, ({ value }) => resultOf(value))
      .catch((error: CommitlogError) => error);
  world.assign('in');
  const stopped = run((value) => (value === 'keyless!' ? { value } : { value, key }));
  await world.pass(3000);
  expect(await stopped).toMatchObject({ code: 'INVALID_ARGUMENT', offset: 2 });

  world.assign('in', { epoch: 2, cursor: world.cursors.get('in')! });
  Object.assign(world.assigned[0]!, { isUnfinished: true });
  void run((value) => ({ value: value.replace('!', ''), key }));
  await world.pass(3000);
  expect([...world.valuesOf('out/0'), ...world.valuesOf('out/1')]).toEqual(['a', 'b', 'keyless', 'c']);
});
