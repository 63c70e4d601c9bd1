import type { Caller } from '@commitlog/broker';
import type { Handlers } from '@commitlog/kafka';
import { type Clock, type DiskSpace, type Logger, type Random, TaskLimit } from '@commitlog/runtime';
import type { Brokers } from './brokers.js';
import type { KafkaClient } from './client.js';
import { consumerGroupHandlers } from './consumer-groups.js';
import { EndWatches } from './end-watches.js';
import { type FetchComponents, fetchHandlers } from './fetch.js';
import { FirstUse, type TopicCreation } from './first-use.js';
import { groupAdministrationHandlers } from './group-administration.js';
import { groupMemberHandlers } from './group-members.js';
import { groupOffsetHandlers } from './group-offsets.js';
import type { KafkaNode } from './kafka-node.js';
import { epochHandlers } from './leader-epochs.js';
import { listOffsetsHandlers } from './list-offsets.js';
import type { MatchedTopicsComponents } from './matched-topics.js';
import { type MetadataComponents, metadataHandlers } from './metadata.js';
import { type MonitoringComponents, monitoringHandlers } from './monitoring.js';
import { type AppendObserver, type ProduceComponents, produceHandlers } from './produce.js';
import { ReadMemory } from './read-memory.js';
import { ReadReplicas } from './read-replicas.js';
import { ReplicaIds } from './replica-ids.js';
import { throttledHandlers } from './throttling.js';
import { topicAdministrationHandlers } from './topic-administration.js';
import { topicConfigsHandlers } from './topic-configs.js';
import { Topics } from './topics.js';
import { transactionAdministrationHandlers } from './transaction-administration.js';
import { transactionHandlers } from './transactions.js';
import { ZoneReaders } from './zone-readers.js';

export interface KafkaRequestsSettings {
  /** Tools show it as the node's log directory. */
  readonly dataDir: string;
  readonly creation: TopicCreation;
}

export interface KafkaRequestsComponents {
  readonly node: KafkaNode;
  /** Waits briefly. @throws KafkaError if this node should not tell clients about the cluster */
  readonly untilInformed: (signal: AbortSignal) => Promise<void>;
  /** Returns the broker id of a node, and chooses it at the first call. */
  readonly brokerIdOf: (node: string, signal: AbortSignal) => Promise<number>;
  readonly disk: { lookAhead(): Promise<DiskSpace | undefined> };
  readonly observeAppend: AppendObserver;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/** What a listener knows of one connection. */
export interface ConnectedClient {
  /** Its signal ends with the connection. */
  readonly caller: Caller;
  /** The client's IP address. */
  readonly host: string;
  readonly brokers: Brokers;
  /** Ends the connection. */
  readonly onDefect: (error: unknown) => void;
}

interface HandlersComponents
  extends MetadataComponents,
    MatchedTopicsComponents,
    MonitoringComponents,
    ProduceComponents,
    Omit<FetchComponents, 'replicas'> {
  readonly node: KafkaNode;
  readonly random: Random;
  readonly logger: Logger;
  readonly creation: TopicCreation;
}

/** For reads and their records. It is separate, so that consumers never delay producers. */
const readMemoryBytes = 128 * 2 ** 20;

/** Creates the handlers for each connection of a node, and holds what they share. */
export class KafkaRequests {
  readonly #shared: Omit<HandlersComponents, 'onDefect'>;

  constructor({ dataDir, creation }: KafkaRequestsSettings, components: KafkaRequestsComponents) {
    const { identity, broker, batchBytesMax } = components.node;
    const memory = new ReadMemory(readMemoryBytes);
    this.#shared = {
      ...components,
      self: identity.nodeId,
      clusterId: identity.clusterId,
      dataDir,
      creation,
      broker,
      batchBytesMax,
      memory,
      watches: new EndWatches({ broker, memory }),
      zoneReaders: new ZoneReaders(components),
      replicaIds: new ReplicaIds(components),
      patternTurns: new TaskLimit(1),
      firstUse: new FirstUse(creation, components),
    };
  }

  /**
   * Before the node stops: sends the consumers that name a zone to other replicas.
   *
   * @param withdraw announces that this node is no broker any more
   */
  sendReadersAway(withdraw: () => void): Promise<void> {
    return this.#shared.zoneReaders.sendAway(withdraw);
  }

  /** The handlers of all requests, for one client. They end with the signal of its caller. */
  handlersOf({ caller, host, brokers, onDefect }: ConnectedClient): Handlers {
    const { node, clusterId, clock } = this.#shared;
    const { signal } = caller;
    const session = node.broker.session(caller);
    signal.addEventListener('abort', () => session.close());
    const topics = new Topics(session.names, { signal, clusterId, clock });
    return handlersOf({ caller, session, topics, brokers, host }, { ...this.#shared, onDefect });
  }
}

function handlersOf(client: KafkaClient, components: HandlersComponents): Handlers {
  const forFetch = { ...components, replicas: new ReadReplicas(client, components) };
  const handlers = {
    ...metadataHandlers(client, components),
    ...monitoringHandlers(client, components),
    ...produceHandlers(client, components),
    ...epochHandlers(client, components, (requireEpoch) => fetchHandlers(client, { ...forFetch, requireEpoch })),
    ...listOffsetsHandlers(client, components),
    ...groupMemberHandlers(client, components),
    ...consumerGroupHandlers(client, components),
    ...groupOffsetHandlers(client, components),
    ...groupAdministrationHandlers(client, components),
    ...transactionHandlers(client, components),
    ...transactionAdministrationHandlers(client, components),
    ...topicAdministrationHandlers(client, components),
    ...topicConfigsHandlers(client, components),
  };
  return { ...handlers, ...throttledHandlers(handlers, client.caller, components.node.broker) };
}
