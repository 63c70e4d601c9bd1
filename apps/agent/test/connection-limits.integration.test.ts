import { once } from 'node:events';
import fs from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { get } from 'node:http';
import { syncBuiltinESMExports } from 'node:module';
import { connect, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { descriptorSharesOf, sharedLimitsOf } from '../src/connection-limits.js';
import { type Agent, type AgentSettings, createAgent } from '../src/index.js';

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

async function startAgent(settings: AgentSettings = {}) {
  const dir = await mkdtemp(join(tmpdir(), 'commitlog-limits-'));
  onTestFinished(() => rm(dir, { recursive: true }));
  const addresses = Object.fromEntries(listeners.map((listener) => [listener, '127.0.0.1:0']));
  const warnings: string[] = [];
  const warn = (_: object, message: string): void => void warnings.push(message);
  limitDescriptors(256);
  const agent = createAgent(
    {
      'node-id': 'n1',
      'data-dir': dir,
      insecure: true,
      bootstrap: true,
      'target-voters': 1,
      ...addresses,
      ...settings,
    },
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

/** Opens connections from an address to each listener, until one is closed. */
async function flood(
  agent: Agent,
  count: number,
  then: (port: number, held: Socket[]) => Promise<void> = async () => {},
) {
  for (const address of [agent.adminAddress, agent.externalAddress, agent.httpUrl, agent.kafkaAddress, agent.address]) {
    const port = Number(address!.split(':').at(-1));
    const sockets = Array.from({ length: count }, () =>
      connect({ port, host: '127.0.0.1', localAddress: '127.0.0.2' }).resume(),
    );
    await once(sockets.at(-1)!, 'close');
    await then(port, sockets);
    for (const socket of sockets) socket.destroy();
  }
}

it('logs one warning for each full listener, and lets another address in', async () => {
  const { agent, warnings } = await startAgent();
  await flood(agent, 70, async (port, sockets) => {
    const countOpen = (): number => sockets.filter(({ readable }) => readable).length;
    const before = countOpen();
    const other = connect(port, '127.0.0.1').resume();
    await expect.poll(countOpen).toBeLessThan(before);
    expect(other.readable).toBe(true);
    other.destroy();
  });
  const pattern = /address in (\S+), which .* The most come from 127\.0\.0\.2 \(\d+\)/;
  expect(warnings.flatMap((message) => pattern.exec(message)?.[1] ?? [])).toEqual(listeners);
});

it('applies connections.per-address to each listener', async () => {
  const { agent, warnings } = await startAgent({ 'connections.per-address': 2 });
  await flood(agent, 7);
  const pattern = /address in (\S+), .*connections\.per-address, 2\. The most come from 127\.0\.0\.2 \(2\)/;
  expect(warnings.flatMap((message) => pattern.exec(message)?.[1] ?? [])).toEqual(listeners);
});

it('warns in the status before a limit is reached', async () => {
  const { agent } = await startAgent({ 'connections.per-address': 5 });
  const near = () => agent.node.alarms.filter(({ kind }) => kind === 'near-limit').map(({ message }) => message);
  await expect
    .poll(() => agent.node.limitUses().map(({ what }) => what))
    .toEqual(['logs', 'bytes in the catalog of logs', 'consumer groups and cursors', 'removed nodes']);
  expect(near()).toEqual([]);
  for (let count = 0; count < 4; count += 1) {
    const socket = connect(Number(agent.kafkaAddress!.split(':').at(-1)), '127.0.0.1');
    onTestFinished(() => void socket.destroy());
  }
  await expect
    .poll(near)
    .toEqual([expect.stringMatching(/^There are 4 of at most 5 .*kafka\.listen.*127\.0\.0\.1 \(4\)/)]);
  const use = { what: 'logs', used: 9, max: 10, advice: () => '' };
  vi.spyOn(agent.node, 'limitUses').mockReturnValue([use]);
  expect(near()).toHaveLength(2);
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
