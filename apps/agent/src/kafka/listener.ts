import { setMaxListeners } from 'node:events';
import { ApiError } from '@commitlog/api';
import type { ServerTls } from '@commitlog/auth/server';
import { AgentError, addressText } from '@commitlog/cluster';
import { type Handlers, type KafkaConnection, KafkaError, MemoryBudget, serveStream } from '@commitlog/kafka';
import {
  answerBytesMax,
  Brokers,
  brokerTags,
  KafkaRequests,
  type Side,
  type TopicCreation,
} from '@commitlog/kafka-broker';
import { type Address, type Logger, type Random, repeat, type Timer, Wakeup } from '@commitlog/runtime';
import type { ClusterNode } from '../assembly/cluster-node.js';
import { brokerIdOf } from '../assembly/kafka-id.js';
import { kafkaAddressOf, kafkaSides } from '../configuration/kafka-sides.js';
import { retentionIn } from '../configuration/retention.js';
import type { Configuration } from '../configuration/settings.js';
import type { ListenerLimits } from '../connection-limits.js';
import type { Metrics } from '../observability/metrics.js';
import { connectedCaller, type Identity } from '../security/grants.js';
import { type AuthenticationComponents, auditedMethod, authenticationOf } from './authentication.js';
import { registerKafkaMetrics } from './metrics.js';
import type { KafkaServer, KafkaSocket, KafkaSockets } from './sockets.js';

export interface KafkaListenerComponents extends AuthenticationComponents {
  readonly node: ClusterNode;
  readonly sockets: KafkaSockets;
  /** Absent for a node without TLS. */
  readonly tls: ServerTls | undefined;
  /** Maximum number of connections on each side. */
  readonly connectionsMax: number;
  readonly listeners: Pick<ListenerLimits, 'open'>;
  readonly metrics: Pick<Metrics, 'registry' | 'problem'>;
  readonly random: Random;
  readonly logger: Logger;
}

/** The memory of all connections for requests and answers. */
const requestMemoryBytes = 64 * 2 ** 20;
/** A client that takes this long to authenticate, send a request or read an answer is closed. */
const stallMs = 15_000;
/** An idle connection is closed after this time, as with Kafka's `connections.max.idle.ms`. */
const idleMsMax = 600_000;
const limits = {
  // Enough for 20,000 topics with a partition each. Decoding more would take too long for Raft.
  elementsMax: 40_000,
  answerBytesMax,
  idleIntervalsMax: idleMsMax / stallMs,
};
/** How long a client waits for a node that knows too little about the cluster. */
const informedMsMax = 3000;
/** How long the running requests may take when the node stops. */
const stopMsMax = 2000;
const retryMs = 50;
/** Minimum time between two warnings about closed connections. */
const warnEveryMs = 1000;
const connectionClosed = new ApiError('CANCELLED', 'the connection is closed');

/** Serves Kafka's clients: accepts their connections, and announces this node as a broker. */
export class KafkaListener {
  /** What clients are told, for each side that has a listener. Complete after `start`. */
  readonly addresses: Map<Side, Address> = new Map();
  readonly #configuration: Configuration;
  readonly #with: KafkaListenerComponents;
  readonly #requests: KafkaRequests;
  readonly #budget = new MemoryBudget(requestMemoryBytes);
  readonly #servers: KafkaServer[] = [];
  readonly #connections = new Set<KafkaConnection>();
  readonly #stopping = new AbortController();
  /** Rung when this node has its broker id, and when a connection closes during a stop. */
  readonly #wakeup: Wakeup;
  #hasId = false;
  #stallCheck: Timer | undefined;
  #warnedMs = Number.NEGATIVE_INFINITY;

