import { ApiError, anyGroupNameProblem, isAnyGroupName } from '@commitlog/api';
import type { GroupNeed } from '@commitlog/broker';
import {
  GroupRefusal,
  type KafkaCoordinator,
  remoteKafkaCoordinator,
  type TransactionCalls,
  TransactionError,
  type TransactionErrorCode,
} from '@commitlog/groups';
import { KafkaError, type KafkaErrorCode } from '@commitlog/kafka';
import { KvError } from '@commitlog/kv';
import { nodeOf } from '@commitlog/raft';
import { type Clock, type Logger, Pace } from '@commitlog/runtime';
import type { KafkaBroker } from './brokers.js';
import type { KafkaClient } from './client.js';
import { kafkaErrorOf } from './errors.js';
import { senderTo } from './group-forwarding.js';
import type { KafkaNode } from './kafka-node.js';
import { requireTransactionalId } from './transaction-access.js';

export interface GroupComponents {
  readonly node: KafkaNode;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** What a request is about, for the node's log. */
interface RequestNames {
  readonly group?: string;
  readonly transactionalId?: string;
}

/** The fields of a response, or its error. */
export type Answered<Fields> = Partial<Fields> & { readonly errorCode?: number; readonly errorMessage?: string };

const transactionCodes: Readonly<Record<TransactionErrorCode, KafkaErrorCode>> = {
  'invalid-id': 'INVALID_REQUEST',
  'invalid-timeout': 'INVALID_TRANSACTION_TIMEOUT',
  'unknown-id': 'INVALID_PRODUCER_ID_MAPPING',
  // `transactions.ts` has other codes for the clients that know them.
  fenced: 'INVALID_PRODUCER_EPOCH',
  'invalid-state': 'INVALID_TXN_STATE',
  'other-transaction': 'CONCURRENT_TRANSACTIONS',
  'too-large': 'POLICY_VIOLATION',
  'no-room': 'COORDINATOR_NOT_AVAILABLE',
  busy: 'CONCURRENT_TRANSACTIONS',
  // After REQUEST_TIMED_OUT, librdkafka would tell its program to abort.
  'not-coordinator': 'NOT_COORDINATOR',
};

/** Most responses about groups have no message, and these codes alone explain too little. */
const loggedCodes: ReadonlySet<KafkaErrorCode> = new Set([
  'GROUP_MAX_SIZE_REACHED',
  'INCONSISTENT_GROUP_PROTOCOL',
  'INVALID_GROUP_ID',
  'INVALID_REGULAR_EXPRESSION',
  'INVALID_SESSION_TIMEOUT',
  'INVALID_TRANSACTION_TIMEOUT',
  'POLICY_VIOLATION',
  'TRANSACTIONAL_ID_AUTHORIZATION_FAILED',
  'UNKNOWN_SERVER_ERROR',
  'UNSUPPORTED_VERSION',
]);
const warnEveryMs = 5000;
/** When each node has last logged an error of each kind. Clients repeat requests quickly. */
const warnedMs = new WeakMap<KafkaNode, Map<KafkaErrorCode, number>>();

/**
 * What all requests of one client about groups and transactions share: permissions, the
 * coordinator, and errors.
 */
export class GroupCalls {
  readonly #client: KafkaClient;
  readonly #with: GroupComponents;
  readonly #pace: Pace;

  constructor(client: KafkaClient, components: GroupComponents) {
    this.#client = client;
    this.#with = components;
    this.#pace = new Pace({ clock: components.clock, signal: client.caller.signal });
  }

  /** Whether this node coordinates the groups. */
  get isCoordinator(): boolean {
    return this.#with.node.system.opened?.member.isLeader === true;
  }

  /**
   * Only one broker lists groups and transactions, because clients join the lists of all. That is
   * the coordinator, or the first broker if the coordinator is none.
   *
   * @returns `undefined` on the other brokers
   * @throws KafkaError while there is no coordinator, because an empty list would be wrong
   */
  listingCoordinator(): KafkaCoordinator | undefined {
    const { brokers } = this.#client;
    this.findCoordinator();
    const leader = this.#leader()!;
    const [first] = brokers.of(leader) === undefined ? brokers.all().keys() : [leader];
    return first === this.#with.node.identity.nodeId ? this.coordinator() : undefined;
  }

