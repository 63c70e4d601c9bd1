import { ApiError, anyGroupNameProblem, isAnyGroupName } from '@commitlog/api';
import type { GroupNeed } from '@commitlog/broker';
import { GroupRefusal, type KafkaCoordinator, remoteKafkaCoordinator } from '@commitlog/groups/internal';
import { KafkaError, type KafkaErrorCode } from '@commitlog/kafka';
import { KvError } from '@commitlog/kv';
import { nodeOf } from '@commitlog/raft';
import type { Clock, Logger } from '@commitlog/runtime';
import type { KafkaBroker } from './brokers.js';
import type { KafkaClient } from './client.js';
import { kafkaErrorOf } from './errors.js';
import { EarlierCoordinator, senderTo } from './group-forwarding.js';
import type { KafkaNode } from './kafka-node.js';
import { Pace } from './pace.js';

export interface GroupComponents {
  readonly node: KafkaNode;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Most responses about groups have no message, and these codes alone explain too little. */
const loggedCodes: ReadonlySet<KafkaErrorCode> = new Set([
  'GROUP_MAX_SIZE_REACHED',
  'INCONSISTENT_GROUP_PROTOCOL',
  'INVALID_GROUP_ID',
  'INVALID_REGULAR_EXPRESSION',
  'INVALID_SESSION_TIMEOUT',
  'POLICY_VIOLATION',
  'UNKNOWN_SERVER_ERROR',
  'UNSUPPORTED_VERSION',
]);
const warnEveryMs = 5000;
/** When each node has last logged an error of each kind. Clients repeat requests quickly. */
const warnedMs = new WeakMap<KafkaNode, Map<KafkaErrorCode, number>>();

/** What all requests of one client about groups share: permissions, the coordinator, and errors. */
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
   * Whether this node is the one broker that names groups, because clients join the lists of all.
   * That is the coordinator, or the first broker if the coordinator is none.
   */
  get listsGroups(): boolean {
    const { brokers } = this.#client;
    const leader = this.#leader();
    if (leader === undefined) return false;
    const [first] = brokers.of(leader) === undefined ? brokers.all().keys() : [leader];
    return first === this.#with.node.identity.nodeId;
  }

  /**
   * Runs a request on a group, if the client has the permission and has asked the right broker.
   *
   * @returns the fields of the response: those of `call`, or the error
   */
  async run<Fields>(
    group: string,
    need: GroupNeed,
    call: (coordinator: KafkaCoordinator) => Promise<Fields>,
  ): Promise<Partial<Fields> & { readonly errorCode?: number; readonly errorMessage?: string }> {
    try {
      const fields = await this.#pace.run(() => {
        this.requireAccess(group, need);
        return call(this.coordinator());
      });
      return fields as Partial<Fields> & object;
    } catch (error) {
      return this.errorOf(error, group).fields as Partial<Fields> & KafkaError['fields'];
    }
  }

  /** Audits a denial. @throws an error for {@link errorOf} */
  requireAccess(group: string, need: GroupNeed): void {
    if (!isAnyGroupName(group)) throw new KafkaError('INVALID_GROUP_ID', anyGroupNameProblem(group));
    this.#client.session.permissions.requireGroup(need, group);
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
  errorOf(error: unknown, group?: string): KafkaError {
    const converted = groupErrorOf(error);
    if (loggedCodes.has(converted.code) || error instanceof EarlierCoordinator) this.#warn(converted, group);
    return converted;
  }

  /** The node that leads the system group, and so coordinates the groups. */
  #leader(): string | undefined {
    const member = this.#with.node.system.opened?.member.leader ?? null;
    return member === null ? undefined : nodeOf(member);
  }

  #warn({ code, message }: KafkaError, group?: string): void {
    const { node, clock, logger } = this.#with;
    const times = warnedMs.get(node) ?? new Map<KafkaErrorCode, number>();
    if (clock.monotonicMs() - (times.get(code) ?? Number.NEGATIVE_INFINITY) < warnEveryMs) return;
    warnedMs.set(node, times.set(code, clock.monotonicMs()));
    logger.warn({ client: this.#client.host, group: group?.slice(0, 255) }, `refused a Kafka client: ${message}`);
  }
}

function groupErrorOf(error: unknown): KafkaError {
  if (error instanceof KafkaError) return error;
  if (error instanceof GroupRefusal) return new KafkaError(error.code, error.message);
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
