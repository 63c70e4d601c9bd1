import { caller as anyCaller, brokerWith } from '@commitlog/broker/test/test-broker.js';
import {
  type Committed,
  type TransactionCalls,
  TransactionError,
  type TransactionErrorCode,
  type TransactionStatus,
} from '@commitlog/groups';
import { errorCodes, type HandlerName, type Handlers, KafkaError, keyTypes } from '@commitlog/kafka';
import { SeededRandom, SimulatedClock } from '@commitlog/simulation';
import { describe, expect, it, vi } from 'vitest';
import type { KafkaClient } from '../src/client.js';
import { groupMemberHandlers } from '../src/group-members.js';
import { groupOffsetHandlers } from '../src/group-offsets.js';
import { type ProduceComponents, produceHandlers } from '../src/produce.js';
import { transactionAdministrationHandlers } from '../src/transaction-administration.js';
import { type TransactionComponents, transactionHandlers } from '../src/transactions.js';

const sender = { transactionalId: 'shop', producerId: 7, producerEpoch: 3 };
const claim = { id: 'shop', producerId: 7, epoch: 3, subject: 'alice' };
const offsets = [{ name: 'orders', partitions: [{ partitionIndex: 0, committedOffset: 5, committedMetadata: null }] }];
const requests = {
  FindCoordinator: { keyType: keyTypes.transaction, coordinatorKeys: ['shop'] },
  InitProducerId: { ...sender, transactionTimeoutMs: 1000 },
  AddPartitionsToTxn: { ...sender, topics: [{ name: 'orders', partitions: [0, 1] }] },
  AddOffsetsToTxn: { ...sender, groupId: 'billing' },
  TxnOffsetCommit: { ...sender, groupId: 'billing', generationId: 4, memberId: 'm', topics: offsets },
  EndTxn: { ...sender, committed: true },
  DescribeTransactions: { transactionalIds: ['shop'] },
};
const names = Object.keys(requests) as (keyof typeof requests)[];

const statusOf = (id: string, state: TransactionStatus['state'], producerId = 7): TransactionStatus => ({
  ...{ ...claim, id, producerId, state, timeoutMs: 1000, number: 1, groups: [] },
  logs: ['orders/0', 'orders/1', 'plain', 'with/slash'].map((name) => ({ name, id: name })),
});

/** A coordinator whose open transaction has the number `state.number`. */
function coordinatorWith(state: { readonly number: number }) {
  return {
    init: vi.fn<TransactionCalls['init']>(async () => ({ producerId: 7, epoch: 4 })),
    addLogs: vi.fn<TransactionCalls['addLogs']>(async () => ({ number: state.number, refused: [] })),
    addGroup: vi.fn<TransactionCalls['addGroup']>(async () => ({ number: state.number })),
    addOffsets: vi.fn<TransactionCalls['addOffsets']>(async () => {}),
    end: vi.fn<TransactionCalls['end']>(async (_claim, _outcome, number = state.number) => {
      if (number !== state.number) throw new TransactionError('other-transaction', 'planted', state);
    }),
    list: vi.fn<TransactionCalls['list']>(async () => []),
    describe: vi.fn<TransactionCalls['describe']>(async (id) => (id === 'shop' ? statusOf(id, 'open') : undefined)),
  };
}

