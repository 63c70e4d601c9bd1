/**
 * `pnpm sim NAME …` runs one of the simulations in `folders` with the arguments.
 */
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { compilerOptions } from '../kit/compiler-options.mjs';

const [name = '', ...args] = process.argv.slice(2);
/** @type {Record<string, string>} each simulation's folder */
const folders = {
  raft: 'packages/raft/sim',
  'raft-driver': 'packages/raft/sim/driver',
  membership: 'packages/membership/sim',
  journal: 'packages/log/sim/journal',
  log: 'packages/replicated-log/sim',
  kv: 'packages/kv/sim',
  groups: 'apps/client/sim',
  'kafka-groups': 'apps/client/sim/kafka',
  cluster: 'apps/agent/sim',
  housekeeping: 'apps/agent/sim/housekeeping',
  appends: 'apps/client/sim/appends',
  backup: 'apps/backup/sim',
  schedules: 'packages/schedules/sim',
};
const main = fileURLToPath(new URL(`../../${folders[name]}/main.ts`, import.meta.url));
if (!Object.hasOwn(folders, name)) {
  console.error(`usage: pnpm sim ${Object.keys(folders).join('|')} …   (there is no simulation of "${name}")`);
  process.exit(2);
}
const flags = [...compilerOptions, '--conditions=@commitlog/source', '--import', 'tsx'];
const { status } = spawnSync(process.execPath, [...flags, main, ...args], { stdio: 'inherit' });
process.exit(status ?? 1);
