import type { CallContext } from '@commitlog/api';
import { LogChanges } from '@commitlog/catalog';
import { notFound } from '@commitlog/catalog/test/internals.js';
import { MemoryCatalog } from '@commitlog/catalog/test/records/memory-catalog.js';
import type { ServedLog } from '@commitlog/replicated-log';
import { Wakeup } from '@commitlog/runtime';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import { ReadScope } from '../../src/calls/read-scope.js';
import { Admission } from '../../src/requests/admission.js';
import { locateLogs } from '../../src/routing/log-locations.js';
import { LogRouter } from '../../src/routing/log-router.js';

function routerOf(catalog: MemoryCatalog, replica?: ServedLog, createsLogs = false, isCatchingUp = false) {
  const clock = new SimulatedClock();
  const changes = new LogChanges({ clock });
  const replicas = { replicaOf: async () => replica, openReplicaOf: () => replica, leaderOf: () => replica };
  const parts = {
    ...{ self: 'n1', createsLogs, clock, wakeup: new Wakeup({ clock }) },
    logs: { catalog, replicas, changes, isCatchingUp },
    forwarding: { open: () => expect.unreachable() },
    main: {} as ServedLog,
    liveness: { isDown: () => false, isSilent: () => false },
  };
  const router = new LogRouter(parts);
  const admission = new Admission({ ...parts, router } as never);
  const pass = async (ms: number): Promise<void> => {
    clock.advance(ms);
    for (let turn = 0; turn < 50; turn += 1) await Promise.resolve();
  };
  return { router, admission, changes, pass };
}

const context = {
  signal: new AbortController().signal,
  timesForwarded: 0,
  mayUse: () => true,
} as unknown as CallContext;

it('a read that follows a log ends when the log is deleted, also if it returns under another name', async () => {
  const catalog = new MemoryCatalog(['n1']);
  const log = await catalog.create('orders', {});
  const { router, pass } = routerOf(catalog);
  const { signal } = new ReadScope(context.signal, router.names.watch(log));
  await pass(60_000);
  await pass(60_000);
  expect(signal.aborted).toBe(false);
  await catalog.delete('orders');
  await catalog.undelete(log.id, 'secret');
  await catalog.create('orders', {});
  await pass(60_000);
  expect(signal.aborted).toBe(true);
  expect(signal.reason).toMatchObject({ code: 'LOG_NOT_FOUND', metadata: { log: 'orders' } });
});

it("a read of a fork's source continues when that is deleted and kept for its forks", async () => {
  const catalog = new MemoryCatalog(['n1']);
  const log = await catalog.create('orders', {});
  const { router, pass } = routerOf(catalog);
  const find = catalog.find.bind(catalog);
  catalog.find = async (name: string, options?: { readonly hasForksOnly?: boolean }) =>
    options?.hasForksOnly ? await find(name) : undefined;
  const { signal } = new ReadScope(context.signal, router.names.watch(log, true));
  await pass(60_000);
  expect(signal.aborted).toBe(false);
});

it('a trim reaches the log that has the name now, also if this node still knows an earlier one', async () => {
  const catalog = new MemoryCatalog(['n1']);
  const earlier = await catalog.activate((await catalog.create('orders', {})).id);
  await catalog.delete('orders');
  await catalog.undelete(earlier.log.id, 'archive');
  const { log } = await catalog.activate((await catalog.create('orders', {})).id);
  const find = catalog.find.bind(catalog);
  catalog.find = async (name: string, options?: { readonly isCurrent?: boolean }) =>
    options?.isCurrent ? await find(name) : earlier;
  const replica = { metadata: '', member: { leader: 'n1@disk', self: 'n1@disk' } };
  const { router } = routerOf(catalog, replica as unknown as ServedLog);
  const reached = await router.lead('orders', context, {
    here: async (_, { id }) => id,
    ...{ there: () => expect.unreachable(), empty: () => expect.unreachable() },
  });
  expect(reached).toBe(log.id);
});

it('after a start, an append to a deleted log fails, also if this node still knows that log', async () => {
  const catalog = new MemoryCatalog(['n1']);
  const old = await catalog.activate((await catalog.create('orders', {})).id);
  await catalog.delete('orders');
  const find = catalog.find.bind(catalog);
  catalog.find = async (name: string, options?: { readonly isCurrent?: boolean }) =>
    options?.isCurrent ? await find(name) : old;
  const leader = { metadata: '', member: { self: 'n1@a', leader: 'n1@a' } } as unknown as ServedLog;
  const { admission } = routerOf(catalog, leader, false, true);
  await expect(admission.appenderOf('orders', context)).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
});

