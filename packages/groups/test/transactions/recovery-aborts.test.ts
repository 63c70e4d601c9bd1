import { notLeader } from '@commitlog/api';
import { ofThisNode } from '@commitlog/cluster/internal';
import { expect, it } from 'vitest';
import { answerKafkaCall } from '../../src/kafka/kafka-calls.js';
import { abortBeforeRecovery, type RecoveryAbortsComponents } from '../../src/recovery-aborts.js';
import { TestTransactions } from './transactions.js';

/** Recovers the log `b` on the coordinator's node, or on another one. */
function recover(test: TestTransactions, { isLeader = false, answer = answerKafkaCall } = {}) {
  async function* callKafkaGroups({ call }: { call: Uint8Array }) {
    yield { part: await answer(call, test.groups.coordinator, ofThisNode.signal) };
  }
  const components = {
    system: { store: test.groups.system.store, isLeader },
    leadingNode: () => 'n1',
    transactions: isLeader ? test.calls : undefined,
    forwarding: { open: () => ({ channel: { client: () => ({ callKafkaGroups }) }, release() {} }) },
  };
  return test.result(abortBeforeRecovery([test.b.id], ofThisNode, components as unknown as RecoveryAbortsComponents));
}

it.each([true, false])('aborts the undecided transactions of a stopped log (leader: %s)', async (isLeader) => {
  const test = await TestTransactions.open();
  const [open, decided, elsewhere] = [
    await test.begin('open'),
    await test.begin('decided'),
    await test.init('elsewhere'),
  ];
  await test.result(test.calls.addLogs(elsewhere, [test.a]));
  test.stall('b');
  await test.end(decided, 'commit');
  expect(await recover(test, { isLeader })).toEqual(['open']);
  const states = [await test.stateOf('open'), await test.stateOf('decided'), await test.stateOf('elsewhere')];
  expect(states).toEqual(['aborting', 'committing', 'open']);
  expect(await test.end(open, 'commit')).toBe('fenced');
});

it('needs the coordinator only in a cluster with transactions', async () => {
  const test = await TestTransactions.open();
  const answer = (): Promise<never> => Promise.reject(notLeader(undefined, 100));
  expect(await recover(test, { answer })).toEqual([]);
  await test.begin();
  const message = expect.stringContaining('recovery has not begun');
  await expect(recover(test, { answer })).rejects.toMatchObject({ code: 'UNAVAILABLE', message });
});

it('aborts a transaction that would move a cursor in a recovered log', async () => {
  const test = await TestTransactions.open();
  const producer = await test.init();
  await test.result(test.calls.addLogs(producer, [test.a]));
  await test.addOffsets(producer, 5);
  expect(await test.result(test.calls.abortIn([test.b.id]))).toEqual([producer.id]);
  expect([await test.end(producer, 'commit'), await test.offsets()]).toEqual(['fenced', [undefined, undefined]]);
});
