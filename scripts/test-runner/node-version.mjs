/**
 * Runs the tests on another version of Node.js:
 *
 *   pnpm test:node 26                  all tests
 *   pnpm test:node 26 packages/api/    the files whose paths match
 *
 * The npm package `node` provides the binary. Its directory comes first in PATH, so that pnpm,
 * the test runners and every process that a test starts run on that version.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { delimiter, dirname, join } from 'node:path';
import { root } from '../workspace.mjs';

const [version = '', ...options] = process.argv.slice(2);
if (!/^\d+(\.\d+){0,2}$/.test(version)) {
  console.error(`expected a version of Node.js, such as 26 or 20.20.2; found "${version}"`);
  process.exit(2);
}

/** Where npm has put the binary of this version. */
function installNode() {
  const locate = ['-y', `--package=node@${version}`, '--', 'node', '--print', 'process.execPath'];
  return execFileSync('npx', locate, { cwd: root, encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] }).trim();
}

const node = installNode();
const path = [dirname(node), join(root, 'node_modules/.bin'), process.env.PATH].join(delimiter);
const env = { ...process.env, PATH: path };
const found = execFileSync('node', ['--version'], { env, encoding: 'utf8' }).trim();
if (!`${found}.`.startsWith(`v${version}.`)) throw new Error(`expected Node.js ${version} in PATH, found ${found}`);
console.log(`Node.js ${found}`);
const { status } = spawnSync('pnpm', ['-s', 'test:all', ...options], { cwd: root, env, stdio: 'inherit' });
process.exitCode = status ?? 1;
