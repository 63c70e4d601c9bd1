import { KvError } from '@commitlog/kv';
import { sleep } from '@commitlog/runtime';
import { describe, expect, it } from 'vitest';
import { rewindLogs } from '../../src/restore/cursor-rewind.js';
import { groupKeys } from '../../src/state/group-records.js';
import { abortBeforeRecovery } from '../../src/transactions/direct-aborts.js';
import { transactionKeys } from '../../src/transactions/transaction-records.js';
import { outsider, TestTransactions } from './transactions.js';

it('aborts the undecided transactions of a stopped log', async () => {
  const test = await TestTransactions.open();
  const [open, decided, elsewhere] = [
    await test.begin('open'),
    await test.begin('decided'),
    await test.init('elsewhere'),
  ];
  await test.result(test.calls.addLogs(elsewhere, [test.a]));
  test.stall('b');
  await test.end(decided, 'commit');
  expect(await test.result(abortBeforeRecovery([test.b.id], test.groups.system))).toEqual(['open']);
  await test.until('the coordinator has continued', () => test.marked.includes('a abort 1'));
  const states = [await test.stateOf('open'), await test.stateOf('decided'), await test.stateOf('elsewhere')];
  expect(states).toEqual(['aborting', 'committing', 'open']);
  expect(await test.end(open, 'commit')).toBe('fenced');
});

it('aborts a transaction that grows while the recovery reads it', async () => {
  const test = await TestTransactions.open();
  const producer = await test.begin();
  const { store, clock, random } = test.groups.system;
  const transact: typeof store.transact = async (transaction) => {
    await test.calls.addGroup(producer, 'billing');
    return await store.transact(transaction);
  };
  const aborted = abortBeforeRecovery([test.b.id], { store: { ...store, transact }, clock, random });
  expect(await test.result(aborted)).toEqual(['app']);
  await test.until('the markers', () => test.marked.includes('b abort 1'));
});

describe('a cursor beyond the end of a recovered log', () => {
  /** The log `b` now ends at 3. */
  const rewind = (test: TestTransactions, store = test.groups.system.store) => {
    const { clock, random } = test.groups.system;
    return rewindLogs(new Map([[test.b.id, 3]]), { store, clock, random });
  };

  it.each([
    [4, 'fenced', undefined],
    [3, 'ok', 3],
  ])('aborts a transaction that has added the offset %i during the recovery', async (offset, code, cursor) => {
    const test = await TestTransactions.open();
    const producer = await test.init();
    await test.addOffsets(producer, offset);
    await test.result(rewind(test));
    await test.groups.system.pass(500);
    expect([await test.end(producer, 'commit'), await test.offsets()]).toEqual([code, [cursor, cursor]]);
  });

  it('is moved back if its transaction commits first', async () => {
    const test = await TestTransactions.open();
    const producer = await test.init();
    await test.addOffsets(producer, 4);
    const { store } = test.groups.system;
    let committed: Promise<void> | undefined;
    const range: typeof store.range = async (options) => {
      if (options?.prefix === transactionKeys.prefix) committed ??= test.calls.end(producer, 'commit');
      await committed;
      return await store.range(options);
    };
    await test.result(rewind(test, { ...store, range }));
    await test.groups.system.pass(500);
    expect(await test.offsets()).toEqual([4, 3]);
  });

  it('does not delay the recovery if a consumer outside the group keeps committing it', async () => {
    const test = await TestTransactions.open();
    const { store, clock } = test.groups.system;
    const commit = () =>
      test.groups.coordinator.kafka.commit('billing', outsider, [{ log: test.b.id, offset: 4, metadata: '' }]);
    await test.result(commit());
    const range: typeof store.range = async (options) => {
      // A scan of a large store takes longer than the pause between two commits.
      await sleep(500, clock);
      await commit();
      return await store.range(options);
    };
    await expect(test.result(rewind(test, { ...store, range }))).resolves.toBeUndefined();
  });

  it('fails the attempt until the coordinator has stored the cursors of a commit', async () => {
    const test = await TestTransactions.open({ writeOperationsMax: 1 });
    const producer = await test.init();
    await test.addOffsets(producer, 4);
    test.beforeWrite = (keys) => {
      if (keys[0]!.startsWith(groupKeys.cursors('billing'))) throw new KvError('unknown', 'lost');
    };
    await test.end(producer, 'commit');
    await expect(test.result(rewind(test))).rejects.toThrow('has changed its cursor');
  });
});
