import { ApiChannel, ChannelCredentials, fromStatus, logV1, type ServiceClient } from '@commitlog/api';
import { encodeBatch, records } from '@commitlog/record';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Agent, createTestCluster, type TestCluster } from '../../src/index.js';

type LogClient = ServiceClient<typeof logV1.LogDefinition>;

const channels: ApiChannel[] = [];
afterAll(() => {
  for (const channel of channels) channel.close();
});

function clientOf({ address }: Pick<Agent, 'address'>): LogClient {
  const init = { target: address, deadlineMs: 120_000 };
  const channel = new ApiChannel(init, { credentials: ChannelCredentials.createInsecure() });
  channels.push(channel);
  return channel.client(logV1.LogDefinition);
}

const start = { $case: 'offset', value: 0n } as const;

async function produced(client: LogClient, ...values: string[]): Promise<number[]> {
  const offsets: number[] = [];
  for (const value of values) {
    const record = { value: Buffer.from(value), offset: 0n, term: 0n, type: 0 };
    offsets.push(Number((await client.produce({ record, log: '' })).offset));
  }
  return offsets;
}

function request(batch: Buffer, expectedOffset?: number) {
  return { log: '', batch, ...(expectedOffset !== undefined && { expectedOffset: BigInt(expectedOffset) }) };
}

