import { setImmediate as settle } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { apis } from '../src/generated/fields.js';
import {
  type ConnectionParts,
  type ConnectionSettings,
  fromKafkaBatch,
  KafkaConnection,
  KafkaError,
  MemoryBudget,
  type RequestContext,
  type Sasl,
  type SaslPlain,
} from '../src/index.js';
import type { ApiName } from '../src/messages/frames.js';
import { readStruct, writeStruct } from '../src/messages/interpreter.js';
import { Reader } from '../src/messages/reader.js';
import { Writer } from '../src/messages/writer.js';
import { refusalOf } from './refusal.js';
import { framed, hex, javaBatch } from './vectors/vectors.js';

function request(name: ApiName, version: number, body: object = {}, correlationId = 0): Buffer {
  const writer = new Writer(version >= apis[name].flexibleFrom);
  writer.int(apis[name].key, 2);
  writer.int(version, 2);
  writer.int(correlationId, 4);
  writer.int(-1, 2);
  writer.noTaggedFields();
  writeStruct(writer, apis[name].request, version, body);
  return Buffer.concat(writer.finish());
}

const topicData = (bytes: number, name = 'a'): object[] => [
  { name, partitionData: [{ index: 2, records: Buffer.alloc(bytes) }] },
];
const produce = (id: number, bytes = 0, acks = -1): Buffer =>
  request('Produce', 7, { acks, topicData: topicData(bytes) }, id);

/** A client, and handlers that answer when the test says so. */
class Peer {
  readonly connection: KafkaConnection;
  readonly calls: { body: object; context: RequestContext; resolve: (response: object) => void }[] = [];
  readonly frames: Buffer[] = [];
  readonly unread: (() => void)[] = [];
  readonly closes: string[] = [];
  isReading = true;
  isPaused = false;
  hasOutputEnded = false;
  /** Whether it disconnects when the server has ended its output. */
  isLeaving = true;

  constructor(settings: ConnectionSettings = {}, parts: Partial<ConnectionParts> = {}) {
    const handle = (body: object, context: RequestContext): Promise<object> =>
      new Promise((resolve) => this.calls.push({ body, context, resolve }));
    this.connection = new KafkaConnection(settings, {
      handlers: Object.fromEntries(Object.keys(apis).map((name) => [name, handle])),
      transport: {
        write: (frame, onSent) => {
          this.frames.push(Buffer.concat(frame));
          if (this.isReading) onSent();
          else this.unread.push(onSent);
        },
        pause: () => {
          this.isPaused = true;
        },
        resume: () => {
          this.isPaused = false;
        },
        endOutput: () => {
          this.hasOutputEnded = true;
          if (this.isLeaving) queueMicrotask(() => this.connection.end());
        },
        close: (reason) => this.closes.push((reason as Error | undefined)?.message ?? 'ended'),
      },
      ...parts,
    });
  }

  async send(...frames: Buffer[]): Promise<this> {
    this.connection.receive(Buffer.concat(frames));
    return await settle(this);
  }

  async answer(call: number, response: object = {}): Promise<void> {
    this.calls[call]!.resolve(response);
    await settle();
  }

  /** Decodes the last answer. */
  last(name: ApiName, version: number): unknown {
    const reader = new Reader(this.frames.at(-1)!.subarray(8), 100);
    reader.isFlexible = version >= apis[name].flexibleFrom;
    reader.skipTaggedFields();
    return readStruct(reader, apis[name].response, version);
  }
}

