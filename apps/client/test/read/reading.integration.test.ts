import { ApiError } from '@commitlog/api';
import { encodeBatch, stampBatch } from '@commitlog/record';
import { until } from '@commitlog/simulation/test/until.js';
import { afterEach, describe, expect, test } from 'vitest';
import { connect, type LogHandle, text } from '../../src/index.js';
import { FakeServer, gone, response, storedBatch } from '../fake-server.js';
import { roundTrips, SimulatedTime } from '../simulated-time.js';

const open: (() => Promise<void>)[] = [];

afterEach(async () => {
  for (const close of open.splice(0).toReversed()) await close();
});

type Read = Parameters<typeof FakeServer.start>[0];

/** The deadline of tests in simulated time. Connecting takes real time, also on a busy machine. */
const longDeadlineMs = 60_000;

async function given(read: Read, deadlineMs = 5000): Promise<{ server: FakeServer; log: LogHandle<string> }> {
  const server = await FakeServer.start(read);
  const client = await connect({ servers: server.address, insecure: true, codec: text(), deadline: `${deadlineMs}ms` });
  open.push(
    () => server.stop(),
    () => client.close(),
  );
  return { server, log: client.log('default') };
}

/** Reports the start of the read, and sends nothing else. */
const idle: Read = async (_request, signal, responses) => {
  await responses.write(response(Buffer.alloc(0), 7));
  await gone(signal);
};

describe('a read that waits at the end', () => {
  test('ends when the log is closed, but only with untilClosed', async () => {
    const closing = new AbortController();
    const { server, log } = await given(async (_request, signal, responses) => {
      await responses.write(response(Buffer.alloc(0), 7));
      await gone(closing.signal);
      await responses.write({ ...response(Buffer.alloc(0), 7), isClosed: true });
      await gone(signal);
    });
    const readings = [{ untilClosed: true }, {}].map((options) => log.read({ from: 'end', follow: true, ...options }));
    const [ending, staying] = readings.map((reading) => reading[Symbol.asyncIterator]().next());
    await until('both wait', () => readings.every(({ caughtUp }) => caughtUp));
    closing.abort();
    expect(await ending).toMatchObject({ done: true });
    await until('one stream is left', () => server.openReads === 1 && readings.every(({ logClosed }) => logClosed));
    await log.close();
    await expect(staying).rejects.toMatchObject({ code: 'CLOSED' });
  });

  test.each(['abort', 'close', 'dispose'])(
    'resolves the pending next() and releases the server when it is ended by %s',
    async (how) => {
      const { server, log } = await given(idle);
      const abort = new AbortController();
      const reading = log.read({ from: 'end', follow: true, signal: abort.signal });
      const next = reading[Symbol.asyncIterator]().next();
      await until('it knows where it begins', () => reading.nextOffset === 7);
      expect([reading.lag, reading.caughtUp]).toEqual([0, true]);
      if (how === 'abort') abort.abort(new Error('enough'));
      else await (how === 'close' ? reading.close() : reading[Symbol.asyncDispose]());
      const ended = how === 'abort' ? { code: 'ABORTED', cause: new Error('enough'), offset: 7 } : { done: true };
      expect(await next.catch((error: unknown) => error)).toMatchObject(ended);
      await until('its stream is released', () => server.openReads === 0);
    },
  );

  test.each(['records', 'batches'])(
    'resolves the pending next() and releases the server when its %s iterator returns',
    async (kind) => {
      const { server, log } = await given(idle);
      const reading = log.read({ from: 'end', follow: true });
      const iterator = kind === 'records' ? reading[Symbol.asyncIterator]() : reading.batches()[Symbol.asyncIterator]();
      const next = iterator.next();
      await until('it knows where it begins', () => reading.nextOffset === 7);
      await iterator.return!();
      expect(await next).toEqual({ done: true, value: undefined });
      await until('its stream is released', () => server.openReads === 0);
    },
  );

  test('opens no stream when it is never iterated', async () => {
    const { server, log } = await given(idle);
    await log.read({ follow: true }).close();
    expect(server.requests).toEqual([]);
  });
});

