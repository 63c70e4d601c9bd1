import {
  type CallContext,
  type CallSettings,
  groupsV1,
  type Handlers,
  notLeader,
  type ServiceClient,
} from '@commitlog/api';
import { type Broker, toStoreError, withAddress } from '@commitlog/broker';
import type { Forwarding } from '@commitlog/cluster';
import { askNode, type Group } from '@commitlog/cluster';
import type {
  AtomicAppends,
  DeadLetters,
  GroupCoordinator,
  JobAdministration,
  TransactionAdministration,
} from '@commitlog/groups';
import { nodeOf } from '@commitlog/raft';
import type { AddressOf } from './listener.js';

type Definition = typeof groupsV1.GroupsDefinition;
type Client = ServiceClient<Definition>;
/** The methods with one request and one response. */
type Unary = Exclude<keyof Client, 'syncStream'>;
type RequestOf<Method extends Unary> = Parameters<Client[Method]>[0];
type ResponseOf<Method extends Unary> = ReturnType<Client[Method]> extends Promise<infer Response> ? Response : never;
/** In this form, the compiler knows that a method, its request and its response belong together. */
type UnaryClient = {
  readonly [Method in Unary]: (request: RequestOf<Method>, settings: CallSettings) => Promise<ResponseOf<Method>>;
};

export interface GroupsServiceComponents {
  /** The id of this node. */
  readonly self: string;
  /** The group `system`, once this node has opened it. */
  readonly system: () => Group | undefined;
  readonly broker: Pick<Broker, 'throttle'>;
  readonly coordinator: GroupCoordinator;
  readonly deadLetters: DeadLetters;
  readonly jobs: JobAdministration;
  readonly transactions: TransactionAdministration;
  readonly atomicAppends: AtomicAppends;
  readonly forwarding: Pick<Forwarding, 'open'>;
  readonly addressOf: AddressOf;
}

const retryAfterMs = 100;

/**
 * The public gRPC service `log.v1.Groups`. The leader of the system group answers, because the
 * store is there. The other nodes pass calls on to it. It also checks the permissions.
 */
export function groupsService(components: GroupsServiceComponents): Handlers<Definition> {
  const { self, system, broker, coordinator, deadLetters, jobs, transactions, forwarding, addressOf } = components;

  /** The node that leads the system group, if known. */
  function leadingNode(): string | undefined {
    // A new node opens the group a moment after it begins to serve. Until then, others answer.
    const leader = system()?.member.leader ?? null;
    return leader === null ? undefined : nodeOf(leader);
  }

  /** Handles a method with `here` on the leader. Other nodes pass the call on for their client. */
  function atLeader<Method extends Unary>(
    method: Method,
    here: (request: RequestOf<Method>, context: CallContext) => Promise<ResponseOf<Method>>,
  ): (request: RequestOf<Method>, context: CallContext) => Promise<ResponseOf<Method>> {
    const rethrow = (error: unknown) => Promise.reject(withAddress(error, addressOf));
    return async (request, context) => {
      const node = leadingNode();
      if (node === self) return await told(here(request, context)).catch(rethrow);
      // A call that was passed on came for the leader. If another node leads now, the client tries
      // again.
      if (node === undefined || context.timesForwarded > 0) throw notLeader(undefined, retryAfterMs);
      const call = { node, service: groupsV1.GroupsDefinition, onBehalfOf: context };
      return await askNode(call, forwarding, (client: UnaryClient, settings) =>
        client[method](request, settings),
      ).catch(rethrow);
    };
  }

  const appendLetters = atLeader('appendDeadLetters', (request, context) => deadLetters.append(request, context));
  const readLetters = atLeader('readDeadLetters', (request, context) => deadLetters.read(request, context));

  return {
    createTransactionalId: (_request, context) => components.atomicAppends.createId(context),

    // This node runs the transaction, so that its records do not all pass through the leader.
    async appendAtomically(request, context) {
      const bytes = request.appends.reduce((sum, { batch }) => sum + batch.length, 0);
      await broker.throttle('grpcAppend', context).pass(bytes);
      const response = await components.atomicAppends
        .append(request, context)
        .catch((error: unknown) => Promise.reject(withAddress(error, addressOf)));
      return { ...response, coordinator: leadingNode() };
    },

    sync: atLeader('sync', async (request, { principal }) => ({
      ...(await coordinator.sync(request, principal)),
      coordinator: self,
    })),

    async syncStream(requests, { principal, signal }, responses) {
      // Streams are never passed on, so this one ends with the process of its members.
      // If a notice cannot be sent, the stream has ended, which also ends the loop.
      const members = coordinator.openStream((notice) => void responses.write(notice).catch(() => {}));
      signal.addEventListener('abort', () => members.close(), { once: true });
      try {
        for await (const request of requests) {
          if (leadingNode() !== self) throw notLeader(undefined, retryAfterMs);
          const complete = members.requestOf(request);
          const response = await told(coordinator.sync(complete, principal, members.connection));
          await responses.write(members.responseOf(response));
        }
      } finally {
        members.close();
      }
    },

    async appendDeadLetters(request, context) {
      const response = await appendLetters(request, context);
      await broker.throttle('grpcAppend', context).pass(request.batch.length);
      return response;
    },

    findDeadLetters: atLeader('findDeadLetters', (request, context) => deadLetters.find(request, context)),

    async readDeadLetters(request, context) {
      const response = await readLetters(request, context);
      if (response.batches.length > 0) await broker.throttle('grpcRead', context).pass(response.batches.length);
      return response;
    },

    replayDeadLetters: atLeader('replayDeadLetters', (request, context) => deadLetters.replay(request, context)),

    listGroups: atLeader('listGroups', (request, { principal }) => coordinator.administration.list(request, principal)),

    describeGroup: atLeader('describeGroup', (request, context) => deadLetters.describe(request, context)),

    resetGroup: atLeader('resetGroup', (request, { principal, signal }) =>
      coordinator.administration.reset(request, principal, signal),
    ),

    pauseGroup: atLeader('pauseGroup', (request, context) => coordinator.pauses.pause(request, context)),

    resumeGroup: atLeader('resumeGroup', (request, context) => coordinator.pauses.resume(request, context)),

    restoreCursors: atLeader('restoreCursors', (request, { principal }) => coordinator.restore.add(request, principal)),

    deleteGroup: atLeader('deleteGroup', (request, { principal, signal }) =>
      coordinator.administration.delete(request, principal, signal),
    ),

    listJobs: atLeader('listJobs', (request, context) => jobs.list(request, context)),

    retryJob: atLeader('retryJob', (request, context) => jobs.retry(request, context)),

    skipJob: atLeader('skipJob', (request, context) => jobs.skip(request, context)),

    listTransactions: atLeader('listTransactions', (request, { principal }) => transactions.list(request, principal)),

    abortTransaction: atLeader('abortTransaction', (request, { principal }) => transactions.abort(request, principal)),
  };
}

/** Converts errors of the coordinator for the client. */
async function told<Response>(answer: Promise<Response>): Promise<Response> {
  try {
    return await answer;
  } catch (error) {
    throw toStoreError(error, 'the coordinator of the consumer groups');
  }
}
