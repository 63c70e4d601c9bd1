import { defaultLog, type Handlers, notLeader, type Principal, type Security } from '@commitlog/api';
import type { coordinatorV1 } from '@commitlog/api/peer';
import type { Broker, Caller } from '@commitlog/broker';
import type { NodeLogs } from '@commitlog/catalog';
import { type CopiedCatalog, ownCopy, partitionedNameOf } from '@commitlog/catalog';
import type { NodeParts } from '@commitlog/cluster';
import type { StoreCopy } from '@commitlog/kv';
import { type Clock, collectInTurns, type Logger, type Random } from '@commitlog/runtime';
import { CopiedGroups } from './administration/copied-groups.js';
import { type GroupLag, type GroupLagComponents, groupLags } from './administration/group-lag.js';
import { JobAdministration } from './administration/job-administration.js';
import { TransactionAdministration } from './administration/transaction-administration.js';
import type { LocalLog } from './administration/waiting-logs.js';
import { GroupCoordinator } from './coordinator.js';
import { DeadLetters, type PendingLetters } from './dead-letters/dead-letters.js';
import { callCoordinator } from './kafka/coordinator-client.js';
import { coordinatorService } from './kafka/coordinator-service.js';
import { remoteKafkaCoordinator } from './kafka/kafka-calls.js';
import { GroupAccess } from './logs/group-access.js';
import { RoutedPositions } from './logs/log-positions.js';
import { groupKeys } from './state/group-records.js';
import { AtomicAppends } from './transactions/atomic-appends.js';
import type { RequestCalls } from './transactions/transaction-calls.js';

export interface NodeGroupsInit {
  /** This node. */
  readonly principal: Extract<Principal, { kind: 'node' }>;
  readonly memberTimeoutMs: number;
  readonly transactionTimeoutMsMax: number;
}

