/**
 * `node scripts/ci/affected.mjs COMMIT` prints the packages that changed since a commit, and those
 * that depend on them, as a JSON list of names for `pnpm ci:package`. Prints all packages if the
 * commit is unknown, such as after a forced push.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { basename, join } from 'node:path';
import { root, workspacePackages } from '../workspace.mjs';

const [base = ''] = process.argv.slice(2);
const isKnown = spawnSync('git', ['cat-file', '-e', `${base}^{commit}`], { cwd: root, stdio: 'ignore' }).status === 0;
const turbo = join(root, 'node_modules/.bin/turbo');
const options = ['ls', '--output=json', ...(isKnown ? ['--affected'] : [])];
const env = { ...process.env, TURBO_SCM_BASE: base, TURBO_TELEMETRY_DISABLED: '1', TURBO_NO_UPDATE_NOTIFIER: '1' };
const listed = execFileSync(turbo, options, { cwd: root, env, encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] });
const { packages } = JSON.parse(listed);
const paths = new Set(packages.items.map((/** @type {{ path: string }} */ { path }) => path));
const affected = workspacePackages().filter(({ folder }) => paths.has(folder));
console.log(JSON.stringify(affected.map(({ folder }) => basename(folder))));