describe('order', () => {
  it('starts appends together, other requests alone, and answers in order', async () => {
    const peer = new Peer();
    for (const byte of Buffer.concat([produce(0, 3000), produce(1), request('Metadata', 1, {}, 2), produce(3)]))
      peer.connection.receive(Buffer.of(byte));
    await peer.answer(1);
    expect([peer.calls.length, peer.frames.length]).toEqual([2, 0]);
    await peer.answer(0);
    expect(peer.calls).toHaveLength(3);
    await peer.answer(2);
    await peer.answer(3);
    expect(peer.frames.map((frame) => frame.readInt32BE(4))).toEqual([0, 1, 2, 3]);
  });

  it('pipelines commits only on request', async () => {
    const commit = request('OffsetCommit', 8);
    expect((await new Peer().send(commit, commit)).calls).toHaveLength(1);
    expect((await new Peer({ pipelined: ['OffsetCommit'] }).send(commit, commit)).calls).toHaveLength(2);
  });

  it('finishes appends with acks=0 after the client has left, without answers', async () => {
    const peer = await new Peer({ pendingRequestsMax: 1 }).send(produce(0, 0, 0), produce(1, 0, 0));
    peer.connection.end();
    await peer.answer(0);
    expect(peer.closes).toEqual([]);
    await peer.answer(1);
    expect(peer).toMatchObject({ frames: [], closes: ['ended'] });
  });

  it('closes after an error with acks=0', async () => {
    const peer = await new Peer().send(produce(0, 0, 0));
    await peer.answer(0, { responses: [{ partitionResponses: [{ errorCode: 6 }] }] });
    expect(peer.closes).toEqual([expect.stringContaining('error code 6')]);
  });

  it('aborts a Fetch when the client leaves, and counts it until it returns', async () => {
    const budget = new MemoryBudget(1000);
    const peer = await new Peer({}, { budget }).send(request('Fetch', 13));
    peer.connection.end();
    expect([peer.calls[0]!.context.signal.aborted, budget.usedBytes > 0]).toEqual([true, true]);
    await peer.answer(0);
    expect([peer.frames, budget.usedBytes]).toEqual([[], 0]);
  });
});

describe('versions and refusals', () => {
  const refusedPartition = (errorCode: number): object => ({
    responses: [{ name: 'a', partitionResponses: [{ index: 2, errorCode, baseOffset: -1 }] }],
  });

  it('answers a newer ApiVersions in version 0, with the requests that have handlers', async () => {
    const peer = await new Peer({}, { handlers: { Produce: () => ({}) } }).send(request('ApiVersions', 9));
    expect(peer.last('ApiVersions', 0)).toMatchObject({
      errorCode: 35,
      apiKeys: [0, 17, 18, 29, 36].map((apiKey) => ({ apiKey })),
    });
    expect((await peer.send(request('DescribeAcls', 3))).last('DescribeAcls', 3)).toMatchObject({ errorCode: 54 });
    expect((await peer.send(request('Fetch', 4))).closes).toEqual([expect.stringContaining('Fetch is not supported')]);
  });

  it.each<[ApiName, number, object, object]>([
    ['Produce', 2, { acks: 1, topicData: topicData(0) }, refusedPartition(35)],
    ['Produce', 3, { acks: 2, topicData: topicData(0) }, refusedPartition(21)],
    ['FindCoordinator', 4, { keyType: 2, coordinatorKeys: ['s'] }, { coordinators: [{ key: 's', errorCode: 42 }] }],
  ])('refuses an unsupported use of %s %i', async (name, version, body, expected) => {
    expect((await new Peer().send(request(name, version, body))).last(name, version)).toMatchObject(expected);
  });

  it.each<[ApiName, number, object, object]>([
    ['Produce', 9, { acks: 1, transactionalId: 't', topicData: topicData(0) }, refusedPartition(53)],
    ['InitProducerId', 4, { transactionalId: 't' }, { errorCode: 53, producerId: -1 }],
    [
      'FindCoordinator',
      1,
      { keyType: 1 },
      { errorCode: 53, errorMessage: expect.stringContaining('transactional.id') },
    ],
  ])('passes a transactional %s %i on only if EndTxn has a handler', async (name, version, body, refusal) => {
    expect((await new Peer().send(request(name, version, body))).calls).toHaveLength(1);
    const without = new Peer({}, { handlers: { [name]: () => ({}) } });
    expect((await without.send(request(name, version, body))).last(name, version)).toMatchObject(refusal);
  });

  const topics = [{ name: 'a', partitionIndexes: [2] }];
  it.each<[ApiName, number, object, object, object, object]>([
    ['Metadata', 0, {}, { topics: null }, { topics: [{ name: null }] }, { topics: [{ name: '' }] }],
    ['JoinGroup', 0, { sessionTimeoutMs: 9 }, { rebalanceTimeoutMs: 9 }, {}, { generationId: -1 }],
    ['DeleteTopics', 5, { topicNames: ['a'] }, { topics: [{ name: 'a' }] }, {}, { responses: [] }],
    ['FindCoordinator', 3, { key: 'g' }, { coordinatorKeys: ['g'] }, { coordinators: [{ port: 9 }] }, { port: 9 }],
    [
      'LeaveGroup',
      2,
      { memberId: 'm' },
      { members: [{ memberId: 'm' }] },
      { members: [{ errorCode: 25 }] },
      { errorCode: 25 },
    ],
    [
      'OffsetFetch',
      7,
      { topics: null },
      { groups: [{ topics: null }] },
      { groups: [{ errorCode: 16 }] },
      { errorCode: 16 },
    ],
    [
      'OffsetFetch',
      1,
      { topics },
      { groups: [{ topics }] },
      { groups: [{ errorCode: 16 }] },
      { topics: [{ partitions: [{ errorCode: 16, committedOffset: -1 }] }] },
    ],
  ])('gives %s %i the form of the newest version', async (name, version, sent, seen, response, received) => {
    const peer = await new Peer().send(request(name, version, sent));
    expect(peer.calls[0]!.body).toMatchObject(seen);
    await peer.answer(0, response);
    expect(peer.last(name, version)).toMatchObject(received);
  });

  it.each([
    ['at most 16777216 bytes', hex('ffffffff')],
    ['uses TLS', hex('16030102')],
    ['more bytes', hex('00000000')],
    ['key 38', framed(hex('0026000000000000'))],
    ['version 10 of Produce', request('Produce', 10)],
  ])('closes before the next request: %s', async (reason, frame) => {
    expect(await new Peer().send(frame, produce(1))).toMatchObject({
      calls: [],
      closes: [expect.stringContaining(reason)],
    });
  });

  it('closes without an answer if a handler fails', async () => {
    const peer = new Peer({}, { handlers: { Produce: () => Promise.reject(new Error('bug')) } });
    expect(await peer.send(produce(0))).toMatchObject({ frames: [], closes: ['bug'] });
  });
});

