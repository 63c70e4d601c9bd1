import { createTestCluster, type TestCluster } from '@commitlog/agent';
import { until } from '@commitlog/simulation/test/until.js';
import { afterEach, expect, test } from 'vitest';
import { type Commitlog, type CommitlogError, connect, type LogHandle, text } from '../src/index.js';
import { LoadPace } from './load-pace.js';
import { SimulatedTime } from './simulated-time.js';

let cluster: TestCluster;
let client: Commitlog<string>;
let log: LogHandle<string>;

async function given(deadlineMs = 120_000): Promise<void> {
  cluster = await createTestCluster({ nodes: 3 });
  client = await connect({ servers: cluster.addresses, insecure: true, codec: text(), deadline: `${deadlineMs}ms` });
  log = client.log('default');
}

afterEach(async () => {
  await client.close();
  // Nodes that stop together try to hand over to each other until their timeout.
  for (const node of [...cluster.agents.keys()]) await cluster.stopNode(node);
  await cluster.stop();
});

/** Appends one record at a time and several at once, until it is stopped. */
function load(pace: LoadPace): {
  readonly acknowledged: Map<number, string>;
  readonly failures: CommitlogError[];
  readonly stop: () => Promise<void>;
} {
  const acknowledged = new Map<number, string>();
  const failures: CommitlogError[] = [];
  let isOver = false;
  const work = async (name: string): Promise<void> => {
    for (let at = 0; !isOver; at += 1) {
      const value = `${name} ${at}`;
      await log.append(value).then(
        ({ offset }) => acknowledged.set(offset, value),
        (error: CommitlogError) => failures.push(error),
      );
      await pace.next();
    }
  };
  const working = ['a', 'b', 'c', 'd'].map(work);
  return {
    acknowledged,
    failures,
    stop: async () => {
      isOver = true;
      await Promise.all(working);
    },
  };
}

const more = (acknowledged: ReadonlyMap<number, string>) => {
  const wanted = acknowledged.size + 50;
  return until('fifty more are acknowledged', () => acknowledged.size >= wanted);
};

test('keeps each record once and in order when the leader stops under load', async () => {
  await given();
  const reading = log.read({ follow: true });
  const seen: string[] = [];
  const reader = (async () => {
    for await (const { offset, value } of reading) {
      expect(offset).toBe(seen.length);
      seen.push(value);
    }
  })();
  const pace = new LoadPace();
  const { acknowledged, failures, stop } = load(pace);
  await more(acknowledged);
  for (let round = 0; round < 1; round += 1) {
    const { nodeId } = await leading();
    await cluster.stopNode(nodeId);
    await more(acknowledged);
    await pace.slowDuring(cluster.startNode(nodeId));
    await more(acknowledged);
  }
  await stop();
  expect(failures).toEqual([]);
  await until('the reader has seen all', () => seen.length > Math.max(...acknowledged.keys()));
  await reading.close();
  await reader;
  for (const [offset, value] of acknowledged) expect(seen[offset]).toBe(value);
  expect(new Set(seen).size, 'nothing is there twice').toBe(seen.length);
  // No append failed, so the log holds nothing else.
  expect(seen.length).toBe(acknowledged.size);
});

test('many logs keep each record once and in order while one server after the other restarts', async () => {
  await given();
  const { partitions } = await client.partitioned('many', 20);
  const pace = new LoadPace();
  const counts = partitions.map(() => 0);
  let isOver = false;
  const appending = partitions.map(async (partition, at) => {
    while (!isOver) {
      const { offset } = await partition.append(`${counts[at]}`);
      expect(offset).toBe(counts[at]);
      counts[at]! += 1;
      await pace.next();
    }
    await partition.append('last');
  });
  const reading = partitions.map(async (partition) => {
    const values: string[] = [];
    for await (const { value } of partition.read({ follow: true })) {
      if (value === 'last') break;
      values.push(value);
    }
    return values;
  });
  const moreOfEach = () => {
    const wanted = counts.map((count) => count + 2);
    return until('each log has two more records', () => counts.every((count, at) => count >= wanted[at]!));
  };
  for (const node of [...cluster.agents.keys()]) {
    await moreOfEach();
    await cluster.stopNode(node);
    await moreOfEach();
    await pace.slowDuring(cluster.startNode(node));
  }
  await moreOfEach();
  isOver = true;
  await Promise.all(appending);
  expect(await Promise.all(reading)).toEqual(counts.map((count) => Array.from({ length: count }, (_, at) => `${at}`)));
});

test('a read does not continue in a new log with the name of its own', async () => {
  cluster = await createTestCluster({ nodes: 1 });
  client = await connect({ servers: cluster.addresses, insecure: true, codec: text(), deadline: '2min' });
  const fill = async (...values: string[]): Promise<void> => {
    await client.logs.create('orders');
    for (const value of values) await client.log('orders').producer().append(value);
  };
  await fill('old 0');
  const reading = client.log('orders').read({ follow: true })[Symbol.asyncIterator]();
  expect((await reading.next()).value).toMatchObject({ value: 'old 0' });
  await client.logs.delete('orders');
  await fill('new 0', 'new 1');
  // The stream breaks before the server has told the reader about the deletion.
  await cluster.stopNode('n1');
  await cluster.startNode('n1');
  await expect(reading.next()).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
});

test('finds all servers again after they restart, within the deadline (grpc-node 2785)', async () => {
  await given();
  const reading = log.read({ follow: true });
  const iterator = reading[Symbol.asyncIterator]();
  const before = await log.append('before');
  expect((await iterator.next()).value).toMatchObject({ value: 'before' });
  const nodes = [...cluster.agents.keys()];
  await Promise.all(nodes.map((node) => cluster.stopNode(node)));
  const during = log.append('during');
  await Promise.all(nodes.map((node) => cluster.startNode(node)));
  expect((await during).offset).toBe(before.offset + 1);
  expect((await iterator.next()).value).toMatchObject({ value: 'during', offset: before.offset + 1 });
  await reading.close();
});

test('settles every call within its deadline while the cluster is down (ioredis 285)', async () => {
  const deadlineMs = 20_000;
  await given(deadlineMs);
  const servers = cluster.addresses;
  await log.append('before');
  const producer = log.producer();
  await producer.append('before, too');
  const time = new SimulatedTime();
  const following = log.read({ from: 'end', follow: true })[Symbol.asyncIterator]().next();
  await Promise.all([...cluster.agents.keys()].map((node) => cluster.stopNode(node)));
  const calls = {
    append: log.append('x'),
    conditional: log.append('x', { expectedOffset: 2 }),
    get: log.get(0),
    produced: producer.append('x'),
    flushed: producer.flush(),
    closed: producer.close(),
    connected: connect({ servers, insecure: true, deadline: `${deadlineMs}ms` }),
    following,
  };
  // The deadline of the read begins when it notices the end.
  const settled = await time.within(2 * deadlineMs, Promise.allSettled(Object.values(calls)));
  for (const { status } of settled) expect(status).toBe('rejected');
  const outcomes = settled.slice(0, 4).map((call) => (call as PromiseRejectedResult).reason.outcome);
  // The first append of each stream may have been sent before the end was noticed. Nothing was sent
  // after it.
  const either = expect.stringMatching(/^(not-applied|unknown)$/);
  expect(outcomes).toEqual([either, 'not-applied', undefined, either]);
  await time.within(0, client.close());
});

async function leading(): Promise<{ readonly nodeId: string }> {
  const leader = await cluster.leader();
  const [nodeId] = [...cluster.agents].find(([, agent]) => agent === leader)!;
  return { nodeId };
}