describe('the public service of three nodes', () => {
  let cluster: TestCluster;
  let leader: LogClient;
  let followers: LogClient[];

  beforeAll(async () => {
    cluster = await createTestCluster({ nodes: 3 });
    const leading = await cluster.leader();
    leader = clientOf(leading);
    followers = [...cluster.agents.values()].filter((agent) => agent !== leading).map(clientOf);
  });
  afterAll(() => cluster.stop());

  it('each produced record can be consumed at its offset, on every node', async () => {
    const [first, second] = await produced(leader, 'tea', 'milk');
    for (const client of [leader, ...followers]) {
      const { record } = await client.consume({ offset: BigInt(second!), log: 'default' });
      expect(record).toMatchObject({ value: Buffer.from('milk'), offset: BigInt(first! + 1), type: 0 });
      expect(record!.term).toBeGreaterThan(0n);
    }
  });

  it('an offset past the end returns the readable offsets, also on a follower', async () => {
    const [last] = await produced(leader, 'x');
    const offset = BigInt(last! + 1);
    for (const client of [leader, ...followers]) {
      await expect(client.consume({ offset, log: '' })).rejects.toMatchObject({
        code: 'OFFSET_OUT_OF_RANGE',
        grpc: 'OUT_OF_RANGE',
        metadata: { start: '0', end: `${offset}` },
      });
    }
  });

  it('a follower refuses an append and names the address of the leader', async () => {
    const { servers } = await followers[0]!.getServers({});
    const { id, rpcAddr: address } = servers.find(({ isLeader }) => isLeader)!;
    const refusal = { code: 'NOT_LEADER', leader: { id, address } };
    const stream = followers[0]!.append();
    await stream.write(request(encodeBatch([{ value: Buffer.from('x') }])));
    stream.end();
    const errors: unknown[] = [];
    for await (const { result } of stream) errors.push(result?.$case === 'error' && fromStatus(result.value));
    expect(errors).toMatchObject([refusal]);
    await expect(followers[0]!.openProducer({ log: '', name: '' })).rejects.toMatchObject(refusal);
    expect(servers.length).toBe(3);
  });

  it('a follower passes a single record on to the leader', async () => {
    const [offset] = await produced(followers[0]!, 'passed on');
    const { record } = await leader.consume({ offset: BigInt(offset!), log: '' });
    expect(record).toMatchObject({ value: Buffer.from('passed on') });
  });

  it('responses to a stream of records are in order', async () => {
    const stream = leader.produceStream();
    const writing = (async () => {
      for (let at = 0; at < 200; at += 1) {
        await stream.write({ record: { value: Buffer.from(`s${at}`), offset: 0n, term: 0n, type: 0 }, log: '' });
      }
      stream.end();
    })();
    const offsets: number[] = [];
    for await (const { offset } of stream) offsets.push(Number(offset));
    await writing;
    expect(offsets).toEqual(Array.from({ length: 200 }, (_, at) => offsets[0]! + at));
    const { record } = await followers[1]!.consume({ offset: BigInt(offsets[150]!), log: '' });
    expect(Buffer.from(record!.value).toString()).toBe('s150');
  });

  it('a stream of records ends with its error while responses are still unsent', async () => {
    const stream = leader.produceStream({ timeoutMs: 120_000 });
    const record = { value: Buffer.from('x'), offset: 0n, term: 0n, type: 0 };
    for (let at = 0; at < 200; at += 1) void stream.write({ record, log: '' });
    void stream.write({ record: undefined, log: '' });
    const read = async (): Promise<void> => {
      for await (const _response of stream);
    };
    await expect(read()).rejects.toMatchObject({ code: 'INVALID_REQUEST' });
  });

  it('a follower streams existing and new records to a consumer', async () => {
    const [first] = await produced(leader, 'now');
    const stream = followers[0]!.consumeStream({ offset: BigInt(first!), log: '' });
    const seen: string[] = [];
    for await (const { record } of stream) {
      seen.push(Buffer.from(record!.value).toString());
      if (seen.length === 1) await produced(leader, 'later');
      if (seen.length === 2) break;
    }
    expect(seen).toEqual(['now', 'later']);
  });

  it('an invalid batch on a stream gets an error, and the others are appended', async () => {
    const good = (word: string) => encodeBatch([{ value: Buffer.from(word) }, { value: Buffer.from(word) }]);
    const wrong = good('wrong');
    wrong[wrong.length - 1]! ^= 1;
    const stream = leader.append();
    for (const each of [request(good('a')), request(wrong), request(good('b')), request(good('c'), 0)]) {
      await stream.write(each);
    }
    stream.end();
    const answers = [];
    for await (const { result } of stream) answers.push(result);
    const [a, refused, b, late] = answers;
    expect(answers.length).toBe(4);
    if (a?.$case !== 'appended' || b?.$case !== 'appended') throw new Error('two good batches were refused');
    expect(b.value.baseOffset).toBe(a.value.baseOffset + 2n);
    expect(refused).toMatchObject({ $case: 'error', value: { code: 3 } });
    expect(late).toMatchObject({ $case: 'error', value: { code: 10 } });
  });

  it('a batch that a producer sends twice is in the log once', async () => {
    const { producerId, epoch } = await leader.openProducer({ name: 'till', log: '' });
    const encode = () =>
      encodeBatch([{ value: Buffer.from('once') }], {
        producerId: Number(producerId),
        producerEpoch: epoch,
        baseSequence: 0,
      });
    const stream = leader.append();
    await stream.write(request(encode()));
    await stream.write(request(encode()));
    stream.end();
    const offsets = [];
    for await (const { result } of stream)
      offsets.push(result?.$case === 'appended' ? result.value.baseOffset : result);
    expect(offsets[0]).toBe(offsets[1]);
  });

  it('every node returns the batches that were appended', async () => {
    for (const client of [leader, ...followers]) {
      let next = 0;
      const read = client.read({ log: '', from: start, consistency: 1, follow: false, responseBytesMax: 2000 });
      for await (const { batches, nextOffset, endOffset } of read) {
        let at = 0;
        const bytes = Buffer.from(batches);
        while (at < bytes.length) {
          const batch = bytes.subarray(at, at + bytes.readUInt32LE(at + 4));
          for (const { offset } of records(batch)) expect(offset).toBe(next++);
          at += batch.length;
        }
        expect(Number(nextOffset)).toBe(next);
        expect(endOffset).toBeGreaterThanOrEqual(nextOffset);
      }
      expect(next).toBeGreaterThan(200);
    }
  });

  it.each([
    ['a log that does not exist', { log: 'other', from: start }, 'LOG_NOT_FOUND'],
    ['an invalid name of a log', { log: '../etc', from: start }, 'INVALID_LOG_NAME'],
    ['an offset above 2^53−1', { log: '', from: { $case: 'offset' as const, value: 2n ** 60n } }, 'INVALID_OFFSET'],
    ['a start that is not true', { log: '', from: { $case: 'start' as const, value: false } }, 'INVALID_REQUEST'],
  ])('refuses a read with %s', async (_, wrong, code) => {
    const read = leader.read({ ...wrong, consistency: 0, follow: false, responseBytesMax: 0 });
    await expect(read[Symbol.asyncIterator]().next()).rejects.toMatchObject({ code });
  });
});