describe('closing', () => {
  const stall = ({ connection }: Peer): void => {
    connection.closeIfStalled();
    connection.closeIfStalled();
  };

  it.each<[string, (peer: Peer) => unknown]>([
    ['revoked', (peer) => peer.connection.drain(new Error('revoked'))],
    ['at most 16777216 bytes', (peer) => peer.send(hex('ffffffff'))],
    ['version 10 of Produce', (peer) => peer.send(request('Produce', 10))],
    ['complete a request', async (peer) => stall(await peer.send(produce(1).subarray(0, 9)))],
    ['bug', async (peer) => (await peer.send(produce(1))).answer(1, Promise.reject(new Error('bug')))],
  ])('answers a running append, and starts no other: %s', async (reason, cause) => {
    const budget = new MemoryBudget(1e6);
    const peer = await new Peer({}, { budget }).send(produce(0));
    await cause(peer);
    const { length } = peer.calls;
    await peer.send(produce(2));
    await peer.answer(0);
    expect(peer).toMatchObject({ calls: { length }, frames: { length: 1 }, closes: [expect.stringContaining(reason)] });
    expect(budget.usedBytes).toBe(0);
  });

  it.each<[string, (peer: Peer) => void]>([
    ['disconnects', (peer) => peer.connection.end()],
    ['stalls', stall],
  ])('discards the input of a producer until it %s', async (_, leave) => {
    const peer = await new Peer({ pendingRequestsMax: 1 }).send(produce(0), produce(1, 1e5));
    peer.isLeaving = false;
    peer.connection.drain(new Error('revoked'));
    await peer.answer(0);
    await peer.send(produce(2, 1e5));
    expect(peer).toMatchObject({ calls: { length: 1 }, hasOutputEnded: true, isPaused: false, closes: [] });
    leave(peer);
    expect(peer.closes).toEqual(['revoked']);
  });
});

