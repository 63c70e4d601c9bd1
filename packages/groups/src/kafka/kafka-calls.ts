/*
 * Carries the requests of Kafka's clients to the coordinator on another node, and its answers back.
 * Both are JSON. The first node has checked the permissions: only it knows the client's token.
 */
import { ApiError, type ApiErrorCode, isAnyGroupName } from '@commitlog/api';
import { subjectOf } from '@commitlog/auth/server';
import { KvError } from '@commitlog/kv';
import * as z from 'zod';
import type { GroupAdministration } from '../administration/administration.js';
import { profileRecord, shareRecord } from '../state/group-records.js';
import { assignors, GroupRefusal, type RefusalCode } from '../state/kafka-protocol.js';
import {
  type RequestCalls,
  type TransactionCalls,
  TransactionError,
  type TransactionErrorCode,
} from '../transactions/transaction-calls.js';
import { resultsRecord } from '../transactions/transaction-records.js';
import type { KafkaGroups } from './kafka-groups.js';

/** What Kafka's front end uses of a coordinator, on its own node or on another one. */
export interface KafkaCoordinator {
  readonly kafka: Pick<
    KafkaGroups,
    'join' | 'sync' | 'heartbeat' | 'memberHeartbeat' | 'leave' | 'commit' | 'committed' | 'deleteOffsets' | 'describe'
  >;
  readonly administration: Pick<GroupAdministration, 'rosters' | 'delete'>;
  readonly transactions: TransactionCalls & RequestCalls;
}

/** Sends a call to {@link answerKafkaCall} on the coordinator's node. */
export type SendKafkaCall = (call: Uint8Array) => Promise<Uint8Array>;

/** Above the size of any request that the coordinator accepts, and below that of a message. */
const callBytesMax = 8 * 2 ** 20;

const group = z.string().refine(isAnyGroupName);
const log = z.string().regex(/^[^/]+$/);
const logIds = z.object({ ids: z.array(log) });
const memberName = z.object({ memberId: z.string(), instanceId: z.string().optional() });
const claim = memberName.extend({ generation: z.number() });
const topics = z.array(z.string()).readonly();
const partitions = z.array(z.number()).readonly();
const join = z.object({
  memberId: z.string(),
  newMemberId: z.string(),
  confirmsId: z.boolean(),
  profile: profileRecord,
  owned: z
    .array(z.object({ topic: z.string(), partitions }))
    .readonly()
    .optional(),
});
const memberHeartbeat = memberName.extend({
  epoch: z.number(),
  sender: z.object({ sessionTimeoutMs: z.number(), clientId: z.string(), host: z.string(), subject: z.string() }),
  rebalanceTimeoutMs: z.number().optional(),
  assignor: z.enum(assignors).optional(),
  topics: topics.optional(),
  pattern: z.string().optional(),
  matches: z.object({ pattern: z.string(), topics }).optional(),
  owned: z
    .array(z.object({ topicId: z.string(), partitions }))
    .readonly()
    .optional(),
});
const sync = claim.extend({ protocolType: z.string().optional(), protocol: z.string().optional() });
const commit = z.object({ log, offset: z.number(), metadata: z.string() });
const commits = z.array(commit).readonly();
const producerEpoch = z.object({ producerId: z.number(), epoch: z.number() });
const transactionalId = z.object({ id: z.string(), subject: z.string() });
const producer = producerEpoch.extend(transactionalId.shape);
const logs = z.array(z.object({ name: z.string(), id: log })).readonly();
const movedCursor = z.object({ group, memberId: z.string(), logId: log, epoch: z.number(), nextOffset: z.number() });
const state = z.enum(['empty', 'open', 'committing', 'aborting', 'committed', 'aborted']);

/** A call, and how the coordinator answers it. Maps travel as lists of their entries. */
interface Method<Input, Output> {
  readonly input: z.ZodType<Input>;
  run(coordinator: KafkaCoordinator, input: Input, signal: AbortSignal): Promise<Output>;
}

function method<Input, Output>(input: z.ZodType<Input>, run: Method<Input, Output>['run']): Method<Input, Output> {
  return { input, run };
}

