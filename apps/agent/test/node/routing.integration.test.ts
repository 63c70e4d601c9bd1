import {
  ApiChannel,
  ApiServer,
  adminV1,
  ChannelCredentials,
  fromStatus,
  logsV1,
  logV1,
  manyLogsV1,
  ServerCredentials,
} from '@commitlog/api';
import { featuresOf, peerProtocol, requestsV1 } from '@commitlog/api/peer';
import type { Session } from '@commitlog/broker';
import { brokerWith, caller } from '@commitlog/broker/test/test-broker.js';
import { MemoryCatalog } from '@commitlog/catalog/test/records/memory-catalog.js';
import { Forwarding } from '@commitlog/cluster';
import { batches, encodeBatch, records } from '@commitlog/record';
import { type Clock, Wakeup } from '@commitlog/runtime';
import { nodeClock, nodeRandom as random } from '@commitlog/runtime/node';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { clientServices } from '../../src/grpc/client-services.js';
import { requestService } from '../../src/grpc/request-service.js';
import { patience, TestCluster, type TestNode } from '../cluster.js';

/** A broker retries an append for 20 s before it refuses it. With this clock, that takes 4 s. */
const fastClock: Clock = { ...nodeClock, monotonicMs: () => 5 * nodeClock.monotonicMs() };

interface FrontInit {
  readonly isStoring: boolean;
  readonly createsLogs?: boolean;
  readonly clock?: Clock;
}

/** The public services of a node. Every log but `default` is the log of the test cluster. */
class Front {
  readonly channel: ApiChannel;
  readonly session: Session;
  readonly #server: ApiServer;
  readonly #forwarding: Forwarding;

  private constructor(server: ApiServer, forwarding: Forwarding, session: Session) {
    this.#server = server;
    this.session = session;
    this.#forwarding = forwarding;
    const init = { target: `127.0.0.1:${server.port}`, deadlineMs: patience.timeout };
    this.channel = new ApiChannel(init, { credentials: ChannelCredentials.createInsecure() });
  }

  static async start(
    name: string,
    catalog: MemoryCatalog,
    addresses: Map<string, string>,
    { log }: TestNode,
    { isStoring, createsLogs = false, clock = nodeClock }: FrontInit,
  ): Promise<Front> {
    const addressOf = (node: string) => addresses.get(node);
    const forwarding = new Forwarding({
      addressOf,
      credentials: ChannelCredentials.createInsecure(),
      clock: nodeClock,
    });
    const features = featuresOf(() => peerProtocol.max);
    const broker = brokerWith({
      ...{ self: name, main: log, forwarding, clock, random, features, createsLogs },
      logs: {
        catalog,
        replicas: {
          replicaOf: async () => (isStoring ? log : undefined),
          openReplicaOf: () => (isStoring ? log : undefined),
        },
        changes: {
          next: (_log: string, _timeoutMs: number, signal: AbortSignal) => new Wakeup({ clock }).next(20, signal),
        },
      },
    });
    const unused = () => Promise.reject(new Error('these tests set no quotas'));
    const services = clientServices(addressOf, {
      ...{ broker, clock, clusterId: 'test', legacyClients: false, gossip: { members: () => [] } },
      ...{ followers: { report: () => [] }, tokens: {} as never, groups: {} as never, admin: { log } as never },
      ...{ sizes: {} as never, cuts: {} as never, syncOfNodes: {} as never, zoneOf: () => undefined },
      quotas: { setQuota: unused, listQuotas: unused, deleteQuota: unused },
      rewindRestored: async () => {},
      observeAppend: () => () => {},
      batchBytesMax: () => 1_048_576,
    });
    const server = new ApiServer(
      { address: '127.0.0.1:0' },
      { credentials: ServerCredentials.createInsecure(), security: 'insecure', onDefect: console.error },
    );
    server.serve(logV1.LogDefinition, services.logService);
    server.serve(manyLogsV1.ManyLogsDefinition, services.manyLogsService);
    server.serve(logsV1.LogsDefinition, services.logsService);
    server.serve(adminV1.AdminServiceDefinition, services.adminService);
    server.serve(requestsV1.RequestServiceDefinition, requestService(broker, {} as never));
    await server.start();
    addresses.set(name, `127.0.0.1:${server.port}`);
    return new Front(server, forwarding, broker.session(caller));
  }

