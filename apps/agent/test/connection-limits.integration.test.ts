import { once } from 'node:events';
import fs from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { get } from 'node:http';
import { syncBuiltinESMExports } from 'node:module';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { descriptorSharesOf, sharedLimitsOf } from '../src/connection-limits.js';
import { createAgent } from '../src/index.js';

/** Test files share their modules, so this replaces the file with the limits instead. */
function limitDescriptors(count: number): void {
  const { readFileSync } = fs;
  const read = vi
    .spyOn(fs, 'readFileSync')
    .mockImplementation((path, options) =>
      path === '/proc/self/limits' ? `Max open files ${count}` : readFileSync(path, options),
    );
  syncBuiltinESMExports();
  onTestFinished(() => {
    read.mockRestore();
    syncBuiltinESMExports();
  });
}

const listeners = ['admin-addr', 'external.listen', 'http.addr', 'kafka.listen', 'listen'];

async function startAgent() {
  const dir = await mkdtemp(join(tmpdir(), 'commitlog-limits-'));
  onTestFinished(() => rm(dir, { recursive: true }));
  const addresses = Object.fromEntries(listeners.map((listener) => [listener, '127.0.0.1:0']));
  const warnings: string[] = [];
  const warn = (_: object, message: string): void => void warnings.push(message);
  limitDescriptors(256);
  const agent = createAgent(
    { 'node-id': 'n1', 'data-dir': dir, insecure: true, bootstrap: true, 'target-voters': 1, ...addresses },
    { logger: { debug() {}, info() {}, warn, error() {} } },
  );
  onTestFinished(() => agent.stop());
  await agent.start();
  return { agent, warnings };
}

it('gives each of two listeners the whole limit, if the file descriptors suffice', () => {
  const two = { hasHttp: false, kafkaListeners: 2 };
  expect(descriptorSharesOf(65_536, two).kafkaConnectionsMax).toBe(4096);
  expect(sharedLimitsOf(65_536).outside.connectionsMax).toBe(4096);
  expect(descriptorSharesOf(1024, two)).toMatchObject({ kafkaConnectionsMax: 208, grpcDescriptorsMax: 608 });
});

it('logs one warning for each listener that refuses connections', async () => {
  const { agent, warnings } = await startAgent();
  for (const address of [agent.adminAddress, agent.externalAddress, agent.httpUrl, agent.kafkaAddress, agent.address]) {
    const port = Number(address!.split(':').at(-1));
    const sockets = Array.from({ length: 70 }, () => connect(port, '127.0.0.1').resume());
    await once(sockets.at(-1)!, 'close');
    for (const socket of sockets) socket.destroy();
  }
  expect(warnings.flatMap((message) => /address in (\S+),/.exec(message)?.[1] ?? [])).toEqual(listeners);
});

it('warns when live reads take all six connections of one browser', async () => {
  const { agent, warnings } = await startAgent();
  const follow = async (userAgent: string, count: number): Promise<number> => {
    for (let at = 0; at < count; at += 1) {
      const request = get(`${agent.httpUrl}/events/default`, { headers: { 'user-agent': userAgent } });
      onTestFinished(() => void request.destroy());
      await once(request, 'response');
    }
    return warnings.filter((message) => message.includes('six connections')).length;
  };
  expect([await follow('curl', 6), await follow('Mozilla/5.0 A', 5), await follow('Mozilla/5.0 B', 5)]).toEqual([
    0, 0, 0,
  ]);
  expect([await follow('Mozilla/5.0 A', 1), await follow('Mozilla/5.0 B', 1)]).toEqual([1, 1]);
});
