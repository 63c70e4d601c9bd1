/**
 * `pnpm sim:mutants [SIMULATION …] [--only NAME] [--quick] [--cores N] [--json]`: checks that each
 * simulation, or each of these, catches its planted bugs. `--quick` leaves out those that take 10
 * seeds or more. With --json the last line of standard output is
 * `{ "mutants": [{ "name", "caught", "seeds", "by" }] }`, for all simulations.
 */
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

const simulations = [
  'raft',
  'membership',
  'journal',
  'log',
  'kv',
  'groups',
  'kafka-groups',
  'cluster',
  'housekeeping',
  'appends',
  'backup',
  'schedules',
];
const named = simulations.filter((name) => process.argv.includes(name));
const args = process.argv.slice(2).filter((arg) => !named.includes(arg));
const isJson = args.includes('--json');
const sim = fileURLToPath(new URL('./main.mjs', import.meta.url));

let exitCode = 0;
const mutants = [];
for (const name of named.length > 0 ? named : simulations) {
  if (!isJson) console.log(`${name}:`);
  const { status, stdout } = spawnSync(process.execPath, [sim, name, 'mutants', ...args], {
    stdio: ['inherit', isJson ? 'pipe' : 'inherit', 'inherit'],
    encoding: 'utf8',
  });
  exitCode = Math.max(exitCode, status ?? 1);
  // Exit status 2 means wrong flags, which are wrong for every simulation.
  if (status === 2) break;
  if (isJson) mutants.push(...JSON.parse(stdout.trimEnd().split('\n').at(-1) ?? '').mutants);
}
if (isJson && exitCode !== 2) console.log(JSON.stringify({ mutants }));
process.exitCode = exitCode;
