import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { afterEach, expect, test } from 'vitest';
import type { ByteStream, StreamListener } from '../../src/index.js';
import { nodeStreams } from '../../src/node/index.js';

const listeners: StreamListener[] = [];
const streams: ByteStream[] = [];
afterEach(async () => {
  for (const stream of streams.splice(0)) stream.destroy();
  for (const listener of listeners.splice(0)) await listener.close();
});

/** Both ends of one connection. */
async function connect(): Promise<{ near: ByteStream; far: ByteStream; listener: StreamListener }> {
  let accept: ((stream: ByteStream) => void) | undefined;
  const accepted = new Promise<ByteStream>((done) => {
    accept = done;
  });
  const listener = await nodeStreams.listen({ host: '127.0.0.1', port: 0 }, (stream) => accept?.(stream));
  listeners.push(listener);
  const near = await nodeStreams.connect(listener.local, { timeoutMs: 10_000 });
  const far = await accepted;
  streams.push(near, far);
  return { near, far, listener };
}

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

async function readToEnd(stream: ByteStream): Promise<string> {
  const decoder = new TextDecoder();
  let text = '';
  for await (const chunk of stream.incoming) text += decoder.decode(chunk, { stream: true });
  return text;
}

test('delivers bytes in order, in both directions', async () => {
  const { near, far, listener } = await connect();
  expect(near.remote).toEqual(listener.local);
  expect(far.remote.host).toBe('127.0.0.1');
  for (const word of ['one ', 'two ', 'three']) await near.write(bytes(word));
  await far.write(bytes('answer'));
  await Promise.all([near.end(), far.end()]);
  expect(await readToEnd(far)).toBe('one two three');
  expect(await readToEnd(near)).toBe('answer');
});

test('can answer after the peer has ended its side', async () => {
  // By default the iterator destroys the socket at its end, which would prevent the answer.
  const { near, far } = await connect();
  await near.write(bytes('question'));
  await near.end();
  await near.end();
  expect(await readToEnd(far)).toBe('question');
  await far.write(bytes('answer'));
  await far.end();
  expect(await readToEnd(near)).toBe('answer');
});

test('fails to connect to a port without a listener', async () => {
  const { listener } = await connect();
  await listener.close();
  await expect(nodeStreams.connect(listener.local, { timeoutMs: 10_000 })).rejects.toMatchObject({
    code: 'ECONNREFUSED',
  });
});

test('gives up connecting after the timeout', async () => {
  const { child, port } = await stoppedServer();
  try {
    // The kernel accepts connections for a stopped process until its queue is full.
    const connectAll = async (): Promise<void> => {
      for (;;) streams.push(await nodeStreams.connect({ host: '127.0.0.1', port }, { timeoutMs: 200 }));
    };
    await expect(connectAll()).rejects.toMatchObject({
      code: 'ETIMEDOUT',
      message: `no connection to 127.0.0.1:${port} within 200 ms`,
    });
  } finally {
    child.kill('SIGKILL');
    await once(child, 'exit');
  }
});

/** A stopped process that listens with a short queue. */
async function stoppedServer(): Promise<{ child: ChildProcess; port: number }> {
  const listen = `const server = require('net').createServer();
    server.listen({ host: '127.0.0.1', port: 0, backlog: 1 }, () => console.log(server.address().port));`;
  const child = spawn(process.execPath, ['-e', listen], { stdio: ['ignore', 'pipe', 'inherit'] });
  const [port] = await once(child.stdout, 'data');
  child.kill('SIGSTOP');
  return { child, port: Number(port) };
}

test('a write waits while the peer does not read', async () => {
  const { near, far } = await connect();
  const chunk = new Uint8Array(1 << 20).fill(7);
  let writtenCount = 0;
  let isWaiting = false;
  const writing = (async () => {
    for (; writtenCount < 64; writtenCount++) {
      isWaiting = true;
      await near.write(chunk);
      isWaiting = false;
    }
    await near.end();
  })();
  // The kernel buffers some of it, but never 64 MiB.
  await quiet(() => writtenCount);
  expect(isWaiting).toBe(true);
  expect(writtenCount).toBeLessThan(64);
  let receivedBytes = 0;
  for await (const part of far.incoming) receivedBytes += part.length;
  await writing;
  expect(receivedBytes).toBe(64 << 20);
});

test('bytes may be reused once the write has returned, even if the connection is full', async () => {
  const { near, far } = await connect();
  const reused = new Uint8Array(1_000);
  const count = 20_000;
  const writing = (async () => {
    for (let at = 0; at < count; at++) await near.write(reused.fill(at & 255));
    await near.end();
  })();
  let received = 0;
  let isAsWritten = true;
  for await (const part of far.incoming) {
    for (const byte of part) isAsWritten &&= byte === (Math.floor(received++ / 1_000) & 255);
  }
  await writing;
  expect(received).toBe(count * 1_000);
  expect(isAsWritten).toBe(true);
});

test('closing a connection rejects waiting and later writes', async () => {
  const { near } = await connect();
  const waiting = near.write(new Uint8Array(64 << 20));
  near.destroy();
  near.destroy();
  await expect(waiting).rejects.toMatchObject({ code: 'EPIPE' });
  await expect(near.write(bytes('late'))).rejects.toMatchObject({ code: 'EPIPE' });
  await near.end();
});

test('a connection closed by the peer throws at the reader, and rejects writes', async () => {
  const { near, far } = await connect();
  await near.write(new Uint8Array(1 << 20));
  // Unread bytes at the peer make its kernel answer with a reset.
  near.destroy();
  await expect(readToEnd(near)).rejects.toMatchObject({ code: 'ERR_STREAM_PREMATURE_CLOSE' });
  const writing = (async () => {
    for (;;) await far.write(new Uint8Array(1 << 16));
  })();
  await expect(writing).rejects.toMatchObject({ code: 'EPIPE' });
});

test('rejects a write after the end', async () => {
  const { near } = await connect();
  await near.end();
  await expect(near.write(bytes('more'))).rejects.toMatchObject({ code: 'EPIPE' });
});

test('closing a listener keeps its connections open', async () => {
  const { near, far, listener } = await connect();
  await listener.close();
  await listener.close();
  await near.write(bytes('still here'));
  await near.end();
  expect(await readToEnd(far)).toBe('still here');
});

test('refuses an address in use', async () => {
  const { listener } = await connect();
  await expect(nodeStreams.listen(listener.local, () => {})).rejects.toMatchObject({ code: 'EADDRINUSE' });
});

/** Waits until a number has not changed for a thousand turns of the event loop. */
async function quiet(number: () => number): Promise<void> {
  for (let last = number(), turns = 0; turns < 1_000; turns++) {
    await new Promise((turn) => setImmediate(turn));
    if (number() === last) continue;
    last = number();
    turns = 0;
  }
}

test('accepts a timeout with a fraction of a millisecond', async () => {
  // `AbortSignal.timeout` accepts only whole numbers, so connecting with a fraction used to fail.
  const { listener } = await connect();
  for (const timeoutMs of [1_000.25, 1e12]) streams.push(await nodeStreams.connect(listener.local, { timeoutMs }));
});

test('cancels a connection attempt when its signal aborts', async () => {
  const { listener } = await connect();
  const attempt = new AbortController();
  const connecting = nodeStreams.connect(listener.local, { timeoutMs: 10_000, signal: attempt.signal });
  attempt.abort();
  await expect(connecting).rejects.toMatchObject({ name: 'AbortError' });
});
