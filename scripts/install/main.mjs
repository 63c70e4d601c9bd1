/**
 * `pnpm test:install [--json] [NAME …]`: installs the package `commitlog` outside of this
 * repository, as the README describes, and uses it: most checks append a record to a cluster of
 * three servers and read it back. `links`, `examples`, `commands` and `testRunners` check the
 * installed manual, `released…` that of the last release, and `packages` installs single packages.
 * Uncommitted files count, too.
 *
 * With --json the last line of standard output has `{ ok, seconds, megabytes }` for each check: how
 * long it took to install, bundle, compile or check, and the size of the installed packages with
 * their dependencies, or of the bundle.
 */
import { cpSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { build as esbuild } from 'esbuild';
import { build as vite } from 'vite';
import { root } from '../workspace.mjs';
import { checkCommands, checkExamples, checkLinks } from './manual.mjs';
import { makeFolder, once, run, tarball, top } from './projects.mjs';
import { releasedManual } from './released-manual.mjs';
import { checkSdkWithoutS3 } from './s3-library.mjs';
import { checkSinglePackages } from './single-packages.mjs';
import { checkJest, checkTestRunners } from './test-runners.mjs';

/** The limit for the package with its dependencies, as `du` counts it. */
const megabytesMax = 40;

const megabytesOf = (/** @type {string} */ path) => Number.parseInt(run(top, 'du', '-sk', path), 10) / 1024;

/** @type {(work: () => unknown) => Promise<number>} */
async function secondsOf(work) {
  const startedMs = performance.now();
  await work();
  return (performance.now() - startedMs) / 1000;
}

/** The address of a git repository with the files of this one. */
const gitAddress = once(() => {
  const folder = makeFolder('repository');
  const paths = run(root, 'git', 'ls-files', '-z', '--cached', '--others', '--exclude-standard').split('\0');
  for (const path of paths.filter((path) => path !== '' && existsSync(join(root, path)))) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    cpSync(join(root, path), join(folder, path));
  }
  run(folder, 'git', 'init', '-q');
  run(folder, 'git', 'add', '-A');
  run(folder, 'git', '-c', 'user.name=test', '-c', 'user.email=test@localhost', 'commit', '-q', '-m', 'test');
  return `git+${pathToFileURL(folder)}`;
});

const content = 'a record that was read back';
const journey = `
  const client = await connect({ servers, insecure: true, codec: text() });
  const log = client.log('default');
  const { offset } = await log.append('${content}');
  const { value } = await log.get(offset);
  await client.close();
  console.log(value);
`;

/** A program that starts a cluster, for JavaScript and TypeScript, ES modules and CommonJS. */
const program = `
async function main() {
  const cluster = await createTestCluster({ nodes: 3 });
  const servers = cluster.addresses;
  ${journey}
  await cluster.stop();
}
void main();
`;
const imported = `
import { connect, text } from 'commitlog';
import { createTestCluster } from 'commitlog/testing';
${program}`;
const required = `
const assert = require('node:assert/strict');
const { CommitlogError, connect, text } = require('commitlog');
const { createTestCluster } = require('commitlog/testing');
import('commitlog').then((imported) => assert.equal(imported.CommitlogError, CommitlogError));
${program}`;

/** A program to bundle: it gets the addresses of a cluster as its arguments. */
const client = `
import { connect, text } from 'commitlog';
async function main() {
  const servers = process.argv.slice(2);
  ${journey}
}
void main();
`;

/** Starts a cluster, and runs a bundle with its addresses. */
const runner = `
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createTestCluster } from 'commitlog/testing';
const cluster = await createTestCluster({ nodes: 3 });
const bundle = spawn(process.execPath, [process.argv[2], ...cluster.addresses], { stdio: 'inherit' });
[process.exitCode] = await once(bundle, 'exit');
await cluster.stop();
`;

/** @type {(folder: string, ...args: string[]) => void} */
function checkProgram(folder, ...args) {
  const output = run(folder, process.execPath, ...args);
  if (!output.includes(content)) throw new Error(`expected the output "${content}", found "${output}"`);
}

/** @typedef {{ readonly seconds: number, readonly megabytes: number }} Measured */

/** @type {(folder: string) => number} */
function installedMegabytes(folder) {
  const megabytes = megabytesOf(join(folder, 'node_modules'));
  if (megabytes > megabytesMax) throw new Error(`expected at most ${megabytesMax} MB, found ${megabytes.toFixed(1)}`);
  return megabytes;
}

/** @type {(name: string, command: string, ...args: string[]) => Promise<Measured>} */
async function installs(name, command, ...args) {
  const folder = makeFolder(name, { 'package.json': '{}', 'program.mjs': imported });
  const seconds = await secondsOf(() => run(folder, command, ...args));
  checkProgram(folder, 'program.mjs');
  run(folder, join(folder, 'node_modules/.bin/commitlog'), '--version');
  return { seconds, megabytes: installedMegabytes(folder) };
}

/** A folder with the package installed, for all further checks. */
const project = once(() => {
  const folder = makeFolder('project', { 'package.json': '{}', 'client.mjs': client, 'runner.mjs': runner });
  run(folder, 'npm', 'install', tarball());
  return folder;
});

