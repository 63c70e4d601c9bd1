import { createReadStream, existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { AgentError } from '@commitlog/cluster';
import { run } from '../command.js';
import type { Configuration } from '../configuration/settings.js';
import { startProblem } from '../start-problem.js';
import { agentOf, version } from './create-agent.js';
import { collectDeadBuffers } from './dead-buffers.js';
import { endProcess, endProcessNow } from './end-process.js';
import { openLogOutput } from './log-output.js';
import { useNativeCrc32 } from './native-crc32.js';

/** Longer than any stop of a node whose disk works. Process managers usually wait for 60 s. */
const stopMsMax = 30_000;
const configurationBytesMax = 1024 * 1024;

/** @returns the exit status, if no node was run */
export function main(args: readonly string[], commandName: string): Promise<number> {
  return run(args, {
    environment: process.env,
    commandName,
    version,
    readFile,
    out: (text) => process.stdout.write(text),
    err: (text) => process.stderr.write(text),
    serve,
  });
}

/** Reads a file, a pipe, or standard input (`-`). */
async function readFile(path: string): Promise<Uint8Array> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of path === '-' ? process.stdin : createReadStream(path)) {
    chunks.push(chunk as Buffer);
    size += (chunk as Buffer).length;
    if (size > configurationBytesMax) throw new Error(`it has more than ${configurationBytesMax} bytes`);
  }
  return Buffer.concat(chunks);
}

/**
 * Releases before 0.1 took `~` for the name of a directory. A node whose data is there must not
 * start with an empty directory: with `bootstrap` it would create a second cluster.
 *
 * @throws AgentError `settings`
 */
function refuseForgottenData({ 'data-dir': path }: Configuration): void {
  const home = process.env.HOME;
  if (!home || !path.startsWith(`${home}/`) || existsSync(`${path}/IDENTITY`)) return;
  const before = `./~${path.slice(home.length)}`;
  if (!existsSync(`${before}/IDENTITY`)) return;
  const message = `data-dir is ${path}, which is new, but this node's data is in ${before}: move it, or set data-dir to ${before}`;
  throw new AgentError('settings', message);
}

/**
 * Runs a node until a signal, or until it fails. The second signal ends the process at once, which
 * loses nothing: what was acknowledged is synced.
 */
async function serve(configuration: Configuration, warnings: readonly string[]): Promise<never> {
  refuseForgottenData(configuration);
  const logger = openLogOutput({ level: configuration['log-level'] });
  for (const warning of warnings) logger.warn({}, `configuration: ${warning}`);
  useNativeCrc32();
  collectDeadBuffers();
  const { promise: end, resolve: ended } = Promise.withResolvers<number>();
  const agent = agentOf(configuration, { logger, onFailed: () => ended(1) });
  const stopped = new Set<string>();
  for (const [signal, number] of [
    ['SIGTERM', 15],
    ['SIGINT', 2],
  ] as const) {
    process.on(signal, () => {
      if (stopped.size > 0) endProcessNow(128 + number, signal);
      stopped.add(signal);
      // After Ctrl-C, a person is waiting.
      if (signal === 'SIGINT') ended(0);
      else void agent.announceStop().then(() => ended(0));
    });
  }
  process.on('SIGHUP', () => void agent.reload());
  let status: number;
  try {
    const starting = agent.start();
    // A signal ends a node that still waits for others to join.
    await Promise.race([starting, end]);
    status = await end;
  } catch (error) {
    logger.error({ error }, `this node cannot run: ${startProblem(error, configuration)}`);
    status = 1;
  }
  const hasStopped = await Promise.race([agent.stop().then(() => true), sleep(stopMsMax, false)]);
  if (!hasStopped) logger.error({}, `could not stop within ${stopMsMax / 1000} s: does the disk hang?`);
  return await endProcess(status);
}
