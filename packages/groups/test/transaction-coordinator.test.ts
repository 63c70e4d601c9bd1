import { ApiError } from '@commitlog/api';
import { KvError } from '@commitlog/kv';
import { sleep } from '@commitlog/runtime';
import { describe, expect, it, vi } from 'vitest';
import { answerKafkaCall, remoteKafkaCoordinator } from '../src/kafka/kafka-calls.js';
import { transactionKeys } from '../src/transactions/transaction-records.js';
import { outsider, TestTransactions } from './transactions/transactions.js';

describe('init', () => {
  it('gives a new id epoch 0, and fences its former producer', async () => {
    const test = await TestTransactions.open();
    const [first, second] = [await test.init(), await test.init()];
    expect([first.epoch, second]).toEqual([0, { ...first, epoch: 1 }]);
    expect(await test.codeOf(test.calls.addLogs(first, [test.a]))).toBe('fenced');
    expect(await test.codeOf(test.init('app', { current: first }))).toBe('fenced');
  });

  it('aborts the open transaction, and answers only after its markers', async () => {
    const test = await TestTransactions.open();
    const zombie = await test.begin();
    const release = test.stall('b');
    expect(await test.codeOf(test.init())).toBe('busy');
    expect(await test.end(zombie, 'commit')).toBe('fenced');
    release();
    await test.init();
    expect(test.marked.slice(2)).toEqual(['a abort 1', 'b abort 1']);
    expect(await test.stateOf()).toBe('empty');
  });

  it('keeps the outcome and the producer of a decided transaction', async () => {
    const test = await TestTransactions.open();
    const first = await test.begin();
    test.stall('b');
    await test.end(first, 'commit');
    expect(await test.codeOf(test.init('app', { subject: 'bob' }))).toBe('busy');
    const beforeMark = vi.fn<TestTransactions['beforeMark']>();
    test.beforeMark = beforeMark;
    test.elect();
    const second = await test.init('app', { subject: 'bob' });
    expect(second.producerId).not.toBe(first.producerId);
    expect(beforeMark).toHaveBeenCalledWith('b', expect.objectContaining({ ...first, kind: 'commit', number: 1 }));
    expect(await test.end(second, 'commit')).toBe('invalid-state');
  });

  it.each([
    [{ id: '' }, 'invalid-id'],
    [{ id: 'é'.repeat(128) }, 'invalid-id'],
    [{ id: 'a\n' }, 'invalid-id'],
    [{ id: 'my sink/ü-0' }, 'ok'],
    [{ timeoutMs: 0 }, 'invalid-timeout'],
    [{ timeoutMs: 60_001 }, 'invalid-timeout'],
    [{ timeoutMs: 60_000 }, 'ok'],
  ])('answers %j with %s', async (fields, code) => {
    const test = await TestTransactions.open();
    expect(await test.codeOf(test.init('app', fields))).toBe(code);
  });
});

