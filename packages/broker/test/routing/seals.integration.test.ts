import type { CatalogLog } from '@commitlog/catalog';
import { prefixes } from '@commitlog/catalog';
import { LogNodes } from '@commitlog/catalog/test/replicas/log-nodes.js';
import type { SystemStore } from '@commitlog/cluster';
import { nodeOf } from '@commitlog/raft';
import { encodeBatch } from '@commitlog/record';
import type { CarriedLog } from '@commitlog/replicated-log';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { Admission } from '../../src/requests/admission.js';
import { caller, readAll } from '../test-broker.js';
import { readFrom, routes, SealingNode, servicesOfLeader } from './sealing-node.js';

const small = 2000;
const contentType = 'application/octet-stream';
const refused = Object.fromEntries(Object.keys(routes).map((route) => [route, 'LOG_NOT_FOUND']));
const served = { produce: 'ok', append: 'ok', request: 'ok', read: 'ok', readPastEnd: 'OFFSET_OUT_OF_RANGE' };
let nodes: LogNodes;
let admin: SealingNode;

afterEach(async () => {
  vi.restoreAllMocks();
  admin.sealer.stop();
  await nodes.stop();
});

const result = <T>(work: Promise<T>): Promise<T> => nodes.system.result(work);
const outcome = (work: Promise<unknown>): Promise<string> =>
  result(
    work.then(
      () => 'ok',
      (error) => error.code ?? error.stack,
    ),
  );
const pendingSeals = async (): Promise<number> =>
  (await result(nodes.system.store.range({ prefix: prefixes.seals }))).entries.length;

async function start(smallBytesMax: number, replicas: 1 | 3 = 3): Promise<CatalogLog> {
  nodes = await LogNodes.open('seals', 'abc', smallBytesMax);
  admin = new SealingNode(nodes);
  return await nodes.create('tea', { replicas });
}

/** Returns a function that tries each route on the log's leader, with the catalog as it is now. */
async function withOldCatalog(log: CatalogLog): Promise<() => Promise<Record<string, string>>> {
  const copies = new Map<string, SystemStore>();
  for (const route of Object.keys(routes)) copies.set(route, await nodes.withOldCopy());
  return async () => {
    const outcomes: Record<string, string> = {};
    for (const [route, copy] of copies)
      outcomes[route] = await outcome(routes[route]!(await servicesOfLeader(nodes, log, copy), log.name));
    return outcomes;
  };
}

async function deleteWithoutQuorum(): Promise<void> {
  for (const node of 'bc') await nodes.cutPower(node);
  expect(await result(admin.catalog.delete('tea'))).toMatchObject({ state: 'deleted', isSealPending: true });
}

async function deleteAndSeal(name = 'tea'): Promise<void> {
  expect(await result(admin.catalog.delete(name))).not.toHaveProperty('isSealPending');
}

