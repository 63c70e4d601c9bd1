/** The nodes, the SDK and the command line of a checkout's build. */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Commitlog } from '@commitlog/client';
import type { ProcessCluster, ProcessSettings } from '../../../cluster/process-cluster.js';
import { loadSdk } from '../../../cluster/sdk.js';
import { commitlogServers, type Servers } from '../../comparison/servers.js';
import type { SystemOf } from '../row.js';

type Sdk = typeof import('@commitlog/client');
export type Client<Value = Uint8Array> = Commitlog<Value>;

export interface Connection {
  readonly sdk: Sdk;
  readonly client: Client;
  readonly cluster: ProcessCluster;
}

/** Default: one node without TLS. */
export function plainNodes(checkout: string, settings: ProcessSettings = {}): Servers {
  const servers = commitlogServers(checkout);
  return { ...servers, title: 'Commitlog', nodes: { ...servers.nodes, nodes: 1, isInsecure: true, ...settings } };
}

/** @param adapt puts the SDK behind the interface that a peer has too */
export function bySdk<Adapter>(adapt: (connection: Connection) => Adapter, nodes = 1): SystemOf<Adapter> {
  return (checkout) => {
    const servers = plainNodes(checkout, { nodes });
    return {
      ...servers,
      async start(cluster) {
        await servers.start(cluster);
        const sdk = await sdkOf(checkout);
        return adapt({ sdk, client: await connectUntilStopped(sdk, cluster), cluster });
      },
    };
  };
}

export function sdkOf(checkout: string): Promise<Sdk> {
  return loadSdk(moduleOf(checkout, 'index'));
}

export function connectTo(sdk: Sdk, cluster: ProcessCluster): Promise<Client> {
  const servers = cluster.nodes.map((node) => cluster.addressOf(node));
  return sdk.connect({ servers, insecure: true, deadline: '60s' });
}

export async function connectUntilStopped(sdk: Sdk, cluster: ProcessCluster): Promise<Client> {
  const client = await connectTo(sdk, cluster);
  // The nodes are gone, so closing can fail.
  cluster.stopped.addEventListener('abort', () => void client.close().catch(() => undefined));
  return client;
}

export async function countRecords(client: Client, log: string): Promise<number> {
  let count = 0;
  for await (const { records } of client.log(log).read().batches()) count += records.length;
  return count;
}

/** @returns a URL */
export function moduleOf(checkout: string, name: 'index' | 'testing'): string {
  return pathToFileURL(join(checkout, `dist/lib/${name}.js`)).href;
}

export function commandOf(checkout: string): string[] {
  return [process.execPath, join(checkout, 'dist/lib/main.js')];
}

/** The flags with which a command reaches the first node. */
export function serverFlagsOf(cluster: ProcessCluster): string[] {
  return ['--servers', cluster.addressOf(cluster.node('n1')), '--insecure'];
}
