import { createServer, type ServerHttp2Stream } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { type Commitlog, connect } from '../../src/index.js';

/** A client of an HTTP/2 server that does not speak gRPC. */
async function clientOf(respond: (stream: ServerHttp2Stream) => void, deadlineMs: number): Promise<Commitlog> {
  const server = createServer().on('stream', (stream: ServerHttp2Stream) => respond(stream.on('error', () => {})));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void server.close());
  const { port } = server.address() as AddressInfo;
  const client = await connect({
    servers: `127.0.0.1:${port}`,
    insecure: true,
    lazy: true,
    deadline: `${deadlineMs}ms`,
  });
  onTestFinished(() => client.close());
  return client;
}

test.each<[string, (client: Commitlog) => Promise<unknown>]>([
  ['a call for a log', (client) => client.logs.describe('orders')],
  ['a consumer', (client) => client.consumer({ group: 'billing', logs: 'orders' }).run(() => {})],
  ['a read', (client) => client.log('default').get(0)],
])('%s on an HTTP port advises to check the port', async (_name, call) => {
  const client = await clientOf((stream) => stream.respond({ ':status': 404 }, { endStream: true }), 60_000);
  await expect(call(client)).rejects.toMatchObject({
    code: 'UNSUPPORTED',
    message: expect.stringMatching(/expected a gRPC response, got HTTP status 404: check the port/),
  });
});

test('explains a call that gets no response before the deadline', async () => {
  const client = await clientOf(() => {}, 300);
  await expect(client.logs.describe('orders')).rejects.toMatchObject({
    code: 'DEADLINE_EXCEEDED',
    message: expect.stringMatching(/^no response( from \S+)? before the deadline: check that a majority/),
  });
});