describe.each([
  { kind: 'a small log', bytes: small },
  { kind: 'a log with its own group', bytes: 0 },
])('$kind', ({ bytes }) => {
  it('is sealed with its partitioned log, whose names wait for that', async () => {
    await start(bytes);
    const { partitioned } = admin.catalog;
    const { id } = (await result(partitioned.open('orders', { count: 20 }))).partitioned!;
    const log = await nodes.create('orders/19');
    const tryRoutes = await withOldCatalog(log);
    expect(await result(partitioned.delete(id))).not.toHaveProperty('isSealPending');
    expect(await tryRoutes()).toEqual(refused);
    await result(partitioned.undelete(id));
    for (const node of 'bc') await nodes.cutPower(node);
    expect(await result(partitioned.delete(id))).toMatchObject({ isSealPending: true });
    expect(await outcome(partitioned.open('orders', { count: 20 }))).toBe('unsealed');
    expect(await outcome(partitioned.open('orders', { count: 20 }, { isForced: true }))).toBe('ok');
  });

  it('is sealed through another node if its leader is out of reach', async () => {
    const log = await start(bytes);
    const tryRoutes = await withOldCatalog(log);
    admin.outOfReach.add(nodeOf((await nodes.leader(log)).member.self));
    await deleteAndSeal();
    expect(await pendingSeals()).toBe(0);
    expect(await tryRoutes()).toEqual(refused);
    expect(await nodes.valuesOf(log)).toEqual(['first']);
  });

  it('serves only its new name after `undelete`, and can be sealed again', async () => {
    const log = await start(bytes);
    const tryOldName = await withOldCatalog(log);
    await deleteAndSeal();
    const renamed = await result(admin.catalog.undelete(log.id, 'chai'));
    const [tryNewName, tryLater] = [await withOldCatalog(renamed), await withOldCatalog(renamed)];
    expect(await tryOldName()).toEqual(refused);
    expect(await tryNewName()).toEqual(served);
    await deleteAndSeal('chai');
    expect(await tryLater()).toEqual(refused);
  });

  it('is sealed on full disks, and stays so through a power cut', async () => {
    const log = await start(bytes);
    const tryRoutes = await withOldCatalog(log);
    for (const disk of nodes.disks.values()) disk.capacityBytes = disk.usedBytes;
    await nodes.system.pass(3000);
    expect(await outcome((await nodes.leader(log)).append(encodeBatch([{ value: Buffer.from('x') }])))).toBe(
      'no-space',
    );
    await deleteAndSeal();
    for (const node of 'abc') await nodes.cutPower(node);
    for (const disk of nodes.disks.values()) disk.capacityBytes = Number.POSITIVE_INFINITY;
    for (const node of 'abc') await nodes.start(node);
    expect(await nodes.valuesOf(log)).toEqual(['first']);
    expect(await tryRoutes()).toEqual(refused);
  });

  it('keeps its name without a quorum, also after a purge', async () => {
    const log = await start(bytes);
    await deleteWithoutQuorum();
    await result(admin.catalog.purge(log));
    admin.sealer.start();
    const attempts = [admin.catalog.create('tea', {}), admin.catalog.openStream('tea', { contentType })];
    expect(await result(Promise.all(attempts.map((each) => each.catch(({ code }) => code))))).toEqual([
      'unsealed',
      'unsealed',
    ]);
    await nodes.system.until('an alarm', () => admin.sealer.alarms.length > 0);
    for (const node of 'bc') await nodes.start(node);
    await nodes.system.until('no alarm', () => admin.sealer.alarms.length === 0);
    expect(await pendingSeals()).toBe(0);
    expect(await outcome(admin.catalog.create('tea', {}))).toBe('ok');
  });
});

it('completes the seal of a log whose name was taken by force', async () => {
  const log = await start(small);
  const tryRoutes = await withOldCatalog(log);
  await deleteWithoutQuorum();
  expect(await outcome(admin.catalog.create('tea', {}, {}, { isForced: true }))).toBe('ok');
  await deleteAndSeal();
  for (const node of 'bc') await nodes.start(node);
  admin.sealer.start();
  await nodes.system.until('the seal', () => nodes.open(log).some(({ metadata }) => metadata !== ''));
  expect(await tryRoutes()).toEqual(refused);
});

it('undeletes a log without a quorum, and its late seal stops nothing', async () => {
  const log = await start(small);
  await deleteWithoutQuorum();
  await result(admin.catalog.undelete(log.id));
  for (const node of 'bc') await nodes.start(node);
  admin.sealer.start();
  await nodes.system.until('the seal', () => nodes.open(log).some(({ metadata }) => metadata !== ''));
  expect(await (await withOldCatalog(log))()).toEqual(served);
});

it.each(['produce', 'append', 'request'])(
  'refuses `%s` if the leader applies the seal after the log was found',
  async (route) => {
    const log = await start(small);
    const services = await servicesOfLeader(nodes, log, nodes.system.store);
    const found = await result(services.admission.appenderOf('tea', caller));
    await deleteAndSeal();
    vi.spyOn(Admission.prototype, 'appenderOf').mockResolvedValueOnce(found);
    expect(await outcome(routes[route]!(services, 'tea'))).toBe('LOG_NOT_FOUND');
    expect(await nodes.valuesOf(log)).toEqual(['first']);
  },
);

it('reaches a single replica through a node that has none', async () => {
  const log = await start(0, 1);
  admin.outOfReach.add(nodeOf((await nodes.leader(log)).member.self));
  await deleteAndSeal();
});