export interface NodeGroupsComponents
  extends Pick<NodeParts, 'log' | 'system' | 'features' | 'wakeup' | 'forwarding' | 'hasFullDisk'> {
  readonly logs: Pick<NodeLogs, 'catalog' | 'replicas'>;
  readonly broker: Broker;
  /** The node that leads the system group, if this one knows it. */
  readonly coordinatorNode: () => string | undefined;
  /** The size of the largest batch that the cluster accepts now. */
  readonly batchBytesMax: () => number;
  readonly security: Security;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/** A change of the leader rings the wakeup, so this limit is never needed. */
const wakeupMsMax = 3_600_000;
/** Above the time for which the coordinator lets a call about a transaction wait. */
const callMsMax = 15_000;
const retryAfterMs = 100;

/** The consumer groups and transactions on one node. It reports on the logs that it leads. */
export class NodeGroups {
  readonly coordinator: GroupCoordinator;
  readonly deadLetters: DeadLetters;
  readonly jobs: JobAdministration;
  readonly transactions: TransactionAdministration;
  readonly atomicAppends: AtomicAppends;
  /** For other nodes. */
  readonly service: Handlers<typeof coordinatorV1.CoordinatorServiceDefinition>;
  readonly #with: NodeGroupsComponents;
  readonly #closed = new AbortController();

  constructor(
    { principal, memberTimeoutMs, transactionTimeoutMsMax }: NodeGroupsInit,
    components: NodeGroupsComponents,
  ) {
    const { system, logs, features, broker, security, clock, random, logger } = components;
    const { store } = system;
    this.#with = components;
    this.coordinator = new GroupCoordinator(principal.nodeId, {
      store,
      security,
      clock,
      logger,
      memberTimeoutMs,
      features,
      isLeading: () => system.opened?.member.isLeader === true,
      positions: new RoutedPositions({ broker, principal, clock }),
      transactions: {
        markers: broker,
        random,
        timeoutMsMax: transactionTimeoutMsMax,
        hasFullDisk: components.hasFullDisk,
      },
    });
    this.deadLetters = new DeadLetters({
      coordinator: this.coordinator,
      store,
      catalog: logs.catalog,
      broker,
      principal,
      clock,
      random,
    });
    this.jobs = new JobAdministration({ ...this.coordinator.parts, broker, principal, clock, features });
    const { parts, transactions } = this.coordinator;
    this.transactions = new TransactionAdministration({ ...parts, transactions, clock });
    const { batchBytesMax } = components;
    this.atomicAppends = new AtomicAppends({
      broker,
      clock,
      batchBytesMax,
      coordinator: (caller) => this.#callsFor(caller),
    });
    this.service = coordinatorService(this.coordinator, system);
    void this.#followLeadership();
  }

  close(): void {
    this.#closed.abort();
    this.coordinator.close();
  }

  /** The groups and transactions in a copy of the store. */
  inCopy(copy: StoreCopy, catalog: CopiedCatalog): Promise<CopiedGroups> {
    const { system, security, clock, logger } = this.#with;
    return CopiedGroups.read(copy, catalog, { store: system.store, access: new GroupAccess(security), clock, logger });
  }

  async lags(): Promise<readonly GroupLag[]> {
    const { system, security, clock } = this.#with;
    if (system.opened === undefined) return [];
    const { entries } = await system.store.range({ prefix: groupKeys.prefix, limit: 1, ...ownCopy });
    if (entries.length === 0) return [];
    const led = await collectInTurns(this.#ledLogs(), clock);
    return await groupLags({
      ...{ store: system.store, clock, access: new GroupAccess(security) },
      logs: led,
      ledLog: (id) => this.#ledLog(id),
    });
  }

  async pendingLetters(): Promise<readonly PendingLetters[]> {
    const { logs, system } = this.#with;
    if (system.opened === undefined) return [];
    return await this.deadLetters.pending((id) => {
      const [led, described] = [this.#ledLog(id), logs.replicas.describedOf(id)];
      return led && { name: led.name, isUnlinked: described !== undefined && described.deadLetterLogs === undefined };
    });
  }

  /** The calls do not end with their client. */
  #callsFor({ principal, mayUse }: Caller): RequestCalls {
    const { system, forwarding, coordinatorNode: coordinator, clock } = this.#with;
    if (system.isLeader) return this.coordinator.transactions;
    const send = async (call: Uint8Array): Promise<Buffer> => {
      const node = coordinator();
      if (node === undefined) throw notLeader(undefined, retryAfterMs);
      const deadlineMs = clock.wallMs() + callMsMax;
      const caller = { principal, mayUse, timesForwarded: 0, signal: new AbortController().signal, deadlineMs };
      return await callCoordinator(node, call, { caller, forwarding, coordinator, clock });
    };
    return remoteKafkaCoordinator(send).transactions;
  }

  async #followLeadership(): Promise<void> {
    const { system, wakeup } = this.#with;
    const { signal } = this.#closed;
    for (let isLeader = false; !signal.aborted; await wakeup.next(wakeupMsMax, signal)) {
      if (isLeader === system.isLeader) continue;
      isLeader = system.isLeader;
      this.coordinator.leadershipChanged();
    }
  }

  *#ledLogs(): Generator<LocalLog, void, undefined> {
    const { log, logs } = this.#with;
    if (log.member.isLeader) yield { id: defaultLog, name: defaultLog, createdMs: 0, isForDeadLetters: false };
    for (const [described] of logs.replicas.open()) {
      const { id, name, createdMs, deadLettersOf } = described;
      if (this.#ledLog(id) === undefined) continue;
      const partitioned = partitionedNameOf(described);
      yield { id, name, partitioned, createdMs, deadLettersOf, isForDeadLetters: deadLettersOf !== undefined };
    }
  }

  #ledLog(id: string): ReturnType<GroupLagComponents['ledLog']> {
    const { log, logs } = this.#with;
    if (id !== defaultLog) return logs.replicas.ledLog(id);
    return log.member.isLeader ? { name: defaultLog, log } : undefined;
  }
}
