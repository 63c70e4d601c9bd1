import { encodeBatch } from '@commitlog/record';
import type { CarriedLog } from '@commitlog/replicated-log';
import { sleep } from '@commitlog/runtime';
import { afterEach, expect, it, vi } from 'vitest';
import { readEntry } from '../../src/records/catalog-records.js';
import type { CatalogLog } from '../../src/records/catalog-types.js';
import { ReplicaRegister } from '../../src/records/replica-register.js';
import { Arrival } from '../../src/replicas/arrival.js';
import { LogNodes } from './log-nodes.js';

const stepBytes = 4000;
const values = Array.from({ length: 20 }, (_, at) => `${at}`.padEnd(1000));
let nodes: LogNodes;

afterEach(() => {
  vi.restoreAllMocks();
  return nodes.stop();
});

/** A log of several steps, led by `a`. Other work occupies the budgets of some nodes for a time. */
async function movingLog(busyNodes: string, busyMs: number): Promise<{ log: CatalogLog; carried: CarriedLog }> {
  nodes = await LogNodes.open('arrival', 'abc', 21_000, {}, { moveLimits: { stepBytes } });
  const { system } = nodes;
  const { id } = await system.result(system.catalog.create('orders', {}));
  const { log } = await system.result(system.catalog.activate(id, 'a'));
  for (const value of values) await nodes.append(log, value);
  for (const node of busyNodes) {
    const { housekeeper } = nodes.running.get(node)!.replicas;
    for (let ms = 0; ms < busyMs; ms += 1000) {
      void housekeeper.inTurn({ kind: 'cleaning', urgency: 1 }, new AbortController().signal, () =>
        sleep(1000, system.clock),
      );
    }
  }
  await system.pass(500);
  return { log, carried: (await nodes.leader(log)) as CarriedLog };
}

function movedBytesOf(node: string): number {
  return nodes.running.get(node)!.replicas.housekeeper.costs.get('moving')!.bytes;
}

function failuresOf(node: string) {
  return nodes.running.get(node)!.replicas.housekeeper.failures;
}

/** Sets the free space of some disks. */
function leave(names: string, bytes: number): void {
  for (const name of names) nodes.disks.get(name)!.capacityBytes = nodes.disks.get(name)!.usedBytes + bytes;
}

/** A log of `a` that is too short for reports, and whose move some nodes refuse for space. */
async function refusedLog(fullNodes: string): Promise<{ log: CatalogLog; carried: CarriedLog }> {
  nodes = await LogNodes.open('arrival', 'abc', 21_000);
  const { system } = nodes;
  const { id } = await system.result(system.catalog.create('orders', {}));
  const { log } = await system.result(system.catalog.activate(id, 'a'));
  const carried = (await nodes.leader(log)) as CarriedLog;
  await nodes.append(log, 'first');
  leave(fullNodes, 1_500_000);
  for (const value of values) await nodes.append(log, value);
  await system.until('the move keeps failing', () => failuresOf(fullNodes[0]!)[0]?.keepsFailing === true);
  return { log, carried };
}

it('takes appends until all founders have copied the log', async () => {
  const { log, carried } = await movingLog('c', 2000);
  expect(movedBytesOf('a')).toBeGreaterThan(20_000);
  expect(movedBytesOf('c')).toBe(0);
  await nodes.append(log, 'meanwhile');
  await nodes.system.until('the log is frozen', () => carried.isFrozen);
  expect(movedBytesOf('c')).toBeGreaterThan(20_000);
  await nodes.system.until('the log has moved', () => carried.hasMoved);
  expect(await nodes.valuesOf(log)).toEqual([...values, 'meanwhile']);
  expect(nodes.complaints).toEqual([]);
});

it('does not freeze without a quorum of reports', async () => {
  const { log, carried } = await movingLog('bc', 20_000);
  await nodes.system.pass(7000);
  expect(carried.isFrozen).toBe(false);
  await nodes.system.until('the log has moved', () => carried.hasMoved);
  expect(await nodes.valuesOf(log)).toEqual(values);
});

it('moves without a single founder that is late', async () => {
  const { carried } = await movingLog('c', 20_000);
  await nodes.system.until('the log has moved', () => carried.hasMoved);
  expect(movedBytesOf('c')).toBe(0);
});

it.each([
  ['inside', 10],
  ['after', 21],
])('keeps producers and a trim %s the copied records, also after a power cut', async (_, firstOffset) => {
  const { log, carried } = await movingLog('c', 2000);
  const { system } = nodes;
  const producer = await system.result(carried.openProducer());
  const batchOf = (baseSequence: number) =>
    encodeBatch([{ value: Buffer.from('late') }], { ...producer, baseSequence });
  for (const sequence of [0, 1]) await system.result(carried.append(batchOf(sequence)));
  await system.result(carried.trim(firstOffset));
  await system.until('the log has moved', () => carried.hasMoved);
  const { log: moved } = await nodes.entryOf(log);
  const expectState = async (): Promise<void> => {
    expect(await nodes.valuesOf(moved)).toEqual([...values, 'late', 'late'].slice(firstOffset));
    const retry = await system.result((await nodes.leader(moved)).append(batchOf(1)));
    expect(retry).toMatchObject({ baseOffset: 21, isDuplicate: true });
    expect(nodes.open(moved).map((replica) => replica.firstOffset)).toEqual(Array(3).fill(firstOffset));
  };
  await expectState();
  for (const node of 'abc') await nodes.cutPower(node);
  for (const node of 'abc') await nodes.start(node);
  await expectState();
});

