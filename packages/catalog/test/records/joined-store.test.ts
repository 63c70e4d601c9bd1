import { TestStore } from '@commitlog/cluster/test/system/test-store.js';
import type { Transaction } from '@commitlog/kv';
import { expect, test } from 'vitest';
import { JoinedStore } from '../../src/records/joined-store.js';

/** A store, the transactions that it sends, and a function that creates a key. */
async function opened(seed: string) {
  const system = await TestStore.open(seed);
  const sent: Transaction[] = [];
  const transact = (transaction: Transaction) => {
    sent.push(transaction);
    const isAnswered = transaction.if?.[0]?.key !== 'unanswered';
    return isAnswered ? system.store.transact(transaction) : new Promise<never>(() => {});
  };
  const store = new JoinedStore({ ...system.store, transact }, system);
  const create = async (key: string): Promise<boolean> => {
    const put = { kind: 'put', key, value: Buffer.from(key) } as const;
    const { succeeded, results } = await store.transact({ if: [{ key, modRevision: 0 }], do: [put] });
    expect(results).toEqual(succeeded ? [{ changed: 1 }] : []);
    return succeeded;
  };
  const createAll = (keys: string) => system.result(Promise.all(keys.split('').map(create)));
  return { store, sent, createAll };
}

test('transactions that wait for another one share the next, unless they use the same key', async () => {
  const { sent, createAll } = await opened('joined');
  expect(await createAll('abcdb')).toEqual([true, true, true, true, false]);
  expect(sent.map((transaction) => transaction.do?.length)).toEqual([1, 3, 1]);
});

test('a transaction whose condition does not hold does not keep others from succeeding', async () => {
  const { store, createAll } = await opened('condition');
  expect(await createAll('a')).toEqual([true]);
  expect(await createAll('bac')).toEqual([true, false, true]);
  expect((await store.range({ consistency: 'serializable' })).entries.map(({ key }) => key)).toEqual(['a', 'b', 'c']);
});

test('a transaction without an answer holds up the others only for a moment', async () => {
  const { store, createAll } = await opened('unanswered');
  void store.transact({ if: [{ key: 'unanswered', modRevision: 0 }] });
  expect(await createAll('ab')).toEqual([true, true]);
});

test('transactions that use the same key do not run one after the other', async () => {
  const system = await TestStore.open('same key');
  let [running, most] = [0, 0];
  const transact = async (transaction: Transaction) => {
    running += 1;
    most = Math.max(most, running);
    await new Promise<void>((resolve) => void system.clock.after(10, resolve));
    running -= 1;
    return await system.store.transact(transaction);
  };
  const store = new JoinedStore({ ...system.store, transact }, system);
  const put = { kind: 'put', key: 'a', value: Buffer.from('a') } as const;
  const calls = Array.from({ length: 20 }, () => store.transact({ if: [{ key: 'a', modRevision: 0 }], do: [put] }));
  const results = await system.result(Promise.all(calls));
  expect(results.filter(({ succeeded }) => succeeded)).toHaveLength(1);
  expect(most).toBeGreaterThan(10);
});

test('a transaction with an aborted signal ends with its reason', async () => {
  const { store } = await opened('aborted');
  const reason = new Error('this node stops');
  await expect(store.transact({}, { signal: AbortSignal.abort(reason) })).rejects.toBe(reason);
});