/** Other releases use these names and fields, too. */
const methods = {
  join: method(z.object({ group, join }), ({ kafka }, input, signal) => kafka.join(input.group, input.join, signal)),
  sync: method(
    z.object({ group, sync, shares: z.array(z.tuple([z.string(), shareRecord])) }),
    ({ kafka }, input, signal) => kafka.sync(input.group, { ...input.sync, shares: new Map(input.shares) }, signal),
  ),
  heartbeat: method(z.object({ group, claim }), ({ kafka }, input) => kafka.heartbeat(input.group, input.claim)),
  memberHeartbeat: method(z.object({ group, heartbeat: memberHeartbeat }), ({ kafka }, input) =>
    kafka.memberHeartbeat(input.group, input.heartbeat),
  ),
  leave: method(z.object({ group, members: z.array(memberName).readonly() }), async ({ kafka }, input) => {
    const refusals = await kafka.leave(input.group, input.members);
    return refusals.map((refusal) => (refusal === undefined ? null : fieldsOf(refusal)));
  }),
  commit: method(z.object({ group, claim, commits }), ({ kafka }, input) =>
    kafka.commit(input.group, input.claim, input.commits),
  ),
  committed: method(
    z.object({ group, reader: claim.optional(), requiresStable: z.boolean().optional() }),
    async ({ kafka }, input) => [...(await kafka.committed(input.group, input.reader, input.requiresStable))],
  ),
  deleteOffsets: method(
    z.object({ group, logs: z.array(z.object({ topic: z.string(), log })).readonly() }),
    async ({ kafka }, input) => [...(await kafka.deleteOffsets(input.group, input.logs))],
  ),
  describe: method(z.object({ group }), ({ kafka }, input) => kafka.describe(input.group)),
  rosters: method(z.object({}), async ({ administration }) => [...(await administration.rosters(() => true))]),
  delete: method(
    z.object({ group, subject: z.string(), only: logIds.optional() }),
    ({ administration }, input, signal) =>
      administration.delete(
        { group: input.group, only: input.only },
        { kind: 'client', subject: input.subject },
        signal,
      ),
  ),
  initTransactions: method(
    transactionalId.extend({ timeoutMs: z.number(), current: producerEpoch.optional() }),
    ({ transactions }, input) => transactions.init(input),
  ),
  createTransactionalId: method(z.object({ subject: z.string() }), ({ transactions }, { subject }) =>
    transactions.createId(subject),
  ),
  startRequest: method(
    transactionalId.extend({ number: z.number(), attempt: z.number(), logs }),
    ({ transactions }, input) => transactions.start(input),
  ),
  commitRequest: method(
    z.object({ producer, results: resultsRecord, cursor: movedCursor.optional() }),
    ({ transactions }, input) => transactions.commit(input.producer, input.results, input.cursor),
  ),
  addLogs: method(z.object({ producer, logs }), ({ transactions }, input) =>
    transactions.addLogs(input.producer, input.logs),
  ),
  addGroup: method(z.object({ producer, group }), ({ transactions }, input) =>
    transactions.addGroup(input.producer, input.group),
  ),
  addOffsets: method(
    z.object({ producer, offsets: z.object({ group, member: claim, commits }) }),
    ({ transactions }, input) => transactions.addOffsets(input.producer, input.offsets),
  ),
  endTransaction: method(
    z.object({ producer, outcome: z.enum(['commit', 'abort']), number: z.number().optional() }),
    ({ transactions }, input) => transactions.end(input.producer, input.outcome, input.number),
  ),
  listTransactions: method(z.object({ states: z.array(state).readonly().optional() }), ({ transactions }, input) =>
    transactions.list(input.states),
  ),
  describeTransaction: method(z.object({ id: z.string() }), ({ transactions }, { id }) => transactions.describe(id)),
  abortTransaction: method(z.object({ id: z.string() }), ({ transactions }, { id }) => transactions.abort(id)),
};

type Name = keyof typeof methods;
type InputOf<Of extends Name> = Parameters<(typeof methods)[Of]['run']>[1];
type OutputOf<Of extends Name> = Awaited<ReturnType<(typeof methods)[Of]['run']>>;

const callRecord = z.object({ name: z.enum(Object.keys(methods) as Name[]), input: z.unknown() });

interface Failure<Code> {
  readonly code: Code;
  readonly message: string;
}

/** Has one of its fields at most. */
interface Answer<Output> {
  readonly output?: Output;
  readonly refusal?: Failure<RefusalCode>;
  readonly error?: Failure<ApiErrorCode>;
  readonly transactionError?: Failure<TransactionErrorCode> & Pick<TransactionError, 'number' | 'canRecover'>;
}

/**
 * The coordinator on another node. Its methods throw what those of a local one throw, and the
 * errors of `send`. They ignore signals: `send` must end when the client has left.
 */