test('releases the server when a loop is left in the middle of a batch', async () => {
  const { server, log } = await given(async (_request, signal, responses) => {
    await responses.write(response(storedBatch(0, 10), 10, 30));
    await gone(signal);
  });
  const reading = log.read({ follow: true });
  for await (const { value } of reading) if (value === '3') break;
  expect([reading.nextOffset, reading.lag]).toEqual([4, 26]);
  await until('its stream is released', () => server.openReads === 0);
  expect(() => reading[Symbol.asyncIterator]()).toThrow(expect.objectContaining({ code: 'INVALID_ARGUMENT' }));
});

/** Sends three batches of ten records in one response, and stays open. */
const threeBatches: Read = async (_request, signal, responses) => {
  await responses.write(response(Buffer.concat([0, 10, 20].map((base) => storedBatch(base, 10))), 30));
  await gone(signal);
};

test.each([0, 3, 10])('releases the server when the value at offset %i cannot be decoded', async (offset) => {
  const { server, log } = await given(threeBatches);
  const decode = (bytes: Buffer): string => {
    if (Number(bytes) === offset) throw new Error('unknown format');
    return bytes.toString();
  };
  const reading = log.withCodec({ ...text(), decode }).read({ follow: true });
  const records = reading[Symbol.asyncIterator]();
  for (let count = 0; count < offset; count += 1) await records.next();
  await expect(records.next()).rejects.toMatchObject({ code: 'DAMAGED', offset });
  expect(reading.nextOffset).toBe(offset);
  expect(await records.next()).toEqual({ done: true, value: undefined });
  await until('its stream is released', () => server.openReads === 0);
});

describe.each([
  ['records', 1],
  ['batches', 10],
])('a read of %s that has received more', (kind, offset) => {
  test.each([
    ['its signal is aborted', { code: 'ABORTED', offset }],
    ['it is closed', { done: true }],
    ['its log is closed', { code: 'CLOSED', offset }],
  ])('delivers nothing after %s', async (how, ended) => {
    const { log } = await given(threeBatches);
    const abort = new AbortController();
    const reading = log.read({ follow: true, signal: abort.signal });
    const iterator = (kind === 'records' ? reading : reading.batches())[Symbol.asyncIterator]();
    await iterator.next();
    if (how === 'its signal is aborted') abort.abort();
    else await (how === 'it is closed' ? reading : log).close();
    expect(await iterator.next().catch((error: unknown) => error)).toMatchObject(ended);
    expect(reading.nextOffset).toBe(offset);
  });
});

test('continues without gaps or duplicates when streams keep breaking (nats.node 590, etcd3 78)', async () => {
  const { server, log } = await given(async ({ from }, _signal, responses) => {
    const offset = from?.$case === 'offset' ? Number(from.value) : 0;
    // Sends a whole batch of ten, which may begin below the offset, and then breaks.
    const base = offset - (offset % 10);
    await responses.write(response(storedBatch(base, 10), base + 10, 1000));
    throw new ApiError('STOPPING', 'this node is stopping');
  });
  const found: number[] = [];
  for await (const { value } of log.read({ from: { offset: 5 }, follow: true, limit: 60 })) found.push(Number(value));
  expect(found).toEqual(Array.from({ length: 60 }, (_, at) => 5 + at));
  expect(server.requests.length).toBeGreaterThanOrEqual(6);
});

test('misses no record when a read from the end breaks before the first one', async () => {
  let isFirst = true;
  const { log } = await given(async ({ from }, signal, responses) => {
    if (isFirst) {
      isFirst = false;
      await responses.write(response(Buffer.alloc(0), 20));
      throw new ApiError('STOPPING', 'this node is stopping');
    }
    expect(from).toEqual({ $case: 'offset', value: 20n });
    await responses.write(response(storedBatch(20, 2), 22));
    await gone(signal);
  });
  const found: string[] = [];
  for await (const { value } of log.read({ from: 'end', follow: true, limit: 2 })) found.push(value);
  expect(found).toEqual(['20', '21']);
});

test('a resumed read does not end before the known end of the log (etcd 15271)', async () => {
  const { server, log } = await given(async ({ from }, _signal, responses) => {
    if (from?.$case !== 'offset') {
      await responses.write(response(storedBatch(0, 10), 10, 20));
      throw new ApiError('UNAVAILABLE', 'gone');
    }
    await responses.write(response(storedBatch(10, 10), 20, 20));
  });
  const found: string[] = [];
  for await (const { value } of log.read()) found.push(value);
  expect(found).toHaveLength(20);
  expect(server.requests.map(({ consistency }) => consistency)).toEqual([0, 0, 1]);
});

