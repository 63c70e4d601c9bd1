import { once } from 'node:events';
import { gzipSync } from 'node:zlib';
import { status } from '@grpc/grpc-js';
import { expect, it } from 'vitest';
import { logV1 } from '../../src/index.js';
import { eventually, failureOf, logClient, passTime, produceRequest, serve, simulateTime } from '../rig.js';
import { framed, rawCall, rawSession } from './raw.js';

const large = produceRequest(Buffer.alloc(3 * 2 ** 20));

it('refuses large messages while others take the space, and accepts them again afterwards', async () => {
  let handled = 0;
  let finish = (): void => {};
  const finished = new Promise<void>((resolve) => {
    finish = resolve;
  });
  const { target } = await serve(
    {
      async produce({ record }) {
        if (record!.value.length < 1000) return { offset: 1n };
        handled += 1;
        await finished;
        return { offset: 0n };
      },
    },
    { limits: { largeMessagesBytesMax: 7 * 2 ** 20 } },
  );
  const log = logClient(target);
  const taken = [log.produce(large, { timeoutMs: 60_000 }), log.produce(large, { timeoutMs: 60_000 })];
  await eventually(() => handled === 2, 'two are being handled', 60_000);
  expect(await failureOf(log.produce(large, { timeoutMs: 60_000 }))).toMatchObject({
    code: 'OVERLOADED',
    retry: 'yes',
  });
  expect(await log.produce(produceRequest(Buffer.from('small')))).toEqual({ offset: 1n });
  finish();
  await Promise.all(taken);
  expect(await log.produce(large, { timeoutMs: 60_000 })).toEqual({ offset: 0n });
});

const produce = '/log.v1.Log/Produce';
const gzip = { 'grpc-encoding': 'gzip' };
const compressed = framed(gzipSync(logV1.LogDefinition.methods.produce.requestType.encode(large).finish()), true);

it('counts compressed messages by their full size', async () => {
  let handled = 0;
  let finish = (): void => {};
  const finished = new Promise<void>((resolve) => {
    finish = resolve;
  });
  const { target } = await serve(
    {
      async produce() {
        handled += 1;
        await finished;
        return { offset: 0n };
      },
    },
    { limits: { largeMessagesBytesMax: 7 * 2 ** 20 } },
  );
  const session = rawSession(target);
  const taken = [rawCall(session, produce, compressed, gzip), rawCall(session, produce, compressed, gzip)];
  await eventually(() => handled === 2, 'two are being handled', 60_000);
  expect(await rawCall(session, produce, compressed, gzip)).toMatchObject({
    status: status.RESOURCE_EXHAUSTED,
    message: expect.stringContaining('too many large messages'),
  });
  finish();
  for (const answer of await Promise.all(taken)) expect(answer.status).toBe(0);
  expect((await rawCall(session, produce, compressed, gzip)).status).toBe(0);
});

it('gives the space back after two compressed messages where one is expected', async () => {
  const { target } = await serve(
    { produce: () => ({ offset: 0n }) },
    { limits: { largeMessagesBytesMax: 7 * 2 ** 20 } },
  );
  const session = rawSession(target);
  for (let call = 0; call < 4; call += 1) {
    expect((await rawCall(session, produce, Buffer.concat([compressed, compressed]), gzip)).status).not.toBe(0);
  }
  expect((await rawCall(session, produce, compressed, gzip)).status).toBe(0);
});

it('gives the space of a cancelled call back', async () => {
  const { target, server } = await serve({ produce: () => ({ offset: 0n }) }, { limits: { largeMessagesBytesMax: 1 } });
  const abort = new AbortController();
  const log = logClient(target);
  const cancelled = log.produce(large, { signal: abort.signal }).catch(() => {});
  abort.abort();
  await cancelled;
  await eventually(() => server.openCalls === 0, 'the call is over', 60_000);
  expect(await log.produce(large, { timeoutMs: 60_000 })).toEqual({ offset: 0n });
});

it('a large first message may take longer than a small one', async () => {
  simulateTime();
  const { target, server } = await serve({ produce: () => ({ offset: 7n }) }, { limits: { firstMessageMs: 200 } });
  const request = rawSession(target).request({
    ':method': 'POST',
    ':path': '/log.v1.Log/Produce',
    'content-type': 'application/grpc',
    te: 'trailers',
  });
  const trailers = once(request, 'trailers') as Promise<[Record<string, string>]>;
  request.resume();
  const message = framed(logV1.LogDefinition.methods.produce.requestType.encode(large).finish());
  request.write(message.subarray(0, 1000));
  await eventually(() => server.openCalls === 1, 'the call has begun', 60_000);
  // Longer than `firstMessageMs`.
  await passTime(400);
  request.end(message.subarray(1000));
  expect((await trailers)[0]['grpc-status']).toBe('0');
});
