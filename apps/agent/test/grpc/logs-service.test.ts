import type { CallContext } from '@commitlog/api';
import { TokenKeys, Tokens } from '@commitlog/auth';
import { brokerWith } from '@commitlog/broker/test/test-broker.js';
import type { Catalog } from '@commitlog/catalog';
import { TestSystem } from '@commitlog/catalog/test/logs/test-system.js';
import { MemoryCatalog } from '@commitlog/catalog/test/records/memory-catalog.js';
import { nodeClock as clock, nodeRandom as random } from '@commitlog/runtime/node';
import { describe, expect, it } from 'vitest';
import { logsService } from '../../src/grpc/logs-service.js';

const tokens = new Tokens({ cluster: 'shop' }, { clock, random, keys: TokenKeys.random(random) });
const addressOf = () => undefined;
const sizes = { of: async () => new Map<string, number>() };

/** @param mayUse the logs that the caller may use */
function contextOf(mayUse: CallContext['mayUse'] = () => true): CallContext {
  const principal = { kind: 'client', subject: 'alice' } as const;
  return { principal, mayUse, timesForwarded: 0, signal: new AbortController().signal } as unknown as CallContext;
}

function serviceWith(catalog: Catalog = new MemoryCatalog(['n1'])) {
  const broker = brokerWith({ logs: { catalog } });
  const quotas = {} as never;
  return logsService({
    broker,
    tokens,
    addressOf,
    sizes,
    quotas,
    clock,
    cuts: {} as never,
    rewindRestored: async () => {},
  });
}

const listed = { prefix: '', after: '', limit: 0, deleted: false };

