import { createTestCluster, type TestCluster } from '@commitlog/agent';
import { type Commitlog, connect, type NewLogSettings } from '@commitlog/client';
import { encodeBatch } from '@commitlog/record';
import { nodeClock, nodeFiles } from '@commitlog/runtime/node';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { DirectoryChange } from '../src/directory/directory-change.js';
import { backUp, DirectoryPlace, restoreLog } from '../src/index.js';
import { scratch } from './scratch.js';

let cluster: TestCluster;
let client: Commitlog;
let numbers = 0;
const patiently = { timeout: 60_000 };

beforeAll(async () => {
  cluster = await createTestCluster({ nodes: 3 });
  client = await connect({ servers: cluster.addresses, insecure: true, deadline: '2min' });
}, 120_000);
afterAll(async () => {
  await client.close();
  await cluster.stop();
});
afterEach(() => void vi.restoreAllMocks());

const newPlace = async () => new DirectoryPlace((await scratch()).dir, { files: nodeFiles, clock: nodeClock });
const append = (log: string, value: string, key = value) => client.log(log).append(Buffer.from(value), { key });
const entryOf = async (place: DirectoryPlace, log: string) =>
  (await place.contents())!.logs.find(({ name }) => name === log);

async function valuesOf(log: string): Promise<string[]> {
  const records = client.log(log).read({ consistency: 'linearizable' });
  return await Array.fromAsync(records, ({ value }) => `${Buffer.from(value)}`);
}

async function restored(place: DirectoryPlace, name: string, atMs?: number): Promise<string[]> {
  const as = `${name}-copy-${++numbers}`;
  await restoreLog(place, client, { name, as, atMs });
  return await valuesOf(as);
}

/** Calls `step` after each cut, before the run copies anything. */
function afterCuts(step: (cuts: number, id: string) => Promise<unknown>) {
  const prototype = Object.getPrototypeOf(client.logs) as Commitlog['logs'];
  const takeCut = Reflect.get(prototype, 'takeCut');
  const spy = vi.spyOn(prototype, 'takeCut');
  return spy.mockImplementation(async function (this: Commitlog['logs'], options) {
    const cut = await takeCut.call(this, options);
    await step(spy.mock.calls.length, cut!.id);
    return cut;
  });
}

/** A transaction that no coordinator knows, so a cut finds it undecided. */
async function begin(name: string) {
  const { broker } = [...cluster.agents.values()][0]!.node;
  const { signal } = new AbortController();
  const deadlineMs = Date.now() + 600_000;
  const principal = { kind: 'client', subject: 'ann' } as const;
  const session = broker.session({ principal, mayUse: () => true, timesForwarded: 0, signal, deadlineMs });
  onTestFinished(() => session.close());
  const { id } = await client.logs.describe(name);
  const producerId = 2 ** 51 + ++numbers;
  const transaction = { id: `pay-${numbers}`, producerId, epoch: 0, number: 1, subject: 'ann', deadlineMs };
  const mark = (kind: 'begin' | 'commit' | 'abort') => broker.mark({ name, id }, { ...transaction, kind }, signal);
  let baseSequence = 0;
  await mark('begin');
  return {
    mark,
    add(value: string, key = value) {
      const record = { key: Buffer.from(key), value: Buffer.from(value) };
      const batch = encodeBatch([record], { producerId, producerEpoch: 0, baseSequence: baseSequence++ });
      return session.append({ log: name }, batch, { registersProducer: true, isTransactional: true });
    },
  };
}

