/**
 * Options of Node.js for agents. V8 expects them when a process starts.
 *
 * - The size of V8's young generation (one semi-space, in MiB). A batch is in flight for about ten
 *   milliseconds. With a smaller size, its buffers are promoted before they are released. A larger
 *   one is no faster, because it exceeds the processor's cache, and it takes memory that buffers
 *   can use.
 * - V8 counts the buffers of batches as external memory, which has a low limit of its own. It then
 *   collects its whole heap several times a second, which takes a quarter of a busy node's time.
 *   With the next two settings, a collection starts when the heap and the buffers together have
 *   grown to 2.5 times what the last one left.
 * - The size of the old generation at which the first full collection starts, in MiB. With the
 *   default, that collection delays the start of the node.
 * - No extra collections to shrink the heap of an idle process. They discard much of the optimized
 *   code, so the node would be slow for seconds after each pause.
 * - The function `gc`, for dead-buffers.ts.
 * - No debugger at SIGUSR1, even before the listener of stray-signals.ts is in place.
 */
export const engineOptions: readonly string[] = [
  '--max-semi-space-size=4',
  '--heap-growing-percent=150',
  // V8 removes such a switch once its change is complete, and Node.js refuses an unknown one.
  ...(process.versions.node.startsWith('26.') ? ['--external-memory-accounted-in-global-limit'] : []),
  '--initial-old-space-size=64',
  '--no-memory-reducer',
  '--expose-gc',
  '--disable-sigusr1',
];

/**
 * The path of an open file that would be closed: Node.js keeps its first 16 descriptors, and those
 * that follow without a gap, from other programs (`uv_disable_stdio_inheritance` of libuv). zsh
 * passes `--config <(command)` as one of them.
 */
const closedPath = /\/fd\/([3-9]|1\d)$/;

/**
 * Starts the program of this process again with {@link engineOptions}, unless it has them. The
 * process keeps its id, its standard streams and its other file descriptors. Call this before the
 * program has done anything else.
 *
 * Windows cannot replace a program, so it continues with V8's defaults there. So does a process
 * with an IPC channel to its parent, or an open file in its arguments or its environment, which
 * would be lost.
 */
export function restartWithEngineOptions(): void {
  const { platform, channel, execPath, execArgv, argv, env } = process;
  if (platform === 'win32' || channel !== undefined) return;
  if (engineOptions.every((option) => execArgv.includes(option))) return;
  if ([...argv, ...Object.values(env)].some((text = '') => closedPath.test(text))) return;
  process.execve!(execPath, [execPath, ...engineOptions, ...execArgv, ...argv.slice(1)], env);
}
