import type { SystemStore } from '@commitlog/cluster';
import { encodeBatch } from '@commitlog/record';
import { type CarriedLog, encodeRequest, ReplicatedLogError, type ServedLog } from '@commitlog/replicated-log';
import { afterEach, expect, it } from 'vitest';
import { healthOf } from '../../src/placement/logs-health.js';
import type { CatalogLog } from '../../src/records/catalog-types.js';
import { LogNodes } from './log-nodes.js';

const smallBytesMax = 2000;
const hourMs = 3_600_000;
const dayMs = 86_400_000;
const onThree = ['a wanted', 'b wanted', 'c wanted'];
let nodes: LogNodes;

afterEach(() => nodes.stop());

/** A log in the carrier that node `a` leads. */
async function createSmall(name: string, settings: Parameters<LogNodes['create']>[1] = {}): Promise<CatalogLog> {
  const { system } = nodes;
  const { id } = await system.result(system.catalog.create(name, settings));
  return (await system.result(system.catalog.activate(id, 'a'))).log;
}

async function untilMoved(log: CatalogLog): Promise<CatalogLog> {
  for (let waitedMs = 0; waitedMs < 60_000; waitedMs += 100) {
    const entry = await nodes.entryOf(log);
    await nodes.system.pass(100);
    if (entry.carrier === undefined) return entry.log;
  }
  throw new Error(`"${log.name}" has not moved: ${nodes.complaints.join('\n')}`);
}

/** Calls the leader, and repeats the call as a client does. */
async function ask<T>(log: CatalogLog, call: (leader: ServedLog) => Promise<T>): Promise<T> {
  for (let attempt = 0; ; attempt += 1) {
    try {
      return await nodes.system.result(call(await nodes.leader(log)));
    } catch (error) {
      if (!(error instanceof ReplicatedLogError && error.code === 'not-leader') || attempt > 1000) throw error;
      await nodes.system.pass(50);
    }
  }
}

function isOnDisk(text: string): boolean {
  return [...nodes.disks.values()].some((disk) =>
    disk.paths().some((path) => Buffer.from(disk.bytesOf(path)).includes(text)),
  );
}

it('stores small logs in one directory on each node, and shows nothing but the logs', async () => {
  nodes = await LogNodes.open('share', 'abc', smallBytesMax);
  const { system } = nodes;
  const logs: CatalogLog[] = [];
  for (const name of ['milk', 'tea', 'water']) logs.push(await createSmall(name));
  for (const log of logs) await nodes.append(log, log.name);
  for (const log of logs) expect(await nodes.valuesOf(log)).toEqual([log.name]);
  for (const node of 'abc') expect(await nodes.replicasOn(node)).toHaveLength(1);
  const listed = await system.result(system.catalog.list());
  expect(listed.logs.map(({ name }) => name)).toEqual(['default', 'milk', 'tea', 'water']);
  nodes.setState('c', 'down');
  const health = await system.result(healthOf(system.catalog.entries(), system.nodes));
  expect({ ...health, examples: health.examples.toSorted() }).toMatchObject({
    ...{ logs: 3, stopped: 0, fragile: 3, underReplicated: 0, atRisk: 3 },
    examples: ['milk', 'tea', 'water'],
  });
});

it('recognises the retry of a producer that registered itself before its log moved out', async () => {
  nodes = await LogNodes.open('self', 'abc', smallBytesMax);
  const log = await createSmall('tea');
  const send = (to: CatalogLog, baseSequence: number) => {
    const batch = () => encodeBatch([{ value: Buffer.alloc(smallBytesMax) }], { producerId: 2 ** 51, baseSequence });
    return ask(to, (leader) => leader.append(batch(), { registersProducer: true }));
  };
  await send(log, 0);
  const moved = await untilMoved(log);
  expect(await send(moved, 0)).toMatchObject({ baseOffset: 0, isDuplicate: true });
  expect(await send(moved, 1)).toMatchObject({ baseOffset: 1, isDuplicate: false });
});