describe('limits', () => {
  it.each([{ pendingRequestsMax: 2 }, { pendingBytesMax: 150_000 }])('pauses at %j', async (limits) => {
    const peer = await new Peer(limits).send(produce(0, 1e5), produce(1, 1e5), produce(2, 1e5));
    expect([peer.calls.length, peer.isPaused]).toEqual([2, true]);
    await peer.answer(0);
    expect([peer.calls.length, peer.isPaused]).toEqual([3, false]);
  });

  it('waits for a client that does not read, and serves the others', async () => {
    const budget = new MemoryBudget(5000);
    const slow = await new Peer({}, { budget }).send(request('Fetch', 4), request('Fetch', 4));
    slow.isReading = false;
    await slow.answer(0, { responses: [{ partitions: [{ records: Buffer.alloc(5000) }] }] });
    const other = await new Peer({}, { budget }).send(request('Fetch', 4));
    expect([slow.calls.length, other.calls[0]!.context.answerBytesMax()]).toEqual([1, 0]);
    slow.unread[0]!();
    expect(slow.calls).toHaveLength(2);
  });

  it('lets an answer exceed the pending bytes, up to a quarter of the budget', async () => {
    const roomWith = async (budget: MemoryBudget) => {
      const peer = new Peer({ pendingBytesMax: 1000, answerBytesMax: 1e6 }, { budget });
      return (await peer.send(request('Fetch', 4))).calls[0]!.context.answerBytesMax();
    };
    expect(await roomWith(new MemoryBudget(1e8))).toBeCloseTo(1e6, -4);
    expect(await roomWith(new MemoryBudget(1e6))).toBeCloseTo(250_000, -4);
  });

  it('answers while it is muted, but neither starts a request nor reserves memory', async () => {
    const budget = new MemoryBudget(1000);
    const frame = produce(1, 2e5);
    const muted = await new Peer({}, { budget }).send(produce(0));
    let unmute = (): void => {};
    muted.calls[0]!.context.muteUntil!(new Promise<void>((resolve) => (unmute = resolve)));
    await muted.answer(0);
    await muted.send(frame);
    const other = await new Peer({}, { budget }).send(frame);
    expect([muted.frames.length, muted.calls.length, muted.isPaused, other.calls.length]).toEqual([1, 1, true, 1]);
    await other.answer(0);
    unmute();
    await settle();
    expect(muted.calls).toHaveLength(2);
  });

  it('receives large requests in turns while the budget is used up', async () => {
    const budget = new MemoryBudget(1000);
    const frame = produce(0, 2e5);
    const peers = await Promise.all([0, 1, 2].map(() => new Peer({}, { budget }).send(frame.subarray(0, 1e5))));
    await peers[0]!.send(frame.subarray(1e5));
    expect(peers.map((peer) => peer.isPaused)).toEqual([false, true, true]);
    await peers[0]!.answer(0);
    expect(peers.map((peer) => peer.isPaused)).toEqual([false, false, true]);
    peers[1]!.connection.close();
    await settle();
    expect([peers[2]!.isPaused, budget.usedBytes]).toEqual([false, 1e5]);
  });

  it('limits the decompressed bytes of a request, and counts them until a renewal', async () => {
    const budget = new MemoryBudget(1e6);
    const { quota } = (await new Peer({ decompressedBytesMax: 1e5 }, { budget }).send(produce(0))).calls[0]!.context;
    const results = [0, 1, 2].map(() => refusalOf(() => fromKafkaBatch(javaBatch('zstd'), { quota })));
    expect(results).toEqual(['accepted', 'accepted', expect.stringContaining('MESSAGE_TOO_LARGE')]);
    expect(budget.usedBytes).toBeGreaterThan(140_000);
    quota.renew();
    expect(budget.usedBytes).toBeLessThan(1000);
    expect(refusalOf(() => fromKafkaBatch(javaBatch('zstd'), { quota }))).toBe('accepted');
  });

  it('closes a connection that was idle for too many intervals', async () => {
    const [idle, waiting, active] = [1, 2, 3].map(() => new Peer({ idleIntervalsMax: 2 })) as [Peer, Peer, Peer];
    const check = () =>
      [idle, waiting, active].flatMap(({ connection, closes }) => {
        connection.closeIfStalled();
        return [closes.join()];
      });
    await waiting.send(request('Fetch', 4));
    check();
    expect(check()).toEqual(['', '', '']);
    await active.send(request('ApiVersions', 0));
    expect(check()).toEqual(['ended', '', '']);
    check();
    expect(check()).toEqual(['ended', '', 'ended']);
  });

  it('closes stalled connections, and keeps idle, waiting and busy ones', async () => {
    const [start, rest] = [produce(0).subarray(0, 9), produce(0).subarray(9)];
    const busy = await new Peer().send(start);
    const peers = [
      new Peer({}, { sasl: { authenticate: () => true } }),
      await new Peer().send(start),
      await Object.assign(new Peer(), { isReading: false }).send(request('ApiVersions', 0)),
      new Peer(),
      await new Peer().send(request('Fetch', 4)),
      busy,
    ];
    for (const { connection } of peers) connection.closeIfStalled();
    await busy.send(rest, start);
    for (const { connection } of peers) connection.closeIfStalled();
    expect(peers.map(({ closes }) => closes.length)).toEqual([1, 1, 1, 0, 0, 0]);
  });

  it('gives a client one interval for each 2 MiB of an answer', async () => {
    const slow = await Object.assign(new Peer(), { isReading: false }).send(request('Fetch', 4));
    const records = Buffer.alloc(5 * 2 ** 20);
    await slow.answer(0, { responses: [{ topic: 't', partitions: [{ partitionIndex: 0, records }] }] });
    const closes = [1, 2, 3, 4].map(() => {
      slow.connection.closeIfStalled();
      return slow.closes.length;
    });
    expect(closes).toEqual([0, 0, 0, 1]);
  });
});

