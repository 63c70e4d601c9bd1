import { paceCompiler } from './compiler-pace.js';
import { ignoreDebugSignal, ignoreEarlyReloads } from './stray-signals.js';

export { engineOptions, restartWithEngineOptions } from './engine.js';
export { checkNodeVersion } from './node-version.js';
export { ignoreDebugSignal, ignoreEarlyReloads } from './stray-signals.js';

/**
 * Runs one agent in this process, like the command `commitlog-agent`, and reads settings from the
 * environment, too. Call it once per process: it handles signals, and ends the process when the
 * node has stopped.
 *
 * The process should have been started with {@link engineOptions}: under load, an agent is slower
 * without them.
 *
 * @param args flags of the command; or `--help`, or `config show`
 * @param commandName name of the command in its help; default `commitlog-agent`
 * @returns the exit status if no node was run: 0 for success, 2 for wrong usage
 */
export async function runProgram(args: readonly string[], commandName = 'commitlog-agent'): Promise<number> {
  ignoreDebugSignal();
  ignoreEarlyReloads();
  // Programs that only start agents do not need to load one.
  const { main } = await import('./program-main.js');
  paceCompiler();
  return await main(args, commandName);
}

/** Makes the checksums of long batches as fast in this process as they are in an agent. */
export async function loadNativeCrc32(): Promise<void> {
  (await import('./native-crc32.js')).useNativeCrc32();
}
