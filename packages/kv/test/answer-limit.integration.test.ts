import { afterEach, describe, expect, it } from 'vitest';
import type { KvError, KvStore, Transaction } from '../src/index.js';
import { Stores } from './stores.js';

const largest: Transaction = { do: new Array(1024).fill({ kind: 'get', key: 'x' }) };
const largestAnswerBytes = 128 + 1024 * 48;
const sessionTtlMs = 20_000;
const value = Buffer.alloc(1000);
const refusal = { code: 'unavailable', message: expect.stringContaining('firstOpen') };

let stores: Stores;
afterEach(() => stores.stop());

/**
 * Fills the state with the keys `a` and `b`. Then two sessions send 1,000 of the largest
 * transactions each, all at once, and acknowledge none.
 */
async function overfill() {
  stores = await new Stores('answers', { stateBytesMax: 2802, sessionTtlMs, segmentBytes: 2 ** 22 }).startAll();
  const leader = await stores.leader();
  const open = (): Promise<number> => stores.result(leader.openSession());
  const [first, second, idle] = [await open(), await open(), await open()];
  for (const key of ['a', 'b']) await stores.result(leader.put(key, value));
  const writes = [first, second].flatMap((session) =>
    Array.from({ length: 1000 }, (_, at) => leader.transact(largest, { session, sequence: at + 1, firstOpen: 1 })),
  );
  const outcomes = await stores.result(Promise.allSettled(writes));
  return { leader, first, second, idle, kept: outcomes.filter(({ status }) => status === 'fulfilled').length };
}

function write(leader: KvStore, session: number, sequence: number, firstOpen = sequence): Promise<unknown> {
  return stores.result(leader.transact(largest, { session, sequence, firstOpen }));
}

describe('the answers of sessions', { timeout: 60_000 }, () => {
  it('exceed the limit of the state by at most 64 MiB, also on the next leader', async () => {
    const { leader, first, idle, kept } = await overfill();
    expect(kept).toBe(Math.floor(2 ** 26 / largestAnswerBytes));
    await expect(write(leader, idle, 1)).rejects.toMatchObject(refusal);
    await stores.cutPower(stores.stores.indexOf(leader));
    const next = await stores.leader();
    await stores.result(next.get('a'));
    await expect(write(next, idle, 1)).rejects.toMatchObject(refusal);
    // Each of these writes would replace the same answer.
    await expect(write(next, first, 1001, 2)).rejects.toMatchObject(refusal);
    await expect(write(next, first, 1002, 2)).rejects.toMatchObject(refusal);
  });

  it('allow retries, deletions and acknowledgements at their limit', async () => {
    const { leader, first, second, idle } = await overfill();
    expect(await stores.result(leader.delete('a'))).toBe(true);
    expect(await write(leader, first, 7, 1)).toMatchObject({ revision: 2 });
    await expect(write(leader, 999_999, 1)).rejects.toMatchObject({ code: 'session-expired' });
    await expect(write(leader, idle, 1)).rejects.toMatchObject(refusal);
    // This write acknowledges all earlier answers of its session.
    expect(await write(leader, second, 1001)).toMatchObject({ revision: 3 });
    expect(await write(leader, idle, 1)).toMatchObject({ revision: 3 });
  });

  it('are freed by expiry, even if the leader refuses every write', async () => {
    const { leader, idle } = await overfill();
    await expect(write(leader, idle, 1)).rejects.toMatchObject(refusal);
    await stores.pass(sessionTtlMs + 60_000);
    const codeOf = ({ code }: KvError): string => code;
    expect(await write(leader, idle, 1).catch(codeOf)).toBe('unavailable');
    await stores.pass(100);
    expect(await write(leader, idle, 1).catch(codeOf)).toBe('session-expired');
    expect(await write(leader, await stores.result(leader.openSession()), 1)).toMatchObject({ revision: 2 });
  });
});
