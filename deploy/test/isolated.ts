import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { diesWithParent, whyNotIsolated } from '../../harness/cluster/isolation.js';
import { temporaryDirectory } from '../../scripts/kit/temporary.mjs';
import { MissingTool } from './tools.js';

/** The root of the repository. */
export const repository: string = fileURLToPath(new URL('../..', import.meta.url));

/**
 * Runs a script of this directory (`.sh` or `.ts`) as root, with its own network, processes and
 * mounts. The kernel removes them with the script's process. A shell script finds `isolated.sh` in
 * `$HARNESS`, the repository in `$REPOSITORY`, and Node.js in `$NODE`.
 *
 * @returns the standard output of the script
 * @throws MissingTool if this machine does not allow it
 * @throws Error with the output of the script if its exit status is not 0
 */
export async function runIsolated(script: string, variables: Readonly<Record<string, string>>): Promise<string> {
  const why = await whyNotIsolated();
  if (why !== undefined) throw new MissingTool(why);
  const path = fileURLToPath(new URL(script, import.meta.url));
  const harness = fileURLToPath(new URL('isolated.sh', import.meta.url));
  // The script cannot remove it, because its mounts are there until it ends.
  const { path: TMPDIR, remove } = temporaryDirectory('commitlog-isolated-');
  const env = {
    ...process.env,
    ...variables,
    TMPDIR,
    HARNESS: harness,
    REPOSITORY: repository,
    NODE: process.execPath,
  };
  const flags = ['--net', '--mount', '--pid', '--mount-proc', '--fork', '--kill-child'];
  const interpreter = path.endsWith('.sh') ? ['sh', '-eu'] : [process.execPath, ...process.execArgv];
  const [program, ...args] = [...diesWithParent, 'unshare', ...flags, ...interpreter, path];
  const child = spawn(program!, args, { env, stdio: ['ignore', 'pipe', 'pipe'] });
  let out = '';
  let all = '';
  child.stdout.on('data', (text) => {
    out += text;
    all += text;
  });
  child.stderr.on('data', (text) => {
    all += text;
  });
  const [status] = (await once(child, 'close')) as [number | null];
  remove();
  if (status !== 0) throw new Error(`${script} ended with status ${status}:\n${all}`);
  return out;
}