/** One node with the topic `orders`, of two partitions. @param denied names, as in a policy */
function nodeWith({ denied = [] as string[] } = {}) {
  const state = { number: 1 };
  const transactions = coordinatorWith(state);
  const committed = vi.fn<(...args: unknown[]) => Promise<Map<string, Partial<Committed>>>>();
  const audited: string[] = [];
  const mayUse = (name: string, _actions?: readonly string[], isRequired?: boolean, kind = 'log'): boolean => {
    const rule = kind === 'group' ? `group:${name}` : name;
    if (isRequired && denied.includes(rule)) audited.push(rule);
    return !denied.includes(rule);
  };
  const caller = { ...anyCaller, principal: { kind: 'client', subject: 'alice' } as const, mayUse };
  const { permissions } = brokerWith({}).session(caller);
  const resolver = {
    requireProducer: async (log: string) => permissions.require('produce', log),
    find: async (log: string) => ({ id: `id of ${log}` }),
    readableIdOf: async (log: string) => `id of ${permissions.require('consume', log)}`,
    describableIdOf: async (log: string) => `id of ${log}`,
    parentOf: async (log: string) => (log.startsWith('orders/') ? 'orders' : undefined),
  };
  const orders = { name: 'orders', logs: ['orders/0', 'orders/1'], settings: {} };
  const topics = {
    find: async (name: string) =>
      name === 'orders' ? orders : Promise.reject(new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', 'planted')),
    findEach: async () => new Map([['orders', orders]]),
  };
  const brokers = { of: () => ({ nodeId: 1, host: 'n1', port: 9092 }) };
  const client = { caller, session: { permissions, names: resolver }, topics, brokers } as unknown as KafkaClient;
  const node = {
    identity: { nodeId: 'n1' },
    system: { opened: { member: { isLeader: true, leader: 'n1@disk' } } },
    groups: { transactions, kafka: { committed } },
  };
  const [clock, random, logger] = [new SimulatedClock(), new SeededRandom('1'), { warn() {} }];
  const parts = { node, clock, random, logger, observeAppend: () => () => {} };
  const components = parts as unknown as TransactionComponents & ProduceComponents;
  const connect = () => {
    const makers = [transactionHandlers, transactionAdministrationHandlers, groupMemberHandlers, groupOffsetHandlers];
    const handlers: Handlers = Object.assign({}, ...[...makers, produceHandlers].map((of) => of(client, components)));
    const ask = async (name: HandlerName, request: object, context: object = {}): Promise<object> =>
      await handlers[name]!(request as never, { quota: {}, ...context } as never);
    const codesOf = async (name: keyof typeof requests, changes: object = {}, version = 0): Promise<string[]> =>
      codesIn(await ask(name, { ...requests[name], ...changes }, { version }));
    return { ask, codesOf };
  };
  return { state, transactions, committed, audited, connect, ...connect() };
}

/** The names of the errors in a response, in their order. */
function codesIn(response: object): string[] {
  return Array.from(
    JSON.stringify(response).matchAll(/rrorCode":([1-9]\d*)/g),
    ([, code]) => Object.entries(errorCodes).find(([, number]) => number === Number(code))![0],
  );
}

it('passes the requests of a transaction on, with the subject and the ids of the logs', async () => {
  const { transactions, ask, codesOf } = nodeWith();
  for (const name of names) expect([name, await codesOf(name)]).toEqual([name, []]);
  const init = { id: 'shop', subject: 'alice', timeoutMs: 1000 };
  expect(transactions.init).toHaveBeenLastCalledWith({ ...init, current: { producerId: 7, epoch: 3 } });
  const logs = ['orders/0', 'orders/1'].map((name) => ({ name, id: `id of ${name}` }));
  expect(transactions.addLogs).toHaveBeenCalledWith(claim, logs);
  expect(transactions.addGroup).toHaveBeenCalledWith(claim, 'billing');
  expect(transactions.addOffsets).toHaveBeenCalledWith(claim, {
    group: 'billing',
    member: { memberId: 'm', generation: 4 },
    commits: [{ log: 'id of orders/0', offset: 5, metadata: '' }],
  });
  expect(transactions.end).toHaveBeenCalledWith(claim, 'commit', 1);
  const granted = await ask('InitProducerId', { ...requests.InitProducerId, producerId: -1, producerEpoch: -1 });
  expect(granted).toEqual({ producerId: 7, producerEpoch: 4 });
  expect(transactions.init).toHaveBeenLastCalledWith(init);
});

it.each<[TransactionErrorCode, string]>([
  ['busy', 'CONCURRENT_TRANSACTIONS'],
  ['not-coordinator', 'NOT_COORDINATOR'],
  ['invalid-state', 'INVALID_TXN_STATE'],
  ['fenced', 'INVALID_PRODUCER_EPOCH'],
  ['unknown-id', 'INVALID_PRODUCER_ID_MAPPING'],
])('answers the refusal %s with %s', async (refusal, code) => {
  const { transactions, codesOf } = nodeWith();
  for (const call of Object.values(transactions)) call.mockRejectedValue(new TransactionError(refusal, 'planted'));
  expect(await codesOf('AddPartitionsToTxn')).toEqual([code, code]);
  for (const name of ['InitProducerId', 'AddOffsetsToTxn', 'EndTxn'] as const)
    expect(await codesOf(name)).toEqual([code]);
  expect(await codesOf('TxnOffsetCommit')).toEqual([refusal === 'busy' ? 'COORDINATOR_LOAD_IN_PROGRESS' : code]);
});

it.each([
  ['InitProducerId', 4, 'PRODUCER_FENCED', 'INVALID_PRODUCER_EPOCH'],
  ['AddPartitionsToTxn', 2, 'PRODUCER_FENCED', 'UNKNOWN_PRODUCER_ID'],
  ['AddOffsetsToTxn', 2, 'PRODUCER_FENCED', 'INVALID_PRODUCER_EPOCH'],
  ['EndTxn', 2, 'PRODUCER_FENCED', 'INVALID_PRODUCER_EPOCH'],
  ['TxnOffsetCommit', 3, 'INVALID_PRODUCER_EPOCH', 'INVALID_PRODUCER_EPOCH'],
] as const)('%s from version %i answers a replaced producer with %s', async (name, version, replaced, timedOut) => {
  const { transactions, codesOf } = nodeWith();
  for (const canRecover of [false, true]) {
    const error = new TransactionError('fenced', 'planted', { canRecover });
    for (const call of Object.values(transactions)) call.mockRejectedValue(error);
    expect(await codesOf(name, {}, version)).toContain(canRecover ? timedOut : replaced);
    expect(await codesOf(name, {}, version - 1)).toContain('INVALID_PRODUCER_EPOCH');
  }
});

describe('EndTxn', () => {
  it.each(['AddPartitionsToTxn', 'AddOffsetsToTxn'] as const)(
    'ends only the transaction of its last %s',
    async (add) => {
      const { state, connect } = nodeWith();
      const [abandoned, live] = [connect(), connect()];
      await abandoned.codesOf(add);
      state.number = 2;
      await live.codesOf(add);
      expect(await abandoned.codesOf('EndTxn')).toEqual(['CONCURRENT_TRANSACTIONS']);
      expect(await live.codesOf('EndTxn')).toEqual([]);
    },
  );

  it.each([
    [{ version: 1 }, []],
    [{ version: 1, softwareName: 'librdkafka' }, ['CONCURRENT_TRANSACTIONS']],
    [{ version: 3 }, ['CONCURRENT_TRANSACTIONS']],
  ])('succeeds at once on a new connection only for kafkajs: %j', async (context, codes) => {
    expect(codesIn(await nodeWith().ask('EndTxn', requests.EndTxn, context))).toEqual(codes);
  });

  it('succeeds on a new connection when it is repeated there', async () => {
    const { codesOf } = nodeWith();
    expect([await codesOf('EndTxn'), await codesOf('EndTxn')]).toEqual([['CONCURRENT_TRANSACTIONS'], []]);
  });
});

describe('refusals', () => {
  it.each(names)('%s needs a valid id and its permission', async (name) => {
    const denied = nodeWith({ denied: ['group:shop'] });
    expect(await denied.codesOf(name)).toContain('TRANSACTIONAL_ID_AUTHORIZATION_FAILED');
    for (const call of Object.values(denied.transactions)) expect(call).not.toHaveBeenCalled();
    expect(denied.audited).toEqual(['group:shop']);
    const id = 'x'.repeat(256);
    const invalid = { transactionalId: id, transactionalIds: [id], coordinatorKeys: [id] };
    expect(await nodeWith().codesOf(name, invalid)).toContain('INVALID_REQUEST');
  });

  it('adds no partition if one is forbidden or unknown', async () => {
    const { transactions, audited, codesOf } = nodeWith({ denied: ['orders/1'] });
    expect(await codesOf('AddPartitionsToTxn')).toEqual(['OPERATION_NOT_ATTEMPTED', 'TOPIC_AUTHORIZATION_FAILED']);
    expect(await codesOf('AddPartitionsToTxn', { topics: [{ name: 'orders', partitions: [2, 0] }] })).toEqual([
      'UNKNOWN_TOPIC_OR_PARTITION',
      'OPERATION_NOT_ATTEMPTED',
    ]);
    expect([transactions.addLogs.mock.calls, audited]).toEqual([[], ['orders/1']]);
  });

  it('reports a closed log', async () => {
    const { transactions, codesOf } = nodeWith();
    const refused = [{ id: 'id of orders/1', code: 'LOG_CLOSED', message: 'planted' }] as const;
    transactions.addLogs.mockResolvedValue({ number: 1, refused });
    expect(await codesOf('AddPartitionsToTxn')).toEqual(['POLICY_VIOLATION']);
  });

  it('offsets need the permissions for the group and the log', async () => {
    const withoutGroup = nodeWith({ denied: ['group:billing'] });
    expect(await withoutGroup.codesOf('AddOffsetsToTxn')).toEqual(['GROUP_AUTHORIZATION_FAILED']);
    expect(await withoutGroup.codesOf('TxnOffsetCommit')).toEqual(['GROUP_AUTHORIZATION_FAILED']);
    const withoutLog = nodeWith({ denied: ['orders/0'] });
    expect(await withoutLog.codesOf('TxnOffsetCommit')).toEqual(['TOPIC_AUTHORIZATION_FAILED']);
    for (const { transactions } of [withoutGroup, withoutLog]) expect(transactions.addOffsets).not.toHaveBeenCalled();
  });
});

it('reports pending offsets as unstable, if the client requires stable ones', async () => {
  const { committed, ask } = nodeWith();
  committed.mockResolvedValue(new Map([['id of orders/1', { offset: -1, isPending: true }]]));
  const groups = [{ groupId: 'billing', topics: [{ name: 'orders', partitionIndexes: [0, 1] }] }];
  const partitions = [{ errorCode: 0 }, { errorCode: errorCodes.UNSTABLE_OFFSET_COMMIT, committedOffset: -1 }];
  expect(await ask('OffsetFetch', { groups, requireStable: true })).toMatchObject({
    groups: [{ topics: [{ partitions }] }],
  });
  expect(committed).toHaveBeenCalledWith('billing', undefined, true);
});

it('lists the ids that match the filters and that the client may see', async () => {
  const { transactions, ask } = nodeWith({ denied: ['group:secret'] });
  transactions.list.mockResolvedValue([
    statusOf('shop', 'open'),
    statusOf('secret', 'open'),
    statusOf('other', 'open', 8),
  ]);
  expect(await ask('ListTransactions', { stateFilters: ['Ongoing', 'Dead', 'Lost'], producerIdFilters: [7] })).toEqual({
    unknownStateFilters: ['Lost'],
    transactionStates: [{ transactionalId: 'shop', producerId: 7, transactionState: 'Ongoing' }],
  });
  expect(transactions.list).toHaveBeenCalledWith(['open']);
});

it('describes a transaction with the partitions that the client may know', async () => {
  const { ask } = nodeWith({ denied: ['orders/0'] });
  const topics = [
    { topic: 'orders', partitions: [1] },
    { topic: 'plain', partitions: [0] },
  ];
  expect(await ask('DescribeTransactions', { transactionalIds: ['shop', 'unused'] })).toMatchObject({
    transactionStates: [
      { transactionState: 'Ongoing', producerId: 7, producerEpoch: 3, transactionTimeoutMs: 1000, topics },
      { transactionalId: 'unused', errorCode: errorCodes.TRANSACTIONAL_ID_NOT_FOUND },
    ],
  });
});
