import { setImmediate as nextTurn } from 'node:timers/promises';
import { ChannelCredentials } from '@commitlog/api';
import { MemoryCatalog } from '@commitlog/catalog/test/records/memory-catalog.js';
import { Forwarding } from '@commitlog/cluster';
import { encodeBatch } from '@commitlog/record';
import { ReplicatedLogError } from '@commitlog/replicated-log';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import { withAddress } from '../src/index.js';
import { brokerWith, caller, readAll } from './test-broker.js';

const unusedLogs = { catalog: new Proxy({}, { get: () => expect.unreachable() }) };

const leading = { member: { isLeader: true }, proposeAppends() {} };

it('refuses to open a producer of a consumer group without the permission `join`', async () => {
  const mayUse = (name: string) => name !== 'billing';
  const session = brokerWith({}).session({ ...caller, mayUse });
  const opening = session.openProducer({ log: '' }, { name: 'input', group: 'billing' });
  const message = expect.stringContaining('"ann" may not join the consumer group "billing"');
  await expect(opening).rejects.toMatchObject({ code: 'PERMISSION_DENIED', message });
});

it('checks the permission before the lookup, and audits each denial', async () => {
  const audited: string[] = [];
  const mayUse = (_log: string, actions: readonly string[] = [], isRequired = false) => {
    if (isRequired) audited.push(...actions);
    return false;
  };
  const session = brokerWith({ logs: unusedLogs }).session({ ...caller, mayUse });
  const { logs, streams } = session;
  const [log, bytes] = ['secret', Buffer.alloc(0)];
  const calls = {
    produce: [
      () => session.append({ log }, bytes),
      () => session.appendValue({ log }, bytes),
      () => session.appendRequest({ log }, bytes),
      () => session.openProducer({ log }, { name: '' }),
      () => streams.append(log, { close: true }),
    ],
    consume: [async () => await readAll(session.read({ log }, { from: 'start' })), () => session.bounds({ log })],
    admin: [
      () => logs.create(log),
      () => logs.change(log, {}),
      () => logs.trim({ log }, 0),
      () => logs.delete(log),
      () => logs.undelete(log),
      () => logs.purge(log, 'id'),
      () => streams.create(log, { contentType: 'text/plain' }, {}, () => {}),
    ],
  };
  for (const [action, ofAction] of Object.entries(calls)) {
    for (const call of ofAction) {
      await expect(call()).rejects.toMatchObject({ code: 'PERMISSION_DENIED', metadata: { action, log } });
      expect(audited.splice(0)).toEqual([action]);
    }
  }
  for (const call of [() => logs.describe(log), () => logs.info({ log }), () => session.leaderOf(log)]) {
    await expect(call()).rejects.toMatchObject({ code: 'PERMISSION_DENIED' });
  }
});

it('hands an append to `default` to its replica in the same turn, without a copy', async () => {
  const batches: Buffer[] = [];
  const main = { ...leading, append: async (batch: Buffer) => batches.push(batch) };
  const batch = encodeBatch([{ value: Buffer.from('tea') }]);
  const broker = brokerWith({ main, logs: unusedLogs });
  void broker.session(caller).append({ log: '', elsewhere: 'redirect' }, batch);
  await nextTurn();
  expect(batches[0]).toBe(batch);
});

it('names the leader of `default` to a client that asks for a redirect', async () => {
  const leader = 'n2@disk';
  const append = () => Promise.reject(new ReplicatedLogError('not-leader', 'it follows', { leader }));
  const session = brokerWith({ main: { append, member: { self: 'n1@disk', leader } } }).session(caller);
  const call = { log: '', elsewhere: 'redirect' } as const;
  const error = await session.appendValue(call, Buffer.from('tea')).catch((cause: unknown) => cause);
  expect(withAddress(error, (id) => `${id}:1`)).toMatchObject({ leader: { id: 'n2', address: 'n2:1' } });
  expect(withAddress(error, () => undefined)).toMatchObject({ code: 'NO_LEADER' });
});

it('a read that follows the empty, deleted source of a fork waits', async () => {
  const log = { id: 'id', name: 'chat', state: 'created', settings: {}, stream: { forksOnlyMs: 1 } };
  const find = async (_name: string, options: { hasForksOnly?: boolean } = {}) =>
    options.hasForksOnly ? { log, replicas: [] } : undefined;
  const left = new AbortController();
  const logs = { catalog: { find }, changes: { next: async () => left.abort(new Error('waited')) } };
  const session = brokerWith({ logs }).session({ ...caller, signal: left.signal });
  const slices = session.read({ log: 'chat' }, { from: 'start', hasForksOnly: true, follow: true });
  const seen: unknown[] = [];
  await expect(readAll(slices, (slice) => expect(seen.push(slice)).toBe(1))).rejects.toThrow('waited');
});

it('forks only a source that the caller may consume', async () => {
  const catalog = new MemoryCatalog(['n2']);
  const mayUse = (log: string) => log !== 'secret';
  const { streams } = brokerWith({ logs: { catalog } }).session({ ...caller, mayUse });
  const forkOf = (source: string) => {
    const fork = { source, offset: 0, asked: { offset: 0, subOffset: 0 } };
    return streams.create('mine', { contentType: 'text/plain', fork }, {}, () => {});
  };
  const { id } = await catalog.create('secret', {});
  await expect(forkOf(id)).rejects.toMatchObject({ code: 'PERMISSION_DENIED', metadata: { action: 'consume' } });
  await expect(forkOf('unknown')).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
});

it('denies a stream with the dead letters of a denied log before a record is read', async () => {
  const catalog = new MemoryCatalog(['n2']);
  const letters = await catalog.openDeadLetters((await catalog.create('orders', {})).id);
  const security = { authorizer: { isDenied: () => true, isAllowed: () => false } };
  const { streams } = brokerWith({ security, logs: { catalog } }).session(caller);
  await expect(streams.hasDeadLetters(letters)).rejects.toMatchObject({ code: 'PERMISSION_DENIED' });
});

it.each([
  ['changes its connection before another node has got 1000 cancellations', true, [500, 500]],
  ['keeps its connection while reads run to their end', false, []],
])('%s', async (_, leavesEarly, expected) => {
  const catalog = new MemoryCatalog(['n2']);
  await catalog.activate((await catalog.create('orders', {})).id);
  const readsOfClosed: number[] = [];
  const newChannel = () => {
    let reads = 0;
    const read = () => [{ batches: Buffer.alloc(0), nextOffset: ++reads }];
    return { client: () => ({ read }), close: () => readsOfClosed.push(reads) } as never;
  };
  const credentials = ChannelCredentials.createInsecure();
  const forwarding = new Forwarding({ addressOf: () => 'n2', newChannel, credentials, clock: new SimulatedClock() });
  const logs = { catalog, replicas: { replicaOf: async () => undefined } };
  const session = brokerWith({ forwarding, logs }).session(caller);
  for (let count = 0; count < 1001; count += 1) {
    for await (const _slice of session.read({ log: 'orders' }, { from: 'start' })) if (leavesEarly) break;
  }
  expect(readsOfClosed).toEqual(expected);
});
