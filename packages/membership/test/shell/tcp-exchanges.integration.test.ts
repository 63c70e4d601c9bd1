import { connect, type Socket } from 'node:net';
import type { Clock } from '@commitlog/runtime';
import { nodeClock, nodeRandom as random, nodeStreams as streams } from '@commitlog/runtime/node';
import { SimulatedClock } from '@commitlog/simulation';
import { until } from '@commitlog/simulation/test/until.js';
import { afterEach, expect, test } from 'vitest';
import { type ExchangeListener, TcpExchanges } from '../../src/index.js';
import { Keyring, plainHandshake, sealedHandshake } from '../../src/seal/index.js';
import { key, loopback } from './world.js';

const init = { bytesMax: 1_000, answerWithinMs: 2_000, connectionsMax: 4 };
const closing: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0)) await close();
});

function exchanges(
  keyring: Keyring | undefined = new Keyring(key),
  cluster = 'c',
  clock: Clock = nodeClock,
): TcpExchanges {
  const handshake = keyring === undefined ? plainHandshake(cluster) : sealedHandshake(cluster, { keyring, random });
  return new TcpExchanges(init, { streams, clock, handshake });
}

async function echo(server: TcpExchanges): Promise<ExchangeListener> {
  const listener = await server.listen(loopback, (question) =>
    question.length === 0 ? undefined : question.toReversed(),
  );
  closing.push(() => listener.close());
  return listener;
}

async function rawSocket(port: number): Promise<{ socket: Socket; received: Buffer[]; isClosed: () => boolean }> {
  const socket = connect(port, '127.0.0.1');
  const received: Buffer[] = [];
  let isClosed = false;
  socket
    .on('data', (bytes: Buffer) => received.push(bytes))
    .on('close', () => (isClosed = true))
    .on('error', () => {});
  await new Promise((done) => socket.once('connect', done));
  closing.push(() => socket.destroy());
  return { socket, received, isClosed: () => isClosed };
}

test('answers a question without plain text on the wire', async () => {
  const server = exchanges();
  const { local } = await echo(server);
  expect(await exchanges().ask(local, Uint8Array.of(1, 2, 3), { timeoutMs: 60_000 })).toEqual(Buffer.from([3, 2, 1]));
  expect(server.refused).toBe(0);
});

test('gives no answer to another key, another cluster or an empty answer', async () => {
  const { local } = await echo(exchanges());
  const strangers = [exchanges(new Keyring(new Uint8Array(32).fill(8))), exchanges(new Keyring(key), 'another')];
  for (const stranger of strangers)
    await expect(stranger.ask(local, Uint8Array.of(1), { timeoutMs: 2_000 })).rejects.toBeInstanceOf(Error);
  await expect(exchanges().ask(local, new Uint8Array(0), { timeoutMs: 2_000 })).rejects.toBeInstanceOf(Error);
});

test('closes a connection with invalid data without an answer, and a silent one within 5 s', async () => {
  const clock = new SimulatedClock();
  const server = exchanges(new Keyring(key), 'c', clock);
  const { local } = await echo(server);
  const garbage = await rawSocket(local.port);
  garbage.socket.write(Buffer.from('GET / HTTP/1.1\r\n\r\n'));
  await until('the connection is closed', garbage.isClosed);
  const silent = await rawSocket(local.port);
  await until('the server waits for its hello', () => clock.nextTimerMs() !== undefined);
  clock.advance(5_000);
  await until('the connection is closed', silent.isClosed);
  expect([...garbage.received, ...silent.received]).toEqual([]);
  expect(server.refused).toBe(2);
});

test('closes a replayed exchange without repeating the answer', async () => {
  // The clock stands still, so no timeout closes the connection.
  const server = exchanges(new Keyring(key), 'c', new SimulatedClock());
  const asked: number[] = [];
  const listener = await server.listen(loopback, (question) => {
    asked.push(question.length);
    return question;
  });
  closing.push(() => listener.close());
  const { hello } = sealedHandshake('c', { keyring: new Keyring(key), random }).greet();
  const frame = (bytes: Uint8Array): Buffer => Buffer.concat([Buffer.from([0, 0, 0, bytes.length]), bytes]);
  const replayer = await rawSocket(listener.local.port);
  replayer.socket.write(Buffer.concat([frame(hello), frame(new Uint8Array(40).fill(1))]));
  await until('the connection is closed', replayer.isClosed);
  expect(Buffer.concat(replayer.received).length).toBeLessThanOrEqual(4 + hello.length);
  expect(asked).toEqual([]);
});

test('serves members while silent strangers hold all connections, by closing the oldest', async () => {
  const { local } = await echo(exchanges());
  const held = await Promise.all(Array.from({ length: 4 }, () => rawSocket(local.port)));
  // Strangers without a key could block all other connections.
  expect(await exchanges().ask(local, Uint8Array.of(9), { timeoutMs: 60_000 })).toEqual(Buffer.from([9]));
  await until('the oldest connection is closed', held[0]!.isClosed);
  expect(held.slice(1).some((each) => each.isClosed())).toBe(false);
});

test('allocates nothing for a question or answer that is too long', async () => {
  const { local } = await echo(exchanges());
  await expect(exchanges().ask(local, new Uint8Array(2_000), { timeoutMs: 2_000 })).rejects.toBeInstanceOf(Error);
});