test('refuses a response that skips records', async () => {
  const { log } = await given(async (_request, _signal, responses) => {
    await responses.write(response(storedBatch(10, 10), 20));
  });
  const reading = (async () => {
    for await (const _record of log.read({ from: { offset: 5 } }));
  })();
  await expect(reading).rejects.toMatchObject({ code: 'DAMAGED', offset: 5 });
});

test('reads damaged data again, and reports the offset to continue at after the deadline', async () => {
  const { server, log } = await given(async (_request, _signal, responses) => {
    const batch = storedBatch(3, 1);
    batch[batch.length - 1]! ^= 1;
    await responses.write(response(Buffer.concat([storedBatch(0, 3), batch]), 4));
  }, 600);
  const found: string[] = [];
  const reading = (async () => {
    for await (const { value } of log.read({ from: { offset: 0 } })) found.push(value);
  })();
  await expect(reading).rejects.toMatchObject({
    code: 'UNAVAILABLE',
    offset: 3,
    message: expect.stringContaining('damaged'),
  });
  expect(found).toEqual(['0', '1', '2']);
  expect(server.requests.length).toBeGreaterThan(2);
  expect(server.requests.length).toBeLessThan(40);
});

/** Makes a call, and lets its deadline pass once it has reached the server. */
async function withinDeadline<T>(server: FakeServer, call: () => Promise<T>): Promise<T> {
  const time = new SimulatedTime();
  const outcome = call();
  await until('the read has arrived', () => server.openReads === 1);
  // The last attempt gets at least 1 ms.
  return await time.within(longDeadlineMs + 1, outcome);
}

test('settles within the deadline when the server never responds (ioredis 285)', async () => {
  const { log, server } = await given((_request, signal) => gone(signal), longDeadlineMs);
  await expect(withinDeadline(server, () => log.get(3))).rejects.toMatchObject({
    code: 'UNAVAILABLE',
    retryable: true,
    offset: 3,
  });
  await until('its streams are released', () => server.openReads === 0);
});

test.each([
  ['ends at the end', false, 7],
  ['follows, and is behind', true, 9],
])('tries another server within the deadline when a read that %s gets no more data', async (_name, follow, end) => {
  let isFirst = true;
  const { log } = await given(async (_request, signal, responses) => {
    await responses.write(response(Buffer.alloc(0), 7, end));
    if (isFirst) {
      isFirst = false;
      // Like a server whose disk hangs while its heartbeats continue.
      return await gone(signal);
    }
    await responses.write(response(storedBatch(7, 2), 9));
  }, longDeadlineMs);
  const time = new SimulatedTime();
  const reading = log.read({ from: { last: 2 }, follow, limit: 2 });
  const found: string[] = [];
  const ended = (async () => {
    for await (const { value } of reading) found.push(value);
  })();
  await until('the first server has responded', () => reading.nextOffset === 7);
  await time.within(longDeadlineMs / 2, ended);
  expect(found).toEqual(['7', '8']);
});

test('settles within the deadline when the server stops responding (ioredis 285)', async () => {
  const { log, server } = await given(idle, longDeadlineMs);
  await expect(withinDeadline(server, () => log.get(7))).rejects.toMatchObject({
    code: 'UNAVAILABLE',
    retryable: true,
    offset: 7,
  });
  await until('its streams are released', () => server.openReads === 0);
});

/** Waits until a server that writes without end has stopped, because its reader takes nothing. */
async function untilWindowIsFull(writtenBytes: () => number): Promise<void> {
  await until('the server has written a second response', () => writtenBytes() > 400_000);
  for (let before = 0; before !== writtenBytes(); await roundTrips()) before = writtenBytes();
}

