import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { ProcessCluster } from '../cluster/process-cluster.js';

const execute = promisify(execFile);

/**
 * Runs the command line of a release against a cluster, in the cluster's directory.
 *
 * @returns its standard output
 * @throws Error unless it exits with 0
 */
export async function runCommand(cluster: ProcessCluster, release: string, line: string, input = ''): Promise<string> {
  const { ca, cert, key } = cluster.tlsFiles('writer');
  const env = {
    ...{ COMMITLOG_TLS_CA: ca, COMMITLOG_TLS_CERT: cert, COMMITLOG_TLS_KEY: key, COMMITLOG_DEADLINE: '1min' },
    COMMITLOG_SERVERS: cluster.nodes.map((node) => cluster.addressOf(node)).join(','),
  };
  const args = [join(release, 'apps/cli/dist/main.js'), ...line.split(' ')];
  const running = execute(process.execPath, args, { cwd: cluster.dir, env });
  running.child.stdin!.end(input);
  return (await running).stdout;
}