describe('add', () => {
  it('stores the logs before their begin markers', async () => {
    const test = await TestTransactions.open();
    const producer = await test.init();
    const known: boolean[] = [];
    test.beforeMark = async (_, marker) => known.push((await test.outcomeOf(marker)) === undefined);
    expect(await test.result(test.calls.addLogs(producer, [test.a]))).toEqual({ number: 1, refused: [] });
    await test.result(test.calls.addLogs(producer, [test.b]));
    expect([known, test.marked]).toEqual([
      [true, true],
      ['a begin 1', 'b begin 1'],
    ]);
    expect(await test.result(test.calls.describe('app'))).toMatchObject({ state: 'open', logs: [test.a, test.b] });
  });

  it('retries a marker, and reports the logs that refuse it', async () => {
    const test = await TestTransactions.open();
    const errors = { a: [new ApiError('ABORTED', 'moving')], b: [new ApiError('LOG_CLOSED', 'closed')] };
    test.beforeMark = (log) => errors[log as 'a'].splice(0).map((error) => Promise.reject(error))[0];
    const { refused } = await test.result(test.calls.addLogs(await test.init(), [test.a, test.b]));
    expect([refused, test.marked]).toEqual([[{ id: test.b.id, code: 'LOG_CLOSED', message: 'closed' }], ['a begin 1']]);
  });

  it('is busy while a begin marker is missing, and can still be aborted', async () => {
    const test = await TestTransactions.open();
    const producer = await test.init();
    test.beforeMark = (_, { kind }) => kind === 'begin' && new Promise(() => {});
    expect(await test.codeOf(test.calls.addLogs(producer, [test.a]))).toBe('busy');
    expect([await test.end(producer, 'abort'), test.marked]).toEqual(['ok', ['a abort 1']]);
  });

  it('waits for all markers of the former transaction', async () => {
    const test = await TestTransactions.open();
    const producer = await test.begin();
    const release = test.stall('b');
    expect([await test.end(producer, 'commit'), await test.stateOf()]).toEqual(['ok', 'committing']);
    expect(await test.codeOf(test.calls.addLogs(producer, [test.a]))).toBe('busy');
    test.groups.system.clock.after(1000, release);
    await test.result(test.calls.addLogs(producer, [test.a]));
    expect(test.marked.slice(2)).toEqual(['a commit 1', 'b commit 1', 'a begin 2']);
  });

  it('refuses another subject, producer id or transactional id', async () => {
    const test = await TestTransactions.open();
    const producer = await test.init();
    for (const other of [{ subject: 'bob' }, { producerId: 7 }, { id: 'other' }]) {
      expect(await test.codeOf(test.calls.addGroup({ ...producer, ...other }, 'billing'))).toBe('unknown-id');
    }
  });

  it('refuses an addition beyond the limits, and keeps the transaction', async () => {
    const test = await TestTransactions.open();
    const producer = await test.begin();
    const logs = Array.from({ length: 4095 }, (_, at) => ({ name: `l${at}`, id: `${at}` }));
    await expect(test.result(test.calls.addLogs(producer, logs))).rejects.toThrow('at most 4096 logs');
    await test.result(test.calls.addGroup(producer, 'billing'));
    const commits = logs.slice(0, 70).map(({ id }) => ({ log: id, offset: 1, metadata: 'x'.repeat(4000) }));
    const offsets = { group: 'billing', member: outsider, commits };
    await expect(test.result(test.calls.addOffsets(producer, offsets))).rejects.toThrow('at most 262144 bytes');
    expect([await test.end(producer, 'commit'), test.marked.length]).toEqual(['ok', 4]);
  });
});

