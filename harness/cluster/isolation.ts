import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { promisify } from 'node:util';

const run = promisify(execFile);

const marker = 'FAULTS_ARE_ISOLATED';

/**
 * New namespaces for the network and for mounts. The kernel removes both with the last process in
 * them.
 */
const unshare = ['unshare', '--net', '--mount'];

/**
 * Runs a command that is killed when its parent process dies, so that a crashed run leaves no
 * nodes.
 */
export const diesWithParent = ['setpriv', '--pdeathsig', 'KILL'];

/** Whether this process was started by {@link rerunIsolated}. */
export const isIsolated: boolean = process.env[marker] === '1';

/**
 * @returns why processes cannot get namespaces of their own on this machine; `undefined` if they
 * can
 */
export async function whyNotIsolated(): Promise<string | undefined> {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) {
    return 'network namespaces need root on Linux';
  }
  const tools = { ip: ['-V'], unshare: ['-V'], nsenter: ['-V'], setpriv: ['-V'] };
  for (const [tool, flags] of Object.entries(tools)) {
    const isInstalled = await run(tool, flags).then(
      () => true,
      () => false,
    );
    if (!isInstalled) return `${tool} is not installed (Debian packages: iproute2, util-linux)`;
  }
  const [program, ...flags] = unshare;
  const addLink = ['ip', 'link', 'add', 'one', 'type', 'veth', 'peer', 'name', 'other'];
  return await run(program!, [...flags, ...addLink]).then(
    () => undefined,
    (error: Error) => `cannot create a network namespace: ${error.message.trim()}`,
  );
}

/**
 * Runs this program again, with the same arguments, in a network of its own. Nothing that it sets
 * up there is visible outside, and nothing is left when it ends, even after SIGKILL.
 *
 * @returns the exit status of that run
 */
export async function rerunIsolated(): Promise<number> {
  // The run removes its files when it is told to terminate, also because this process has died.
  const [program, ...flags] = ['setpriv', '--pdeathsig', 'TERM', ...unshare];
  const again = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
  const child = spawn(program!, [...flags, ...again], { stdio: 'inherit', env: { ...process.env, [marker]: '1' } });
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => child.kill(signal));
  const [status] = (await once(child, 'exit')) as [number | null];
  return status ?? 1;
}
