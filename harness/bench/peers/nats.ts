import { AckPolicy, DeliverPolicy, type JetStreamManager, jetstream, jetstreamManager } from '@nats-io/jetstream';
import { connect, createInbox, type NatsConnection, nanos } from '@nats-io/transport-node';
import type { NodeProcess, ProcessCluster } from '../../cluster/process-cluster.js';
import { eventually } from '../../cluster/waiting.js';
import { natsVersion, prepareNats, startNats } from '../../tools/nats.js';
import { value } from '../records.js';
import { measureOf } from './measure.js';
import type { Peer } from './system.js';

const stream = 'bench';
const timeoutMs = 30_000;
const batchRecords = 1000;

/** NATS with `sync_interval: always`. */
export const natsSync: Peer = natsWith(
  'synced, with `sync_interval: always`',
  { sync_interval: 'always' },
  'synced on a quorum before the acknowledgement',
);

export const nats: Peer = natsWith(
  'with its default `sync_interval`',
  {},
  'in the memory of a quorum at the acknowledgement, and synced within two minutes',
);

function natsWith(variant: string, jetStream: object, sync: string): Peer {
  return {
    title: `NATS ${natsVersion}, ${variant}`,
    settings:
      'a JetStream stream in files, with three replicas; atomic batches of 1,000 messages, 8 in flight; a push consumer without acknowledgements, and without TLS',
    sync,
    prepare: prepareNats,
    async start(cluster) {
      await startNats(cluster, jetStream);
      const connection = await connectToLeader(cluster);
      const client = jetstream(connection, { timeout: timeoutMs });
      // The server writes small messages as TLS records of 512 bytes, which makes reading several
      // times as expensive. So NATS may read without TLS.
      const reader = await connect({ servers: connection.getServer(), tls: null, timeout: timeoutMs });
      const manager = await client.jetstreamManager();
      return measureOf({
        append: () => publish(connection),
        batches: {
          records: batchRecords,
          inFlight: 8,
          async append() {
            const batch = await client.startBatch(stream, value);
            for (let at = 2; at < batchRecords; at += 1) batch.add(stream, value);
            await batch.commit(stream, value);
          },
        },
        read: (records) => read(reader, manager, records),
        clear: () => manager.streams.purge(stream),
      });
    },
  };
}

/** The request of JetStream's `publish`, without that method's work for each message. */
async function publish(connection: NatsConnection): Promise<void> {
  const answer = await connection.request(stream, value, { timeout: timeoutMs });
  if ('error' in answer.json<object>()) throw new Error(`expected an acknowledgement, got ${answer.string()}`);
}

/**
 * A plain subscription with a callback takes less than half the processor time of the client's
 * ordered consumer. It reads the last records, because the server would send ahead of any others.
 */
async function read(connection: NatsConnection, manager: JetStreamManager, records: number): Promise<void> {
  const { state } = await manager.streams.info(stream);
  const { name, inbox } = await addConsumer(manager, connection.info!.server_name, state.last_seq - records + 1);
  let found = 0;
  const subscription = connection.subscribe(inbox, {
    callback(error, message) {
      if (error !== null) subscription.unsubscribe();
      // Flow control and heartbeats have no data.
      else if (message.data.length === 0) message.respond();
      else if (++found === records) subscription.unsubscribe();
    },
  });
  await subscription.closed;
  if (found !== records) throw new Error(`expected to read ${records} records, got ${found}`);
  await manager.consumers.delete(stream, name);
}

/** NATS places a consumer on a random node. Tries until no message has to be forwarded. */
async function addConsumer(
  manager: JetStreamManager,
  node: string,
  firstSequence: number,
): Promise<{ readonly name: string; readonly inbox: string }> {
  for (;;) {
    const inbox = createInbox();
    const { name, cluster } = await manager.consumers.add(stream, {
      deliver_subject: inbox,
      deliver_policy: DeliverPolicy.StartSequence,
      opt_start_seq: firstSequence,
      ack_policy: AckPolicy.None,
      flow_control: true,
      idle_heartbeat: nanos(timeoutMs),
      mem_storage: true,
      num_replicas: 1,
    });
    if (cluster?.leader === node) return { name, inbox };
    await manager.consumers.delete(stream, name);
  }
}

/** Creates the stream. Another node would have to forward all messages to the stream's leader. */
async function connectToLeader(cluster: ProcessCluster): Promise<NatsConnection> {
  const { ca, cert, key } = cluster.tlsFiles('writer');
  const connectTo = (node: NodeProcess): Promise<NatsConnection> =>
    connect({
      servers: cluster.addressOf(node),
      tls: { caFile: ca, certFile: cert, keyFile: key },
      timeout: timeoutMs,
      noAsyncTraces: true,
    });
  const patience = { check: cluster.checkRunning };
  const first = await eventually(() => connectTo(cluster.nodes[0]!), patience);
  const leader = await eventually(async () => {
    const manager = await jetstreamManager(first);
    const info = await manager.streams.add({ name: stream, subjects: [stream], num_replicas: 3, allow_atomic: true });
    return cluster.node(info.cluster!.leader!);
  }, patience);
  await first.close();
  return await connectTo(leader);
}
