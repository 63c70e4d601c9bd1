/**
 * Checks that the scenario `everything` notices each planted bug within five minutes.
 *
 *     pnpm cluster:mutants [--seed N] [--json] [NAME…]
 *
 * Each bug is planted in a temporary copy of the workspace, whose scenario runs until its first
 * finding. With --json, the last line of standard output is `{ "mutants": [{ "name", "caught",
 * "seconds", "by" }…] }`. The exit status is 0 if all were caught.
 */

import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cp, mkdtempDisposable, readFile, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { type Mutant, patched } from '@commitlog/simulation/mutants';
import { integer, operands, readFlags } from '../../../scripts/kit/flags.js';
import { stepPrinter } from '../../../scripts/kit/output.js';
import { root } from '../../../scripts/workspace.mjs';
import { exitOnInterrupt } from '../../cluster/interrupt.js';
import { faults } from '../everything/model.js';
import { mutants, type ScenarioMutant } from './mutants.js';

interface Hunt {
  readonly name: string;
  readonly caught: boolean;
  /** From the start of the scenario until its first finding, or its end. */
  readonly seconds: number;
  /** That finding. */
  readonly by: string | null;
}

const limitMs = 300_000;

const flags = readFlags('pnpm cluster:mutants', {
  seed: integer({ min: 0, max: 1e9, default: 1 }),
  names: operands(
    '[NAME…]',
    mutants.map(({ name }) => name),
  ),
});
const print = stepPrinter(flags);
const interrupt = new AbortController();
const hunting = huntAll();
exitOnInterrupt(async () => {
  interrupt.abort();
  await hunting;
});
const hunts = await hunting.catch((error: unknown) => {
  if (interrupt.signal.aborted) process.exit(1);
  throw error;
});
if (flags.json) console.log(JSON.stringify({ mutants: hunts }));
process.exitCode = hunts.every(({ caught }) => caught) ? 0 : 1;

async function huntAll(): Promise<Hunt[]> {
  const all: Hunt[] = [];
  for (const mutant of mutants.filter(({ name }) => flags.names.length === 0 || flags.names.includes(name))) {
    await using copy = await mkdtempDisposable(join(tmpdir(), 'commitlog-mutant-'));
    await build(mutant, copy.path);
    const { name, caught, seconds, by } = await hunt(mutant, copy.path);
    interrupt.signal.throwIfAborted();
    print(caught ? `${name}: caught after ${seconds} s by "${by}"` : `${name}: SURVIVED ${seconds} s: ${mutant.trap}`);
    all.push({ name, caught, seconds, by });
  }
  return all;
}

/** Copies the workspace, plants the bug, and builds the program that users would install. */
async function build({ patches }: Mutant, dir: string): Promise<void> {
  const dependencies = join(root, 'node_modules');
  const filter = (path: string): boolean =>
    path !== dependencies && basename(path) !== 'dist' && !basename(path).startsWith('.');
  // The links between the packages are relative, so they lead to the copies.
  await cp(root, dir, { recursive: true, verbatimSymlinks: true, filter });
  await symlink(dependencies, join(dir, 'node_modules'));
  for (const patch of patches) {
    const path = join(dir, patch.file);
    await writeFile(path, patched(await readFile(path, 'utf8'), patch));
  }
  await promisify(execFile)(process.execPath, ['scripts/build/prepare.mjs', '--no-types'], { cwd: dir });
  interrupt.signal.throwIfAborted();
}

/** A scenario that is skipped or fails for another reason has caught nothing. */
async function hunt({ name, seconds: runSeconds }: ScenarioMutant, dir: string): Promise<Hunt> {
  const beganMs = performance.now();
  const args = [...process.execArgv, 'harness/faults/main.ts', 'everything', '--seed', `${flags.seed}`];
  if (runSeconds !== undefined) args.push('--seconds', `${runSeconds}`);
  const scenario = spawn(process.execPath, args, { cwd: dir, stdio: ['ignore', 'pipe', 'inherit'] });
  const ended = once(scenario, 'close');
  const signal = AbortSignal.any([interrupt.signal, AbortSignal.timeout(limitMs)]);
  let by: string | null = null;
  for await (const line of createInterface({ input: scenario.stdout, signal })) {
    if (faults.some((fault) => line.startsWith(`${fault}: `))) {
      by = line;
      break;
    }
    print(line);
  }
  const seconds = Math.round((performance.now() - beganMs) / 1000);
  // The scenario removes its nodes and disks before it exits.
  scenario.kill('SIGTERM');
  scenario.stdout.resume();
  await ended;
  return { name, caught: by !== null, seconds, by };
}
