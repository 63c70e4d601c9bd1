import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { createTestCluster } from '@commitlog/agent';
import { expect, it, onTestFinished } from 'vitest';
import { commitlog, scratch, typed } from '../command-line.js';

/** Variables that name a proxy for all addresses, and the number of connections to that proxy. */
async function proxy() {
  let connections = 0;
  const server = createServer((socket) => {
    connections += 1;
    socket.destroy();
  }).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const names = ['grpc_proxy', 'https_proxy', 'http_proxy', 'HTTPS_PROXY', 'HTTP_PROXY', 'all_proxy'];
  const environment = { ...Object.fromEntries(names.map((name) => [name, url])), no_proxy: '', NO_PROXY: '' };
  return { environment, connections: () => connections };
}

it('the nodes of a demo join each other directly although the environment names a proxy', async () => {
  const { environment, connections } = await proxy();
  const { environment: places } = await scratch();
  expect(await commitlog(['demo'], { ...environment, ...places })).toMatchObject({ status: 0, err: '' });
  expect(connections()).toBe(0);
});

it('commands reach a node directly although the environment names a proxy', async () => {
  const { environment, connections } = await proxy();
  const keyring = join((await scratch()).dir, 'gossip.keyring');
  await typed(['keyring', 'generate', keyring]);
  const cluster = await createTestCluster({ nodes: 1, settings: { 'gossip.keyring': keyring } });
  onTestFinished(() => cluster.stop());
  for (const command of ['cluster status', 'log info', 'keyring list']) {
    const args = [...command.split(' '), '--insecure', '--servers', cluster.addresses[0]!];
    expect(await commitlog(args, environment)).toMatchObject({ err: '' });
  }
  expect(connections()).toBe(0);
});