export function remoteKafkaCoordinator(send: SendKafkaCall): KafkaCoordinator {
  const ask = async <Of extends Name>(name: Of, input: InputOf<Of>): Promise<OutputOf<Of>> => {
    const call = Buffer.from(JSON.stringify({ name, input }));
    if (call.length > callBytesMax) {
      const message = `expected a request of at most ${callBytesMax} bytes, got ${call.length}: send less metadata`;
      throw new GroupRefusal('INVALID_REQUEST', message);
    }
    const { output, refusal, error, transactionError: refused } = jsonOf(await send(call)) as Answer<OutputOf<Of>>;
    if (refusal !== undefined) throw new GroupRefusal(refusal.code, refusal.message);
    if (refused !== undefined) throw new TransactionError(refused.code, refused.message, refused);
    if (error !== undefined) throw new ApiError(error.code, error.message);
    return output as OutputOf<Of>;
  };
  return {
    kafka: {
      join: (name, request) => ask('join', { group: name, join: request }),
      sync: (name, { shares, ...request }) => ask('sync', { group: name, sync: request, shares: [...shares] }),
      heartbeat: (name, member) => ask('heartbeat', { group: name, claim: member }),
      memberHeartbeat: (name, heartbeat) => ask('memberHeartbeat', { group: name, heartbeat }),
      leave: async (name, members) => {
        const refusals = await ask('leave', { group: name, members });
        return refusals.map((each) => (each === null ? undefined : new GroupRefusal(each.code, each.message)));
      },
      commit: (name, member, commits) => ask('commit', { group: name, claim: member, commits }),
      committed: async (name, reader, requiresStable) =>
        new Map(await ask('committed', { group: name, reader, requiresStable })),
      deleteOffsets: async (name, logs) => new Set(await ask('deleteOffsets', { group: name, logs })),
      describe: (name) => ask('describe', { group: name }),
    },
    administration: {
      rosters: async (isWanted) => new Map((await ask('rosters', {})).filter(([name]) => isWanted(name))),
      delete: (request, principal) =>
        ask('delete', { group: request.group, subject: subjectOf(principal), only: request.only }),
    },
    transactions: {
      init: (request) => ask('initTransactions', request),
      createId: (subject) => ask('createTransactionalId', { subject }),
      start: (attempt) => ask('startRequest', attempt),
      commit: (sender, results, cursor) => ask('commitRequest', { producer: sender, results, cursor }),
      addLogs: (sender, added) => ask('addLogs', { producer: sender, logs: added }),
      addGroup: (sender, name) => ask('addGroup', { producer: sender, group: name }),
      addOffsets: (sender, offsets) => ask('addOffsets', { producer: sender, offsets }),
      end: (sender, outcome, number) => ask('endTransaction', { producer: sender, outcome, number }),
      list: (states) => ask('listTransactions', { states }),
      describe: (id) => ask('describeTransaction', { id }),
      abort: (id) => ask('abortTransaction', { id }),
    },
  };
}

/**
 * Runs a call of {@link remoteKafkaCoordinator}. The answer includes refusals, so that they differ
 * from failures of the connection.
 *
 * @throws ApiError `INVALID_REQUEST` for a malformed call
 */
export async function answerKafkaCall(
  call: Uint8Array,
  coordinator: KafkaCoordinator,
  signal: AbortSignal,
): Promise<Uint8Array> {
  const { wanted, input } = parseCall(call);
  const answer = await wanted.run(coordinator, input, signal).then((output) => ({ output }), failedAnswer);
  return Buffer.from(JSON.stringify(answer));
}

function parseCall(call: Uint8Array): { readonly wanted: Method<unknown, unknown>; readonly input: unknown } {
  try {
    const { name, input } = callRecord.parse(jsonOf(call));
    return { wanted: methods[name], input: methods[name].input.parse(input) };
  } catch (cause) {
    const message =
      "expected a request of a Kafka client about a group or a transaction, as this node's release knows it";
    throw new ApiError('INVALID_REQUEST', message, { cause, metadata: { field: 'call' } });
  }
}

/** @throws the error itself if it is a defect */
function failedAnswer(error: unknown): Answer<never> {
  if (error instanceof GroupRefusal) return { refusal: fieldsOf(error) };
  if (error instanceof TransactionError) {
    return { transactionError: { ...fieldsOf(error), number: error.number, canRecover: error.canRecover } };
  }
  if (error instanceof KvError) return { refusal: { code: 'NOT_COORDINATOR', message: error.message } };
  if (error instanceof ApiError) return { error: fieldsOf(error) };
  throw error;
}

function fieldsOf<Code>({ code, message }: Failure<Code>): Failure<Code> {
  return { code, message };
}

function jsonOf(bytes: Uint8Array): unknown {
  return JSON.parse(new TextDecoder().decode(bytes));
}
