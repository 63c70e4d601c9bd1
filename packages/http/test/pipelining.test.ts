import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it, onTestFinished, vi } from 'vitest';
import type { GatewayComponents, Visitor } from '../src/index.js';
import { openGateway } from './open-gateway.js';

const visitor: Visitor = { subject: 'anonymous', may: () => true, done: () => {} };

/** An HTTP/1.1 connection to a gateway with the empty stream `orders`. */
async function open(components: Partial<GatewayComponents>): Promise<{ url: string; socket: Socket }> {
  const { url, gateway } = await openGateway({}, components);
  const socket = connect(Number(new URL(url).port), '127.0.0.1');
  onTestFinished(async () => {
    socket.destroy();
    await gateway.stop();
  });
  await once(socket, 'connect');
  await fetch(`${url}/streams/orders`, { method: 'PUT', headers: { 'content-type': 'text/plain' } });
  return { url: `${url}/streams/orders`, socket };
}

function post(body: string, connection = 'keep-alive'): string {
  const headers = `host: a\r\ncontent-type: text/plain\r\ncontent-length: ${body.length}\r\nconnection: ${connection}`;
  return `POST /streams/orders HTTP/1.1\r\n${headers}\r\n\r\n${body}`;
}

const events = 'GET /streams/orders?offset=-1&live=sse HTTP/1.1\r\nhost: a\r\n\r\n';

async function statusesOf(socket: Socket): Promise<string[]> {
  return (await text(socket)).match(/(?<=HTTP\/1\.1 )\d+/g) ?? [];
}

it('stores pipelined appends in their order, also if the first one takes longer', async () => {
  const { url, socket } = await open({
    authorize: async ({ headers }) => {
      if (headers.connection === 'keep-alive') await nextTurn();
      return visitor;
    },
  });
  socket.write(post('first ') + post('second', 'close'));
  expect(await statusesOf(socket)).toEqual(['204', '204']);
  expect(await (await fetch(url)).text()).toBe('first second');
});

it('counts no pipelined request as open after its connection is lost', async () => {
  let openRequests = 0;
  const done = (): void => {
    openRequests -= 1;
  };
  const { socket } = await open({
    authorize: () => {
      openRequests += 1;
      return { ...visitor, done };
    },
  });
  socket.write(events + post('tea') + events);
  await once(socket, 'data');
  socket.destroy();
  await vi.waitFor(() => expect(openRequests).toBe(0), 10_000);
});

it('refuses a request if 1,000 others wait on its connection, and runs no later one', async () => {
  let received = 0;
  const { url, socket } = await open({
    routes: ({ server }) =>
      server.on('request', ({ method }) => {
        if (method === 'POST') received += 1;
      }),
    authorize: async ({ method }) => {
      if (method === 'POST') await vi.waitUntil(() => received === 1003, 10_000);
      return visitor;
    },
  });
  socket.write(post('a').repeat(1001) + post('b') + post('c', 'close'));
  expect(await statusesOf(socket)).toEqual([...Array<string>(1001).fill('204'), '429']);
  expect(await (await fetch(url)).text()).toBe('a'.repeat(1001));
});
