import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { expect, it, onTestFinished, vi } from 'vitest';
import { paceHandshakes } from '../src/handshakes.js';

/** A server with two listeners, as grpc-js has one before that of Node.js. */
async function pacedServer(silentMsMax: number) {
  const begun: Socket[] = [];
  const turns: (() => void)[] = [];
  const server = createServer((socket) => begun.push(socket));
  server.prependListener('connection', (socket) => begun.push(socket));
  paceHandshakes(server as never, silentMsMax, (work) => turns.push(work));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1');
  const [accepted] = (await once(server, 'connection')) as [Socket];
  onTestFinished(() => {
    client.destroy();
    server.close();
  });
  return { begun, turns, client, accepted };
}

it('passes a connection to every listener in its turn, with its first bytes and without a timeout', async () => {
  const { begun, turns, client, accepted } = await pacedServer(60_000);
  client.write('hello');
  await vi.waitFor(() => expect(turns).toHaveLength(1), { timeout: 30_000 });
  expect(begun).toHaveLength(0);
  turns[0]!();
  expect(begun).toEqual([accepted, accepted]);
  expect([String(accepted.read()), accepted.timeout]).toEqual(['hello', 0]);
});

it('begins no handshake for a client that has left', async () => {
  const { begun, turns, client, accepted } = await pacedServer(60_000);
  client.end('hello');
  await once(accepted, 'close');
  turns[0]!();
  expect(begun).toHaveLength(0);
});

it('closes a connection that stays silent', async () => {
  const { begun, client } = await pacedServer(50);
  await once(client.resume(), 'close');
  expect(begun).toHaveLength(0);
});