describe('the service that manages logs', () => {
  it('purges only with an id', async () => {
    const purge = (logId: string) => serviceWith().purgeLog({ log: 'orders', logId }, contextOf());
    await expect(purge('')).rejects.toMatchObject({ code: 'INVALID_REQUEST' });
  });

  it('undeletes the latest log with a name, on any page of the deleted logs', async () => {
    const system = await TestSystem.open('many deleted');
    const { catalog } = system;
    const list = catalog.list.bind(catalog);
    catalog.list = (options) => list({ ...options, limit: 1 });
    const ids: string[] = [];
    for (let at = 0; at < 5; at += 1) {
      await system.result(catalog.create('run', {}));
      ids.unshift((await system.result(catalog.delete('run'))).id);
    }
    for (const id of ids) {
      const undeleted = serviceWith(catalog).undeleteLog({ log: 'run', newName: id }, contextOf());
      const { log } = await system.result(Promise.resolve(undeleted));
      expect(log?.id).toBe(id);
    }
  });

  it('creates, changes, deletes and undeletes a log', async () => {
    const service = serviceWith();
    const { log } = await service.createLog(
      { log: 'orders', replicas: 1, retention: { maxAgeMs: 1000n } },
      contextOf(),
    );
    expect(log).toMatchObject({ log: 'orders', replicas: 1, retention: { maxAgeMs: 1000n } });
    await expect(
      service.createLog({ log: 'orders', replicas: 5, retention: undefined }, contextOf()),
    ).rejects.toMatchObject({
      code: 'LOG_EXISTS',
      metadata: { log: 'orders' },
    });
    const context = contextOf();
    expect(await service.changeLog({ log: 'orders', retention: {} }, context)).toMatchObject({
      log: { replicas: 1, retention: {} },
    });
    await service.deleteLog({ log: 'orders' }, context);
    await expect(service.describeLog({ log: 'orders' }, context)).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
    expect((await service.listLogs({ ...listed, deleted: true }, context)).logs).toHaveLength(1);
    const undeleted = await service.undeleteLog({ log: 'orders', newName: 'old-orders' }, context);
    expect(undeleted.log).toMatchObject({ log: 'old-orders', id: log!.id });
    await expect(service.undeleteLog({ log: 'orders', newName: '' }, context)).rejects.toMatchObject({
      code: 'LOG_NOT_FOUND',
    });
  });

  it('lists the logs that the caller may use, in pages', async () => {
    const catalog = new MemoryCatalog(['n1']);
    const names = Array.from({ length: 250 }, (_, at) => `log-${String(at).padStart(3, '0')}`);
    for (const name of names) await catalog.create(name, {});
    const mine = (name: string) => name.endsWith('7');
    const service = serviceWith(catalog);
    const found: string[] = [];
    for (let after = '', isFirst = true; isFirst || after !== ''; isFirst = false) {
      const { logs, next } = await service.listLogs({ ...listed, after, limit: 10 }, contextOf(mine));
      found.push(...logs.map(({ log }) => log));
      // The place to continue names no other log.
      expect(next === '' || mine(next)).toBe(true);
      after = next;
    }
    expect(found).toEqual(names.filter(mine));
  });

  it('brings a log back under another name only with a grant for that name', async () => {
    const service = serviceWith();
    await expect(
      service.undeleteLog(
        { log: 'orders', newName: 'secret' },
        contextOf((log) => log !== 'secret'),
      ),
    ).rejects.toMatchObject({ code: 'PERMISSION_DENIED' });
  });

  it('opens partitions with any permission, and creates them only with admin', async () => {
    const system = await TestSystem.open('partitions');
    const service = serviceWith(system.catalog);
    const request = { name: 'orders', partitions: 2, retention: undefined };
    const user = contextOf((log, actions = []) => log.startsWith('orders/') && actions.includes('produce'));
    const open = (context: CallContext) =>
      system.result(Promise.resolve(service.createPartitionedLog(request, context)));
    await expect(open(user)).rejects.toMatchObject({
      code: 'PERMISSION_DENIED',
      message: expect.stringMatching(/^"alice" may not admin on log "orders\/0": .*"orders\/\*"$/),
    });
    await open(contextOf());
    const { logs } = await open(user);
    expect(logs.map(({ log }) => log)).toEqual(['orders/0', 'orders/1']);
    const stranger = service.createPartitionedLog(
      request,
      contextOf(() => false),
    );
    await expect(stranger).rejects.toMatchObject({ code: 'PERMISSION_DENIED' });
  });

  it('creates a token that describes a log or group', async () => {
    const request = { logs: ['billing'], actions: ['describe'], groups: [], adminGroups: [], ttlMs: 60_000n };
    const create = (allowed: string) =>
      serviceWith().createToken(
        request,
        contextOf((_name, _actions, _isRequired, kind = 'log') => kind === allowed),
      );
    for (const kind of ['log', 'group']) expect(await create(kind)).toHaveProperty('token');
    await expect(create('nothing')).rejects.toMatchObject({ code: 'PERMISSION_DENIED' });
  });

  it('creates a token for the partitions of a log, also while the catalog has no leader', async () => {
    const system = await TestSystem.open('token');
    const { partitioned } = system.catalog;
    await system.result(partitioned.open('orders', { count: 2 }));
    const service = serviceWith(system.catalog);
    const request = { logs: ['orders', 'chat'], actions: ['consume'], groups: [], adminGroups: [], ttlMs: 60_000n };
    const find = partitioned.find.bind(partitioned);
    partitioned.find = (name, options) => (options?.isCurrent ? new Promise(() => {}) : find(name));
    const { token, logs } = await service.createToken(
      request,
      contextOf((log) => log !== 'orders'),
    );
    expect(logs).toEqual(['orders/*', 'chat']);
    expect(Buffer.from(token.split('.')[1]!, 'base64url').toString()).toContain('"orders/*"');
    await expect(
      service.createToken(
        request,
        contextOf((log) => log !== 'orders/*'),
      ),
    ).rejects.toThrow('on log "orders/*"');
    await expect(
      service.createToken(
        request,
        contextOf(() => false),
      ),
    ).rejects.toThrow('on log "orders"');
  });

  it('creates tokens with rights that the caller has', async () => {
    const service = serviceWith();
    const request = { logs: ['chat/*'], actions: ['consume'], groups: [], adminGroups: [], ttlMs: 60_000n };
    const { token } = await service.createToken(request, contextOf());
    expect(await tokens.verify(token)).toMatchObject({ token: { subject: 'alice' } });
    const other = contextOf((log) => log === 'orders');
    await expect(service.createToken(request, other)).rejects.toMatchObject({ code: 'PERMISSION_DENIED' });
    const joining = service.createToken(
      { ...request, groups: ['billing'] },
      contextOf((log) => log === 'chat/*'),
    );
    await expect(joining).rejects.toMatchObject({ code: 'PERMISSION_DENIED', metadata: { group: 'billing' } });
    const invalid = service.createToken({ ...request, actions: ['read'] }, contextOf());
    await expect(invalid).rejects.toMatchObject({ code: 'INVALID_REQUEST' });
  });
});