describe('end', () => {
  it.each([
    ['commit', 'abort', 'committed'],
    ['abort', 'commit', 'aborted'],
  ] as const)('repeats %s, also after a change of the coordinator', async (outcome, opposite, state) => {
    const test = await TestTransactions.open();
    const producer = await test.begin();
    expect(await test.end(producer, outcome, 1)).toBe('ok');
    expect(test.marked.slice(2)).toEqual([`a ${outcome} 1`, `b ${outcome} 1`]);
    test.elect();
    expect([await test.end(producer, outcome), await test.end(producer, opposite)]).toEqual(['ok', 'invalid-state']);
    expect(await test.stateOf()).toBe(state);
  });

  it('does not let a late request end the next transaction', async () => {
    const test = await TestTransactions.open();
    const producer = await test.begin();
    await test.end(producer, 'commit', 1);
    await test.result(test.calls.addLogs(producer, [test.a]));
    const late = test.result(test.calls.end(producer, 'commit', 1));
    await expect(late).rejects.toMatchObject({ code: 'other-transaction', number: 2 });
    expect(await test.stateOf()).toBe('open');
  });

  it('writes no marker for a decision that is not stored', async () => {
    const test = await TestTransactions.open();
    const producer = await test.begin();
    test.beforeWrite = vi.fn<() => Promise<void>>().mockRejectedValueOnce(new KvError('unknown', 'lost'));
    expect(await test.end(producer, 'commit')).toBe('not-coordinator');
    expect([await test.stateOf(), test.marked.length]).toEqual(['open', 2]);
  });

  it('retries a final marker after every error', async () => {
    const test = await TestTransactions.open();
    const producer = await test.begin();
    test.beforeMark = vi.fn<() => Promise<void>>().mockRejectedValueOnce(new ApiError('LOG_CLOSED', 'closed'));
    await test.end(producer, 'commit');
    expect(test.marked.slice(2)).toEqual(['b commit 1', 'a commit 1']);
  });

  it('shares writes between ids, and lets a slow log delay only its own', async () => {
    const test = await TestTransactions.open();
    const slow = await test.begin('slow');
    const producers = await Promise.all(Array.from({ length: 8 }, (_, at) => test.init(`id${at}`)));
    const { clock } = test.groups.system;
    test.stall('b');
    test.writes.length = 0;
    const startedMs = clock.monotonicMs();
    void test.calls.end(slow, 'commit');
    const commits = producers.map(async (producer) => {
      await test.calls.addLogs(producer, [test.a]);
      await test.calls.end(producer, 'commit');
    });
    await test.result(Promise.all(commits));
    expect(test.writes.length).toBeLessThanOrEqual(4);
    expect(clock.monotonicMs() - startedMs).toBeLessThan(100);
  });
});

describe('timeouts', () => {
  async function afterTimeout() {
    const test = await TestTransactions.open();
    const producer = await test.begin();
    await test.until('the markers', () => test.marked.includes('b abort 1'));
    return { test, producer };
  }

  it('aborts at the deadline, and lets only that producer get the next epoch', async () => {
    const test = await TestTransactions.open();
    const producer = await test.begin();
    const { deadlineMs } = (await test.result(test.calls.describe('app')))!;
    await test.until('the markers', () => test.marked.includes('b abort 1'));
    expect(test.groups.system.clock.wallMs() - deadlineMs!).toSatisfy((lateMs) => lateMs >= 0 && lateMs < 100);
    expect(await test.end(producer, 'commit')).toBe('fenced');
    expect(await test.codeOf(test.calls.addLogs(producer, [test.a]))).toBe('fenced');
    expect(await test.init('app', { current: producer })).toEqual({ ...producer, epoch: 1 });
  });

  it('lets the producer go on in its epoch once it has aborted that transaction', async () => {
    const { test, producer } = await afterTimeout();
    expect(await test.codeOf(test.calls.end(producer, 'abort', 0))).toBe('other-transaction');
    expect(await test.codeOf(test.calls.addLogs(producer, [test.a]))).toBe('fenced');
    expect(await test.codeOf(test.calls.end(producer, 'abort', 1))).toBe('ok');
    expect(await test.end(producer, 'commit')).toBe('invalid-state');
    expect(await test.result(test.calls.addLogs(producer, [test.a]))).toMatchObject({ number: 2 });
    expect(await test.end(producer, 'commit')).toBe('ok');
  });

  it('tells the producer whether another one has taken its id', async () => {
    const { test, producer } = await afterTimeout();
    const refusal = () => test.result(test.calls.addLogs(producer, [test.a]).catch((error: unknown) => error));
    expect(await refusal()).toMatchObject({ code: 'fenced', canRecover: true });
    await test.init('app');
    expect(await test.end(producer, 'abort')).toBe('fenced');
    expect(await refusal()).toMatchObject({ code: 'fenced', canRecover: false });
  });

  it('refuses a late abort once the producer has got the next epoch', async () => {
    const { test, producer } = await afterTimeout();
    const next = await test.init('app', { current: producer });
    expect(await test.end(producer, 'abort')).toBe('fenced');
    await test.result(test.calls.addLogs(next, [test.a]));
    expect([await test.end(next, 'abort'), await test.end(producer, 'abort')]).toEqual(['ok', 'fenced']);
  });

  it('leaves a finished id alone', async () => {
    const test = await TestTransactions.open();
    const producer = await test.begin();
    await test.end(producer, 'commit');
    await test.groups.system.pass(100);
    test.writes.length = 0;
    await test.groups.system.pass(11_000);
    expect(test.writes).toEqual([]);
    expect(await test.codeOf(test.calls.addLogs(producer, [test.a]))).toBe('ok');
  });

  it('lets an operator abort only an open transaction', async () => {
    const test = await TestTransactions.open();
    const producer = await test.begin();
    expect(await test.result(test.calls.abort('app'))).toMatchObject({ state: 'aborted', logs: [test.a, test.b] });
    expect(await test.end(producer, 'commit')).toBe('fenced');
    const decided = await test.begin('decided');
    test.stall('b');
    await test.end(decided, 'commit');
    expect(await test.codeOf(test.calls.abort('decided'))).toBe('invalid-state');
    expect(await test.codeOf(test.calls.abort('absent'))).toBe('unknown-id');
    expect(await test.result(test.calls.list(['committing']))).toMatchObject([{ id: 'decided' }]);
  });
});

