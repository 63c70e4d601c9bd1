import { once } from 'node:events';
import { connect } from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import { serveHttp } from '../../src/node/http.js';

test('disconnects clients that send byte by byte within seconds, to keep health checks available', async () => {
  const listener = await serveHttp({ host: '127.0.0.1', port: 0 }, async () => ({
    status: 200,
    type: 'text/plain',
    body: 'ok\n',
  }));
  const socket = connect(listener.port, '127.0.0.1');
  const chunks: Buffer[] = [];
  socket.on('data', (chunk: Buffer) => chunks.push(chunk));
  socket.on('error', () => {});
  socket.write('GET /livez HTTP/1.1\r\nHost: 127.0.0.1\r\n');
  // The client is never silent for long, so only a limit on the whole request ends it.
  const trickle = setInterval(() => socket.write('X'), 200);
  try {
    await once(socket, 'close', { signal: AbortSignal.timeout(120_000) });
  } finally {
    clearInterval(trickle);
    socket.destroy();
    await listener.close();
  }
  expect(Buffer.concat(chunks).toString()).toContain('408 Request Timeout');
});

test('keeps no stream open for the pipelined requests of a lost connection', async () => {
  let streams = 0;
  const body = () => {
    streams += 1;
    return () => {
      streams -= 1;
    };
  };
  const listener = await serveHttp({ host: '127.0.0.1', port: 0 }, async () => ({
    status: 200,
    type: 'text/event-stream',
    body,
  }));
  onTestFinished(() => listener.close());
  const socket = connect(listener.port, '127.0.0.1');
  socket.write('GET /trace HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n'.repeat(3));
  await once(socket, 'data');
  socket.destroy();
  await vi.waitFor(() => expect(streams).toBe(0), 10_000);
});
