import { RaftCore } from '@commitlog/raft/core';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { type KvStore, type RequestId, readStoredKeys } from '../src/index.js';
import { KvStorage } from '../src/storage/kv-storage.js';
import { Stores } from './stores.js';

const bytes = (text: string): Buffer => Buffer.from(text);
let stores: Stores;
afterEach(() => stores.stop());

async function open(seed: string, settings = {}): Promise<KvStore> {
  stores = await new Stores(seed, settings).startAll();
  return await stores.leader();
}

describe('KvStore', () => {
  it('returns what was written, on every member', async () => {
    const leader = await open('read');
    expect(await stores.result(leader.put('tea', bytes('green')))).toBe(1);
    expect(await stores.result(leader.compareAndSet('tea', 1, bytes('black')))).toBe(true);
    expect(await stores.result(leader.compareAndSet('tea', 1, bytes('white')))).toBe(false);
    for (const store of stores.stores) {
      const found = await stores.result(store.get('tea'));
      expect(found).toEqual({ key: 'tea', value: bytes('black'), createRevision: 1, modRevision: 2 });
    }
    expect(await stores.result(leader.delete('tea'))).toBe(true);
    expect(await stores.result(leader.delete('tea'))).toBe(false);
    expect(await stores.result(leader.get('tea'))).toBeUndefined();
  });

  it('rejects watches and reads if the member fails while it is opened', async () => {
    const leader = await open('fails early');
    const at = stores.stores.findIndex((store) => store !== leader);
    await stores.cutPower(at);
    const other = stores.stores.find((store) => store !== leader)!;
    const cause = new Error('a broken invariant');
    const openStorage = KvStorage.open.bind(KvStorage);
    // A request for a vote arrives while the disk is opened. The member fails when it handles it.
    vi.spyOn(KvStorage, 'open').mockImplementationOnce(async (...args) => {
      await stores.result(leader.member.transfer(other.member.self));
      await stores.pass(100);
      vi.spyOn(RaftCore.prototype, 'step').mockImplementationOnce(() => {
        throw cause;
      });
      return await openStorage(...args);
    });
    const store = await stores.start(at).finally(() => vi.restoreAllMocks());
    expect(store.member.state).toBe('failed');
    const failure = { code: 'failed', cause };
    await expect(stores.result(store.watch().next())).rejects.toMatchObject(failure);
    await expect(store.get('tea', { consistency: 'serializable' })).rejects.toMatchObject(failure);
  });

  it('answers a retry as the first time, also after restarts from snapshots', async () => {
    let leader = await open('retry', { snapshotEveryBytes: 1 });
    const session = await stores.result(leader.openSession());
    const request = { session, sequence: 1 };
    const append = {
      if: [{ key: 'a', modRevision: 0 }],
      do: [{ kind: 'put', key: 'a', value: bytes('1') }],
    } as const;
    const first = await stores.result(leader.transact(append, request));
    await stores.result(leader.put('a', bytes('2')));
    for (const at of [0, 1, 2]) await stores.cutPower(at);
    await stores.startAll();
    leader = await stores.leader();
    expect(await stores.result(leader.transact(append, request))).toEqual(first);
    expect((await stores.result(leader.get('a')))?.value).toEqual(bytes('2'));
    expect(stores.failures).toEqual([]);
  });

  it('answers a write once a quorum has it, although the leader has a slower disk', async () => {
    const leader = await open('slow');
    await stores.result(leader.put('tea', bytes('green')));
    const at = stores.running.findIndex((each) => each?.store === leader);
    const stall = stores.disks[at]!.stallSyncs();
    expect(await stores.result(leader.put('tea', bytes('black')))).toBe(2);
    expect((await stores.result(leader.get('tea')))?.value).toEqual(bytes('black'));
    stall.end();
    await stores.cutPower(at);
    expect((await stores.result((await stores.leader()).get('tea')))?.value).toEqual(bytes('black'));
  });

  it.each([1, 1024 ** 2])('reads the keys of a stopped member, with a snapshot every %i bytes', async (bytesMax) => {
    const leader = await open('stored', { snapshotEveryBytes: bytesMax });
    for (const key of ['a', 'b', 'c']) await stores.result(leader.put(key, bytes(key)));
    await stores.result(leader.delete('b'));
    const at = stores.running.findIndex((each) => each?.store === leader);
    for (const each of [0, 1, 2]) await stores.cutPower(each);
    const place = { dir: '/member', cluster: '0'.repeat(32) };
    const found = await stores.result(readStoredKeys(place, { files: stores.disks[at]!.files, clock: stores.clock }));
    expect(found.map(({ key, value }) => [key, `${value}`])).toEqual([
      ['a', 'a'],
      ['c', 'c'],
    ]);
  });

  it('refuses to read the keys of a stopped member whose snapshot is lost', async () => {
    const leader = await open('lost', { snapshotEveryBytes: 20_000 });
    for (let at = 0; at < 40; at += 1) await stores.result(leader.put(`k${at}`, Buffer.alloc(1000)));
    await stores.pass(1000);
    const at = stores.running.findIndex((each) => each?.store === leader);
    for (const each of [0, 1, 2]) await stores.cutPower(each);
    const { files } = stores.disks[at]!;
    for (const name of await files.list('/member/raft')) {
      if (name.startsWith('SNAPSHOT')) await files.remove(`/member/raft/${name}`);
    }
    const reading = readStoredKeys({ dir: '/member', cluster: '0'.repeat(32) }, { files, clock: stores.clock });
    await expect(stores.result(reading.then(({ length }) => length))).rejects.toThrow('the snapshot is lost');
  });

  it.each(['the same', 'another'])('ends sessions on %s leader after the clock was set back', async (which) => {
    const yearMs = 365 * 24 * 3_600_000;
    let leader = await open('clock', { sessionTtlMs: 5000 });
    stores.clock.jumpWall(yearMs);
    const session = await stores.result(leader.openSession());
    stores.clock.jumpWall(-yearMs);
    if (which === 'another') {
      await stores.cutPower(stores.running.findIndex((each) => each?.store === leader));
      leader = await stores.leader();
    }
    const write = (sequence: number) =>
      stores.result(leader.transact({ do: [{ kind: 'put', key: 'tea', value: bytes('hot') }] }, { session, sequence }));
    for (const sequence of [1, 2]) {
      await stores.pass(4000);
      await write(sequence);
    }
    await stores.pass(6000);
    await expect(write(3)).rejects.toMatchObject({ code: 'session-expired' });
  });

  it('keeps sessions when a former leader returns after the clock was set back', async () => {
    const yearMs = 365 * 24 * 3_600_000;
    const first = await open('clock', { sessionTtlMs: 5000 });
    const second = stores.stores.find((store) => store !== first)!;
    const transfer = async (from: KvStore, to: KvStore): Promise<void> => {
      await stores.result(from.member.transfer(to.member.self));
      await stores.until('the next leader', () => to.member.isLeader);
    };
    stores.clock.jumpWall(yearMs);
    await stores.result(first.put('tea', bytes('green')));
    stores.clock.jumpWall(-yearMs);
    // The second leader continues from the last entry, so its time lacks this pause.
    await stores.pass(6000);
    await transfer(first, second);
    await stores.pass(100);
    await stores.result(second.put('tea', bytes('black')));
    await stores.pass(100);
    const session = await stores.result(second.openSession());
    await transfer(second, first);
    const written = first.transact(
      { do: [{ kind: 'put', key: 'tea', value: bytes('hot') }] },
      { session, sequence: 1 },
    );
    expect(await stores.result(written)).toMatchObject({ succeeded: true });
  });

  it('reports each change once to a watch that moves to another member', async () => {
    const leader = await open('watch');
    const seen: string[] = [];
    let next = 1;
    const watch = async (store: KvStore, count: number): Promise<void> => {
      for await (const { revision, events } of store.watch({ prefix: 'a', from: next })) {
        seen.push(...events.map(({ key, current }) => `${revision} ${key} ${current?.value ?? 'deleted'}`));
        next = revision + 1;
        if (seen.length >= count) return;
      }
    };
    await stores.result(leader.put('a1', bytes('x')));
    await stores.result(leader.put('b', bytes('x')));
    await stores.result(watch(stores.stores[0]!, 1));
    await stores.result(leader.transact({ do: [{ kind: 'delete-prefix', prefix: '' }] }));
    await stores.result(watch(stores.stores[1]!, 2));
    expect(seen).toEqual(['1 a1 x', '3 a1 deleted']);
  });

  it('removes the keys of a lease when it is not renewed', async () => {
    const leader = await open('lease');
    const lease = await stores.result(leader.grantLease(2000));
    await stores.result(leader.put('lock', bytes('me'), { lease }));
    for (let round = 0; round < 4; round += 1) {
      await stores.pass(1500);
      await stores.result(leader.renewLease(lease));
    }
    expect(await stores.result(leader.get('lock'))).toMatchObject({ lease });
    await stores.pass(3000);
    expect(await stores.result(leader.get('lock'))).toBeUndefined();
    await expect(stores.result(leader.renewLease(lease))).rejects.toMatchObject({ code: 'lease-expired' });
  });

  it('reads pages of keys in order', async () => {
    const leader = await open('range');
    const keys = ['b/1', 'a/10', 'a/2', 'a/1', 'a'];
    await stores.result(leader.transact({ do: keys.map((key) => ({ kind: 'put', key, value: bytes(key) })) }));
    const first = await stores.result(leader.range({ prefix: 'a/', limit: 2 }));
    expect(first).toMatchObject({ entries: [{ key: 'a/1' }, { key: 'a/10' }], revision: 1, hasMore: true });
    const second = await stores.result(leader.range({ prefix: 'a/', after: 'a/10', limit: 2 }));
    expect(second).toMatchObject({ entries: [{ key: 'a/2' }], hasMore: false });
    expect(await stores.result(leader.range({ prefix: 'c' }))).toMatchObject({ entries: [], hasMore: false });
  });

  it('writes once when the first attempt was cut off with its leader', async () => {
    const old = await open('partition', { writeTimeoutMs: 2000 });
    const session = await stores.result(old.openSession());
    const request = { session, sequence: 1 };
    const cutOff = old.member.self.split('@')[0]!;
    stores.network.disconnect(cutOff);
    const lost = old.compareAndSet('k', 0, bytes('x'), request);
    await expect(stores.result(lost)).rejects.toMatchObject({ code: 'unknown' });
    const next = (): KvStore | undefined => stores.stores.find((store) => store !== old && store.member.isLeader);
    await stores.until('another leader', () => next() !== undefined);
    expect(await stores.result(next()!.compareAndSet('k', 0, bytes('x'), request))).toBe(true);
    expect(await stores.result(next()!.compareAndSet('k', 0, bytes('x'), request))).toBe(true);
    await expect(stores.result(old.get('k'))).rejects.toMatchObject({ code: 'unavailable' });
    expect(await stores.result(old.get('k', { consistency: 'serializable' }))).toBeUndefined();
    await expect(stores.result(old.put('k', bytes('y')))).rejects.toMatchObject({ code: 'not-leader' });
    stores.network.reconnect(cutOff);
    expect(await stores.result(old.get('k'))).toMatchObject({ value: bytes('x'), modRevision: 1 });
  });

  it('sends a snapshot in parts to a member that was away, whose watches must start again', async () => {
    const raft = { electionTimeoutMs: 300, trailing: 0, snapshotChunkBytes: 1000 };
    await open('lagging', { snapshotEveryBytes: 20_000, raft });
    const away = stores.stores.findIndex(({ member }) => !member.isLeader);
    await stores.result(stores.stores[away]!.get('k'));
    await stores.cutPower(away);
    const leader = await stores.leader();
    for (let at = 0; at < 300; at += 1) await stores.result(leader.put(`k${at % 30}`, Buffer.alloc(500, `${at}`)));
    const back = await stores.start(away);
    const watch = back.watch({ from: 1 });
    const expected = await stores.result(leader.range());
    expect(await stores.result(back.range())).toEqual(expected);
    await expect(stores.result(watch.next())).rejects.toMatchObject({ code: 'compacted' });
    await stores.result(leader.put('new', bytes('x')));
    const { value } = await stores.result(back.watch({ from: expected.revision + 1 }).next());
    expect(value).toMatchObject({ revision: 301, events: [{ key: 'new' }] });
    expect(stores.failures).toEqual([]);
  });

  it('sends a new snapshot if its file is damaged during the transfer', async () => {
    const raft = { electionTimeoutMs: 300, trailing: 0, snapshotChunkBytes: 1000 };
    const leader = await open('damaged', { snapshotEveryBytes: 4000, raft });
    const disk = stores.disks[stores.stores.indexOf(leader)]!;
    const away = stores.stores.findIndex((store) => store !== leader);
    await stores.cutPower(away);
    for (const fill of ['v', 'w']) await stores.result(leader.put('k', Buffer.alloc(5000, fill)));
    await stores.until('a snapshot', () => leader.member.status.firstIndex > 1);
    let transfers = 0;
    stores.disks[away]!.onOperation = ({ method, path }) => {
      if (method !== 'syncDirectory' || path !== '/member/states') return;
      transfers += 1;
      if (transfers === 1) disk.flipBit('/member/states/1', 8 * 4000);
    };
    const back = await stores.start(away);
    expect(await stores.result(back.range())).toEqual(await stores.result(leader.range()));
    expect(transfers).toBe(2);
    expect(stores.failures).toEqual([]);
  });

  it('gives a lease its full time again after a change of the leader', async () => {
    const leader = await open('failover');
    const lease = await stores.result(leader.grantLease(5000));
    await stores.result(leader.put('lock', bytes('me'), { lease }));
    await stores.pass(4000);
    await stores.result(leader.renewLease(lease));
    const renewedMs = stores.clock.monotonicMs();
    await stores.cutPower(stores.running.findIndex((each) => each?.store === leader));
    const next = await stores.leader();
    while (stores.clock.monotonicMs() < renewedMs + 4900) {
      expect(await stores.result(next.get('lock'))).toBeDefined();
      await stores.pass(500);
    }
    await stores.pass(3000);
    expect(await stores.result(next.get('lock'))).toBeUndefined();
    await expect(stores.result(next.put('lock', bytes('me'), { lease }))).rejects.toMatchObject({
      code: 'lease-expired',
    });
  });

  it('refuses a renewal while an earlier end of the lease may still be committed', async () => {
    const raft = { electionTimeoutMs: 3000, trailing: 0 };
    const leader = await open('ending', { writeTimeoutMs: 500, pendingBytesMax: 1000, raft });
    const lease = await stores.result(leader.grantLease(1000));
    await stores.result(leader.put('lock', bytes('me'), { lease }));
    await stores.result(leader.renewLease(lease));
    await stores.pass(900);
    const stalls = stores.disks.map((disk) => disk.stallSyncs());
    // The leader proposes the end. Once that times out, a large write leaves no room for a retry.
    await stores.pass(400);
    for (let at = 0; at < 60; at += 1) {
      leader.put('large', Buffer.alloc(900)).catch(() => {});
      await stores.pass(10);
    }
    const answer = await stores.result(leader.renewLease(lease)).then(
      () => 'renewed',
      (error: { code: string }) => error.code,
    );
    for (const stall of stalls) stall.end();
    await stores.pass(200);
    expect([answer, await stores.result(leader.get('lock'))]).toEqual(['unavailable', undefined]);
  });

  it('ends a lease at once when it is revoked', async () => {
    const leader = await open('revoke');
    const lease = await stores.result(leader.grantLease(60_000));
    await stores.result(leader.put('lock', bytes('me'), { lease }));
    await stores.result(leader.revokeLease(lease));
    expect(await stores.result(leader.get('lock'))).toBeUndefined();
    await expect(stores.result(leader.revokeLease(lease))).rejects.toMatchObject({ code: 'lease-expired' });
  });

  it('refuses writes beyond the limit of the leader, and deletes keys', async () => {
    const leader = await open('full', { stateBytesMax: 2000 });
    await stores.result(leader.put('a', Buffer.alloc(1000)));
    await expect(stores.result(leader.put('b', Buffer.alloc(1000)))).rejects.toMatchObject({ code: 'full' });
    expect(await stores.result(leader.delete('a'))).toBe(true);
    expect(await stores.result(leader.put('b', Buffer.alloc(1000)))).toBe(2 + 1);
  });

  it('refuses writes while the disks are full, and continues once there is space', async () => {
    const leader = await open('disk');
    await stores.result(leader.put('a', bytes('x')));
    for (const disk of stores.disks) disk.capacityBytes = disk.usedBytes;
    await stores.pass(3000);
    const present = await stores.leader();
    await expect(stores.result(present.delete('a'))).rejects.toMatchObject({ code: 'unavailable' });
    expect(await stores.result(present.get('a'))).toMatchObject({ value: bytes('x') });
    for (const disk of stores.disks) disk.capacityBytes = Number.POSITIVE_INFINITY;
    await stores.pass(3000);
    expect(await stores.result((await stores.leader()).delete('a'))).toBe(true);
    expect(stores.failures).toEqual([]);
  });

  it('refuses a session that has expired or never existed', async () => {
    const leader = await open('session', { sessionTtlMs: 1000 });
    const session = await stores.result(leader.openSession());
    const write = (sequence: number, of = session): Promise<number> =>
      stores.result(leader.put('a', bytes('x'), { request: { session: of, sequence } }));
    expect(await write(1)).toBe(1);
    expect(await write(2)).toBe(2);
    await expect(write(1)).rejects.toMatchObject({ code: 'invalid' });
    await expect(write(1, session + 1000)).rejects.toMatchObject({ code: 'session-expired' });
    await stores.pass(2000);
    await expect(write(3)).rejects.toMatchObject({ code: 'session-expired' });
  });

  it('refuses invalid calls at once', async () => {
    const leader = await open('invalid');
    const value = bytes('x');
    const put = { kind: 'put', key: 'a', value } as const;
    const calls: readonly (readonly [string, () => Promise<unknown>])[] = [
      ['key: expected at least one character', () => leader.get('')],
      ['key: expected text, got undefined', () => leader.get(undefined as unknown as string)],
      ['key: expected at most 1024 characters, got 1025', () => leader.put('x'.repeat(1025), value)],
      ['key: expected Unicode text', () => leader.put('\ud800', value)],
      ['value: expected a Uint8Array', () => leader.put('a', 'x' as unknown as Uint8Array)],
      ['at most 1048448 fit into an entry', () => leader.put('a', Buffer.alloc(2 ** 20))],
      ["changes 'a' twice", () => leader.transact({ do: [put, put] })],
      ["changes 'a' twice", () => leader.transact({ else: [put, { kind: 'delete-prefix', prefix: '' }] })],
      ['expected an operation', () => leader.transact({ do: [{ kind: 'set' } as unknown as typeof put] })],
      ['limit: expected a whole number from 1', () => leader.range({ limit: 0 })],
      ['ttlMs: expected a whole number from 1000', () => leader.grantLease(10)],
      [
        'sequence: expected a whole number from 1',
        () => leader.put('a', value, { request: { session: 1, sequence: 0 } }),
      ],
      ['consistency: expected', () => leader.get('a', { consistency: 'strong' as 'serializable' })],
    ];
    for (const [message, call] of calls) {
      await expect(call()).rejects.toMatchObject({
        name: 'KvError',
        code: 'invalid',
        message: expect.stringContaining(message),
      });
    }
    expect(() => leader.watch({ from: 0 })).toThrow('from: expected a whole number from 1');
  });

  it('refuses malformed objects at once, and keeps writing', async () => {
    const leader = await open('malformed');
    const value = bytes('x');
    const calls: readonly (() => Promise<unknown>)[] = [
      () => leader.put('a', value, { request: null as never }),
      () => leader.put('a', value, { request: 0 as never }),
      () => leader.put('a', value, null as never),
      () => leader.get('a', null as never),
      () => leader.range(null as never),
      () => leader.transact({ if: [null as never] }),
      () => leader.transact({ do: [null as never] }),
      () => leader.put('a', Buffer.alloc(300 * 2 ** 20)),
    ];
    for (const call of calls) {
      await expect(call()).rejects.toMatchObject({ code: 'invalid' });
      expect(await stores.result(leader.put('b', value))).toBeGreaterThan(0);
    }
    expect(await stores.result(leader.get('a'))).toBeUndefined();
    expect(stores.failures).toEqual([]);
  });

  it.each<[string, (store: KvStore, request: RequestId) => Promise<unknown>]>([
    ['a request in place of the options of put', (store, request) => store.put('a', bytes('x'), request as never)],
    ['a list in place of a transaction', (store) => store.transact([{ kind: 'delete', key: 'a' }] as never)],
    ['"then" in place of "do"', (store) => store.transact(JSON.parse('{"then":[{"kind":"delete","key":"a"}]}'))],
  ])('refuses %s', async (_mistake, call) => {
    const leader = await open('mistakes');
    const request = { session: await stores.result(leader.openSession()), sequence: 1 };
    await expect(stores.result(call(leader, request))).rejects.toMatchObject({ code: 'invalid' });
  });

  it('refuses unwatched prefixes that are not a list', async () => {
    stores = new Stores('prefixes');
    await expect(stores.start(0, { unwatchedPrefixes: 'cursors/' as never })).rejects.toMatchObject({
      code: 'invalid',
    });
  });

  it('ends calls with the reason of their signal, and with closed', async () => {
    const leader = await open('signals');
    const reason = new Error('enough');
    const stop = new AbortController();
    const watching = leader.watch({ signal: stop.signal }).next();
    stop.abort(reason);
    await expect(watching).rejects.toBe(reason);
    await expect(leader.get('a', { signal: stop.signal })).rejects.toBe(reason);
    const other = leader.watch().next();
    const write = leader.put('a', bytes('x'));
    const ends = [other, write].map((call) => call.then(String, (error: { code: string }) => error.code));
    await leader.close();
    expect(await Promise.all(ends)).toEqual(['closed', 'closed']);
    await expect(leader.get('a', { consistency: 'serializable' })).rejects.toMatchObject({ code: 'closed' });
    await expect(leader.put('a', bytes('x'))).rejects.toMatchObject({ code: 'closed' });
  });
});
