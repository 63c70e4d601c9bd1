import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { descriptorSharesOf, sharedLimitsOf } from '../src/connection-limits.js';
import { createAgent } from '../src/index.js';

vi.mock('../src/node/descriptors.js', () => ({ descriptorsMax: () => 256 }));

it('gives each of two listeners the whole limit, if the file descriptors suffice', () => {
  const listeners = { hasHttp: false, kafkaListeners: 2 };
  expect(descriptorSharesOf(65_536, listeners).kafkaConnectionsMax).toBe(4096);
  expect(sharedLimitsOf(65_536).outside.connectionsMax).toBe(4096);
  expect(descriptorSharesOf(1024, listeners)).toMatchObject({ kafkaConnectionsMax: 208, grpcDescriptorsMax: 608 });
});

it('logs one warning for each listener that refuses connections', async () => {
  const dir = await mkdtemp(join(tmpdir(), 'commitlog-limits-'));
  onTestFinished(() => rm(dir, { recursive: true }));
  const listeners = ['admin-addr', 'external.listen', 'http.addr', 'kafka.listen', 'listen'];
  const addresses = Object.fromEntries(listeners.map((listener) => [listener, '127.0.0.1:0']));
  const warned: unknown[] = [];
  const warn = (fields: object): void => void ('listener' in fields && warned.push(fields.listener));
  const agent = createAgent(
    { 'node-id': 'n1', 'data-dir': dir, insecure: true, bootstrap: true, ...addresses },
    { logger: { debug() {}, info() {}, warn, error() {} } },
  );
  onTestFinished(() => agent.stop());
  await agent.start();
  for (const address of [agent.adminAddress, agent.externalAddress, agent.httpUrl, agent.kafkaAddress, agent.address]) {
    const port = Number(address!.split(':').at(-1));
    const sockets = Array.from({ length: 70 }, () => connect(port, '127.0.0.1').resume());
    await once(sockets.at(-1)!, 'close');
    for (const socket of sockets) socket.destroy();
  }
  expect(warned).toEqual(listeners);
});
