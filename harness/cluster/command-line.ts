import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import type { ProcessCluster } from './process-cluster.js';
import { installedProgram } from './process-cluster.js';

const execute = promisify(execFile);
/** A backup prints a line for each log. */
const outputBytesMax = 64 * 2 ** 20;

export interface CommandOptions {
  /** Default: that of the installed command. */
  readonly main?: string;
  readonly input?: string | undefined;
  /** Further variables. The command inherits none. */
  readonly environment?: NodeJS.ProcessEnv;
  /** Sends SIGKILL when it aborts. */
  readonly kill?: AbortSignal;
  /** Gets the standard error of a command that has succeeded. */
  readonly onMessages?: ((text: string) => void) | undefined;
}

/**
 * Runs the command line as `writer` against a cluster, in the cluster's directory.
 *
 * @returns its standard output
 * @throws Error unless it exits with 0
 */
export async function runCommand(
  cluster: ProcessCluster,
  args: readonly string[],
  { main = installedProgram[0]!, input = '', environment, kill, onMessages }: CommandOptions = {},
): Promise<string> {
  const { ca, cert, key } = cluster.tlsFiles('writer');
  const env = {
    ...{ COMMITLOG_TLS_CA: ca, COMMITLOG_TLS_CERT: cert, COMMITLOG_TLS_KEY: key, COMMITLOG_DEADLINE: '2min' },
    COMMITLOG_SERVERS: cluster.nodes.map((node) => cluster.addressOf(node)).join(','),
    ...environment,
  };
  const running = execute(process.execPath, [main, ...args], { cwd: cluster.dir, env, maxBuffer: outputBytesMax });
  kill?.addEventListener('abort', () => running.child.kill('SIGKILL'));
  running.child.stdin!.end(input);
  const { stdout, stderr } = await running;
  onMessages?.(stderr);
  return stdout;
}
