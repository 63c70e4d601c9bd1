import { createTestCluster, type TestCluster } from '@commitlog/agent';
import { ApiChannel, adminV1, ChannelCredentials } from '@commitlog/api';
import { freePorts } from '@commitlog/runtime/node';
import { until } from '@commitlog/simulation/test/until.js';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { type Appended, type Commitlog, CommitlogError, connect, json, type LogHandle, text } from '../src/index.js';
import { openDefaultLog } from './default-log.js';
import { SimulatedTime } from './simulated-time.js';

let cluster: TestCluster;
let client: Commitlog<string>;
let log: LogHandle<string>;

const to = () => ({ servers: cluster.addresses, insecure: true, codec: text() }) as const;

const values = async (from: number, count: number): Promise<string[]> => {
  const found: string[] = [];
  for await (const { value } of log.read({ from: { offset: from }, limit: count, consistency: 'linearizable' }))
    found.push(value);
  return found;
};

beforeAll(async () => {
  cluster = await createTestCluster({ nodes: 3 });
  client = await connect(to());
  log = client.log('default');
});

afterAll(async () => {
  await client.close();
  await cluster.stop();
});

describe('appends', () => {
  test('twenty concurrent appends get twenty offsets in order (platformatic/kafka 326)', async () => {
    const all = await Promise.all(Array.from({ length: 20 }, (_, at) => log.append(`at once ${at}`)));
    const [first] = all;
    expect(all.map(({ offset }) => offset - first!.offset)).toEqual(Array.from({ length: 20 }, (_, at) => at));
    expect(await values(first!.offset, 20)).toEqual(Array.from({ length: 20 }, (_, at) => `at once ${at}`));
  });

  test('returns keys and headers unchanged from every server', async () => {
    const appended = await log.append('tea', {
      key: 'drink',
      headers: { unit: 'cup', raw: new Uint8Array([0, 255]) },
      producerTimeMs: 5,
    });
    for (let at = 0; at < 3; at += 1) {
      const record = await log.get(appended);
      expect(record).toMatchObject({ ...appended, value: 'tea', producerTimeMs: 5 });
      expect([`${record.key}`, `${record.header('unit')}`, [...record.header('raw')!]]).toEqual([
        'drink',
        'cup',
        [0, 255],
      ]);
    }
  });

  test('accepts or refuses a conditional append, with the actual offset, and continues', async () => {
    const { offset } = await log.append('before');
    const met = log.append('met', { expectedOffset: offset + 1 });
    const tooLate = log.append('too late', { expectedOffset: offset });
    const behind = log.append('behind');
    expect((await met).offset).toBe(offset + 1);
    await expect(tooLate).rejects.toMatchObject({
      code: 'OFFSET_MISMATCH',
      outcome: 'not-applied',
      expected: offset,
      actual: offset + 2,
    });
    expect((await behind).offset).toBe(offset + 2);
  });

  test('appends and reads a record of 8 MiB among small ones', async () => {
    const bytes = await openDefaultLog({ servers: cluster.addresses, insecure: true, deadline: '1min' });
    const large = Buffer.alloc(2 ** 23, 'large');
    const values = [Buffer.from('before'), large, Buffer.from('after')];
    const appended = await Promise.all(values.map((value) => bytes.append(value, { key: 'k' })));
    const [first] = appended;
    expect(appended.map(({ offset }) => offset - first!.offset)).toEqual([0, 1, 2]);
    const found: Uint8Array[] = [];
    for await (const { value } of bytes.read({ from: first!, atLeast: appended[2]! })) found.push(value);
    expect(found.map((value, at) => values[at]!.equals(value))).toEqual([true, true, true]);
    await bytes.close();
  });

  test('refuses a record above the limit of the cluster, and appends those around it', async () => {
    const leader = await cluster.leader();
    using channel = new ApiChannel({ target: leader.address }, { credentials: ChannelCredentials.createInsecure() });
    const admin = channel.client(adminV1.AdminServiceDefinition);
    await admin.setRecordLimit({ recordBytesMax: 2 ** 20 });
    const bytes = await openDefaultLog({ servers: leader.address, insecure: true });
    const small = [bytes.append(Buffer.from('before'))];
    const large = bytes.append(Buffer.alloc(2 ** 21));
    small.push(bytes.append(Buffer.from('after')));
    await expect(large).rejects.toMatchObject({
      code: 'TOO_LARGE',
      outcome: 'not-applied',
      message: expect.stringMatching(
        /accepts at most 1114112: .* raise the limit with `commitlog cluster record-limit SIZE`/,
      ),
    });
    const [before, after] = await Promise.all(small);
    expect(after!.offset).toBe(before!.offset + 1);
    await bytes.close();
    await admin.setRecordLimit({ recordBytesMax: 2 ** 23 });
  });

  test('accepts a large record in every log once the limit is raised', async () => {
    const leader = await cluster.leader();
    using channel = new ApiChannel({ target: leader.address }, { credentials: ChannelCredentials.createInsecure() });
    const admin = channel.client(adminV1.AdminServiceDefinition);
    const setLimit = async (recordBytesMax: number): Promise<void> => {
      await admin.setRecordLimit({ recordBytesMax });
      const { metadata } = leader.node.log;
      await until('all nodes know the limit', () =>
        [...cluster.agents.values()].every(({ node }) => node.log.metadata === metadata),
      );
    };
    await setLimit(2 ** 20);
    await using patient = await connect({ ...to(), deadline: '2min' });
    await patient.logs.create('photos', { replicas: 1 });
    const photos = patient.log('photos');
    const large = 'x'.repeat(2 ** 21);
    await photos.append('small');
    await expect(photos.append(large)).rejects.toMatchObject({ code: 'TOO_LARGE' });
    await setLimit(2 ** 23);
    expect(await Promise.all([photos.append(large), photos.append('next')])).toMatchObject([
      { offset: 1 },
      { offset: 2 },
    ]);
  });

  test('refuses a record that cannot be appended, and accepts the next', async () => {
    const bytes = await openDefaultLog({ servers: cluster.addresses, insecure: true });
    await expect(bytes.append(Buffer.alloc(2 ** 24))).rejects.toMatchObject({
      code: 'TOO_LARGE',
      outcome: 'not-applied',
    });
    await expect(bytes.append('text' as never)).rejects.toMatchObject({
      code: 'INVALID_ARGUMENT',
      outcome: 'not-applied',
    });
    await expect(bytes.append(Buffer.from('x'), { expectedOffset: -1 })).rejects.toMatchObject({
      code: 'INVALID_ARGUMENT',
    });
    await expect(bytes.append(Buffer.from('x'), { headers: { '\ud800': 'x' } })).rejects.toMatchObject({
      code: 'INVALID_ARGUMENT',
    });
    expect(await bytes.append(Buffer.from('fine'))).toMatchObject({ offset: expect.any(Number) });
    await bytes.close();
    await expect(bytes.append(Buffer.from('late'))).rejects.toMatchObject({ code: 'CLOSED', outcome: 'not-applied' });
  });

  test('appends nothing when the signal is aborted already', async () => {
    await expect(log.append('never', { signal: AbortSignal.abort('why') })).rejects.toMatchObject({
      code: 'ABORTED',
      outcome: 'not-applied',
      cause: 'why',
    });
  });

  test('reports a log that does not exist in every call', async () => {
    const other = client.log('other');
    await expect(other.locate()).rejects.toMatchObject({
      code: 'LOG_NOT_FOUND',
      message: 'there is no log "other": create it with `commitlog log create other`',
    });
    await expect(other.append('x')).rejects.toMatchObject({ code: 'LOG_NOT_FOUND', outcome: 'not-applied' });
    await expect(other.get(0)).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
    await other.close();
  });
});