describe.each<[string, NewLogSettings]>([
  ['plain', {}],
  ['compacted', { compact: true }],
])('a %s log', (kind, settings) => {
  async function created(what: string): Promise<string> {
    const name = `${kind}-${what}`;
    await client.logs.create(name, settings);
    await append(name, 'first');
    return name;
  }

  it('ends where it did at the cut', async () => {
    const [place, log] = [await newPlace(), await created('later')];
    afterCuts((cuts) => append(log, `after ${cuts}`));
    expect(await backUp(place, client)).toMatchObject({ isCut: true });
    expect(await restored(place, log)).toEqual(['first']);
    await backUp(place, client);
    expect(await restored(place, log)).toEqual(['first', 'after 1']);
  });

  it.each(['commit', 'abort'] as const)('lacks a transaction whose %s follows the cut', async (outcome) => {
    const [place, log] = [await newPlace(), await created(outcome)];
    const transaction = await begin(log);
    await transaction.add('one');
    await append(log, 'between');
    await transaction.add('two');
    afterCuts(async (cuts) => cuts === 1 && (await transaction.add('three').then(() => transaction.mark(outcome))));
    const { timeMs } = await backUp(place, client);
    expect(await restored(place, log)).toEqual(['first', 'between']);

    await backUp(place, client);
    expect(await restored(place, log)).toEqual(await valuesOf(log));
    expect(await restored(place, log, timeMs)).toEqual(['first', 'between']);
  });

  it('gets a new copy after a restore that has another outcome of a transaction', async () => {
    const [place, log] = [await newPlace(), await created('revived')];
    const transaction = await begin(log);
    await transaction.add('undecided');
    await append(log, 'last');
    afterCuts(async (cuts) => cuts === 1 && (await transaction.mark('commit')));
    const { timeMs } = await backUp(place, client);
    const later = await backUp(place, client);
    for (const [atMs, values] of [
      [timeMs, ['first', 'last']],
      [later.timeMs, ['first', 'undecided', 'last']],
    ] as const) {
      await client.logs.delete(log);
      await restoreLog(place, client, { name: log, atMs });
      await backUp(place, client);
      expect(await restored(place, log)).toEqual(values);
    }
  });

  it('gets a new cut if it is trimmed before its copy', async () => {
    const [place, log] = [await newPlace(), await created('trimmed')];
    await append(log, 'second');
    const cuts = afterCuts(async (count) => {
      if (count === 1) await append(log, 'third').then(() => client.logs.trim(log, { before: 1 }));
    });
    expect(await backUp(place, client)).toMatchObject({ isCut: true });
    expect(cuts).toHaveBeenCalledTimes(2);
    expect(await restored(place, log)).toEqual(['second', 'third']);
  });
});

it('postpones a compaction until the log is copied', async () => {
  const place = await newPlace();
  await client.logs.create('balances', { compact: true });
  await append('balances', '10', 'ada');
  let compacted: Promise<unknown> | undefined;
  const cuts = afterCuts(async () => {
    await append('balances', '20', 'ada');
    compacted = client.logs.compact('balances');
    const phase = async () => (await client.logs.describe('balances')).compactionStatus?.running?.phase;
    await expect.poll(phase, patiently).toBe('waiting');
    await append('balances', '30', 'ada');
  });
  await backUp(place, client);
  await compacted;
  expect(cuts).toHaveBeenCalledOnce();
  expect(await restored(place, 'balances')).toEqual(['10']);
});

it('takes a new cut after a compaction that was not postponed, but only three times', async () => {
  const place = await newPlace();
  await client.logs.create('stock', { compact: true });
  await append('stock', '0', 'tea');
  let disturbed = 1;
  const cuts = afterCuts(async (count, id) => {
    if (count > disturbed) return;
    await client.logs.keepCut(id, []);
    await append('stock', `${count}`, 'tea');
    await client.logs.compact('stock');
  });
  expect(await backUp(place, client)).toMatchObject({ isCut: true });
  expect(await restored(place, 'stock')).toEqual(['1']);

  disturbed = Number.POSITIVE_INFINITY;
  expect(await backUp(place, client)).toMatchObject({ isCut: false, failures: [] });
  expect(cuts).toHaveBeenCalledTimes(2 + 4);
  expect(await restored(place, 'stock')).toEqual(['6']);
});

it('leaves out a log that is deleted after the last cut, and says so', async () => {
  const place = await newPlace();
  const create = (count: number) => client.logs.create(`brief-${count}`).then(() => append(`brief-${count}`, 'x'));
  await create(1);
  afterCuts((count) => client.logs.delete(`brief-${count}`).then(() => create(count + 1)));
  const onWarning = vi.fn<(message: string) => void>();
  expect(await backUp(place, client, { onWarning })).toMatchObject({ isCut: true, isIncomplete: true, failures: [] });
  expect(onWarning.mock.calls.map(([text]) => text)).toEqual([expect.stringMatching(/deleted before.*brief-4/s)]);
});

