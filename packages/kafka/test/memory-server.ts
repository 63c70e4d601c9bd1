import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { admitBatch, nextOffsetOf, stampBatch } from '@commitlog/record';
import {
  fromKafkaBatch,
  type Handlers,
  type KafkaConnection,
  MemoryBudget,
  serveStream,
  toKafkaBatches,
} from '../src/index.js';

/** Serves one partition of `orders`, and groups of one member. The password is `secret`. */
export async function startMemoryServer(): Promise<{ address: string; log: Buffer[]; stop: () => void }> {
  const server = createServer({ allowHalfOpen: true, noDelay: true }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const log: Buffer[] = [];
  const parts = { handlers: handlersOf(port, log), budget: new MemoryBudget(100_000) };
  const connections: KafkaConnection[] = [];
  server.on('connection', (socket) => {
    connections.push(
      serveStream(socket, {}, { ...parts, sasl: { authenticate: ({ password }) => password === 'secret' } }),
    );
  });
  const stop = (): void => {
    server.close();
    for (const connection of connections) connection.close();
  };
  return { address: `127.0.0.1:${port}`, log, stop };
}

function handlersOf(port: number, log: Buffer[]): Handlers {
  const broker = { nodeId: 1, host: '127.0.0.1', port };
  const [name, topicId] = ['orders', '0123456789abcdef'.repeat(2)];
  const topics = [{ name, partitions: [{}] }];
  let end = 0;
  return {
    Metadata: () => ({
      brokers: [broker],
      controllerId: 1,
      topics: [{ name, topicId, partitions: [{ leaderId: 1, replicaNodes: [1], isrNodes: [1] }] }],
    }),
    InitProducerId: () => ({ producerId: 2 ** 52 + 1 }),
    Produce({ topicData }, { quota }) {
      const batch = fromKafkaBatch(topicData[0]!.partitionData[0]!.records, { quota });
      const baseOffset = end;
      admitBatch(batch);
      stampBatch(batch, { index: log.push(batch), term: 1, baseOffset, appendTime: 1 });
      end = nextOffsetOf(batch);
      return { responses: [{ name, partitionResponses: [{ baseOffset }] }] };
    },
    ListOffsets: () => ({ topics: [{ name, partitions: [{ offset: 0 }] }] }),
    Fetch(request) {
      const { records } = toKafkaBatches(Buffer.concat(log), {
        firstOffset: request.topics[0]?.partitions[0]?.fetchOffset,
      });
      return {
        responses: [{ topic: name, topicId, partitions: [{ records, highWatermark: end, lastStableOffset: end }] }],
      };
    },
    FindCoordinator: ({ coordinatorKeys }) => ({ coordinators: coordinatorKeys.map((key) => ({ key, ...broker })) }),
    JoinGroup: ({ protocolType, protocols: [first] }) => ({
      generationId: 1,
      protocolType,
      protocolName: first!.name,
      leader: 'm',
      memberId: 'm',
      members: [{ memberId: 'm', metadata: first!.metadata }],
    }),
    SyncGroup: ({ assignments }) => ({ assignment: assignments[0]!.assignment }),
    Heartbeat: () => ({}),
    LeaveGroup: () => ({}),
    OffsetFetch: ({ groups }) => ({ groups: groups.map(({ groupId }) => ({ groupId, topics })) }),
    OffsetCommit: () => ({ topics }),
  };
}