it('gives a log with another number of replicas a group of its own', async () => {
  nodes = await LogNodes.open('own', 'abcde', smallBytesMax);
  const [single, growing] = [await nodes.create('single', { replicas: 1 }), await createSmall('growing')];
  expect((await nodes.entryOf(single)).replicas).toHaveLength(1);
  await nodes.append(growing, 'kept');
  await nodes.system.result(nodes.system.catalog.change('growing', { replicas: 5 }));
  const moved = await untilMoved(growing);
  await nodes.settled(moved, [...onThree, 'd wanted', 'e wanted']);
  expect(await nodes.valuesOf(moved)).toEqual(['kept']);
});

it('does not put a new log in a shared group that has no quorum', async () => {
  nodes = await LogNodes.open('stopped', 'abcde', smallBytesMax);
  await nodes.append(await createSmall('old'), 'first');
  for (const node of 'bc') await nodes.cutPower(node);
  const log = await createSmall('new');
  await nodes.append(log, 'accepted');
  expect(await nodes.valuesOf(log)).toEqual(['accepted']);
});

it('moves a log that grows, with its producers, its start and its readers', async () => {
  nodes = await LogNodes.open('grow', 'abc', smallBytesMax);
  const log = await createSmall('orders');
  const producer = await ask(log, (leader) => leader.openProducer());
  const batchOf = (at: number): Buffer =>
    encodeBatch([{ value: Buffer.from(`${at}`.padEnd(100)) }], { ...producer, baseSequence: at });
  const append = (at: number) => ask(log, (leader) => leader.append(batchOf(at)));
  await append(0);
  const second = await append(1);
  await ask(log, (leader) => leader.trim(1));
  await nodes.system.pass(500);
  const stopped = new AbortController();
  const read = nodes.open(log).map((replica) => {
    const offsets: number[] = [];
    const follow = async (): Promise<void> => {
      for await (const { offset } of replica.records({ from: 'end', follow: true, signal: stopped.signal }))
        offsets.push(offset);
    };
    follow().catch(() => {});
    return offsets;
  });
  const later = Array.from({ length: 40 }, (_, at) => at + 2);
  for (const at of later) expect(await append(at)).toMatchObject({ baseOffset: at, isDuplicate: false });
  const moved = await untilMoved(log);
  await nodes.settled(moved, onThree);
  expect(await append(1)).toEqual({ ...second, isDuplicate: true });
  await append(42);
  await nodes.system.until('all readers have the last record', () => read.every((offsets) => offsets.includes(42)));
  expect(read).toEqual([0, 1, 2].map(() => [...later, 42]));
  expect((await nodes.valuesOf(moved)).map(Number)).toEqual([1, ...later, 42]);
  expect(nodes.complaints).toEqual([]);
  stopped.abort();
});

it('needs few disk operations for a move, because appends wait for each of them', async () => {
  nodes = await LogNodes.open('few', 'abc', smallBytesMax);
  const log = await createSmall('orders');
  await nodes.append(log, 'small');
  const carrier = (await nodes.entryOf(log)).replicas.find(({ node }) => node === 'a')!;
  let operations = 0;
  nodes.disks.get('a')!.onOperation = ({ path }) => {
    if (!path.includes(carrier.id)) operations += 1;
  };
  await nodes.append(log, 'large'.padEnd(smallBytesMax));
  const moved = await untilMoved(log);
  expect(operations).toBeLessThan(80);
  expect(await nodes.valuesOf(moved)).toHaveLength(2);
});

it('keeps a closed log closed when it moves', async () => {
  nodes = await LogNodes.open('closed', 'abc', smallBytesMax);
  const log = await createSmall('chat');
  const records = [{ value: Buffer.alloc(smallBytesMax) }];
  await ask(log, (leader) => leader.appendRequest(encodeRequest({ records, close: true })));
  const moved = await untilMoved(log);
  await expect(nodes.append(moved, 'more')).rejects.toMatchObject({ code: 'log-closed', end: 1 });
});

