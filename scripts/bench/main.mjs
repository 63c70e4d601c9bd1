/** `pnpm bench` lists the benchmarks of all packages, and `pnpm bench NAME [FLAGS]` runs one. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { constants } from 'node:os';
import { join } from 'node:path';
import { root } from '../workspace.mjs';
import { benchmarks, fromSources } from './benchmarks.mjs';

function usage() {
  const width = Math.max(...Object.keys(benchmarks).map((name) => name.length));
  const rows = Object.entries(benchmarks).map(
    ([name, { measures, minutes }]) =>
      `  ${name.padEnd(width)}  ${measures}${minutes === undefined ? '' : ` (${minutes} min)`}`,
  );
  return [
    'usage: pnpm bench NAME [FLAGS]',
    '',
    ...rows,
    '',
    '`pnpm bench NAME --help` has its flags and its JSON.',
  ].join('\n');
}

/**
 * A benchmark's help is the first comment of its main file, so it needs no build.
 *
 * @param {string} main
 */
function helpOf(main) {
  const source = readFileSync(join(root, main), 'utf8');
  return source.slice(source.indexOf('/**\n') + 4, source.indexOf('\n */')).replace(/^ \* ?/gm, '');
}

/**
 * @param {import('./benchmarks.mjs').Benchmark} benchmark
 * @param {string[]} flags
 * @returns {Promise<number>} the exit status
 */
async function run({ main, builds = [], nodeFlags = fromSources }, flags) {
  for (const script of builds) {
    const { status, error } = spawnSync('npm', ['run', '-s', script], { cwd: root, stdio: 'inherit' });
    if (error !== undefined) throw error;
    if (status !== 0) return status ?? 1;
  }
  const child = spawn(process.execPath, [...nodeFlags, '--import', 'tsx', join(root, main), ...flags], {
    stdio: 'inherit',
  });
  // Wait while the benchmark stops its servers. A terminal sends it Ctrl-C directly.
  process.on('SIGINT', () => {});
  process.on('SIGTERM', () => child.kill());
  await once(child, 'exit');
  return child.signalCode === null ? (child.exitCode ?? 1) : 128 + constants.signals[child.signalCode];
}

const [name = '--help', ...flags] = process.argv.slice(2);
const benchmark = Object.hasOwn(benchmarks, name) ? benchmarks[name] : undefined;
const isHelp = (/** @type {string} */ argument) => argument === '--help' || argument === '-h';
if (benchmark !== undefined && flags.some(isHelp)) {
  console.log(helpOf(benchmark.main));
} else if (benchmark !== undefined) {
  process.exitCode = await run(benchmark, flags);
} else if (isHelp(name)) {
  console.log(usage());
} else {
  console.error(`expected the name of a benchmark, found ${JSON.stringify(name)}\n${usage()}`);
  process.exitCode = 2;
}
