import type { Commitlog } from '@commitlog/client';
import type { ProcessCluster } from './process-cluster.js';

/**
 * The SDK that users install, bundled by `npm run prepare`. Benchmarks and fault scenarios use it,
 * because the loader of the sources makes closures slower.
 */
export const installedSdk: string = new URL('../../dist/lib/index.js', import.meta.url).href;

/**
 * @param url of the SDK's main file, of any release. Older releases lack some of the calls
 */
export function loadSdk(url: string = installedSdk): Promise<typeof import('@commitlog/client')> {
  return import(url);
}

/** Connects an application to all nodes of a cluster. */
export async function connectSdk(
  cluster: ProcessCluster,
  { deadlineMs }: { readonly deadlineMs?: number } = {},
): Promise<Commitlog> {
  const { connect } = await loadSdk();
  return await connect({ ...sdkSettingsOf(cluster), ...(deadlineMs !== undefined && { deadline: `${deadlineMs}ms` }) });
}

export function sdkSettingsOf(cluster: ProcessCluster): {
  readonly servers: string[];
  readonly tls: ReturnType<ProcessCluster['tlsFiles']>;
} {
  return { servers: cluster.nodes.map((node) => cluster.addressOf(node)), tls: cluster.tlsFiles('writer') };
}
