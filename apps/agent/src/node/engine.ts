import { setFlagsFromString } from 'node:v8';

const heapGrowth = '--heap-growing-percent=150';

/**
 * Options of Node.js for agents. V8 expects them when a process starts.
 *
 * - The size of V8's young generation (one semi-space, in MiB). A batch is in flight for about ten
 *   milliseconds. With a smaller size, its buffers are promoted before they are released. A larger
 *   one is no faster, because it exceeds the processor's cache, and it takes memory that buffers
 *   can use.
 * - V8 counts the buffers of batches as external memory. By default, it collects garbage after
 *   every 30 MB of them, many times a second, which took half of a busy leader's time. With this
 *   setting, the next collection starts when memory has grown to 2.5 times what the last one left.
 * - The size of the old generation at which the first full collection starts, in MiB. With the
 *   default, that collection delays the start of the node.
 * - No extra collections to shrink the heap of an idle process. They discard much of the optimized
 *   code, so the node would be slow for seconds after each pause.
 */
export const engineOptions: readonly string[] = [
  '--max-semi-space-size=4',
  heapGrowth,
  '--initial-old-space-size=64',
  '--no-memory-reducer',
];

/**
 * The path of an open file that would be closed: Node.js keeps its first 16 descriptors, and those
 * that follow without a gap, from other programs (`uv_disable_stdio_inheritance` of libuv). zsh
 * passes `--config <(command)` as one of them.
 */
const closedPath = /\/fd\/([3-9]|1\d)$/;

/** Replaces the program of this process. Not in Node.js before 22.15, nor on Windows. */
type Execve = (file: string, args: readonly string[], environment: NodeJS.ProcessEnv) => never;

/**
 * Starts the program of this process again with {@link engineOptions}, unless it has them. The
 * process keeps its id, its standard streams and its other file descriptors. Call this before the
 * program has done anything else.
 *
 * Without a way to replace the program, it continues with V8's defaults. So does a process with an
 * IPC channel to its parent, or an open file among its arguments, which would be lost.
 */
export function restartWithEngineOptions(): void {
  const { execve, platform, channel, execPath, execArgv, argv, env } = process as typeof process & { execve?: Execve };
  if (execve === undefined || platform === 'win32' || channel !== undefined) return;
  if (engineOptions.every((option) => execArgv.includes(option))) return;
  if (argv.some((argument) => closedPath.test(argument))) return;
  execve(execPath, [execPath, ...engineOptions, ...execArgv, ...argv.slice(1)], env);
}

/**
 * Sets the growth of the heap in Node.js 20 and 22, which may be unable to start again. Without it,
 * a node that is short of processor time stops for seconds after every few megabytes of batches.
 *
 * V8 does not promise that an option can change while it runs. These two versions read this one
 * after each collection. Call this once the program is loaded: V8 then rejects its code cache.
 */
export function setHeapGrowthLate(): void {
  const isSet = process.execArgv.some((option) => /^--heap.growing.percent/.test(option));
  if (!isSet && Number.parseInt(process.versions.node, 10) <= 22) setFlagsFromString(heapGrowth);
}