it('never answers from the shared group after a move, although a node has not heard of it', async () => {
  nodes = await LogNodes.open('old', 'abc', smallBytesMax);
  const log = await createSmall('orders');
  await nodes.append(log, 'small');
  await nodes.system.pass(500);
  const old = nodes.open(log);
  await nodes.append(log, 'large'.padEnd(smallBytesMax));
  await nodes.append(await untilMoved(log), 'moved');
  for (const replica of old) {
    await nodes.system.result(replica.confirm());
    expect(replica.endOffset).toBe(3);
    const appended = replica.append(encodeBatch([{ value: Buffer.from('lost') }]));
    await expect(nodes.system.result(appended)).rejects.toMatchObject({ code: 'not-leader' });
  }
});

it.each(['a', 'b'])('keeps every record if node %s loses its power at any write of a move', async (node) => {
  const values = ['small', 'large'.padEnd(smallBytesMax)];
  for (let cutAt = 1, isReached = true; isReached; cutAt += 3) {
    if (cutAt > 1) await nodes.stop();
    nodes = await LogNodes.open(`cut ${cutAt}`, 'abc', smallBytesMax);
    const log = await createSmall('orders');
    for (const value of values) await nodes.append(log, value);
    const disk = nodes.disks.get(node)!;
    let syncs = 0;
    disk.onOperation = ({ method }) => {
      if (method.startsWith('sync')) syncs += 1;
      if (syncs === cutAt) disk.cutPower();
    };
    await nodes.system.pass(500);
    isReached = syncs >= cutAt;
    expect(isReached || cutAt > 5).toBe(true);
    await nodes.cutPower(node);
    // The other two finish the move.
    const moved = await untilMoved(log);
    await nodes.start(node);
    await nodes.settled(moved, onThree);
    await nodes.append(moved, 'next');
    await nodes.system.until(
      'all have the log',
      () => nodes.open(moved).filter(({ endOffset }) => endOffset === 3).length === 3,
    );
    expect(await nodes.valuesOf(moved)).toEqual([...values, 'next']);
  }
});

it('serves reads while a move cannot finish, and begins it again if a founder is lost', async () => {
  nodes = await LogNodes.open('again', 'abc', smallBytesMax);
  const log = await createSmall('orders');
  await nodes.append(log, 'small');
  const { group } = log;
  const { replicas } = await nodes.entryOf(log);
  for (const { node, id } of replicas.filter((replica) => replica.node !== 'a')) {
    nodes.disks.get(node)!.onOperation = ({ method, path }) => {
      if (method === 'makeDirectory' && !path.includes(id)) throw new Error('no new directories');
    };
  }
  await nodes.append(log, 'large'.padEnd(smallBytesMax));
  await nodes.system.pass(1000);
  const first = (await nodes.entryOf(log)).log.group;
  expect(first).not.toBe(group);
  await nodes.system.pass(30_000);
  expect((await nodes.entryOf(log)).log.group).toBe(first);
  expect(await nodes.valuesOf(log)).toHaveLength(2);
  await nodes.cutPower('a');
  nodes.replaceDisk('a');
  await nodes.start('a');
  await nodes.system.pass(10_000);
  for (const disk of nodes.disks.values()) disk.onOperation = undefined;
  const moved = await untilMoved(log);
  expect(moved.group).not.toBe(first);
  await nodes.settled(moved, onThree);
  expect(await nodes.valuesOf(moved)).toHaveLength(2);
  for (const node of 'abc') expect(await nodes.replicasOn(node)).toHaveLength(2);
});

it('applies the retention of each small log', async () => {
  nodes = await LogNodes.open('retention', 'abc', smallBytesMax);
  const [short, long] = [await createSmall('short', { retention: { maxAgeMs: 30_000 } }), await createSmall('long')];
  for (const log of [short, long]) await nodes.append(log, 'old');
  await nodes.system.pass(50_000);
  await nodes.append(short, 'new');
  await nodes.system.pass(11_000);
  expect([await nodes.valuesOf(short), await nodes.valuesOf(long)]).toEqual([['new'], ['old']]);
});

