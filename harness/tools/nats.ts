/** NATS servers with JetStream, as the nodes of a cluster. */
import { writeFile } from 'node:fs/promises';
import type { NodeProcess, ProcessCluster } from '../cluster/process-cluster.js';
import { buildWithGo, builtPathOf, type GoProgram } from './cache.js';

export const natsVersion = '2.15.3';
const program: GoProgram = { name: 'nats-server', module: 'github.com/nats-io/nats-server/v2', version: natsVersion };
const handshakeSecondsMax = 30;

/** Builds the server. @throws Error without Go */
export function prepareNats(): Promise<undefined> {
  return buildWithGo(program);
}

/** Starts a server on each node, without waiting until it serves. */
export async function startNats(cluster: ProcessCluster, jetStream: object): Promise<void> {
  for (const node of cluster.nodes) {
    // Its configuration file accepts JSON.
    const path = `${cluster.dir}/${node.name}.conf`;
    await writeFile(path, JSON.stringify(configurationOf(cluster, node, jetStream)));
    cluster.run(node, [builtPathOf(program), '--config', path]);
  }
}

function configurationOf(cluster: ProcessCluster, node: NodeProcess, jetStream: object): object {
  const { ca, cert, key } = cluster.tlsFiles(node.name);
  const tls = { ca_file: ca, cert_file: cert, key_file: key, verify: true, timeout: handshakeSecondsMax };
  const routeAddress = ({ host, adminPort }: NodeProcess): string => `${host}:${adminPort}`;
  const routing = {
    name: 'bench',
    listen: routeAddress(node),
    routes: cluster.nodes.map((other) => `nats://${routeAddress(other)}`),
    ...(!cluster.isInsecure && { tls }),
  };
  return {
    server_name: node.name,
    listen: cluster.addressOf(node),
    jetstream: { store_dir: cluster.dataDir(node.name), ...jetStream },
    ...(!cluster.isInsecure && { tls, allow_non_tls: true }),
    ...(cluster.nodes.length > 1 && { cluster: routing }),
  };
}