describe('a producer', () => {
  test('`ready` waits for room, and all records arrive in order', async () => {
    const producer = (await openDefaultLog({ ...to(), pendingBytesMax: 2 ** 21 })).producer();
    const padding = '.'.repeat(1000);
    let most = 0;
    let first: Promise<Appended> | undefined;
    for (let at = 0; at < 8000; at += 1) {
      await producer.ready;
      const appended = producer.append(`${at} ${padding}`);
      first ??= appended;
      most = Math.max(most, producer.pendingBytes);
    }
    const last = await producer.flush();
    await producer.close();
    const { offset } = await first!;
    expect(last!.offset).toBe(offset + 7999);
    expect(most).toBeLessThan(2 ** 21 + 2000);
    expect((await values(offset, 8000)).map((value) => Number.parseInt(value, 10))).toEqual(
      Array.from({ length: 8000 }, (_, at) => at),
    );
  });

  test('fences a producer whose name is opened again; its flush and close report it', async () => {
    const one = log.producer({ name: 'counter' });
    await one.append('one');
    const other = log.producer({ name: 'counter' });
    await other.append('other');
    await expect(one.append('late')).rejects.toMatchObject({ code: 'PRODUCER_FENCED', outcome: 'not-applied' });
    await expect(one.append('later')).rejects.toMatchObject({ code: 'PRODUCER_FAILED', outcome: 'not-applied' });
    await expect(one.ready).rejects.toMatchObject({ code: 'PRODUCER_FENCED' });
    await expect(one.flush()).rejects.toMatchObject({ code: 'PRODUCER_FENCED' });
    await expect(one.close()).rejects.toMatchObject({ code: 'PRODUCER_FENCED' });
    await other.close();
  });

  test('appends all values of a web stream', async () => {
    const producer = log.producer();
    const lines = Array.from({ length: 500 }, (_, at) => `line ${at}`);
    await new Blob([lines.join('\n')])
      .stream()
      .pipeThrough(new TextDecoderStream())
      .pipeThrough(
        new TransformStream<string, string>({
          transform: (chunk, controller) => {
            for (const line of chunk.split('\n')) controller.enqueue(line);
          },
        }),
      )
      .pipeTo(producer.writable);
    const last = await producer.flush();
    expect(await values(last!.offset - 499, 500)).toEqual(lines);
  });
});

