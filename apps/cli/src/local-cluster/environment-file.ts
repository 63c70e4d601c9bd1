import type { Files } from '@commitlog/runtime';
import type { Subject } from './layout.js';
import type { LocalCluster } from './local-cluster.js';
import { writePrivateFile } from './private-file.js';

/**
 * Writes a file for a shell to read (`. DIR/env`), so that its commands connect to the cluster as
 * the given subject.
 */
export async function writeEnvironment(
  cluster: LocalCluster,
  subject: Subject,
  components: { readonly files: Files },
): Promise<void> {
  const { servers, tls } = cluster.connection(subject);
  const variables = {
    COMMITLOG_SERVERS: servers.join(','),
    COMMITLOG_TLS_CA: tls!.ca,
    COMMITLOG_TLS_CERT: tls!.cert,
    COMMITLOG_TLS_KEY: tls!.key,
  };
  const lines = Object.entries(variables).map(([name, value]) => `export ${name}=${quoted(value)}\n`);
  await writePrivateFile(cluster.layout.environment, lines.join(''), components);
}

/** Quotes any text for a POSIX shell. */
function quoted(value: string): string {
  return `'${value.replaceAll("'", `'\\''`)}'`;
}