describe('a successor', () => {
  it('finishes decided transactions and aborts overdue ones, without a request', async () => {
    const test = await TestTransactions.open();
    const [decided] = [await test.begin('decided'), await test.begin('open')];
    test.stall('b');
    await test.end(decided, 'commit');
    test.groups.coordinator.close();
    test.beforeMark = () => {};
    test.elect();
    await test.until('the commit', () => test.marked.includes('b commit 1'));
    await test.until('the abort', () => test.marked.includes('b abort 1'));
  });

  it('takes over again after a last round of the former coordinator', async () => {
    const test = await TestTransactions.open();
    const [former, producer] = [test.groups.coordinator, await test.init()];
    former.parts.rounds.resign();
    // Its write of the key `coordinator` arrives after that of the successor.
    const { clock } = test.groups.system;
    test.beforeWrite = vi.fn<() => Promise<void>>().mockImplementationOnce(() => sleep(1000, clock));
    const added = former.transactions.addLogs(producer, [test.a]);
    await test.groups.system.pass(100);
    test.elect();
    await test.result(added);
    former.close();
    await test.until('the abort', () => test.marked.includes('a abort 1'));
  });

  it('continues by itself after a write has failed', async () => {
    const test = await TestTransactions.open();
    await test.begin();
    test.beforeWrite = vi.fn<() => Promise<void>>().mockRejectedValueOnce(new KvError('unknown', 'lost'));
    await test.until('the abort', () => test.marked.includes('b abort 1'));
  });

  it('makes the former coordinator refuse calls', async () => {
    const test = await TestTransactions.open();
    const [former, producer] = [test.calls, await test.begin()];
    test.elect();
    expect(await test.codeOf(former.end(producer, 'commit'))).toBe('not-coordinator');
    expect(await test.stateOf()).toBe('open');
  });
});

it('tells the leader of a log the outcome of a transaction until its last marker is stored', async () => {
  const test = await TestTransactions.open();
  const producer = await test.begin();
  const outcomeOf = (fields = {}) => test.result(test.outcomeOf({ ...producer, number: 1, ...fields }));
  for (const other of [{ number: 2 }, { producerId: 1 }, { id: 'other' }]) expect(await outcomeOf(other)).toBe('abort');
  expect(await outcomeOf()).toBeUndefined();
  const release = test.stall('b');
  await test.end(producer, 'commit');
  await test.codeOf(test.init('app', { subject: 'bob' }));
  expect(await outcomeOf()).toBe('commit');
  release();
  await test.groups.system.pass(100);
  expect(await outcomeOf()).toBe('abort');
});