it('a node that cannot catch up with the catalog passes appends on to the leader', async () => {
  const catalog = new MemoryCatalog(['n1', 'n2']);
  const known = await catalog.activate((await catalog.create('orders', {})).id);
  catalog.find = async (_name: string, options?: { readonly isCurrent?: boolean }) => {
    if (options?.isCurrent) throw new Error('the disk is too full for the changes of the catalog');
    return known;
  };
  const follower = { metadata: '', member: { self: 'n1@a', leader: 'n2@b' } } as unknown as ServedLog;
  const { admission } = routerOf(catalog, follower, false, true);
  expect(await admission.appenderOf('orders', context)).toMatchObject({ node: 'n2' });
});

it('an append waits for a move, also long after an earlier attempt to move has failed', async () => {
  const catalog = new MemoryCatalog(['n1']);
  await catalog.activate((await catalog.create('orders', {})).id);
  let notify = (): void => {};
  const watchAppends = (listener: () => void) => {
    notify = listener;
    return () => {};
  };
  const member = { leader: 'n1@disk', self: 'n1@disk', appliedIndex: 1 };
  const replica = { metadata: '', isMoving: false, member, watchAppends };
  const { admission, pass } = routerOf(catalog, replica as unknown as ServedLog);
  for (const attempt of ['first', 'second']) {
    replica.isMoving = true;
    const wasMoving = admission.appenderOf('orders', context).then(() => replica.isMoving);
    await pass(0);
    await pass(100);
    replica.isMoving = false;
    notify();
    expect({ attempt, wasMoving: await wasMoving }).toEqual({ attempt, wasMoving: false });
    await pass(60_000);
  }
});

it('readers that wait for the first record look into the catalog only when their log changes', async () => {
  const catalog = new MemoryCatalog(['n1']);
  const log = await catalog.create('orders', {});
  const { id } = log;
  const asked: unknown[] = [];
  const find = catalog.find.bind(catalog);
  catalog.find = (name: string, options?: unknown) => {
    asked.push(options);
    return find(name);
  };
  const { router, changes, pass } = routerOf(catalog);
  const appended = router.names.untilAppended(log, context);
  await pass(1000);
  changes.ring('another log');
  await pass(1000);
  await catalog.activate(id);
  changes.ring(id);
  await appended;
  // This node's copy is enough, so the leader of the catalog is not asked.
  expect(asked).toEqual([{ hasForksOnly: false }, { hasForksOnly: false }]);
});

it('a reader of an empty log fails if another empty log has taken its name', async () => {
  const catalog = new MemoryCatalog(['n1']);
  const log = await catalog.create('orders', {});
  const { router, changes, pass } = routerOf(catalog);
  let failure: unknown;
  router.names.untilAppended(log, context).catch((error: unknown) => {
    failure = error;
  });
  await pass(0);
  // This node applies both changes before it wakes the reader.
  await catalog.delete('orders');
  await catalog.create('orders', {});
  changes.ring(log.id);
  await pass(60_000);
  expect(failure).toMatchObject({ code: 'LOG_NOT_FOUND', metadata: { log: 'orders' } });
});

/** A catalog with the empty log `orders`, which is deleted just before its first append. */
async function deletedBeforeActivation(): Promise<MemoryCatalog> {
  const catalog = new MemoryCatalog(['n2']);
  const log = await catalog.create('orders', {});
  const activate = catalog.activate.bind(catalog);
  catalog.activate = async (id) => {
    if (id !== log.id) return await activate(id);
    await catalog.delete('orders');
    throw notFound(`with the id "${id}"`);
  };
  return catalog;
}

it('with auto-create, an append that races a deletion can be retried', async () => {
  const { admission } = routerOf(await deletedBeforeActivation(), undefined, true);
  await expect(admission.appenderOf('orders', context)).rejects.toMatchObject({ retry: 'yes' });
  expect(await admission.appenderOf('orders', context)).toMatchObject({ node: 'n2' });
});