  constructor(configuration: Configuration, components: KafkaListenerComponents) {
    const { node, clock, random, logger, metrics } = components;
    this.#configuration = configuration;
    this.#with = components;
    this.#wakeup = new Wakeup({ clock });
    this.#requests = new KafkaRequests(
      { dataDir: configuration['data-dir'], creation: creationOf(configuration) },
      {
        node,
        clock,
        random,
        logger,
        disk: node.disk.forecast,
        brokerIdOf: (name, signal) => brokerIdOf(name, node.system.store, signal),
        untilInformed: (signal) => this.#untilInformed(signal),
        observeAppend: registerKafkaMetrics(metrics.registry, { clock, connections: () => this.#connections.size }),
      },
    );
  }

  /** Call this after gossip has started. @throws errors of listening; AgentError `settings` */
  async start(): Promise<void> {
    const { node, sockets, tls, security, connectionsMax, listeners } = this.#with;
    const sides = (['inside', 'outside'] as const).filter((side) => this.#configuration[kafkaSides[side].listen]);
    for (const side of sides) {
      const brokers = new Brokers(side, node);
      const server = await sockets.listen({
        ...{ tls, at: this.#configuration[kafkaSides[side].listen]! },
        allowsTls12: this.#configuration['kafka.allow-tls12'],
        connectionsMax,
        ...listeners.open(kafkaSides[side].listen, connectionsMax),
        onSocket: (socket) => this.#serve(socket, brokers),
        onRefused: (from, why) => {
          if (security !== 'insecure') security.onRefused?.({ method: auditedMethod, peer: addressText(from), why });
        },
      });
      this.#servers.push(server);
      this.addresses.set(side, kafkaAddressOf(kafkaSides[side], this.#configuration, server.port));
    }
    try {
      this.#announce(0);
    } catch (cause) {
      const message = `the advertised addresses are too long for gossip: use shorter names, or the hosts of advertise and external.advertise for Kafka's clients, too`;
      throw new AgentError('settings', message, { cause });
    }
    this.#stallCheck = repeat({ everyMs: stallMs }, this.#with.clock, () => {
      for (const connection of [...this.#connections]) connection.closeIfStalled();
    });
    void this.#register();
  }

  /** Answers the running requests first, so that producers need not guess their outcome. */
  async stop(): Promise<void> {
    const { clock } = this.#with;
    await this.#requests.sendReadersAway(() => this.#announce(0));
    this.#stopping.abort();
    this.#stallCheck?.cancel();
    for (const server of this.#servers.splice(0)) server.close();
    for (const connection of [...this.#connections]) connection.drain();
    const endMs = clock.monotonicMs() + stopMsMax;
    while (this.#connections.size > 0 && clock.monotonicMs() < endMs) await this.#wakeup.next(retryMs);
    for (const connection of [...this.#connections]) connection.close();
  }

  /** Gets this node's broker id, once the cluster can store it. Never throws. */
  async #register(): Promise<void> {
    const { node, logger } = this.#with;
    const { signal } = this.#stopping;
    for (let attempt = 1; !signal.aborted; attempt += 1) {
      try {
        this.#announce(await brokerIdOf(node.identity.nodeId, node.system.store, signal));
        this.#hasId = true;
        this.#wakeup.ring();
        return;
      } catch (error) {
        logger.debug({ error }, 'this node has no broker id yet');
      }
      await this.#wakeup.next(Math.min(attempt * retryMs, 1000), signal);
    }
  }

  #announce(id: number): void {
    const { gossip, identity } = this.#with.node;
    gossip.announce(brokerTags(id, this.addresses, gossip.member(identity.nodeId)?.tags ?? {}));
  }

  /** The closed connection makes a client ask another node. */
  async #untilInformed(signal: AbortSignal): Promise<void> {
    const { clock } = this.#with;
    const endMs = clock.monotonicMs() + informedMsMax;
    for (let problem = this.#problem; problem !== undefined; problem = this.#problem) {
      if (signal.aborted || clock.monotonicMs() >= endMs) throw new KafkaError('BROKER_NOT_AVAILABLE', problem);
      await this.#wakeup.next(retryMs, signal);
    }
  }

  /** Why this node should not tell clients about the cluster. */
  get #problem(): string | undefined {
    const { log, system } = this.#with.node;
    // A node that is cut off would name itself as the only broker, and keep its clients.
    const hasLeader = log.member.leader !== null || (system.opened?.member.leader ?? null) !== null;
    return this.#hasId && hasLeader ? undefined : 'this node does not reach a quorum of the cluster';
  }

  #serve(socket: KafkaSocket, brokers: Brokers): void {
    const ended = new AbortController();
    setMaxListeners(0, ended.signal);
    const drain = (reason: unknown): void => connection.drain(reason);
    const newHandlers = (): Handlers => {
      const caller = connectedCaller(() => identity, this.#with.security, ended.signal);
      return this.#requests.handlersOf({ caller, brokers, host: socket.from.host, onDefect: drain });
    };
    const onToken = (accepted: Identity, isFirst: boolean): void => {
      identity = accepted;
      // No handler runs before the first token, so the table can still be replaced then. Later it
      // stays, because the handlers keep the order of appends and the positions of reads.
      if (isFirst) Object.assign(handlers, newHandlers());
    };
    const authentication = authenticationOf(socket, { onToken, onEnded: drain }, this.#with);
    let identity = authentication?.identity;
    const handlers = newHandlers();
    const onClose = (reason: unknown): void => {
      this.#connections.delete(connection);
      if (this.#stopping.signal.aborted) this.#wakeup.ring();
      this.#report(reason, socket.from);
    };
    const budget = this.#budget;
    const connection = serveStream(socket.stream, limits, { handlers, sasl: authentication?.sasl, budget, onClose });
    connection.signal.addEventListener('abort', () => ended.abort(connectionClosed));
    socket.distrusted?.addEventListener('abort', () => connection.drain());
    this.#connections.add(connection);
    if (authentication === undefined || this.#stopping.signal.aborted) connection.close();
  }

  /** Kafka's protocol cannot tell a client why its connection closes, so the log must. */
  #report(reason: unknown, from: Address): void {
    const { logger, metrics, clock } = this.#with;
    const client = addressText(from);
    if (reason === undefined || reason === connectionClosed) return;
    if (reason instanceof KafkaError || reason instanceof ApiError) {
      if (clock.monotonicMs() - this.#warnedMs < warnEveryMs) return;
      this.#warnedMs = clock.monotonicMs();
      logger.warn({ client }, `closed the connection of a Kafka client: ${reason.message}`);
    } else if (isSocketError(reason)) logger.debug({ client, error: reason }, 'the connection of a Kafka client broke');
    else {
      metrics.problem('defect');
      logger.error({ client, error: reason }, 'a request of a Kafka client failed');
    }
  }
}

function creationOf(configuration: Configuration): TopicCreation {
  const otherwise = configuration['auto-create'] ? 'plain' : 'nothing';
  const atFirstUse = configuration['kafka.auto-create'] ? 'partitioned' : otherwise;
  const retention = retentionIn(configuration, 'new-log-retention');
  return { atFirstUse, partitions: configuration['kafka.partitions'], retention };
}

function isSocketError(error: unknown): boolean {
  const { code } = error as { readonly code?: unknown };
  return typeof code === 'string' && /^(E[A-Z]+$|ERR_SSL_|ERR_STREAM_)/.test(code);
}