test('a slow reader slows down its server, and little is buffered (etcd 17529)', async () => {
  let written = 0;
  const { log } = await given(async (_request, signal, responses) => {
    for (let base = 0; !signal.aborted; base += 1) {
      const batch = storedBatchOf(base, 200_000);
      await responses.write(response(batch, base + 1, 1e6));
      written += batch.length;
    }
  });
  const reading = log.read({ follow: true });
  const iterator = reading[Symbol.asyncIterator]();
  await iterator.next();
  await untilWindowIsFull(() => written);
  expect(written).toBeLessThan(16_000_000);
  await iterator.return!();
});

test('a slow reader does not delay another one on the same connection', async () => {
  let written = 0;
  const { log } = await given(async ({ from }, signal, responses) => {
    const isEndless = from?.$case === 'start';
    for (let base = 0; !signal.aborted && (isEndless || base < 1); base += 1) {
      const batch = isEndless ? storedBatchOf(base, 200_000) : storedBatch(9, 1);
      await responses.write(response(batch, base + 1, 1e6));
      written += batch.length;
    }
  });
  const slow = log.read({ from: 'start', follow: true })[Symbol.asyncIterator]();
  await slow.next();
  await untilWindowIsFull(() => written);
  expect((await log.get(9)).value).toBe('9');
  await slow.return!();
});

function storedBatchOf(baseOffset: number, bytes: number): Buffer {
  const batch = encodeBatch([{ value: Buffer.alloc(bytes, '.') }]);
  stampBatch(batch, { index: baseOffset + 1, term: 1, baseOffset, appendTime: 1 });
  return batch;
}

test('a read without records has the id of its log', async () => {
  const { log } = await given(async (_request, _signal, responses) => {
    await responses.write({ ...response(Buffer.alloc(0), 7), logId: 'a1' });
  });
  const reading = log.read({ from: 'end' });
  await reading[Symbol.asyncIterator]().next();
  expect(reading.logId).toBe('a1');
});

test('calls of next() that overlap get each record once, in order', async () => {
  const { log } = await given(async (_request, _signal, responses) => {
    for (const offset of [0, 3]) await responses.write(response(storedBatch(offset, 3), offset + 3, 6));
  });
  const iterator = log.read()[Symbol.asyncIterator]();
  const calls = Array.from({ length: 4 }, () => iterator.next());
  await calls[0];
  calls.push(iterator.next(), iterator.next(), iterator.next());
  const offsets = (await Promise.all(calls)).map(({ value }) => value?.offset);
  expect(offsets).toEqual([0, 1, 2, 3, 4, 5, undefined]);
});

test('a read that has left a stalled server waits beyond its deadline for a quorum', async () => {
  let quorumMs = 0;
  const { log } = await given(async ({ from }, _signal, responses) => {
    if (from?.$case === 'end') {
      await responses.write(response(Buffer.alloc(0), 7));
      quorumMs = time.nowMs + 1.5 * longDeadlineMs;
      throw new ApiError('UNAVAILABLE', 'it has no leader', { metadata: { replica: 'stalled' } });
    }
    if (time.nowMs < quorumMs) throw new ApiError('NO_LEADER', 'no leader');
    await responses.write(response(storedBatch(7, 1), 8));
  }, longDeadlineMs);
  const time = new SimulatedTime();
  const reading = log.read({ from: 'end', follow: true, consistency: 'linearizable' });
  const next = reading[Symbol.asyncIterator]().next();
  await until('the read has begun', () => reading.nextOffset === 7);
  expect((await time.within(2 * longDeadlineMs, next)).value?.offset).toBe(7);
});

test('a read of an empty log waits for a quorum after its server has stopped', async () => {
  let quorumMs = 0;
  const { log } = await given(async ({ from }, _signal, responses) => {
    if (from?.$case === 'start') {
      await responses.write(response(Buffer.alloc(0), 0));
      quorumMs = time.nowMs + 1.25 * longDeadlineMs;
      throw new ApiError('UNAVAILABLE', 'this node is stopping');
    }
    if (time.nowMs < quorumMs) throw new ApiError('NO_LEADER', 'no leader');
    await responses.write(response(storedBatch(0, 1), 1));
  }, longDeadlineMs);
  const time = new SimulatedTime();
  const reading = log.read({ follow: true });
  const next = reading[Symbol.asyncIterator]().next();
  await until('the read has begun', () => reading.nextOffset === 0);
  expect((await time.within(2 * longDeadlineMs, next)).value?.offset).toBe(0);
});