/** @type {(bundle: string, make: () => Promise<unknown>) => Promise<Measured>} */
async function bundles(bundle, make) {
  const seconds = await secondsOf(make);
  checkProgram(project(), 'runner.mjs', bundle);
  return { seconds, megabytes: megabytesOf(bundle) };
}

/**
 * Compiles a program with all type checks, and runs it.
 *
 * @type {(name: string, type: 'module' | 'commonjs', compilerOptions: object) => Promise<Measured>}
 */
async function compiles(name, type, compilerOptions) {
  const strict = { strict: true, skipLibCheck: false, target: 'ES2022', lib: ['ES2022'], types: ['node'] };
  const folder = makeFolder(join('project', name), {
    'package.json': JSON.stringify({ type }),
    'tsconfig.json': JSON.stringify({ compilerOptions: { ...strict, ...compilerOptions } }),
    'program.ts': imported,
  });
  const seconds = await secondsOf(() => run(folder, join(root, 'node_modules/.bin/tsc')));
  checkProgram(folder, 'program.js');
  return { seconds, megabytes: installedMegabytes(project()) };
}

/**
 * Runs a check that gets the folder of the installed package, and returns the folder to measure.
 *
 * @type {(check: (installed: string) => string | Promise<string>) => Promise<Measured>}
 */
async function uses(check) {
  const installed = join(project(), 'node_modules/commitlog');
  let folder = '';
  const seconds = await secondsOf(async () => {
    folder = await check(installed);
  });
  return { seconds, megabytes: megabytesOf(folder) };
}

const { packageManager } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));

/** @type {Record<string, () => Promise<Measured>>} */
const checks = {
  tarballNpm: () => installs('tarballNpm', 'npm', 'install', tarball()),
  tarballPnpm: () => installs('tarballPnpm', 'npx', '-y', packageManager, 'add', tarball()),
  gitNpm: () => installs('gitNpm', 'npm', 'install', gitAddress()),
  npxGit: async () => {
    const folder = makeFolder('npxGit');
    let output = '';
    const seconds = await secondsOf(() => {
      output = run(folder, 'npx', '-y', gitAddress(), 'demo');
    });
    if (!output.includes('lost: 0, duplicated: 0')) throw new Error(`the demo printed:\n${output}`);
    return { seconds, megabytes: megabytesOf(join(top, 'cache/_npx')) };
  },
  esbuild: () => {
    const outfile = join(makeFolder('esbuild'), 'bundle.cjs');
    const entryPoints = [join(project(), 'client.mjs')];
    return bundles(outfile, () => esbuild({ entryPoints, outfile, bundle: true, platform: 'node' }));
  },
  vite: () => {
    const outDir = makeFolder('vite');
    return bundles(join(outDir, 'client.mjs'), () =>
      vite({
        root: project(),
        logLevel: 'error',
        ssr: { noExternal: true },
        build: { ssr: 'client.mjs', outDir, emptyOutDir: false },
      }),
    );
  },
  typesStrict: () => compiles('typesStrict', 'module', { module: 'NodeNext' }),
  commonjs: async () => {
    project();
    const folder = makeFolder('project/required', { 'program.cjs': required });
    checkProgram(folder, 'program.cjs');
    // How TypeScript compiled CommonJS before version 5.8, and before version 4.7.
    await compiles('commonjs', 'commonjs', { module: 'Node16' });
    return compiles('commonjs', 'commonjs', { module: 'NodeNext' });
  },
  jest: () => uses(checkJest),
  sdkWithoutS3: () => uses(checkSdkWithoutS3),
  links: () =>
    uses((installed) => {
      checkLinks(installed);
      return installed;
    }),
  examples: () => uses(checkExamples),
  commands: () => uses(checkCommands),
  testRunners: () => uses(checkTestRunners),
  releasedExamples: () => uses((installed) => checkExamples(installed, releasedManual())),
  releasedCommands: () => uses(() => checkCommands(releasedManual())),
  packages: () => uses((installed) => checkSinglePackages(installed, releasedManual())),
};

const { values: flags, positionals: chosen } = parseArgs({
  options: { json: { type: 'boolean', default: false } },
  allowPositionals: true,
});
const unknown = chosen.filter((name) => !Object.hasOwn(checks, name));
if (unknown.length > 0) {
  console.error(`expected names of checks (${Object.keys(checks).join(', ')}); found ${unknown.join(', ')}`);
  process.exit(2);
}
const rounded = (/** @type {number} */ value) => Math.round(value * 10) / 10;
/** @type {Record<string, Measured & { ok: boolean }>} */
const report = {};
for (const [name, check] of Object.entries(checks)) {
  if (chosen.length > 0 && !chosen.includes(name)) continue;
  try {
    const { seconds, megabytes } = await check();
    report[name] = { ok: true, seconds: rounded(seconds), megabytes: rounded(megabytes) };
    if (!flags.json) console.log(`ok      ${name}: ${rounded(seconds)} s, ${rounded(megabytes)} MB`);
  } catch (error) {
    report[name] = { ok: false, seconds: 0, megabytes: 0 };
    console.error(`FAILED  ${name}: ${/** @type {Error} */ (error).message}`);
    process.exitCode = 1;
  }
}
if (flags.json) console.log(JSON.stringify(report));
