import { expect, it } from 'vitest';
import { ApiError, type ChannelInit } from '../../src/index.js';
import { failureOf, logClient, memoryLog, produceRequest, serve } from '../rig.js';

/** Batches that differ in length and in each byte. */
function batchesOf(count: number, first = 0): Buffer[] {
  return Array.from({ length: count }, (_, at) => Buffer.alloc(100_000 - at, first + at));
}

/** Appends the batches in one stream to a new server. Returns what that has received. */
async function append(batches: readonly Buffer[], init: Partial<ChannelInit> = {}): Promise<Buffer[]> {
  const received: Buffer[] = [];
  const { target } = await serve(memoryLog(received));
  const stream = logClient(target, init).append();
  for (const batch of batches) await stream.write({ batch, log: '' });
  stream.end();
  for await (const _ of stream);
  return received;
}

function expectSame(received: readonly Buffer[], sent: readonly Buffer[]): void {
  expect(received.map((bytes) => sent.findIndex((batch) => batch.equals(bytes)))).toEqual([...sent.keys()]);
}

it.each([
  ['the default options', {}],
  ['retries', { 'grpc.enable_retries': 1 }],
  ['a buffer for retries', { 'grpc.retry_buffer_size': 2 ** 24 }],
  ['gzip', { 'grpc.default_compression_algorithm': 2 }],
])('concurrent streams deliver each request unchanged, with %s', async (_, options) => {
  const [first, second] = [batchesOf(100), batchesOf(100, 100)];
  const received = await Promise.all([append(first, { options }), append(second, { options })]);
  expectSame(received[0], first);
  expectSame(received[1], second);
});

it('a request above the limit of the channel is not sent', async () => {
  const failure = await failureOf(append(batchesOf(1), { limits: { messageBytesMax: 50_000 } }));
  expect(failure.message).toContain('larger than 50000');
});

it('a channel with options for retries repeats a call that has sent its request', async () => {
  let calls = 0;
  const produce = (): { offset: bigint } => {
    calls += 1;
    if (calls === 1) throw new ApiError('UNAVAILABLE', 'not yet');
    return { offset: 7n };
  };
  const backoff = { initialBackoff: '0.01s', maxBackoff: '0.01s', backoffMultiplier: 1 };
  const retryPolicy = { maxAttempts: 2, retryableStatusCodes: ['UNAVAILABLE'], ...backoff };
  const config = JSON.stringify({ methodConfig: [{ name: [{ service: 'log.v1.Log' }], retryPolicy }] });
  const options = { 'grpc.enable_retries': 1, 'grpc.service_config': config };
  const client = logClient((await serve({ produce })).target, { options });
  expect(await client.produce(produceRequest('tea'))).toMatchObject({ offset: 7n });
});