it('with auto-create, a lookup for an append that races a deletion can be retried', async () => {
  const catalog = await deletedBeforeActivation();
  const { router } = routerOf(catalog, undefined, true);
  const parts = { logs: { catalog } as never, router, clock: new SimulatedClock() };
  expect(await locateLogs(['orders'], context, { isForAppend: true }, parts)).toMatchObject([{ retry: 'yes' }]);
});

it('without auto-create, an append that races a deletion fails', async () => {
  const { admission } = routerOf(await deletedBeforeActivation());
  await expect(admission.appenderOf('orders', context)).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
});

it('with auto-create, an append to the id of a deleted log creates no log', async () => {
  const catalog = new MemoryCatalog(['n2']);
  const { id: logId } = await catalog.create('orders', {});
  await catalog.delete('orders');
  const { admission } = routerOf(catalog, undefined, true);
  await expect(admission.appenderOf('orders', context, { logId })).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
  expect(await catalog.find('orders')).toBeUndefined();
});

it('does not use a replica whose Raft group a recovery has ended', async () => {
  const catalog = new MemoryCatalog(['n1']);
  const entry = await catalog.activate((await catalog.create('orders', {})).id);
  const replica = { member: { id: entry.log.group } } as ServedLog;
  const { router } = routerOf(catalog, replica);
  expect((await router.locate('orders', context)).replica).toBe(replica);
  catalog.find = async () => ({ ...entry, log: { ...entry.log, group: 'new', recovery: 'plan' } });
  expect((await router.locate('orders', context)).replica).toBeUndefined();
});

it('sends requests to a survivor, and not to new replicas that are still empty', async () => {
  const catalog = new MemoryCatalog(['n1']);
  const { log } = await catalog.activate((await catalog.create('orders', {})).id);
  const replicas = ['n1', 'n2', 'n3'].map(
    (node) => ({ log: log.id, id: 'r', node, state: 'wanted', isJoining: node !== 'n3' }) as const,
  );
  catalog.find = async () => ({ log, replicas });
  const voters: string[] = [];
  const replica = {
    metadata: '',
    member: { self: 'n1@r', status: { configuration: { configuration: { voters } } } },
  } as unknown as ServedLog;
  const { router } = routerOf(catalog, replica);
  expect(await router.locate('orders', context)).toMatchObject({ replica: undefined, nodes: ['n3'] });

  // The catalog learns later that the replica votes.
  voters.push('n1@r');
  expect((await router.locate('orders', context)).replica).toBe(replica);
});

/** A log that this node leads, and that was found before. */
async function foundBefore(isCatchingUp = false) {
  const catalog = new MemoryCatalog(['n1']);
  const entry = await catalog.activate((await catalog.create('orders', {})).id);
  const member: { self: string; leader: string | null } = { self: 'n1@a', leader: 'n1@a' };
  const replica = { metadata: '', isMoving: false, member };
  const caching = Object.assign(catalog, { cached: () => entry });
  return { replica, ...routerOf(caching, replica as unknown as ServedLog, false, isCatchingUp) };
}

it('an append to a log that was found before needs no search', async () => {
  const { admission, replica } = await foundBefore();
  expect(admission.knownAppender('orders', context)).toMatchObject({ replica, expectedMetadata: '' });
  replica.member.leader = 'n2@b';
  expect(admission.knownAppender('orders', context)).toMatchObject({ node: 'n2' });
});

it.each([
  ['is sealed', { metadata: '{"sealRevision":7}' }],
  ['moves', { isMoving: true }],
  ['has no leader', { member: { self: 'n1@a', leader: null } }],
])('an append needs a search if its log %s', async (_, change) => {
  const { admission, replica } = await foundBefore();
  Object.assign(replica, change);
  expect(admission.knownAppender('orders', context)).toBeUndefined();
});

it('an append needs a search after a start, for another id, and after its call has ended', async () => {
  const { admission } = await foundBefore();
  expect(admission.knownAppender('orders', context, { logId: 'another' })).toBeUndefined();
  expect(admission.knownAppender('orders', context, { isCurrent: true })).toBeUndefined();
  expect(admission.knownAppender('orders', { ...context, signal: AbortSignal.abort() })).toBeUndefined();
  expect((await foundBefore(true)).admission.knownAppender('orders', context)).toBeUndefined();
});
