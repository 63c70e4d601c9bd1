import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { createTestCluster, type TestCluster } from '@commitlog/agent';
import { ChannelCredentials } from '@commitlog/api';
import { nodeClock, nodeRandom } from '@commitlog/runtime/node';
import { SimulatedClock } from '@commitlog/simulation';
import { until } from '@commitlog/simulation/test/until.js';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { ClientScope } from '../../src/connection/scopes.js';
import { Client } from '../../src/handles/client.js';
import { text } from '../../src/index.js';
import { WeakValues } from '../../src/node/weak-values.js';

let cluster: TestCluster;

beforeAll(async () => {
  cluster = await createTestCluster({ nodes: 1, settings: { 'auto-create': true } });
});
afterAll(() => cluster.stop());

function given(servers = cluster.addresses) {
  const backgroundClock = new SimulatedClock();
  const scope = new ClientScope(
    { servers, deadlineMs: 600_000, pendingBytesMax: 1 << 21 },
    {
      credentials: ChannelCredentials.createInsecure(),
      clock: nodeClock,
      backgroundClock,
      random: nodeRandom,
      host: 'test',
      weakMap: () => new WeakValues(),
      defer: (work) => process.nextTick(work),
    },
  );
  onTestFinished(() => scope.close());
  // These never sleep, so that all other logs may.
  for (let at = 0; at < 8; at += 1) scope.open(`awake/${at}`);
  return { scope, client: new Client(scope, text()), idle: (ms = 30_000) => backgroundClock.advance(ms) };
}

async function valuesOf(records: AsyncIterable<{ readonly value: string }>): Promise<string[]> {
  const values: string[] = [];
  for await (const { value } of records) values.push(value);
  return values;
}

async function untilCollected(...references: readonly WeakRef<object>[]): Promise<void> {
  setFlagsFromString('--expose-gc');
  const collect: () => void = runInNewContext('gc');
  await until('the objects are collected', async () => {
    // A weak reference holds its target until the end of the turn in which it was used.
    await setImmediate();
    collect();
    return references.every((reference) => reference.deref() === undefined);
  });
}

test('a refresh does not create a purged log, but an append does', async () => {
  const { scope, client } = given();
  await client.log('purged').append('a');
  await client.log('purged').producer().append('b');
  await client.logs.delete('purged');
  await client.logs.purge('purged');
  expect(await scope.of('purged').directory.refresh()).toBe(true);
  await expect(client.logs.describe('purged')).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
  expect(await client.log('purged').append('c')).toMatchObject({ offset: 0 });
});

test('an append creates a purged log again while its former leader is down', async () => {
  const three = await createTestCluster({ settings: { 'auto-create': true } });
  onTestFinished(() => three.stop());
  const { scope, client } = given(three.addresses);
  await client.log('purged').append('a');
  const { directory } = scope.of('purged');
  // As after many elections, so that the new log has a lower term.
  directory.update({ term: 100, servers: directory.servers });
  await client.logs.delete('purged');
  await client.logs.purge('purged');
  await three.stopNode(directory.servers.find(({ isLeader }) => isLeader)!.id);
  await until('the connection has ended', () => !scope.connections.cluster.connected.has(directory.leader!));
  const append = () => client.log('purged').append('b');
  // If the leader changes while a copy is unanswered, the SDK cannot tell which log has got that.
  const isInDoubt = ({ outcome, cause }: { outcome: string; cause?: { code: string } }) =>
    outcome === 'unknown' && cause?.code === 'UNKNOWN_PRODUCER';
  const appended = await append().catch((error) => (isInDoubt(error) ? append() : Promise.reject(error)));
  expect(appended).toMatchObject({ offset: 0 });
});

test('an idle log frees its sender, and continues its producer and sequence', async () => {
  const { scope, client, idle } = given();
  await client.log('continued').append('a');
  const { identity } = scope.of('continued').appends;
  const sender = new WeakRef(scope.of('continued').appends);
  idle();
  await untilCollected(sender);
  await client.log('continued').append('b');
  expect(scope.of('continued').appends.identity).toEqual(identity);
  expect(await valuesOf(client.log('continued').read())).toEqual(['a', 'b']);
});

test('an append after a sleep fences a batch whose outcome is unknown', async () => {
  const { scope, client, idle } = given();
  const log = client.log('fenced');
  await log.append('a');
  const sender = scope.of('fenced').appends;
  const { producerId, producerEpoch } = sender.identity!;
  const abort = new AbortController();
  const unknown = log.append('b', { signal: abort.signal });
  process.nextTick(() => abort.abort());
  await expect(unknown).rejects.toMatchObject({ outcome: 'unknown' });
  idle();
  await log.append('c');
  expect(scope.of('fenced').appends).not.toBe(sender);
  expect(scope.of('fenced').appends.identity).toMatchObject({ producerId, producerEpoch: producerEpoch + 1 });
});

test('forgets logs without a handle after an hour, and keeps the order of the others', async () => {
  const { scope, client, idle } = given();
  const held = client.log('held');
  await held.append('a');
  await client.log('dropped').append('a');
  await client.partitioned('parts', 1).then((log) => log.append('a', { key: 'k' }));
  const dropped = [scope.of('dropped'), scope.of('parts/0'), scope.of('parts/0').appends.router!];
  const references = dropped.splice(0).map((each) => new WeakRef(each));
  idle(3_700_000);
  await untilCollected(...references);
  await Promise.all([held.append('b'), client.log('held').append('c'), held.append('d')]);
  expect(await valuesOf(held.read())).toEqual(['a', 'b', 'c', 'd']);
});

test('a partitioned log continues after a sleep, during which it has grown', async () => {
  const { client, idle } = given();
  const log = await client.partitioned('grown', 1);
  const keys = 'abcdefgh'.split('');
  await log.append('first', { key: 'a' });
  idle();
  await log.partitions[0]!.append('direct');
  await log.append('routed', { key: 'a' });
  idle();
  await client.logs.change('grown', { partitions: 2 });
  // A read waits until the first partition refuses the keys that have moved.
  await valuesOf((await given().client.partitioned('grown')).read());
  const placed = await Promise.all(keys.map((key) => log.append(key, { key })));
  expect(new Set(placed.map(({ partition }) => partition))).toEqual(new Set([0, 1]));
  expect((await valuesOf(log.read())).sort()).toEqual(['first', 'direct', 'routed', ...keys].sort());
});

test('closing reaches sleeping logs, and the reads and producers of idle ones', async () => {
  const { client, idle } = given();
  const [one, other] = [client.log('one'), client.log('other')];
  const producer = client.log('produced').producer();
  const reading = client.log('read').read({ follow: true });
  idle(3_700_000);
  await client.log('one').close();
  await expect(one.append('a')).rejects.toMatchObject({ code: 'CLOSED', outcome: 'not-applied' });
  await client.close();
  await expect(other.append('a')).rejects.toMatchObject({ code: 'CLOSED' });
  await expect(producer.append('a')).rejects.toMatchObject({ code: 'CLOSED' });
  await expect(valuesOf(reading)).rejects.toMatchObject({ code: 'CLOSED' });
});
