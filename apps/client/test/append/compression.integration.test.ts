import { crc32 } from 'node:zlib';
import { createTestCluster, type TestCluster } from '@commitlog/agent';
import { ApiChannel, ChannelCredentials, fromStatus, logV1 } from '@commitlog/api';
import { batchBytesMaxLargest, batches, compressBatch, encodeBatch, isCompressed, records } from '@commitlog/record';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { type Commitlog, connect, text } from '../../src/index.js';

let cluster: TestCluster;
let client: Commitlog<string>;

beforeAll(async () => {
  cluster = await createTestCluster({ nodes: 3 });
  const settings = { servers: cluster.addresses, insecure: true, deadline: '120s' } as const;
  client = await connect({ ...settings, codec: text(), compression: 'lz4' });
});

afterAll(async () => {
  await client.close();
  await cluster.stop();
});

function grpcClient(server: number) {
  const channel = new ApiChannel(
    { target: cluster.addresses[server]! },
    { credentials: ChannelCredentials.createInsecure() },
  );
  onTestFinished(() => channel.close());
  return channel.client(logV1.LogDefinition);
}

/** The batches of each response. */
async function responsesOf(server: number, log: string, acceptsLz4?: boolean): Promise<Buffer[][]> {
  const request = {
    log,
    acceptsLz4,
    from: undefined,
    consistency: logV1.Consistency.LINEARIZABLE,
    follow: false,
    responseBytesMax: 0,
  };
  const responses: Buffer[][] = [];
  for await (const response of grpcClient(server).read(request))
    responses.push([...batches(Buffer.from(response.batches))]);
  return responses;
}

const sizeOf = (some: readonly Buffer[]): number => some.reduce((sum, { length }) => sum + length, 0);

test.each(['default', 'orders'])('%s stores compressed records, and every client reads them', async (name) => {
  if (name !== 'default') await client.logs.create(name, { replicas: 1 });
  const log = client.log(name);
  const values = Array.from({ length: 5000 }, (_, at) => `order ${at} ${'tea '.repeat(250)}`);
  await Promise.all(values.map((value) => log.append(value)));

  const found: string[] = [];
  for await (const { value } of log.read({ from: { offset: 7 }, consistency: 'linearizable' })) found.push(value);
  expect(found).toEqual(values.slice(7));
  for (const server of [0, 1, 2]) {
    expect(sizeOf((await responsesOf(server, name, true)).flat())).toBeLessThan(200_000);
    // A client that takes no compression, and may receive only small messages.
    const plain = await responsesOf(server, name);
    expect(plain.flat().some((batch) => isCompressed(batch))).toBe(false);
    expect(Math.max(...plain.map(sizeOf))).toBeLessThanOrEqual(2 ** 20);
    expect(plain.flat().flatMap((batch) => Array.from(records(batch), ({ value }) => `${value}`))).toEqual(values);
    const { record } = await grpcClient(server).consume({ log: name, offset: 4321n });
    expect(Buffer.from(record!.value).toString()).toBe(values[4321]);
  }
});

test('a small batch that claims to be huge is refused, and the stream continues', async () => {
  await client.logs.create('bombs', { replicas: 1 });
  await client.log('bombs').append('first');
  const large = encodeBatch([{ value: Buffer.alloc(8_000_000) }], { batchBytesMax: batchBytesMaxLargest });
  const bomb = Buffer.from(compressBatch(large));
  bomb.writeUInt32LE(2 ** 31, 72);
  bomb.writeUInt32LE(crc32(bomb.subarray(64)), 52);
  bomb.writeUInt32LE(crc32(bomb.subarray(4, 64)), 0);
  const stream = grpcClient(0).append();
  for (const batch of [bomb, compressBatch(large)]) await stream.write({ log: 'bombs', batch });
  stream.end();
  const results: unknown[] = [];
  for await (const { result } of stream) {
    results.push(result?.$case === 'error' ? fromStatus(result.value).message : result?.value.baseOffset);
  }
  expect(results).toEqual([expect.stringContaining('2147483648 bytes without compression'), 1n]);
});

test('connect refuses an unknown compression', async () => {
  const connected = connect({ servers: cluster.addresses, insecure: true, compression: 'gzip' as never });
  await expect(connected).rejects.toThrow('compression: expected "none" or "lz4", got "gzip"');
});