describe('a shared budget', () => {
  const budgetBytes = 4e6;
  const produceTo = (topic: string, bytes: number, version = 7): Buffer =>
    request('Produce', version, { acks: -1, topicData: topicData(bytes, topic) });
  const join = (bytes: number): Buffer =>
    request('JoinGroup', 2, { protocols: [{ name: 'p', metadata: Buffer.alloc(bytes) }] });

  /** Sends as a socket does: in chunks, and only while the connection reads. */
  class Sender extends Peer {
    #rest: Buffer;

    constructor(budget: MemoryBudget, ...frames: Buffer[]) {
      super({}, { budget });
      this.#rest = Buffer.concat(frames);
      this.flow();
    }

    flow(): void {
      for (; !this.isPaused && this.#rest.length > 0; this.#rest = this.#rest.subarray(16_384))
        this.connection.receive(this.#rest.subarray(0, 16_384));
    }
  }
  const senders = (count: number, budget: MemoryBudget, ...frames: Buffer[]): Sender[] =>
    Array.from({ length: count }, () => new Sender(budget, ...frames));

  it.each<[string, Buffer[]]>([
    ['large JoinGroups wait', [join(1e6)]],
    ['producers wait for a busy log', Array(4).fill(produceTo('busy', 2e5))],
    ['producers of a newer version wait', Array(4).fill(produceTo('busy', 2e5, 9))],
    ['producers of small batches wait', Array(40).fill(produceTo('busy', 1e4))],
    ['producers have slow links', [produceTo('busy', 1e6).subarray(0, 70_000)]],
  ])('serves other topics and consumers while %s', (_, frames) => {
    const budget = new MemoryBudget(budgetBytes);
    senders(16, budget, ...frames);
    expect(budget.usedBytes).toBeLessThan(budgetBytes);
    const producer = new Sender(budget, produceTo('other', 2e5), produceTo('other', 2e5, 9));
    const consumer = new Sender(budget, request('Fetch', 4));
    expect(producer.calls).toHaveLength(2);
    expect(consumer.calls[0]!.context.answerBytesMax()).toBeGreaterThan(0);
  });

  it('serves a producer while consumers do not read their answers', async () => {
    const budget = new MemoryBudget(budgetBytes);
    for (const consumer of senders(8, budget, request('Fetch', 4))) {
      consumer.isReading = false;
      await consumer.answer(0, { responses: [{ partitions: [{ records: Buffer.alloc(1e6) }] }] });
    }
    expect([budget.freeBytes, new Sender(budget, produceTo('a', 1e6)).calls.length]).toEqual([0, 1]);
  });

  it('lets the producers of a busy log go on in turn, and does not close them', async () => {
    const budget = new MemoryBudget(budgetBytes);
    const peers = senders(6, budget, produceTo('busy', 9e5));
    for (const [at, peer] of peers.entries()) {
      for (const each of peers) each.flow();
      for (const { connection } of [...peers, ...peers]) connection.closeIfStalled();
      expect(peers.map(({ calls }) => calls.length)).toEqual(peers.map((_, other) => (other < at + 2 ? 1 : 0)));
      await peer.answer(0);
    }
    expect([peers.flatMap(({ closes }) => closes), budget.usedBytes]).toEqual([[], 0]);
  });

  it('does not count a pause as the time in which a client has stalled', async () => {
    const budget = new MemoryBudget(1000);
    const frame = produce(0, 2e5);
    const first = await new Peer({}, { budget }).send(frame);
    const second = await new Peer({}, { budget }).send(frame.subarray(0, 100));
    second.connection.closeIfStalled();
    await second.send(frame.subarray(100, 1e5));
    await first.answer(0);
    second.connection.closeIfStalled();
    expect(second).toMatchObject({ isPaused: false, closes: [] });
  });

  it('reserves nothing for a request behind a long poll of its own connection', () => {
    const budget = new MemoryBudget(budgetBytes);
    senders(4, budget, request('JoinGroup', 2), produceTo('a', 9e5));
    expect(new Sender(budget, produceTo('a', 9e5)).calls).toHaveLength(1);
  });

  it('counts a request whose work goes on after its answer', async () => {
    const budget = new MemoryBudget(budgetBytes);
    const peer = await new Peer({ pendingBytesMax: 1e5 }, { budget }).send(produce(0, 1e5), produce(1));
    let fail = (): void => {};
    peer.calls[0]!.context.countUntil!(
      new Promise((_, reject) => {
        fail = reject;
      }),
    );
    await peer.answer(0);
    expect([peer.frames.length, peer.calls.length, budget.usedBytes > 1e5]).toEqual([1, 1, true]);
    fail();
    await settle();
    await peer.answer(1);
    expect(budget.usedBytes).toBe(0);
  });
});

describe('SASL', () => {
  const sasl: SaslPlain = {
    authenticate({ password }) {
      if (password === 'old') throw new KafkaError('SASL_AUTHENTICATION_FAILED', 'the token has expired');
      return password === 'secret';
    },
  };
  const handshake = (version: number, mechanism = 'PLAIN'): Buffer => request('SaslHandshake', version, { mechanism });
  const token = (text: string): Buffer => request('SaslAuthenticate', 2, { authBytes: Buffer.from(text) });
  const bare = (text: string): Buffer => framed(Buffer.from(text));

  it.each([0, 1])('accepts large requests after the exchange of version %i', async (version) => {
    const peer = await new Peer({}, { sasl }).send(
      handshake(version),
      (version ? token : bare)('\0me\0secret'),
      produce(0, 1e5),
    );
    expect([peer.frames.length, peer.calls.length, peer.closes]).toEqual([2, 1, []]);
  });

  it.each([
    ['expected authentication', 0, []],
    ['expected authentication', 1, [handshake(1)]],
    ['authenticate first', 0, [hex('00008001')]],
    ['use PLAIN', 1, [handshake(1, 'GSSAPI')]],
    ['unexpected SaslAuthenticate', 1, [token('\0me\0secret')]],
    ['wrong username', 2, [handshake(1), token('\0me\0guess'), token('\0me\0secret')]],
    ['wrong username', 1, [handshake(0), bare('\0me\0guess')]],
    ['has expired', 2, [handshake(1), token('\0me\0old')]],
    ['authorization id', 2, [handshake(1), token('root\0me\0secret')]],
    ['a username and a password', 2, [handshake(1), token('secret')]],
    ['authenticate once', 3, [handshake(1), token('\0me\0secret'), handshake(1)]],
  ])('closes with "%s" after %i answers', async (reason, length, frames) => {
    const peer = await new Peer({}, { sasl }).send(...frames, produce(0));
    expect(peer).toMatchObject({ calls: [], frames: { length }, closes: [expect.stringContaining(reason)] });
  });

  const bearer: Sasl = { ...sasl, authenticateBearer: (given) => Object.values(given).join(' as ') === 'a.b as x,y' };
  it.each([
    ['n,a=x=2Cy,|auth=Bearer a.b||', []],
    ['n,a=x=2Cy,|host=h|auth=bearer a.b|cluster=1||', []],
    ['n,,|auth=Bearer guess||', ['not valid']],
    ['n,,|auth=Basic a.b||', ['RFC 7628']],
    ['n,,|auth=Bearer a.b', ['RFC 7628']],
    ['p=tls-unique,,|auth=Bearer a.b||', ['RFC 7628']],
  ])('reads the OAUTHBEARER message %s', async (text, reasons) => {
    const peer = new Peer({}, { sasl: bearer });
    await peer.send(handshake(1, 'OAUTHBEARER'), token(text.replaceAll('|', '\x01')), produce(0));
    expect(peer.closes).toEqual(reasons.map((reason) => expect.stringContaining(reason)));
    expect(peer.calls).toHaveLength(1 - reasons.length);
  });

  const login = [handshake(1), token('\0me\0secret')];
  it.each([
    [8000.5, 8000],
    [0, 1],
    [90 * 86_400_000, 2 ** 31 - 1],
  ])('announces a session of %d ms as %d ms', async (leftMs, sessionLifetimeMs) => {
    const peer = await new Peer({}, { sasl: { ...sasl, sessionLeftMs: () => leftMs } }).send(...login);
    expect(peer.last('SaslAuthenticate', 2)).toMatchObject({ sessionLifetimeMs });
  });

  it.each([
    ['no re-authentication', [], { calls: 1, frames: 3, closes: 1 }],
    ['only a handshake', [handshake(1)], { calls: 1, frames: 4, closes: 1 }],
    ['wrong credentials', [handshake(1), token('\0me\0guess')], { calls: 1, frames: 5, closes: 1 }],
    ['new credentials', login, { calls: 2, frames: 5, closes: 0 }],
  ])('answers an append that outlives its session, followed by %s', async (_, sent, expected) => {
    let leftMs = 0;
    const expiring: Sasl = {
      authenticate(credentials, signal) {
        leftMs = 8000;
        return sasl.authenticate(credentials, signal);
      },
      sessionLeftMs: () => leftMs,
    };
    const peer = await new Peer({}, { sasl: expiring }).send(...login, produce(0));
    leftMs = 0;
    await peer.send(...sent, produce(1));
    await peer.answer(0);
    expect({ calls: peer.calls.length, frames: peer.frames.length, closes: peer.closes.length }).toEqual(expected);
  });

  it("pads only the answer to a renewal of Java's client beyond its TLS buffers", async () => {
    const ofJava = request('SaslHandshake', 1, { mechanism: 'PLAIN' }, 2 ** 31 - 8);
    const peer = new Peer({}, { sasl: { ...sasl, sessionLeftMs: () => 8000 } });
    // The last handshake is refused, and Java would print its mechanisms.
    await peer.send(ofJava, login[1]!, ...login, ofJava, ofJava);
    expect(peer.frames.map(({ length }) => length > 2 * 16_709)).toEqual([false, false, false, false, true, false]);
  });

  it('lets a client skip an optional exchange, but not begin it later', async () => {
    const peer = await new Peer({}, { sasl: { ...sasl, isOptional: true } }).send(produce(0), handshake(1));
    await peer.answer(0);
    expect(peer.last('SaslHandshake', 1)).toMatchObject({ errorCode: 34 });
  });
});

it('tells handlers the software that the client has named', async () => {
  const peer = new Peer();
  await peer.send(request('ApiVersions', 2), produce(1));
  peer.calls[0]!.resolve({});
  await peer.send(request('ApiVersions', 3, { clientSoftwareName: 'librdkafka' }), produce(2));
  expect(peer.calls.map(({ context }) => context.softwareName)).toEqual([undefined, 'librdkafka']);
});