it('keeps no copy of a log that is deleted between two cuts of its first run', async () => {
  const place = await newPlace();
  const { id } = await client.logs.create('passing');
  await client.logs.create('overtaken');
  for (const log of ['passing', 'overtaken', 'overtaken']) await append(log, 'x');
  const cuts = afterCuts(async (count) => count === 1 && (await client.logs.trim('overtaken', { before: 1 })));
  const cutAgain = cuts.getMockImplementation()!;
  cuts.mockImplementation(async function (this: Commitlog['logs'], options) {
    if (cuts.mock.calls.length === 2) await client.logs.delete('passing');
    return await cutAgain.call(this, options);
  });
  expect(await backUp(place, client)).toMatchObject({ isCut: true });
  expect(await place.copies()).not.toContain(`logs/${id}`);
});

it('without a cut, lets no restore move a cursor past a dead letter that it lacks', async () => {
  const place = await newPlace();
  const { id } = await client.logs.create('jobs');
  await append('jobs', 'poison');
  await client.groups.reset('work', { logs: ['jobs'], to: 'start' });
  const epochs = async () => (await place.contents())!.groups.find(({ name }) => name === 'work')!.resetEpochs;
  vi.spyOn(Object.getPrototypeOf(client.logs) as Commitlog['logs'], 'takeCut').mockResolvedValue(undefined);
  await backUp(place, client);
  expect(await epochs()).toHaveProperty(id);

  const open = Reflect.get(DirectoryChange.prototype, 'open');
  vi.spyOn(DirectoryChange.prototype, 'open').mockImplementationOnce(async function (this: DirectoryChange, copy) {
    const deadLetter = vi.fn<() => void>();
    const worker = client.consumer({ group: 'work', logs: 'jobs', maxAttempts: 1, on: { error() {}, deadLetter } });
    void worker.run(() => Promise.reject(new Error('poison')));
    await vi.waitUntil(() => deadLetter.mock.calls.length, patiently);
    await worker.close();
    return await open.call(this, copy);
  });
  await backUp(place, client);
  expect(await epochs()).toEqual({});
});

it('has whole transactions and no effect without its cause, while writers go on', async () => {
  const place = await newPlace();
  const logs = ['debits', 'credits', 'receipts'];
  for (const log of logs) await client.logs.create(log);
  let [isOver, transfers] = [false, 0];
  const write = async (writer: number) => {
    for (let number = 0; !isOver; number += 1, transfers += 1) {
      const value = Buffer.from(`${writer}-${number}`);
      await client.transaction(['debits', 'credits'].map((log) => ({ log, records: [{ value }] })));
      await client.log('receipts').append(value);
    }
  };
  const writing = Promise.all([0, 1, 2, 3].map(write));
  const times: number[] = [];
  try {
    for (let point = 1; point <= 4; point += 1) {
      await vi.waitUntil(() => transfers > 5 * point, patiently);
      const result = await backUp(place, client);
      expect(result).toMatchObject({ isCut: true });
      times.push(result.timeMs);
    }
  } finally {
    isOver = true;
    await writing;
  }
  for (const timeMs of times) {
    const [debits, credits, receipts] = await Promise.all(logs.map((log) => restored(place, log, timeMs)));
    expect(credits!.toSorted()).toEqual(debits!.toSorted());
    expect(debits).toEqual(expect.arrayContaining(receipts!));
    // Each writer has at most one transfer without a receipt.
    expect(receipts!.length).toBeGreaterThanOrEqual(debits!.length - 4);
  }
}, 240_000);

it('opens only the copies of changed logs, and some others to check them', async () => {
  const place = await newPlace();
  const names = Array.from({ length: 80 }, (_, at) => `idle-${at}`);
  await Promise.all(names.map((name) => client.logs.create(name).then(() => append(name, 'old'))));
  await backUp(place, client);
  await append('idle-7', 'new');
  await client.logs.change('idle-8', { retention: { maxAge: '30d' } });
  const open = vi.spyOn(DirectoryChange.prototype, 'open');
  await backUp(place, client);
  expect(open.mock.calls.length).toBeLessThan(names.length);
  expect(await restored(place, 'idle-7')).toEqual(['old', 'new']);
  expect(await entryOf(place, 'idle-8')).toMatchObject({ nextOffset: 1, retention: { maxAgeMs: 30 * 86_400_000 } });
}, 240_000);