it('deletes an empty log with one transaction', async () => {
  await start(small);
  await result(admin.catalog.create('empty', {}));
  const before = await result(admin.catalog.revision());
  await deleteAndSeal('empty');
  expect(await result(admin.catalog.revision())).toBe(before + 1);
});

it('refuses a log that was deleted while it moved, before and after its arrival', async () => {
  const log = await start(small);
  const [tryFrozen, tryMoved] = [await withOldCatalog(log), await withOldCatalog(log)];
  await result(((await nodes.leader(log)) as CarriedLog).freeze());
  await deleteAndSeal();
  expect(await tryFrozen()).toEqual(refused);
  await result(admin.catalog.undelete(log.id, 'chai'));
  await result(admin.catalog.change('chai', { replicas: 5 }));
  await nodes.system.until('the move', () => nodes.open(log).filter(({ isMoving }) => !isMoving).length === 3);
  expect(await tryMoved()).toEqual(refused);
});

it('does not begin a purged log again that its carrier has forgotten', async () => {
  const log = await start(small);
  const tryRoutes = await withOldCatalog(log);
  await deleteAndSeal();
  await result(((await nodes.leader(log)) as CarriedLog).remove());
  expect(await tryRoutes()).toEqual(refused);
});

it('does not take the former carrier of a purged log for its group', async () => {
  const log = await start(small);
  await result(admin.catalog.change('tea', { replicas: 1 }));
  await nodes.system.until('the move', () => nodes.open(log).length === 1 && !nodes.open(log)[0]!.isMoving);
  await nodes.cutPower(nodeOf((await nodes.leader(log)).member.self));
  await result(admin.catalog.delete('tea'));
  await result(admin.catalog.purge(log));
  expect(await outcome(admin.catalog.create('tea', {}))).toBe('unsealed');
});

it('seals the source of a fork, which only the fork still reads', async () => {
  const log = await start(small);
  const fork = { source: log.id, offset: 1, asked: { offset: 1, subOffset: 0 } };
  await result(admin.catalog.openStream('fork', { contentType, fork }));
  const tryRoutes = await withOldCatalog(log);
  await deleteAndSeal();
  expect(await tryRoutes()).toEqual(refused);
  const { broker } = await servicesOfLeader(nodes, log, nodes.system.store);
  const session = broker.session({ ...caller, timesForwarded: 1 });
  const passedOn = (hasForksOnly: boolean): Promise<string> =>
    outcome(readAll(session.read({ log: 'tea' }, { ...readFrom(0), hasForksOnly })));
  expect([await passedOn(true), await passedOn(false)]).toEqual(['ok', 'LOG_NOT_FOUND']);
});

it('finds no log past its expiry time, and seals it before its name is used again', async () => {
  await start(0);
  const { system } = nodes;
  // No check deletes the log.
  nodes.placer.stop();
  const stream = { contentType, hasContent: true, expiresAtMs: system.clock.wallMs() + 2000 };
  const { log } = (await result(admin.catalog.openStream('milk', stream))).entry;
  const [tryBefore, tryAfter] = [await withOldCatalog(log), await withOldCatalog(log)];
  expect(await tryBefore()).toEqual(served);
  await system.until('the expiry', () => system.clock.wallMs() >= stream.expiresAtMs);
  expect(await tryAfter()).toEqual(refused);
  const { session } = await servicesOfLeader(nodes, log, system.store);
  const calls = {
    openProducer: () => session.openProducer({ log: 'milk' }, { name: '' }),
    read: () => readAll(session.read({ log: 'milk' }, { from: 'start' })),
    leaderOf: () => session.leaderOf('milk'),
    describe: () => session.logs.describe('milk'),
    change: () => session.logs.change('milk', {}),
    trim: () => session.logs.trim({ log: 'milk' }, 0),
    delete: () => session.logs.delete('milk'),
  };
  for (const [name, call] of Object.entries(calls))
    expect([name, await outcome(call())]).toEqual([name, 'LOG_NOT_FOUND']);
  expect((await result(admin.catalog.list({ after: 'default', limit: 1 }))).logs).toMatchObject([{ name: 'tea' }]);
  expect((await result(admin.catalog.create('milk', {}))).id).not.toBe(log.id);
  expect((await nodes.leader(log)).metadata).not.toBe('');
});
