/** The streams of NATS JetStream. Each has one subject, which is its name. */
import { AckPolicy, type Consumer, type JetStreamManager, jetstreamManager } from '@nats-io/jetstream';
import { connect, type NatsConnection } from '@nats-io/transport-node';
import type { NodeProcess, ProcessCluster } from '../../../cluster/process-cluster.js';
import { eventually } from '../../../cluster/waiting.js';
import { prepareNats, startNats } from '../../../tools/nats.js';
import { numberedValue } from '../inputs.js';
import type { SystemOf } from '../row.js';
import type { Follower, OnValue, Streams } from './streams.js';

/** The client of one server. */
interface Link {
  readonly connection: NatsConnection;
  readonly manager: JetStreamManager;
}

const timeoutMs = 30_000;
const synced = { sync_interval: 'always' };

export function natsStreams(nodes = 1): SystemOf<Streams> {
  return () => ({
    title: 'NATS',
    nodes: { nodes, isInsecure: true },
    prepare: prepareNats,
    async start(cluster) {
      await startNats(cluster, synced);
      return await NatsStreams.open(cluster);
    },
  });
}

/** Starts the only node of a cluster, and stores one message as soon as it can. */
export async function startAndPublish(cluster: ProcessCluster): Promise<number> {
  await startNats(cluster, synced);
  const patience = { pauseMs: 1, check: cluster.checkRunning };
  const connection = await eventually(() => connectTo(cluster, cluster.node('n1')), patience);
  await (await jetstreamManager(connection)).streams.add({ name: 'first', subjects: ['first'] });
  return await publish(connection, 'first', numberedValue(0)).finally(() => connection.close());
}

class NatsStreams implements Streams {
  readonly #cluster: ProcessCluster;
  /** By the name of the node. */
  readonly #links = new Map<string, Link>();
  /** The node of each stream. Another one would have to forward its messages. */
  readonly #leaders = new Map<string, string>();
  readonly #cursors = new Map<string, Consumer>();

  private constructor(cluster: ProcessCluster) {
    this.#cluster = cluster;
  }

  static async open(cluster: ProcessCluster): Promise<Streams> {
    const streams = new NatsStreams(cluster);
    const patience = { check: cluster.checkRunning };
    for (const node of cluster.nodes) {
      const connection = await eventually(() => connectTo(cluster, node), patience);
      cluster.stopped.addEventListener('abort', () => void connection.close());
      const manager = await jetstreamManager(connection, { timeout: timeoutMs, checkAPI: false });
      streams.#links.set(node.name, { connection, manager });
    }
    // Before the servers have elected a leader, a request can get no answer.
    const impatient = await jetstreamManager(streams.#linkOf().connection, { timeout: 500, checkAPI: false });
    await eventually(() => impatient.streams.add({ name: 'ready', num_replicas: cluster.nodes.length }), patience);
    return streams;
  }

  async create(name: string): Promise<void> {
    const { cluster } = await this.#linkOf().manager.streams.add({
      ...{ name, subjects: [name], num_replicas: this.#cluster.nodes.length },
      ...{ allow_atomic: true, allow_direct: true },
    });
    if (cluster?.leader !== undefined) this.#leaders.set(name, cluster.leader);
  }

  delete(name: string): Promise<unknown> {
    return this.#linkOf().manager.streams.delete(name);
  }

  list(): Promise<string[]> {
    return Array.fromAsync(this.#linkOf().manager.streams.names());
  }

  async count(name: string): Promise<number> {
    return (await this.#linkOf(name).manager.streams.info(name)).state.messages;
  }

  append(name: string, value: Buffer): Promise<number> {
    return publish(this.#linkOf(name).connection, name, value);
  }

  appendBatch(name: string, numbers: readonly number[]): Promise<unknown> {
    return this.#publishAtomically(name, numbers.map(numberedValue));
  }

  appendToBoth(first: string, _second: string, value: Buffer): Promise<unknown> {
    return this.#publishAtomically(first, [value, value]);
  }

  async appendOnce(name: string, value: Buffer): Promise<number> {
    const connection = await connectTo(this.#cluster, this.#cluster.node('n1'));
    return await publish(connection, name, value).finally(() => connection.close());
  }

  async get(name: string, offset: number): Promise<Uint8Array | undefined> {
    return (await this.#linkOf(name).manager.direct.getMessage(name, { seq: offset + 1 }))?.data;
  }

  async read(name: string, offset: number, limit: number, onValue: OnValue): Promise<void> {
    const messages = await this.#linkOf(name).manager.direct.getBatch(name, { seq: offset + 1, batch: limit });
    for await (const { data } of messages) onValue(data);
  }

  /** A direct read is faster for few messages, but the server refuses it for very many. */
  async readAll(name: string, count: number, onValue: OnValue): Promise<void> {
    const directMax = 10_000;
    for (let offset = 0; offset < count; offset += directMax) {
      await this.read(name, offset, Math.min(directMax, count - offset), onValue);
    }
  }

  async readAfter(name: string, cursor: string, limit: number, onValue: OnValue): Promise<void> {
    const { manager } = this.#linkOf(name);
    if (!this.#cursors.has(cursor)) {
      await manager.consumers.add(name, { durable_name: cursor, ack_policy: AckPolicy.All });
      this.#cursors.set(cursor, await manager.jetstream().consumers.get(name, cursor));
    }
    const messages = await Array.fromAsync(await this.#cursors.get(cursor)!.fetch({ max_messages: limit }));
    for (const { data } of messages) onValue(data);
    await messages.at(-1)?.ackAck();
  }

  async follow(name: string): Promise<Follower> {
    const consumer = await this.#linkOf(name).manager.jetstream().consumers.get(name);
    const consuming = await consumer.consume();
    const messages = consuming[Symbol.asyncIterator]();
    return { next: async () => (await messages.next()).value?.data, close: async () => consuming.stop() };
  }

  async restart(): Promise<void> {
    await this.#cluster.signal(this.#cluster.node('n1'), 'SIGTERM');
    await startNats(this.#cluster, synced);
  }

  async #publishAtomically(name: string, values: readonly Buffer[]): Promise<unknown> {
    if (values.length === 1) return await this.append(name, values[0]!);
    const batch = await this.#linkOf(name).manager.jetstream().startBatch(name, values[0]);
    for (const value of values.slice(1, -1)) batch.add(name, value);
    return await batch.commit(name, values.at(-1));
  }

  #linkOf(stream = ''): Link {
    return this.#links.get(this.#leaders.get(stream) ?? 'n1')!;
  }
}

function connectTo(cluster: ProcessCluster, node: NodeProcess): Promise<NatsConnection> {
  const reconnecting = { reconnectTimeWait: 100, maxReconnectAttempts: -1, ignoreClusterUpdates: true };
  return connect({ servers: cluster.addressOf(node), timeout: timeoutMs, noAsyncTraces: true, ...reconnecting });
}

/** The request of JetStream's `publish`, without that method's work for each message. */
async function publish(connection: NatsConnection, subject: string, value: Buffer): Promise<number> {
  const answer = await connection.request(subject, value, { timeout: timeoutMs });
  const { seq, error } = answer.json<{ readonly seq: number; readonly error?: object }>();
  if (error !== undefined) throw new Error(`expected an acknowledgement, got ${answer.string()}`);
  return seq - 1;
}
