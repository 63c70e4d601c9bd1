import { setMaxListeners } from 'node:events';
import { fstatSync, readFileSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { freePorts, nodeClock, nodeFiles, nodeRandom } from '@commitlog/runtime/node';
import { exitStatus } from '../errors.js';
import { visibleOutput } from '../presentation/invisible.js';
import { run } from '../program.js';
import type { Output, World } from '../world.js';
import { wrongArgument } from './arguments.js';
import { isInBackground } from './background.js';
import { httpGet } from './http-get.js';
import { openInput, standardInput } from './input.js';
import { machine } from './machine.js';
import { watchReader } from './reader-watch.js';
import { startAgent } from './start-agent.js';
import { makeTemporaryDirectory } from './temporary-directory.js';

/** Signals that ask a process to end. */
const endings = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
/** Why output could not be written, such as a full disk. */
let unwritable: Error | undefined;
let interruption: { readonly controller: AbortController; by?: NodeJS.Signals } | undefined;

/**
 * Runs the command line of this process, and ends the process.
 *
 * @param main URL of `src/main.ts`, or of `dist/main.js` in the published package: the same
 *   distance from everything else
 */
export async function runCommandLine(main: string): Promise<never> {
  // The timers of the clock do not keep the process running while a command waits.
  const atWork = setInterval(() => {}, 2 ** 30);
  try {
    const args = process.argv.slice(2);
    const wrong = wrongArgument(args);
    if (wrong === undefined) process.exitCode = await run(args, worldOf(main));
    else {
      process.stderr.write(`commitlog: ${wrong}\n`);
      process.exitCode = exitStatus.refused;
    }
  } catch (error) {
    // Expected errors have a status of their own. This is a bug: print its stack.
    console.error(error);
    process.exitCode = 70;
  } finally {
    clearInterval(atWork);
  }
  await Promise.all([flushed(process.stdout), flushed(process.stderr)]);
  if (unwritable !== undefined) {
    process.stderr.write(`commitlog: the output cannot be written: ${unwritable.message}\n`);
    process.exitCode = exitStatus.refused;
  }
  // End by the same signal, so that a shell that waits for this process stops its loop.
  if (process.exitCode === exitStatus.interrupted && interruption?.by) process.kill(process.pid, interruption.by);
  // Do not wait for open connections: the result is complete.
  process.exit();
}

function worldOf(main: string): World {
  const packageFile = (path: string): string => fileURLToPath(new URL(`../${path}`, main));
  const isFromSources = main.endsWith('.ts');
  // In a clone, the command runs through the scripts `demo` and `commitlog`, and its advice names
  // them.
  const isInClone = isFromSources || process.env.npm_package_name === 'commitlog';
  const agentProgram = fileURLToPath(new URL(isFromSources ? './node/agent-process.ts' : './agent-process.js', main));
  return {
    files: nodeFiles,
    clock: nodeClock,
    random: nodeRandom,
    crypto: globalThis.crypto,
    // The monotonic clock of Node.js starts at 0 with the process.
    startedMs: 0,
    environment: process.env,
    in: standardInput,
    openInput,
    openBucket: async (settings) => {
      const { S3Bucket } = await import('@commitlog/bucket/s3');
      return new S3Bucket(settings, { environment: process.env });
    },
    out: output(process.stdout),
    err: visibleOutput(output(process.stderr)),
    machine,
    commandName: commandName(isInClone),
    version: (JSON.parse(readFileSync(packageFile('package.json'), 'utf8')) as { version: string }).version,
    demoText: packageFile('text/the-log.txt'),
    absolutePath: (path, from = '') => resolve(from, withHome(path)),
    makeTemporaryDirectory,
    freePorts,
    httpGet,
    startAgent: (options) => startAgent(agentProgram, options),
    runAgent: async (args, { directory, name }) => {
      const { restartWithEngineOptions, runProgram } = await import('@commitlog/agent/program');
      restartWithEngineOptions();
      process.chdir(directory);
      return runProgram(args, name);
    },
    interruption: () => {
      interruption ??= listen();
      return interruption.controller.signal;
    },
  };
}

/** What the user types to run a command. */
function commandName(isInClone: boolean): string {
  if (isInClone) return 'npm run -s commitlog --';
  return process.env.npm_command === 'exec' ? 'npx commitlog' : 'commitlog';
}

/** Shells replace `~` only where a word begins with it, not in `--file=~/records`. */
function withHome(path: string): string {
  return path.replace(/^~(?=\/|$)/, () => homedir());
}

function flushed(stream: NodeJS.WriteStream): Promise<void> {
  return new Promise((resolve) => stream.write('', () => resolve()));
}

function listen(): NonNullable<typeof interruption> {
  const begun: NonNullable<typeof interruption> = { controller: new AbortController() };
  // Many operations may listen at the same time.
  setMaxListeners(0, begun.controller.signal);
  const end = (signal: NodeJS.Signals): void => {
    // The next signal ends the process at once.
    for (const each of endings) process.off(each, end);
    begun.by = signal;
    begun.controller.abort(new Error(`interrupted by ${signal}`));
  };
  for (const each of endings) process.on(each, end);
  return begun;
}

/**
 * When its reader has gone (`| head`), later output is discarded; the work continues, and its exit
 * status still counts.
 */
function output(stream: NodeJS.WriteStream & { readonly fd: 1 | 2 }): Output {
  const closing = new AbortController();
  let isWatched = false;
  let lastWrite = Promise.resolve();
  const failed = (error: NodeJS.ErrnoException): void => {
    closing.abort();
    if (error.code !== 'EPIPE') unwritable ??= error;
  };
  stream.on('error', failed);
  const isFile = fstatSync(stream.fd).isFile();
  const isTerminal = stream.isTTY === true;
  return {
    write: (data) => {
      if (closing.signal.aborted) return;
      if (isFile) {
        // The stream of a file reports success when only a part of the data fits on the disk.
        try {
          writeFileSync(stream.fd, data);
        } catch (error) {
          failed(error as NodeJS.ErrnoException);
        }
        return;
      }
      lastWrite = new Promise((resolve) => {
        stream.write(data, (error) => {
          if (error) failed(error);
          resolve();
        });
      });
    },
    // The event `drain` is not enough: a stream keeps small writes in its buffer without it.
    drained: () => lastWrite,
    get isClosed() {
      return closing.signal.aborted;
    },
    get closed() {
      if (!isWatched) void watchReader(stream.fd, () => closing.abort());
      isWatched = true;
      return closing.signal;
    },
    isTerminal,
    isInBackground,
    hasColors: isTerminal && !process.env.NO_COLOR && process.env.TERM !== 'dumb',
  };
}
