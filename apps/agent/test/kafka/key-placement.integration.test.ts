import { partitionOf } from '@commitlog/api';
import type { Session } from '@commitlog/broker';
import { refusesMisplacedKeys } from '@commitlog/catalog';
import { errorCodes } from '@commitlog/kafka';
import { encodeBatch, isTombstone, records } from '@commitlog/record';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { type Agent, createTestCluster, type TestCluster } from '../../src/index.js';
import { connected, kafkajs, sessionOn } from './clients.js';

const patience = { timeout: 60_000 };
const partitioning = { count: 3, hash: 'crc32' } as const;
const home = partitionOf('ada', partitioning);
const other = (home + 1) % 3;
let cluster: TestCluster;
let agents: Agent[];

beforeAll(async () => {
  cluster = await createTestCluster({ kafka: true, settings: { 'http.addr': '127.0.0.1:0' } });
  agents = [...cluster.agents.values()];
});
afterAll(() => cluster.stop());

/** A log with the key `ada`. Each partition has one replica, so that most calls are passed on. */
async function customers(topic: string, { isCompacted = true, tombstoneMs = 60_000 } = {}) {
  const session: Session = sessionOn(agents[0]!);
  const settings = { replicas: 1, ...(isCompacted && { compaction: { tombstoneMs } }) } as const;
  await session.logs.partitioned.open(topic, { ...partitioning, settings });
  const producer = await connected(kafkajs(cluster.kafkaBrokers).producer());
  /** Append times order the partitions, so each write gets a millisecond of its own. */
  const inTurn = async (write: Promise<unknown>): Promise<void> => {
    await write;
    const nowMs = Date.now();
    await vi.waitUntil(() => Date.now() > nowMs);
  };
  const key = Buffer.from('ada');
  return {
    session,
    byHash: (value: string) =>
      inTurn(session.append({ log: `${topic}/${home}` }, encodeBatch([{ key, value: Buffer.from(value) }]))),
    byKafka: (partition: number, value: string | null) =>
      inTurn(producer.send({ topic, messages: [{ partition, key, value }] })),
    /** Runs compaction until tombstones of the age 0 have expired. @returns how many are left */
    compact: async (partition: number) => {
      const log = `${topic}/${partition}`;
      // The last record of a partition always stays.
      await producer.send({ topic, messages: [{ partition, key: `last of ${partition}`, value: '' }] });
      const run = async () => {
        const { since } = await session.logs.compact({ log });
        return await vi.waitUntil(async () => {
          const { isDone, last } = await session.logs.compact({ log }, { since });
          return isDone && last;
        }, patience);
      };
      await run();
      await producer.send({ topic, messages: [{ partition, key: `last of ${partition}`, value: '' }] });
      return (await run()).tombstones;
    },
    placement: async () => (await session.logs.partitioned.describe(topic)).partitioned.keyPlacement,
    lookUp: async () => {
      const found = await session.findKey(topic, key);
      const [record] = found ? records(found.batch) : [];
      return record && !isTombstone(record) ? `${record.value}` : undefined;
    },
  };
}

it('refuses a misplaced value or tombstone once a client has written by the hash', async () => {
  const { session, byHash, byKafka, placement, lookUp } = await customers('closed');
  await byKafka(home, 'first');
  await byKafka(home, 'second');
  expect(await placement()).toBeUndefined();
  await byHash('old');
  await expect.poll(placement, patience).toMatchObject({ state: 'hash' });
  for (const value of ['new', null])
    await expect(byKafka(other, value)).rejects.toMatchObject({ code: errorCodes.INVALID_RECORD });
  const direct = session.append(
    { log: `closed/${other}` },
    encodeBatch([{ key: Buffer.from('ada'), value: Buffer.alloc(1) }]),
  );
  await expect(direct).rejects.toThrow(/partitioner=consistent_random.*log change closed --key-placement any/);
  expect(await lookUp()).toBe('old');
  await byKafka(home, 'new');
  expect(await lookUp()).toBe('new');
});

it('counts a POST as a write by the hash', async () => {
  const { placement } = await customers('posted');
  const headers = { 'content-type': 'application/octet-stream', 'record-key': 'ada' };
  await fetch(`${agents[1]!.httpUrl}/streams/posted`, { method: 'POST', body: 'tea', headers });
  await expect.poll(placement, patience).toMatchObject({ state: 'hash' });
});