it('ends the copy of a log that is purged', async () => {
  const { log } = await movingLog('abc', 20_000);
  const { system } = nodes;
  expect(await nodes.replicasOn('b')).toHaveLength(2);
  await system.result(system.catalog.delete('orders'));
  await system.result(system.catalog.purge(log));
  await system.pass(500);
  expect(await nodes.replicasOn('b')).toHaveLength(1);
  expect(nodes.complaints).toEqual([]);
});

it('does not count the report of a founder that has stopped, and withdraws it at the start', async () => {
  const { log, carried } = await movingLog('c', 30_000);
  const isReported = async () => {
    const stored = await nodes.system.result(readEntry(nodes.system.store, log.id, { isCurrent: true }));
    return stored!.replicas.find(({ replica }) => replica.node === 'b')!.replica.isCaughtUp;
  };
  expect(await isReported()).toBe(true);
  await nodes.cutPower('b');
  await nodes.system.pass(7000);
  expect(carried.isFrozen).toBe(false);
  nodes.disks.get('b')!.capacityBytes = nodes.disks.get('b')!.usedBytes + 1_000_000;
  await nodes.start('b');
  nodes.setState('b', 'down');
  await nodes.system.pass(2000);
  expect(await isReported()).toBeUndefined();
  expect(await nodes.replicasOn('b')).toHaveLength(1);
});

it('keeps its copy while the catalog does not take the note of its creation', async () => {
  const { carried } = await movingLog('c', 2000);
  const [noted, copies] = [vi.spyOn(ReplicaRegister.prototype, 'setCreated'), vi.spyOn(Arrival.prototype, 'copy')];
  noted.mockRejectedValue(new Error('no leader'));
  await nodes.system.until('all founders have tried twice', () => noted.mock.calls.length >= 6);
  expect(failuresOf('a')).toMatchObject([{ kind: 'moving', message: 'no leader' }]);
  noted.mockRestore();
  await nodes.system.until('the log has moved', () => carried.hasMoved);
  expect(copies).not.toHaveBeenCalled();
  copies.mockRestore();
});

it('shows a move that fails until it succeeds', async () => {
  const { carried } = await refusedLog('abc');
  expect(failuresOf('a')).toMatchObject([{ kind: 'moving', log: 'orders', error: { code: 'no-space' } }]);
  leave('abc', 10_000_000);
  await nodes.system.until('the log has moved', () => carried.hasMoved);
  await nodes.system.pass(500);
  expect(['a', 'b', 'c'].flatMap(failuresOf)).toEqual([]);
});

it('forgets the failed move of a log that is purged', async () => {
  const { log } = await refusedLog('abc');
  await nodes.system.result(nodes.system.catalog.delete('orders'));
  await nodes.system.result(nodes.system.catalog.purge(log));
  await nodes.system.pass(500);
  expect(['a', 'b', 'c'].flatMap(failuresOf)).toEqual([]);
});

it('shows a move whose end the catalog does not take', async () => {
  const { carried } = await movingLog('c', 2000);
  const ended = vi.spyOn(ReplicaRegister.prototype, 'setMoved').mockRejectedValue(new Error('full'));
  await nodes.system.until('the leader has tried three times', () => ended.mock.calls.length >= 3);
  ended.mockRestore();
  expect(['a', 'b', 'c'].flatMap(failuresOf)).toMatchObject([{ kind: 'moving', log: 'orders', message: 'full' }]);
  await nodes.system.until('the log has moved', () => carried.hasMoved);
  await nodes.system.pass(500);
  expect(['a', 'b', 'c'].flatMap(failuresOf)).toEqual([]);
});

it('does not freeze a log while the disk has lost the space that it had at the start', async () => {
  const { log, carried } = await movingLog('c', 2000);
  leave('a', 1_500_000);
  await nodes.system.pass(4000);
  await nodes.append(log, 'meanwhile');
  expect(carried.isMoving).toBe(false);
  leave('a', 10_000_000);
  await nodes.system.until('the log has moved', () => carried.hasMoved);
});

it('retries within a second while the log is frozen, however often it has failed', async () => {
  const { carried } = await refusedLog('bc');
  await nodes.system.pass(8000);
  expect(carried.isFrozen).toBe(true);
  leave('bc', 10_000_000);
  await nodes.system.pass(2500);
  expect(carried.hasMoved).toBe(true);
});