it('lets the leader of a log time a transaction out on full disks, and then refuses its commit', async () => {
  const test = await TestTransactions.open();
  const producer = await test.begin();
  const outcomeOf = () => test.outcomeOf({ ...producer, number: 1 }, { hasFullDisk: true });
  test.stall('b');
  // The coordinator's write is on its way when the leader stores the timeout.
  test.beforeWrite = async () => {
    test.beforeWrite = () => {};
    expect(await outcomeOf()).toBe('abort');
  };
  expect([await test.end(producer, 'commit'), await test.end(producer, 'commit')]).toEqual([
    'not-coordinator',
    'fenced',
  ]);
  expect([await test.stateOf(), await test.result(outcomeOf())]).toEqual(['aborting', 'abort']);
});

it('lets the leader of a log finish a committed transaction on full disks', async () => {
  const test = await TestTransactions.open();
  const producer = await test.begin();
  test.stall('b');
  await test.end(producer, 'commit');
  expect(await test.result(test.outcomeOf({ ...producer, number: 1 }, { hasFullDisk: true }))).toBe('commit');
});

it('lets an operator list and abort transactions on full disks', async () => {
  const test = await TestTransactions.open();
  const [open, decided] = [await test.begin('open'), await test.begin('decided')];
  await test.addOffsets(open, 5);
  const release = test.stall('b');
  await test.end(decided, 'commit');
  test.hasFullDisk = true;
  test.beforeWrite = (keys) => {
    if (!keys.includes(transactionKeys.essential)) throw new KvError('unavailable', 'the disks are full');
  };
  expect(await test.end(open, 'commit')).toBe('not-coordinator');
  expect(await test.result(test.calls.list(['open']))).toMatchObject([{ id: 'open' }]);
  expect(await test.codeOf(test.calls.abort('decided'))).toBe('invalid-state');
  expect(await test.codeOf(test.calls.abort('absent'))).toBe('unknown-id');
  expect(await test.result(test.calls.abort('open'))).toMatchObject({ state: 'aborting' });
  release();
  expect(await test.result(test.calls.abort('open'))).toMatchObject({ state: 'aborted' });
  test.beforeWrite = () => {};
  expect([await test.end(open, 'commit'), await test.offsets()]).toEqual(['fenced', [undefined, undefined]]);
});

it('answers forwarded calls as local ones', async () => {
  const outcomesOf = async (isForwarded: boolean): Promise<unknown[]> => {
    const test = await TestTransactions.open();
    const local = test.groups.coordinator;
    const remote = remoteKafkaCoordinator((call) => answerKafkaCall(call, local, new AbortController().signal));
    const { transactions, kafka } = isForwarded ? remote : local;
    const producer = await test.init();
    const commits = [{ log: test.a.id, offset: 3, metadata: 'é' }];
    const outcomes: unknown[] = [];
    for (const call of [
      () => transactions.addLogs(producer, [test.a]),
      () => transactions.addGroup(producer, 'billing'),
      () => transactions.addOffsets(producer, { group: 'billing', member: { memberId: 'a', generation: 1 }, commits }),
      () => transactions.addOffsets(producer, { group: 'billing', member: outsider, commits }),
      () => kafka.committed('billing', undefined, true),
      () => transactions.list(['open']),
      () => transactions.end(producer, 'commit', 7),
      () => transactions.abort('app'),
      () => transactions.init({ ...producer, timeoutMs: 1, current: producer }),
      () => transactions.describe('app'),
      () => transactions.describe('absent'),
    ]) {
      outcomes.push(await test.result<unknown>(call()).catch(({ name, code, number }) => ({ name, code, number })));
    }
    return outcomes;
  };
  const forwarded = await outcomesOf(true);
  expect(forwarded).toEqual(await outcomesOf(false));
  expect(forwarded[6]).toEqual({ name: 'TransactionError', code: 'other-transaction', number: 1 });
});
