/** The reference server of Durable Streams, a single process that syncs each append. */
import { fileURLToPath } from 'node:url';
import type { ProcessCluster } from '../../cluster/process-cluster.js';
import { eventually } from '../../cluster/waiting.js';
import { urlsOf } from '../../http/nodes.js';
import { installFromNpm } from '../../tools/cache.js';

const name = '@durable-streams/server';

/** @returns the path of its module */
export async function installReference(): Promise<string> {
  return `${await installFromNpm(name, '0.3.7')}/node_modules/${name}/dist/index.js`;
}

/** Starts it as the only node of a cluster. */
export async function startReference(cluster: ProcessCluster): Promise<void> {
  const main = fileURLToPath(new URL('./reference-server.mjs', import.meta.url));
  const node = cluster.node('n1');
  cluster.run(node, [process.execPath, main, await installReference(), cluster.dir, `${node.httpPort}`]);
  await eventually(() => fetch(urlsOf(cluster)[0]!, { method: 'HEAD' }), { check: cluster.checkRunning });
}
