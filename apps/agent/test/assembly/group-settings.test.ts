import type { Identity } from '@commitlog/cluster';
import { MemoryNetwork, RaftHost } from '@commitlog/raft';
import { ReplicatedLog } from '@commitlog/replicated-log';
import { SeededRandom, SimulatedClock, SimulatedDisk } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import { defaultLogSettings, nodeSettings, sharedLogSettings } from '../../src/assembly/group-settings.js';
import { resolveConfiguration } from '../../src/configuration/configuration.js';
import { ownStatus, type StatusComponents } from '../../src/grpc/status-messages.js';

const { configuration } = resolveConfiguration({
  settings: { 'node-id': 'n1', 'data-dir': '/data', insecure: true, bootstrap: true },
  environment: {},
});
const identity: Identity = {
  ...{ clusterId: 'c'.repeat(32), clusterName: 'test', nodeId: 'n1', storageId: '0'.repeat(32) },
  ...{ state: 'founding', protocol: 1 },
};

/** The only node of a cluster, in virtual time. Its log `default` has been idle for a while. */
async function idleNode() {
  const [clock, random, disk] = [new SimulatedClock(), new SeededRandom('idle'), new SimulatedDisk()];
  const host = new RaftHost({}, { clock, transport: new MemoryNetwork({ clock }).transport('n1'), sleep: { random } });
  const settings = defaultLogSettings(configuration, identity, '/data/default');
  const log = await ReplicatedLog.open(settings, { host, clock, random, files: disk.files });
  host.start();
  const pass = async (ms: number): Promise<void> => {
    for (let goneMs = 0; goneMs < ms; goneMs += 50) {
      clock.advance(50);
      for (let turn = 0; turn < 200; turn += 1) await Promise.resolve();
    }
  };
  await pass(15_000);
  expect(log.member.status).toMatchObject({ role: 'leader', isAsleep: true });
  const components = {
    ...{ log, view: {}, system: () => undefined, upgrade: { heldBackBy: [] }, catchUp: { isDone: true } },
    logs: { replicas: { unavailable: 0 } },
    alarms: { current: [] },
  } as unknown as StatusComponents;
  return { disk, pass, components, [Symbol.asyncDispose]: () => log.close().then(() => host.stop()) };
}

it('reports a full disk, and free space, within seconds while `default` is idle', async () => {
  await using node = await idleNode();
  const { disk, pass, components } = node;
  disk.capacityBytes = disk.usedBytes;
  await pass(3100);
  expect(ownStatus(components)).toMatchObject({ isDiskFull: true, isRefusingAppends: true });
  await pass(15_000);
  disk.capacityBytes = Number.POSITIVE_INFINITY;
  await pass(1200);
  expect(ownStatus(components)).toMatchObject({ isDiskFull: false, isRefusingAppends: false });
});

it.each([
  [configuration, 256 * 2 ** 20],
  [{ ...configuration, 'raft.wait-for-followers': false }, Number.MAX_SAFE_INTEGER],
])('gives all Raft groups the lag limit that raft.wait-for-followers selects (%#)', (given, lagBytesMax) => {
  const { log, system } = nodeSettings(given, identity, '/data/default');
  for (const { raft } of [log, system, sharedLogSettings(given, identity)]) expect(raft).toMatchObject({ lagBytesMax });
});
