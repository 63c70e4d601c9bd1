/** What the comparisons with BullMQ share: its installation, its server, and the drivers. */
import { mkdir } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import type { ProcessCluster } from '../../cluster/process-cluster.js';
import { eventually } from '../../cluster/waiting.js';
import { installFromNpm, runTool } from '../../tools/cache.js';
import { Driver } from './driver.js';

/** @returns the directory of the installation */
export function installBullmq(): Promise<string> {
  return installFromNpm('bullmq', '6.9.14', ['ioredis@6.1.1']);
}

/**
 * Without the loader of TypeScript, which would add to the worker's memory. The program gets the
 * library, and the addresses of the servers.
 */
export function startDriver(program: URL, library: string, servers: ProcessCluster): Driver {
  const addresses = servers.nodes.map((node) => servers.addressOf(node));
  return new Driver([process.execPath, fileURLToPath(program), library, ...addresses], servers.stopped);
}

/** Starts a Redis that syncs each write before it answers, as the only node of a cluster. */
export async function startRedis(server: ProcessCluster): Promise<void> {
  const node = server.node('n1');
  const settings = {
    bind: node.host,
    port: `${node.port}`,
    dir: server.dataDir(node.name),
    appendonly: 'yes',
    appendfsync: 'always',
    // Snapshots and rewrites would take CPU time from the worker.
    save: '',
    'auto-aof-rewrite-percentage': '0',
  };
  await mkdir(settings.dir, { recursive: true });
  server.run(node, ['redis-server', ...Object.entries(settings).flatMap(([name, value]) => [`--${name}`, value])]);
  const ping = ['redis-cli', '-h', settings.bind, '-p', settings.port, 'ping'];
  await eventually(() => runTool(ping), { check: server.checkRunning, timeoutMs: 10_000 });
}