it('erases the records of deleted logs from the disks within a day, and keeps the others', async () => {
  nodes = await LogNodes.open('erase', 'abc', smallBytesMax);
  const { system } = nodes;
  const kept = await createSmall('kept');
  await nodes.append(kept, 'stays');
  for (const name of ['secret-1', 'secret-2']) {
    await nodes.append(await createSmall(name), `the ${name} text`);
    await system.result(system.catalog.delete(name));
    await system.pass(15_000);
    expect(isOnDisk(`the ${name} text`)).toBe(true);
    system.clock.jumpWall(dayMs);
    await system.pass(20_000);
    expect(isOnDisk(`the ${name} text`)).toBe(false);
  }
  expect((await system.result(system.catalog.list({ isDeleted: true }))).logs).toEqual([]);
  expect(await nodes.valuesOf(kept)).toEqual(['stays']);
});

it('releases a purged log although the next leader has missed its deletion', async () => {
  nodes = await LogNodes.open('missed', 'abc', smallBytesMax);
  const { system } = nodes;
  const log = await createSmall('secret');
  await nodes.append(log, 'the secret text');
  // These nodes see no change of the log, as if a snapshot of the catalog had replaced them all.
  const watch: SystemStore['watch'] = (options) => system.store.watch({ ...options, prefix: 'replicas/' });
  for (const node of 'bc') {
    await nodes.cutPower(node);
    await nodes.start(node, { ...system.store, watch });
    await system.until(
      'all nodes have the log',
      () => nodes.open(log).filter((each) => each.endOffset === 1).length === 3,
    );
  }
  const [old, ...others] = nodes.open(log) as CarriedLog[];
  await system.until('node a leads', () => old!.member.isLeader);
  await system.result(system.catalog.delete('secret'));
  await system.until('the catalog names no carrier', () => old!.hasMoved);
  await nodes.cutPower('a');
  await system.until('another node leads', () => others.some(({ member }) => member.isLeader));
  expect(others.some(({ isReleased }) => isReleased)).toBe(false);
  // An hour passes, in larger steps than those of `pass`.
  for (let passedMs = 0; passedMs < hourMs; passedMs += 100) {
    system.clock.advance(90);
    await system.pass(10);
  }
  await system.until('the log is released', () => others.every(({ isReleased }) => isReleased));
  system.clock.jumpWall(dayMs);
  await nodes.start('a');
  // Retention checks once a minute, and may need two checks.
  await system.pass(61_000);
  await system.until('the record is erased', () => !isOnDisk('the secret text'));
});

it('keeps a log in its carrier until that has three voters to found a group', async () => {
  const nodes = await LogNodes.open('few voters', 'a', 2000);
  const log = await nodes.create('tea');
  nodes.setState('b', 'down');
  nodes.setState('c', 'down');
  await nodes.append(log, 'x'.repeat(3000));
  await nodes.system.pass(3000);
  expect((await nodes.entryOf(log)).log.founders).toBeUndefined();

  await nodes.start('b');
  await nodes.start('c');
  await nodes.system.pass(5000);
  const moved = await nodes.settled(log, ['a wanted', 'b wanted', 'c wanted']);
  expect(moved.log.carrier).toBeUndefined();
  await nodes.stop();
});

it('does not list the logs of a carrier that has no entry since a time', async () => {
  nodes = await LogNodes.open('since', 'abc', smallBytesMax);
  const log = await createSmall('tea');
  await nodes.append(log, 'green');
  await nodes.system.pass(500);
  const { replicas } = nodes.running.get('a')!;
  const timeMs = replicas.openReplicaOf(log)!.describe().lastAppendTimeMs!;
  const namesSince = (sinceMs: number) => Array.from(replicas.open(sinceMs), ([{ name }]) => name);
  expect([namesSince(timeMs), namesSince(timeMs + 1)]).toEqual([['tea'], []]);
});