  /**
   * Runs a request on a group, if the client has the permission and has asked the right broker.
   *
   * @returns the fields of the response: those of `call`, or the error
   */
  run<Fields>(
    group: string,
    need: GroupNeed,
    call: (coordinator: KafkaCoordinator) => Promise<Fields>,
  ): Promise<Answered<Fields>> {
    return this.#answer({ group }, () => {
      this.requireAccess(group, need);
      return call(this.coordinator());
    });
  }

  /** As {@link run}, for a request with a transactional id. */
  runForTransaction<Fields>(
    transactionalId: string,
    need: 'join' | 'describe',
    call: (transactions: TransactionCalls) => Promise<Fields>,
  ): Promise<Answered<Fields>> {
    return this.#answer({ transactionalId }, () => {
      this.requireTransactionAccess(transactionalId, need);
      return call(this.coordinator().transactions);
    });
  }

  async #answer<Fields>(names: RequestNames, call: () => Promise<Fields>): Promise<Answered<Fields>> {
    try {
      return (await this.#pace.run(call)) as Partial<Fields> & object;
    } catch (error) {
      return this.errorOf(error, names).fields as Partial<Fields> & KafkaError['fields'];
    }
  }

  /** Audits a denial. @throws an error for {@link errorOf} */
  requireAccess(group: string, need: GroupNeed): void {
    if (!isAnyGroupName(group)) throw new KafkaError('INVALID_GROUP_ID', anyGroupNameProblem(group));
    this.#client.session.permissions.requireGroup(need, group);
  }

  /** As {@link requireAccess}, for a transactional id. */
  requireTransactionAccess(id: string, need: 'join' | 'describe'): void {
    requireTransactionalId(id, need, this.#client);
  }

  /**
   * The broker to which the client sends its requests: the coordinator, or this node if the
   * coordinator has no listener for the client.
   *
   * @throws KafkaError `COORDINATOR_NOT_AVAILABLE`
   */
  findCoordinator(): KafkaBroker {
    const { brokers } = this.#client;
    const leader = this.#leader();
    const broker = leader && (brokers.of(leader) ?? brokers.of(this.#with.node.identity.nodeId));
    if (broker) return broker;
    throw new KafkaError('COORDINATOR_NOT_AVAILABLE', 'the cluster is choosing a coordinator: try again');
  }

  /** @throws KafkaError `NOT_COORDINATOR` if the client must look for the coordinator again */
  coordinator(): KafkaCoordinator {
    const { node, clock } = this.#with;
    const { caller, brokers } = this.#client;
    if (this.isCoordinator) return node.groups;
    const leader = this.#leader();
    if (leader === undefined || brokers.of(leader) !== undefined) {
      throw new KafkaError('NOT_COORDINATOR', 'another node coordinates the groups');
    }
    const coordinator = (): string | undefined => this.#leader();
    return remoteKafkaCoordinator(senderTo(leader, { caller, forwarding: node.forwarding, coordinator, clock }));
  }

  /** @throws the error itself if it is a defect */
  errorOf(error: unknown, names: RequestNames = {}): KafkaError {
    const converted = groupErrorOf(error);
    const isLasting = error instanceof TransactionError && error.code === 'no-room';
    if (loggedCodes.has(converted.code) || isLasting) this.#warn(converted, names);
    return converted;
  }

  /** The node that leads the system group, and so coordinates the groups. */
  #leader(): string | undefined {
    const member = this.#with.node.system.opened?.member.leader ?? null;
    return member === null ? undefined : nodeOf(member);
  }

  #warn({ code, message }: KafkaError, { group, transactionalId }: RequestNames): void {
    const { node, clock, logger } = this.#with;
    const times = warnedMs.get(node) ?? new Map<KafkaErrorCode, number>();
    if (clock.monotonicMs() - (times.get(code) ?? Number.NEGATIVE_INFINITY) < warnEveryMs) return;
    warnedMs.set(node, times.set(code, clock.monotonicMs()));
    const names = { group: group?.slice(0, 255), transactionalId: transactionalId?.slice(0, 255) };
    logger.warn({ client: this.#client.host, ...names }, `refused a Kafka client: ${message}`);
  }
}

function groupErrorOf(error: unknown): KafkaError {
  if (error instanceof KafkaError) return error;
  if (error instanceof GroupRefusal) return new KafkaError(error.code, error.message);
  if (error instanceof TransactionError) return new KafkaError(transactionCodes[error.code], error.message);
  // Every client looks for the coordinator again after this code, and all requests can be repeated.
  if (error instanceof KvError) return new KafkaError('NOT_COORDINATOR', error.message);
  if (error instanceof ApiError && error.code === 'GROUP_NOT_FOUND') {
    return new KafkaError('GROUP_ID_NOT_FOUND', error.message);
  }
  if (error instanceof ApiError && error.code === 'PERMISSION_DENIED') {
    return new KafkaError('GROUP_AUTHORIZATION_FAILED', error.message);
  }
  if (error instanceof ApiError && error.code === 'GROUP_IN_USE')
    return new KafkaError('NON_EMPTY_GROUP', error.message);
  const { code, message } = kafkaErrorOf(error);
  return new KafkaError(code === 'POLICY_VIOLATION' ? code : 'NOT_COORDINATOR', message);
}
