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

it('limits the waiting requests of all connections together, until these are closed', async () => {
  let received = 0;
  const { url, socket } = await open({
    routes: ({ server }) =>
      server.on('request', ({ method }) => {
        if (method === 'POST') received += 1;
      }),
    authorize: () => nextTurn(visitor),
  });
  const sendThree = (): Promise<string[]> => {
    const other = connect(Number(new URL(url).port), '127.0.0.1');
    other.write(post('a') + post('b') + post('c', 'close'));
    return statusesOf(other);
  };
  socket.write(events + post('a').repeat(1000));
  await vi.waitUntil(() => received === 1000, 10_000);
  expect(await sendThree()).toEqual(['204', '204', '429']);
  socket.destroy();
  await expect.poll(sendThree, { timeout: 10_000 }).toEqual(['204', '204', '204']);
});

it('does not answer a running append with the refusal of a malformed later request', async () => {
  const { socket } = await open({ authorize: () => nextTurn(visitor) });
  socket.write(`${post('tea')}not a request\r\n\r\n`);
  expect(await statusesOf(socket)).toEqual([]);
});

it('refuses a malformed request after an answered one', async () => {
  const { socket } = await open({});
  socket.write(post('tea'));
  await once(socket, 'readable');
  socket.write('not a request\r\n\r\n');
  expect(await statusesOf(socket)).toEqual(['204', '400']);
});