it('binds a leader whose copy of the catalog is from before the change', async () => {
  const { session, byHash, byKafka, placement } = await customers('fenced');
  await byKafka(home, 'first');
  const before = (await session.logs.partitioned.describe('fenced')).logs[home]!;
  await byHash('old');
  await expect.poll(placement, patience).toMatchObject({ state: 'hash' });
  const { leader } = await session.leaderOf(before.name);
  const replica = await cluster.agents.get(leader!)!.node.logs.replicas.replicaOf(before);
  expect(refusesMisplacedKeys(replica!.metadata, before.partition!)).toBe(true);
});

it('accepts any partition after an operator has lifted the rule, until that is undone', async () => {
  const { session, byHash, byKafka, placement, lookUp } = await customers('lifted');
  const choose = (keyPlacement: 'any' | 'auto') => session.logs.partitioned.change('lifted', {}, { keyPlacement });
  await choose('any');
  await byHash('old');
  expect(await placement()).toMatchObject({ state: 'any' });
  await choose('auto');
  await vi.waitFor(async () => {
    await byHash('old');
    expect(await placement()).toMatchObject({ state: 'hash' });
  }, patience);
  await choose('any');
  await vi.waitFor(() => byKafka(other, 'new'), patience);
  expect(await lookUp()).toBe('new');
});

it.each([
  ['a compacted log that holds a misplaced value', true, 'first'],
  ['a compacted log that holds a misplaced tombstone', true, null],
  ['a log without compaction', false, 'first'],
])('finds the last record of a key in any partition of %s', async (name, isCompacted, first) => {
  const { byHash, byKafka, placement, lookUp } = await customers(name.replaceAll(' ', '-'), { isCompacted });
  await byKafka(other, first);
  const steps: [() => Promise<void>, string | undefined][] = [
    [() => byHash('old'), 'old'],
    [() => byKafka(other, 'new'), 'new'],
    [() => byKafka(home, null), undefined],
    [() => byHash('again'), 'again'],
    [() => byKafka(other, null), undefined],
  ];
  for (const [write, value] of steps) {
    await write();
    expect(await lookUp()).toBe(value);
  }
  expect(await placement()).toBeUndefined();
});

it.each([
  ['its own partition', home, other],
  ['another partition', other, home],
])('keeps an expired tombstone while it hides a value in %s', async (_, valueIn, tombstoneIn) => {
  const { byKafka, compact, lookUp } = await customers(`hiding-${valueIn}`, { tombstoneMs: 0 });
  await byKafka(valueIn, 'deleted');
  await byKafka(tombstoneIn, null);
  const kept = await compact(tombstoneIn);
  expect([await lookUp(), kept]).toEqual([undefined, 1]);
  await byKafka(valueIn, 'newer');
  await compact(valueIn);
  expect([await compact(tombstoneIn), await lookUp()]).toEqual([0, 'newer']);
});

it('keeps an expired tombstone while another partition is deleted', async () => {
  const { session, byKafka, compact } = await customers('incomplete', { tombstoneMs: 0 });
  await byKafka(home, null);
  await session.logs.delete(`incomplete/${other}`);
  expect(await compact(home)).toBe(1);
  await session.logs.undelete(`incomplete/${other}`);
  expect(await compact(home)).toBe(0);
});

it('reads other partitions only back to the record that it has found', async () => {
  const { session, byHash, byKafka } = await customers('large', { isCompacted: false });
  const filler = () => encodeBatch([{ key: Buffer.from('filler'), value: Buffer.alloc(20_000) }]);
  const fill = (partition: number) =>
    Promise.all(Array.from({ length: 120 }, () => session.append({ log: `large/${partition}` }, filler())));
  const find = () => session.findKey('large', Buffer.from('ada'), { bytesMax: 1_500_000 });
  await Promise.all([fill(home), fill(other)]);
  await expect(find()).rejects.toMatchObject({ metadata: { problem: 'budget' } });
  await byKafka(other, 'first');
  await byKafka(other, 'new');
  expect(await find()).toMatchObject({ log: `large/${other}` });
  await byHash('newer');
  await session.logs.delete(`large/${other}`);
  expect(await find()).toMatchObject({ log: `large/${home}` });
});