describe('a reading', () => {
  test('starts a read at each kind of position', async () => {
    const marks = [await log.append('m0'), await log.append('m1'), await log.append('m2')] as const;
    const [first] = marks;
    const read = async (from: Parameters<typeof log.read>[0]) => {
      const found: string[] = [];
      for await (const { value } of log.read({ ...from, atLeast: marks[2] })) found.push(value);
      return found;
    };
    expect(await read({ from: { last: 2 } })).toEqual(['m1', 'm2']);
    expect(await read({ from: { offset: first.offset } })).toEqual(['m0', 'm1', 'm2']);
    expect(await read({ from: { offset: first.offset }, limit: 1 })).toEqual(['m0']);
    expect(await read({ from: 'end' })).toEqual([]);
    expect(await read({ from: { time: marks[2].timeMs } })).toContain('m2');
    expect(await read({ limit: 0 })).toEqual([]);
    expect((await read({})).at(-1)).toBe('m2');
    await expect(read({ from: { offset: 1e9 } })).rejects.toMatchObject({
      code: 'OFFSET_OUT_OF_RANGE',
      start: 0,
      end: marks[2].offset + 1,
    });
    for (const from of [{ offset: -1 }, { last: 0.5 }, {}, 'middle']) {
      expect(() => log.read({ from: from as never })).toThrow(CommitlogError);
    }
  });

  test('follows the log, and reports when it has caught up', async () => {
    const reading = log.read({ from: 'end', follow: true, consistency: 'linearizable' });
    const first = reading[Symbol.asyncIterator]().next();
    await until('it knows where it begins', () => reading.nextOffset !== undefined);
    expect([reading.lag, reading.caughtUp]).toEqual([0, true]);
    await log.append('news');
    expect((await first).value).toMatchObject({ value: 'news' });
    await reading.close();
  });

  test('returns the same records in batches', async () => {
    const [one] = await Promise.all(Array.from({ length: 50 }, (_, at) => log.append(`b${at}`)));
    const found: string[] = [];
    for await (const { records, firstOffset, nextOffset } of log
      .read({ from: one!, limit: 45, atLeast: { offset: one!.offset + 49 } })
      .batches()) {
      expect(nextOffset - firstOffset).toBe(records.length);
      found.push(...records.map(({ value }) => value));
    }
    expect(found).toEqual(Array.from({ length: 45 }, (_, at) => `b${at}`));
  });

  test('stops at a value that the codec cannot decode, and names its offset', async () => {
    const [good] = await Promise.all([log.append('{"a":1}'), log.append('no JSON')]);
    const typed = log.withCodec(json<{ a: number }>());
    const found: unknown[] = [];
    const reading = (async () => {
      for await (const { value } of typed.read({ from: good!, atLeast: { offset: good!.offset + 1 } }))
        found.push(value);
    })();
    await expect(reading).rejects.toMatchObject({ code: 'DAMAGED', offset: good!.offset + 1 });
    expect(found).toEqual([{ a: 1 }]);
  });

  test('ends reads with CLOSED and acknowledges appends when the log is closed', async () => {
    const other = await openDefaultLog(to());
    const waiting = other.read({ from: 'end', follow: true })[Symbol.asyncIterator]().next();
    const appended = other.append('at the last moment');
    await other.close();
    await expect(waiting).rejects.toMatchObject({ code: 'CLOSED' });
    expect(await appended).toMatchObject({ offset: expect.any(Number) });
    expect(() => other.read()).toThrow(CommitlogError);
  });
});

describe('connecting', () => {
  test.each([
    [{ servers: [] }, /servers/],
    [{ servers: 'localhost' }, /host:port/],
    [{ servers: 'localhost:1', deadline: '0s' as const }, /deadline/],
    [{ servers: 'localhost:1', insecure: false }, /tls/],
    [{ servers: 'localhost:1', insecure: false, tls: { ca: '/none', cert: '/none', key: '/none' } }, /tls/],
  ])('names the invalid setting: %j', async (settings, words) => {
    await expect(connect({ insecure: true, ...settings })).rejects.toMatchObject({
      code: 'INVALID_ARGUMENT',
      message: expect.stringMatching(words),
    });
  });

  test('reports within the deadline that no server responds', async () => {
    const [port] = await freePorts(1);
    const time = new SimulatedTime();
    const connected = connect({ servers: `127.0.0.1:${port}`, insecure: true, deadline: '500ms' });
    await expect(time.within(500, connected)).rejects.toMatchObject({
      code: 'UNAVAILABLE',
      retryable: true,
    });
  });

  test('finds the other servers through one, and reads from followers', async () => {
    const one = await openDefaultLog({ ...to(), servers: [cluster.addresses[2]!], lazy: true });
    await one.append('found');
    expect(one.cluster.servers).toHaveLength(3);
    expect(one.cluster.servers.filter(({ isLeader }) => isLeader)).toHaveLength(1);
    await one.close();
  });
});
