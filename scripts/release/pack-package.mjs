/**
 * `npm run pack:package -- NAME… [--out DIR]`: builds packages of this repository, and packs them
 * with the other ones that they need. It prints the command that installs the archives.
 */
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, delimiter, join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { temporaryDirectory } from '../kit/temporary.mjs';
import { root, workspacePackages } from '../workspace.mjs';

/** @typedef {import('../workspace.mjs').Package} Package */

const packages = workspacePackages().filter(({ isPrivate }) => !isPrivate);

/** @returns {{ chosen: Package[], out: string }} */
function readArguments() {
  const { values, positionals } = parseArgs({
    options: { out: { type: 'string', default: 'archives' } },
    allowPositionals: true,
  });
  const expected = `expected names of packages (${packages.map(({ folder }) => basename(folder)).join(', ')})`;
  if (positionals.length === 0) throw new Error(`${expected}; found none`);
  const chosen = positionals.map((given) => {
    const found = packages.find(({ name, folder }) => given === name || given === basename(folder));
    if (found === undefined) throw new Error(`${expected}; found "${given}"`);
    return found;
  });
  // npm runs scripts in the root, and passes the user's directory in INIT_CWD.
  const { INIT_CWD: cwd = '.' } = process.env;
  return { chosen, out: resolve(cwd, values.out) };
}

/** @type {(chosen: readonly Package[]) => Package[]} */
function withDependencies(chosen) {
  const needed = new Set(chosen);
  for (const { dependencies } of needed) {
    for (const used of packages) if (used.name in dependencies) needed.add(used);
  }
  return [...needed];
}

/**
 * Runs a command in a shell, which Windows needs for npm. Exits with its output if it fails.
 *
 * @type {(cwd: string, command: string) => void}
 */
function run(cwd, command) {
  const PATH = `${join(root, 'node_modules/.bin')}${delimiter}${process.env.PATH}`;
  const env = { ...process.env, PATH, TURBO_TELEMETRY_DISABLED: '1', TURBO_NO_UPDATE_NOTIFIER: '1' };
  const { status, stdout, stderr } = spawnSync(command, { cwd, env, shell: true, encoding: 'utf8' });
  if (status === 0) return;
  console.error(`${command} failed:\n${stdout}${stderr}`);
  process.exit(1);
}

const manifestOf = (/** @type {Package} */ { folder }) =>
  JSON.parse(readFileSync(join(root, folder, 'package.json'), 'utf8'));

/**
 * Copies a built package to `target`. The other packages of this repository become its peers, so
 * that package managers take them from the project. pnpm would ask a registry for dependencies.
 *
 * @type {(built: Package, target: string) => void}
 */
function stage(built, target) {
  const manifest = { ...manifestOf(built), scripts: undefined, devDependencies: undefined };
  for (const used of packages.filter(({ name }) => name in built.dependencies)) {
    delete manifest.dependencies[used.name];
    manifest.peerDependencies = { ...manifest.peerDependencies, [used.name]: manifestOf(used).version };
  }
  manifest.files.push('README.md', 'CHANGELOG.md', 'examples');
  for (const path of manifest.files) {
    const source = join(root, built.folder, path);
    if (existsSync(source)) cpSync(source, join(target, path), { recursive: true });
  }
  cpSync(join(root, 'LICENSE'), join(target, 'LICENSE'));
  writeFileSync(join(target, 'package.json'), `${JSON.stringify(manifest, undefined, 2)}\n`);
}

/**
 * @param {readonly Package[]} needed
 * @param {string} out
 * @returns {string[]} the paths of the archives
 */
function pack(needed, out) {
  mkdirSync(out, { recursive: true });
  console.log(`Building ${needed.map(({ name }) => name).join(', ')}`);
  run(root, `turbo run build --output-logs=errors-only ${needed.map(({ name }) => `--filter=${name}`).join(' ')}`);
  const staging = temporaryDirectory('commitlog-pack-').path;
  for (const built of needed) stage(built, join(staging, built.folder));
  run(staging, `npm pack --loglevel=error ${needed.map(({ folder }) => `./${folder}`).join(' ')}`);
  const archives = readdirSync(staging).filter((name) => name.endsWith('.tgz'));
  for (const name of archives) cpSync(join(staging, name), join(out, name));
  return archives.map((name) => join(out, name));
}

try {
  const { chosen, out } = readArguments();
  const archives = pack(withDependencies(chosen), out);
  console.log(`\nTo install, run this in your project:\n\n  npm install "${archives.join('" "')}"`);
} catch (error) {
  console.error(`${/** @type {Error} */ (error).message}\nUsage: npm run pack:package -- NAME… [--out DIR]`);
  process.exitCode = 2;
}
