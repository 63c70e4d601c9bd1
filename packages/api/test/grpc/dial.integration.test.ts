import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { createInterface } from 'node:readline';
import { expect, it, onTestFinished } from 'vitest';
import { dial } from '../../src/grpc/dial.js';

/** While its process is stopped, the kernel ignores connection requests beyond the first ones. */
const program = `
const server = require('node:net').createServer((socket) => socket.on('error', () => {}));
server.listen(0, '127.0.0.1', 1, () => console.log(server.address().port));`;

const open = new AbortController().signal;

/** A server that ignores connection requests until it is told to answer. */
async function silentServer() {
  const child = spawn(process.execPath, ['-e', program], { stdio: ['ignore', 'pipe', 'inherit'] });
  onTestFinished(() => void child.kill('SIGKILL'));
  const [line] = (await once(createInterface({ input: child.stdout }), 'line')) as [string];
  const port = Number(line);
  child.kill('SIGSTOP');
  // Fill the queue of connections that the server has not accepted yet.
  const waiting = Array.from({ length: 8 }, () => connect(port, '127.0.0.1').on('error', () => {}));
  onTestFinished(() => {
    for (const socket of waiting) socket.destroy();
  });
  await once(waiting[0]!, 'connect');
  return { address: { host: '127.0.0.1', port }, answer: () => child.kill('SIGCONT') };
}

it('gives up when there is no answer', async () => {
  const { address } = await silentServer();
  await expect(dial(address, open)).rejects.toThrow('no answer within 2000 ms');
});

it('connects when the server answers again', async () => {
  const { address, answer } = await silentServer();
  const failed = dial(address, open).catch(() => answer());
  await failed;
  const socket = await dial(address, open);
  expect(socket.remotePort).toBe(address.port);
  socket.destroy();
});

it('reports a refused connection at once', async () => {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as { port: number };
  server.close();
  await once(server, 'close');
  await expect(dial({ host: '127.0.0.1', port }, open)).rejects.toMatchObject({ code: 'ECONNREFUSED' });
});

it('stops when it is aborted', async () => {
  const { address } = await silentServer();
  const closing = new AbortController();
  const dialled = dial(address, closing.signal);
  closing.abort();
  await expect(dialled).rejects.toThrow('the channel was closed');
});
