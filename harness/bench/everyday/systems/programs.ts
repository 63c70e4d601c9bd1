/** Programs that a user starts, and the time until they have ended. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { open, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { jsonLines } from '../inputs.js';
import type { Context, SystemOf } from '../row.js';

/** For a load that needs only a directory. */
export function withoutServers(title: string): SystemOf<void> {
  return () => ({ title, nodes: { nodes: 0 }, prepare: async () => undefined, start: async () => undefined });
}

/**
 * Its output goes to a file, so that this process does no work meanwhile.
 *
 * @returns the time in ms
 * @throws Error unless it exits with 0
 */
export async function timeProgram({ cluster }: Context, [program, ...args]: readonly string[]): Promise<number> {
  await using output = await open(join(cluster.dir, 'output'), 'w');
  const beganMs = performance.now();
  const child = spawn(program!, args, { stdio: ['ignore', output.fd, 'pipe'], signal: cluster.stopped });
  const [[status], messages] = await Promise.all([once(child, 'exit'), text(child.stderr!)]);
  const ms = performance.now() - beganMs;
  if (status !== 0)
    throw new Error(`expected the status 0 of ${program} ${args.join(' ')}, got ${status}: ${messages}`);
  return ms;
}

/** What the last program has printed. */
export function lastOutput({ cluster }: Context): Promise<Buffer> {
  return readFile(join(cluster.dir, 'output'));
}

/** @returns the path of a file with this number of JSON lines */
export async function inputFile(context: Context, lines: number): Promise<string> {
  const path = join(context.cluster.dir, `lines-${lines}`);
  await context.once(path, () => writeFile(path, jsonLines(lines)));
  return path;
}
