import { KvError } from '@commitlog/kv';
import { Wakeup } from '@commitlog/runtime';
import { expect, it } from 'vitest';
import { SystemClient, type SystemClientComponents } from '../../src/system/system-client.js';
import { TestStore } from './test-store.js';

type Leader = SystemClientComponents['leader'];

const put = (key: string) => ({ do: [{ kind: 'put', key, value: Buffer.from('v') }] }) as const;

/** A client whose requests pass through `between`, which may lose them or their answers. */
async function clientOf(
  between: (ask: () => Promise<unknown>) => Promise<unknown>,
  settings: { sessionTtlMs?: number } = {},
) {
  const system = await TestStore.open('client', settings);
  const { member, clock } = system;
  const leader: Leader = {
    get: (key) => member.get(key),
    openSession: () => member.openSession(),
    transact: (transaction, request) =>
      between(() => member.transact(transaction, request)) as ReturnType<Leader['transact']>,
  };
  const client = new SystemClient({ store: () => member, leader, clock, wakeup: new Wakeup({ clock }) });
  return { system, client };
}

it('a write whose answer is lost takes effect once', async () => {
  let asked = 0;
  const { system, client } = await clientOf(async (ask) => {
    const answer = await ask();
    asked += 1;
    if (asked < 3) throw new KvError('unknown', 'the answer was lost');
    return answer;
  });
  const write = client.transact({ ...put('a'), if: [{ key: 'a', modRevision: 0 }] });
  expect(await system.result(write)).toMatchObject({ succeeded: true, revision: 1 });
  expect(asked).toBe(3);
  expect(await system.result(client.transact(put('b')))).toMatchObject({ revision: 2 });
});

it('writes again after its session has expired', async () => {
  const { system, client } = await clientOf((ask) => ask(), { sessionTtlMs: 1000 });
  await system.result(client.transact(put('a')));
  await system.pass(5000);
  expect(await system.result(client.transact(put('b')))).toMatchObject({ revision: 2 });
});

it.each([
  ['not-leader', 'not-leader'],
  ['unknown', 'unknown'],
] as const)('gives up after 15 s of "%s"', async (told, code) => {
  const { system, client } = await clientOf(() => Promise.reject(new KvError(told, 'no answer')));
  await expect(system.result(client.transact(put('a')))).rejects.toMatchObject({ code });
  expect(system.clock.monotonicMs()).toBeGreaterThan(15_000);
});

it.each(['unavailable', 'closed'] as const)('an unknown outcome stays unknown after "%s"', async (later) => {
  let asked = 0;
  const { system, client } = await clientOf(() => {
    asked += 1;
    return Promise.reject(new KvError(asked === 1 ? 'unknown' : later, 'no answer'));
  });
  await expect(system.result(client.transact(put('a')))).rejects.toMatchObject({ code: 'unknown' });
});

it('stops waiting when the signal is aborted', async () => {
  const { system, client } = await clientOf(() => new Promise(() => {}));
  const abort = new AbortController();
  const write = client.transact(put('a'), { signal: abort.signal });
  await system.pass(100);
  abort.abort(new Error('enough'));
  await expect(write).rejects.toThrow('enough');
});

it('refuses a read soon if a full disk keeps its member behind', async () => {
  const system = await TestStore.open('full');
  const { clock } = system;
  const store = () => ({ ...system.store, version: () => undefined, get: () => new Promise<never>(() => {}) });
  const components = { store, isFullFollower: () => true, clock, wakeup: new Wakeup({ clock }) };
  const client = new SystemClient({ ...components, leader: {} as Leader });
  const beganMs = clock.monotonicMs();
  await expect(system.result(client.get('a'))).rejects.toMatchObject({ code: 'unavailable' });
  expect(clock.monotonicMs() - beganMs).toBeLessThan(2000);
  expect(await system.result(client.range({ consistency: 'serializable' }))).toHaveProperty('entries');
});

it('refuses further reads at once, until its member on a full disk has caught up', async () => {
  const system = await TestStore.open('full');
  const { clock } = system;
  let catchUp = (): void => {};
  const caughtUp = new Promise<undefined>((resolve) => {
    catchUp = () => resolve(undefined);
  });
  const store = () => ({ ...system.store, version: () => undefined, get: () => caughtUp });
  const components = { store, isFullFollower: () => true, clock, wakeup: new Wakeup({ clock }) };
  const client = new SystemClient({ ...components, leader: {} as Leader });
  await expect(system.result(client.get('a'))).rejects.toMatchObject({ code: 'unavailable' });
  const beganMs = clock.monotonicMs();
  await expect(system.result(client.get('a'))).rejects.toMatchObject({ code: 'unavailable' });
  expect(clock.monotonicMs() - beganMs).toBeLessThan(500);
  catchUp();
  await expect.poll(() => client.get('a')).toBeUndefined();
});

it('asks the leader if a full disk keeps its member behind, and the caller allows that', async () => {
  const system = await TestStore.open('full');
  const { clock, member } = system;
  await system.result(member.transact(put('a')));
  const store = () => ({ ...system.store, version: () => undefined, get: () => new Promise<never>(() => {}) });
  const get = (key: string) => (key === 'a' ? member.get(key) : Promise.reject(new KvError('unknown', 'no answer')));
  const leader = { get } as unknown as Leader;
  const client = new SystemClient({ store, isFullFollower: () => true, leader, clock, wakeup: new Wakeup({ clock }) });
  const beganMs = clock.monotonicMs();
  expect(await system.result(client.get('a', { mayAskLeader: true }))).toMatchObject({ key: 'a', modRevision: 1 });
  // It has not waited for its own member first.
  expect(clock.monotonicMs() - beganMs).toBeLessThan(500);
  await expect(system.result(client.get('a'))).rejects.toThrow('the disk of this node is full');
  await expect(system.result(client.get('b', { mayAskLeader: true }))).rejects.toThrow('the disk of this node is full');
});

it('lets writes wait for room in the window of its session', async () => {
  const { promise: released, resolve: release } = Promise.withResolvers<void>();
  let asked = 0;
  const { system, client } = await clientOf((ask) => {
    asked += 1;
    return asked === 1 ? released.then(ask) : ask();
  });
  const abort = new AbortController();
  const writes = Promise.all(Array.from({ length: 1500 }, (_, at) => client.transact(put(`key ${at}`))));
  const givenUp = client.transact(put('given up'), { signal: abort.signal });
  // The window begins at the oldest write without an answer, however many others have one.
  await system.pass(1000);
  expect(asked).toBe(1024);
  abort.abort(new Error('enough'));
  await expect(givenUp).rejects.toThrow('enough');
  release();
  expect(new Set((await system.result(writes)).map(({ revision }) => revision)).size).toBe(1500);
  expect(await system.result(client.get('given up'))).toBeUndefined();
});

it('gives up on waiting writes as early as on the others', async () => {
  const { system, client } = await clientOf(() => Promise.reject(new KvError('not-leader', 'no leader')));
  const outcomes = await system.result(Promise.allSettled(Array.from({ length: 1100 }, () => client.transact({}))));
  expect(outcomes.at(-1)).toMatchObject({ reason: { code: 'not-leader' } });
  expect(system.clock.monotonicMs()).toBeLessThan(20_000);
});