describe('the errors that a producer of another client recovers from', () => {
  let cluster: TestCluster;
  let leader: LogClient;

  beforeAll(async () => {
    cluster = await createTestCluster({ nodes: 1 });
    leader = clientOf(await cluster.leader());
  });
  afterAll(() => cluster.stop());

  const open = async (name = '') => {
    const { producerId, epoch } = await leader.openProducer({ log: '', name });
    return { producerId: Number(producerId), producerEpoch: epoch };
  };

  /** Sends one batch with one record. Returns its offset or its error. */
  async function appended(producer: object, baseSequence: number): Promise<unknown> {
    const stream = leader.append();
    await stream.write(request(encodeBatch([{ value: Buffer.from('x') }], { ...producer, baseSequence })));
    stream.end();
    for await (const { result } of stream) {
      return result?.$case === 'error' ? fromStatus(result.value) : Number(result?.value.baseOffset);
    }
    throw new Error('the stream ended without a response');
  }

  it('reports the expected and the found sequence of a gap', async () => {
    const producer = await open();
    await appended(producer, 0);
    const metadata = { expected: '1', found: '5' };
    expect(await appended(producer, 5)).toMatchObject({ code: 'SEQUENCE_GAP', metadata });
    expect(await appended(producer, 1)).toEqual(expect.any(Number));
  });

  it('reports the expected and the found sequence of a batch that is too old', async () => {
    const producer = await open();
    for (let sequence = 0; sequence < 65; sequence += 1) await appended(producer, sequence);
    const metadata = { expected: '65', found: '0' };
    expect(await appended(producer, 0)).toMatchObject({ code: 'SEQUENCE_FORGOTTEN', metadata });
  });

  it('reports the current epoch to a fenced producer', async () => {
    const old = await open('till');
    await open('till');
    const metadata = { epoch: '1', found: '0' };
    expect(await appended(old, 0)).toMatchObject({ code: 'PRODUCER_FENCED', metadata });
  });

  it('names the field of a producer name that is too long', async () => {
    const error = { code: 'INVALID_REQUEST', metadata: { field: 'name' } };
    await expect(open('x'.repeat(257))).rejects.toMatchObject(error);
  });
});

describe('clients of the older service, with the setting for them', () => {
  let cluster: TestCluster;
  let leader: LogClient;

  beforeAll(async () => {
    cluster = await createTestCluster({ nodes: 1, settings: { 'legacy-clients': true } });
    leader = clientOf(await cluster.leader());
    await produced(leader, 'first', 'second');
  });
  afterAll(() => cluster.stop());

  it('get gRPC status 404 when they read past the end', async () => {
    await expect(leader.consume({ offset: 2n, log: '' })).rejects.toMatchObject({
      status: 404,
      code: 'OFFSET_OUT_OF_RANGE',
      metadata: { start: '0', end: '2' },
    });
  });

  it('get records with the term and type that they expect', async () => {
    const { record } = await leader.consume({ offset: 1n, log: '' });
    expect(record).toEqual({ value: Buffer.from('second'), offset: 1n, term: 0n, type: 0 });
  });

  it('can start a stream beyond the end, which waits for its offset', async () => {
    const stream = leader.consumeStream({ offset: 4n, log: '' })[Symbol.asyncIterator]();
    const next = stream.next();
    // The stream is open once the server has read past this offset.
    await produced(leader, 'third', 'fourth', 'fifth');
    expect((await next).value!.record).toMatchObject({ value: Buffer.from('fifth'), offset: 4n });
    await stream.return?.();
  });
});

describe('a cluster whose leader stops', () => {
  it("another node leads, no acknowledged record is lost, and a consumer's stream continues", async () => {
    const cluster = await createTestCluster({ nodes: 3 });
    try {
      const first = await cluster.leader();
      const [offset] = await produced(clientOf(first), 'before');
      const follower = [...cluster.agents.values()].find((agent) => agent !== first)!;
      const [name] = [...cluster.agents].find(([, agent]) => agent === first)!;
      const stream = clientOf(follower)
        .consumeStream({ offset: BigInt(offset!), log: '' })
        [Symbol.asyncIterator]();
      expect(Buffer.from((await stream.next()).value!.record!.value).toString()).toBe('before');
      await cluster.stopNode(name);
      const second = await cluster.leader();
      await produced(clientOf(second), 'after');
      expect(Buffer.from((await stream.next()).value!.record!.value).toString()).toBe('after');
      const again = await cluster.startNode(name);
      const { record } = await clientOf(again).consume({ offset: BigInt(offset! + 1), log: '' });
      expect(Buffer.from(record!.value).toString()).toBe('after');
    } finally {
      await cluster.stop();
    }
  });
});