  get log() {
    return this.channel.client(logV1.LogDefinition);
  }

  get logs() {
    return this.channel.client(logsV1.LogsDefinition);
  }

  async stop(): Promise<void> {
    this.channel.close();
    this.#forwarding.close();
    await this.#server.stop(0);
  }
}

const recordOf = (value: string) => ({ value: Buffer.from(value), offset: 0n, term: 0n, type: 0 });

describe('a log on three of four nodes', () => {
  const addresses = new Map<string, string>();
  let cluster: TestCluster;
  /** The first three store the log. */
  let fronts: Front[];

  beforeAll(async () => {
    cluster = await TestCluster.start();
    await cluster.leader();
    const catalog = new MemoryCatalog(['n1', 'n2', 'n3']);
    await catalog.create('orders', {});
    const nodes = [...cluster.nodes, cluster.nodes[0]!];
    fronts = await Promise.all(
      nodes.map((node, at) =>
        Front.start(`n${at + 1}`, catalog, addresses, node, { isStoring: at < 3, createsLogs: at === 0 }),
      ),
    );
  });
  afterAll(async () => {
    await Promise.all(fronts.map((front) => front.stop()));
    await cluster.stop();
  });

  it('is empty until the first append, which a waiting reader sees', async () => {
    const { log } = fronts[3]!;
    await expect(log.consume({ offset: 0n, log: 'orders' })).rejects.toMatchObject({ code: 'OFFSET_OUT_OF_RANGE' });
    const { servers, term } = await log.getServers({ log: 'orders' });
    expect([servers.filter(({ isLeader }) => isLeader).length, term]).toEqual([1, 0n]);
    const from = { $case: 'end', value: true } as const;
    const read = log.read({ log: 'orders', from, consistency: 0, follow: true, responseBytesMax: 0 });
    const seen: string[] = [];
    let produced: logV1.ProduceResponse | undefined;
    for await (const response of read) {
      seen.push(response.batches.length === 0 ? 'nothing' : 'a record');
      produced ??= await log.produce({ record: recordOf('first'), log: 'orders' });
      if (response.batches.length > 0) break;
    }
    expect([seen[0], seen.at(-1), produced]).toEqual(['nothing', 'a record', { offset: 0n }]);
  });

  it('takes appends and reads on every node, and keeps their order', async () => {
    for (const { log } of fronts) {
      const stream = log.produceStream();
      const count = 100;
      for (let at = 0; at < count; at += 1) await stream.write({ record: recordOf(`${at}`), log: 'orders' });
      stream.end();
      const offsets: bigint[] = [];
      for await (const { offset } of stream) offsets.push(offset);
      expect(offsets).toEqual(Array.from({ length: count }, (_, at) => offsets[0]! + BigInt(at)));
      for (const other of fronts) {
        const from = { $case: 'offset', value: offsets[0]! } as const;
        const values: string[] = [];
        for await (const response of other.log.read({
          ...{ log: 'orders', from, follow: false, responseBytesMax: 0 },
          consistency: logV1.Consistency.LINEARIZABLE,
        })) {
          for (const batch of batches(Buffer.from(response.batches))) {
            for (const { value } of records(batch)) values.push(value.toString());
          }
        }
        expect(values).toEqual(Array.from({ length: count }, (_, at) => `${at}`));
      }
    }
  });

  it.each(['orders', 'default'])('keeps a producer of %s whose first request arrives after its retry', async (log) => {
    const leader = fronts[cluster.nodes.indexOf(await cluster.leader())]!;
    // Requests to `default` are not passed on.
    const delayed = log === 'default' ? leader : fronts[3]!;
    const request = { log, name: `till of ${log}` };
    const { epoch } = await leader.log.openProducer({ ...request, attempt: { clientId: 1n, number: 1n } });

    const late = delayed.log.openProducer({ ...request, attempt: { clientId: 1n, number: 0n } });

    await expect(late).rejects.toMatchObject({ code: 'PRODUCER_FENCED' });
    const replacement = { ...request, attempt: { clientId: 2n, number: 0n } };
    expect(await delayed.log.openProducer(replacement)).toMatchObject({ epoch: epoch + 1 });
  });

  it('names the readable offsets on every node for a `Consume` at the end', async () => {
    const offset = (await fronts[0]!.log.produce({ record: recordOf('last'), log: 'orders' })).offset + 1n;
    const refusal = { code: 'OFFSET_OUT_OF_RANGE', metadata: { start: '0', end: `${offset}` } };
    for (const { log } of fronts) await expect(log.consume({ offset, log: 'orders' })).rejects.toMatchObject(refusal);
  });

  it('has a repeated batch once, although it came through two nodes', async () => {
    const { producerId, epoch } = await fronts[3]!.log.openProducer({ log: 'orders', name: 'till' });
    const producer = { producerId: Number(producerId), producerEpoch: epoch, baseSequence: 0 };
    const batch = encodeBatch([{ value: Buffer.from('once') }], producer);
    const results = [];
    for (const { log } of fronts) {
      const stream = log.append();
      await stream.write({ log: 'orders', batch });
      stream.end();
      for await (const { result } of stream) {
        results.push(result?.$case === 'appended' ? result.value.baseOffset : fromStatus(result!.value));
      }
    }
    expect(new Set(results).size).toBe(1);
    expect(typeof results[0]).toBe('bigint');
  });

  it('has the same servers and leader on every node', async () => {
    const answers = await Promise.all(fronts.map(({ log }) => log.getServers({ log: 'orders' })));
    for (const { servers } of answers) {
      expect(new Set(servers.map(({ rpcAddr }) => rpcAddr))).toEqual(
        new Set(['n1', 'n2', 'n3'].map((name) => addresses.get(name))),
      );
    }
    const leaders = answers.map(({ servers }) => servers.find(({ isLeader }) => isLeader)?.id);
    expect(new Set(leaders)).toEqual(new Set([leaders[0]!]));
  });

  it('is described and trimmed through every node', async () => {
    for (const [at, { channel, logs }] of fronts.entries()) {
      const admin = channel.client(adminV1.AdminServiceDefinition);
      const request = { log: 'orders', beforeOffset: BigInt(at) };
      const { startOffset } = await admin.trimLog(request);
      expect(startOffset).toBeLessThanOrEqual(BigInt(at));
      expect(await logs.trimLog(request)).toEqual({ startOffset });
      expect(await admin.getLogInfo({ log: 'orders' })).toMatchObject({
        log: 'orders',
        startIndex: expect.any(BigInt),
      });
    }
  });

  it('is created by the first append, but by no read, on a node that may create logs', async () => {
    const [creating, , , other] = fronts.map(({ log }) => log);
    const record = recordOf('first');
    await expect(other!.produce({ record, log: 'new' })).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
    await expect(other!.getServers({ log: 'new' })).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
    await expect(creating!.consume({ offset: 0n, log: 'new' })).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
    // A client asks for the servers of a log before it appends.
    expect((await creating!.getServers({ log: 'new' })).servers).toHaveLength(3);
    await expect(other!.getServers({ log: 'new' })).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
    await creating!.produce({ record, log: 'new' });
    await other!.produce({ record, log: 'new' });
  });

  it('lets clients retry on a node that may create logs and has missed a deletion', async () => {
    const behind = new MemoryCatalog(['n2']);
    await behind.activate((await behind.create('gone', {})).id);
    const front = await Front.start('n5', behind, addresses, cluster.nodes[0]!, {
      isStoring: false,
      createsLogs: true,
      clock: fastClock,
    });
    try {
      const stream = front.log.append();
      await stream.write({ log: 'gone', batch: encodeBatch([{ value: Buffer.from('tea') }]) });
      stream.end();
      const errors: unknown[] = [];
      for await (const { result } of stream) errors.push(result?.$case === 'error' && fromStatus(result.value));
      errors.push(await front.log.produce({ log: 'gone', record: recordOf('tea') }).catch((error: unknown) => error));
      errors.push(await front.log.openProducer({ log: 'gone', name: 'p' }).catch((error: unknown) => error));
      expect(errors).toMatchObject([{ retry: 'yes' }, { retry: 'yes' }, { retry: 'yes' }]);
    } finally {
      await front.stop();
    }
  });

  it('is suggested for a misspelt name', async () => {
    for (const name of ['ordres', 'Orders']) {
      await expect(fronts[3]!.log.produce({ record: recordOf('x'), log: name })).rejects.toMatchObject({
        code: 'LOG_NOT_FOUND',
        message: `there is no log "${name}": did you mean "orders"? If not, create it with \`commitlog log create ${name}\``,
      });
    }
  });

  it('knows what a producer of a consumer group has appended, whichever member opens it', async () => {
    const request = { log: 'orders', name: 'input', group: 'billing' };
    const { producerId, epoch, lastOffset } = await fronts[3]!.log.openProducer({ ...request, groupEpoch: 4n });
    expect(lastOffset).toBeUndefined();
    const producer = { producerId: Number(producerId), producerEpoch: epoch };
    const stream = fronts[3]!.log.append();
    await stream.write({
      log: 'orders',
      batch: encodeBatch([{ value: Buffer.from('paid') }], producer),
      group: 'billing',
    });
    stream.end();
    const offsets: (bigint | undefined)[] = [];
    for await (const { result } of stream) if (result?.$case === 'appended') offsets.push(result.value.baseOffset);
    const again = await fronts[3]!.log.openProducer({ ...request, groupEpoch: 5n });
    expect([again.producerId, again.epoch, again.lastOffset]).toEqual([producerId, 1, offsets[0]]);
  });

  it('takes HTTP requests on every node, each once, and can be closed', async () => {
    const records = [{ value: Buffer.from('hello') }];
    const { endOffset } = await fronts[3]!.session.bounds({ log: 'orders' });
    const contentType = 'application/octet-stream';
    const producer = { id: 'browser', epoch: 0, sequence: 0 };
    for (const [at, { session }] of fronts.entries()) {
      const end = endOffset + at + 1;
      const appended = await session.streams.append('orders', { records, contentType });
      expect(appended).toEqual({ outcome: 'appended', end: at === 0 ? end : end + 1, isClosed: false });
      const repeated = await session.streams.append('orders', { records, producer, contentType });
      expect(repeated).toMatchObject({ outcome: at === 0 ? 'appended' : 'duplicate', end: end + 1 });
    }
    const closed = { outcome: 'appended', end: endOffset + 5, isClosed: true };
    for (const { session, log } of fronts) {
      expect(await session.streams.append('orders', { close: true, contentType })).toEqual(closed);
      expect(await session.streams.append('orders', { records, contentType })).toEqual({
        outcome: 'closed',
        end: endOffset + 5,
      });
      expect(await session.bounds({ log: 'orders' })).toMatchObject({ endOffset: endOffset + 5, isClosed: true });
      await expect(log.produce({ record: recordOf('late'), log: 'orders' })).rejects.toMatchObject({
        code: 'LOG_CLOSED',
        metadata: { end: `${endOffset + 5}` },
      });
    }
  });
});

it(
  'a call that reaches no log is passed on twice, then refused',
  async () => {
    const cluster = await TestCluster.start(['n1']);
    const addresses = new Map<string, string>();
    const catalog = new MemoryCatalog(['n2', 'n3']);
    await catalog.create('lost', {});
    const names = ['n1', 'n2', 'n3'];
    const fronts = await Promise.all(
      names.map((name) =>
        Front.start(name, catalog, addresses, cluster.nodes[0]!, { isStoring: false, clock: fastClock }),
      ),
    );
    await expect(fronts[0]!.log.produce({ record: recordOf('x'), log: 'lost' })).rejects.toMatchObject({
      code: 'NO_LEADER',
      message: expect.stringContaining('passed on 2 times'),
    });
    await Promise.all(fronts.map((front) => front.stop()));
    await cluster.stop();
  },
  patience.timeout,
);
