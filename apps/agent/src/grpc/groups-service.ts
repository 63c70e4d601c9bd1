import {
  ApiError,
  type CallContext,
  type CallSettings,
  type CompleteHandlers,
  groupsV1,
  notLeader,
  type ServiceClient,
} from '@commitlog/api';
import { type Broker, withAddress } from '@commitlog/broker';
import { needsUpgrade, toStoreError } from '@commitlog/broker/internal';
import type { Forwarding } from '@commitlog/cluster';
import type { Group } from '@commitlog/cluster/internal';
import type { DeadLetters, GroupCoordinator } from '@commitlog/groups';
import type { AtomicAppends, JobAdministration, TransactionAdministration } from '@commitlog/groups/internal';
import { nodeOf } from '@commitlog/raft';
import type { AddressOf } from './listener.js';

type Definition = typeof groupsV1.GroupsDefinition;

export interface GroupsServiceComponents {
  /** The id of this node. */
  readonly self: string;
  /** The group `system`, once this node has opened it. */
  readonly system: () => Group | undefined;
  /** `undefined` until every node knows consumer groups. */
  readonly logs: () => object | undefined;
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
export function groupsService(components: GroupsServiceComponents): CompleteHandlers<Definition> {
  const { self, system, logs, broker, coordinator, deadLetters, jobs, transactions, forwarding, addressOf } =
    components;

  /** The node that leads the system group, if known. @throws ApiError `FAILED_PRECONDITION` */
  function leadingNode(): string | undefined {
    if (logs() === undefined) throw needsUpgrade('consumer groups');
    // A new node opens the group a moment after it begins to serve. Until then, others answer.
    const leader = system()?.member.leader ?? null;
    return leader === null ? undefined : nodeOf(leader);
  }

  async function atLeader<Response>(
    context: CallContext,
    answers: {
      readonly here: () => Promise<Response>;
      readonly there: (client: ServiceClient<Definition>, settings: CallSettings) => Promise<Response>;
    },
  ): Promise<Response> {
    const rethrow = (error: unknown) => Promise.reject(withAddress(error, addressOf));
    const leader = leadingNode();
    if (leader === self) return await told(answers.here()).catch(rethrow);
    // A call that was passed on came for the leader. If another node leads now, the client tries
    // again.
    if (leader === undefined || context.timesForwarded > 0) throw notLeader(undefined, retryAfterMs);
    const { channel, settings, release } = forwarding.open(leader, context);
    return await answers.there(channel.client(groupsV1.GroupsDefinition), settings).catch(rethrow).finally(release);
  }

  return {
    createTransactionalId: (_request, context) => components.atomicAppends.createId(context),

    // This node runs the transaction, so that its records do not all pass through the leader.
    async appendAtomically(request, context) {
      const bytes = request.appends.reduce((sum, { batch }) => sum + batch.length, 0);
      await broker.throttle('grpcAppend', context).pass(bytes);
      return await components.atomicAppends
        .append(request, context)
        .catch((error: unknown) => Promise.reject(withAddress(error, addressOf)));
    },

    sync: (request, context) =>
      atLeader<groupsV1.SyncResponse>(context, {
        here: async () => ({
          ...(await coordinator.sync(request, context.principal)),
          coordinator: self,
        }),
        there: (client, settings) => client.sync(request, settings),
      }),

    async syncStream(requests, { principal, signal }, responses) {
      // Streams are never passed on, so this one ends with the process of its members.
      const members = coordinator.openStream();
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
      const response = await atLeader(context, {
        here: () => deadLetters.append(request, context),
        there: (client, settings) => client.appendDeadLetters(request, settings),
      });
      await broker.throttle('grpcAppend', context).pass(request.batch.length);
      return response;
    },

    findDeadLetters: (request, context) =>
      atLeader(context, {
        here: () => deadLetters.find(request, context),
        there: (client, settings) => client.findDeadLetters(request, settings),
      }),

    async readDeadLetters(request, context) {
      const response = await atLeader(context, {
        here: () => deadLetters.read(request, context),
        there: (client, settings) => client.readDeadLetters(request, settings),
      });
      if (response.batches.length > 0) await broker.throttle('grpcRead', context).pass(response.batches.length);
      return response;
    },

    replayDeadLetters: (request, context) =>
      atLeader(context, {
        here: () => deadLetters.replay(request, context),
        there: async (client, settings) => {
          try {
            return await client.replayDeadLetters(request, settings);
          } catch (error) {
            if (!(error instanceof ApiError && error.code === 'UNIMPLEMENTED')) throw error;
          }
          const replayed = deadLetters.replay(request, context, {
            sync: (members) => client.sync(members, settings),
            describeGroup: (page) => client.describeGroup(page, settings),
          });
          return await told(replayed);
        },
      }),

    listGroups: (request, context) =>
      atLeader(context, {
        here: () => coordinator.administration.list(request, context.principal),
        there: (client, settings) => client.listGroups(request, settings),
      }),

    describeGroup: (request, context) =>
      atLeader(context, {
        here: () => deadLetters.describe(request, context),
        there: async (client, settings) => {
          const described = await client.describeGroup(request, settings);
          // A coordinator of an earlier release says nothing about dead letters.
          if (described.logs.every(({ takesReplays }) => takesReplays !== undefined)) return described;
          return await told(deadLetters.addTo(described, request, context));
        },
      }),

    resetGroup: (request, context) =>
      atLeader(context, {
        here: () => coordinator.administration.reset(request, context.principal, context.signal),
        there: (client, settings) => client.resetGroup(request, settings),
      }),

    restoreCursors: (request, context) =>
      atLeader(context, {
        here: () => coordinator.restore.add(request, context.principal),
        there: (client, settings) => client.restoreCursors(request, settings),
      }),

    deleteGroup: (request, context) =>
      atLeader(context, {
        here: () => coordinator.administration.delete(request, context.principal, context.signal),
        there: (client, settings) => client.deleteGroup(request, settings),
      }),

    listJobs: (request, context) =>
      atLeader(context, {
        here: () => jobs.list(request, context),
        there: (client, settings) => client.listJobs(request, settings),
      }),

    retryJob: (request, context) =>
      atLeader(context, {
        here: () => jobs.retry(request, context),
        there: (client, settings) => client.retryJob(request, settings),
      }),

    skipJob: (request, context) =>
      atLeader(context, {
        here: () => jobs.skip(request, context),
        there: (client, settings) => client.skipJob(request, settings),
      }),

    listTransactions: (request, context) =>
      atLeader(context, {
        here: () => transactions.list(request, context.principal),
        there: (client, settings) => client.listTransactions(request, settings),
      }),

    abortTransaction: (request, context) =>
      atLeader(context, {
        here: () => transactions.abort(request, context.principal),
        there: (client, settings) => client.abortTransaction(request, settings),
      }),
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
