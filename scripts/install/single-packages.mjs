/** Installs single packages as docs/packages.md describes, and runs their READMEs' examples. */
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { transformSync } from 'esbuild';
import { codeBlocksOf } from '../lint/markdown.mjs';
import { root } from '../workspace.mjs';
import { makeFolder, run } from './projects.mjs';

const names = ['log', 'raft', 'membership', 'auth', 'api', 'kv', 'client'];

/**
 * @param {string} whole the folder of an installed package `commitlog`, whose servers the example
 *   of the client uses
 * @param {string} released the folder with the last release's manual, whose examples run too
 * @returns {string} the folder with the projects
 */
export function checkSinglePackages(whole, released) {
  // With the setup that precedes the script, and with pnpm. Once is enough for both.
  const { packageManager } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  const withPnpm = makeFolder('packages/pnpm', { 'package.json': '{}' });
  run(root, 'npm', 'run', 'pack:package', '--', 'log', '--out', join(withPnpm, 'vendor'));
  run(withPnpm, 'sh', '-c', `npx -y ${packageManager} add ./vendor/*.tgz`);
  checkExample(withPnpm, readmeOf(withPnpm, 'log'), whole);

  for (const name of names) {
    const project = makeFolder(`packages/${name}`, { 'package.json': '{}' });
    run(root, process.execPath, 'scripts/release/pack-package.mjs', name, '--out', join(project, 'vendor'));
    run(project, 'sh', '-c', 'npm install ./vendor/*.tgz');
    checkExample(project, readmeOf(project, name), whole);
    checkExample(project, join(released, name === 'client' ? 'apps' : 'packages', name, 'README.md'), whole);
  }
  return makeFolder('packages');
}

/** @type {(project: string, name: string) => string} */
const readmeOf = (project, name) => join(project, 'node_modules/@commitlog', name, 'README.md');

/** @type {(project: string, readme: string, whole: string) => void} */
function checkExample(project, readme, whole) {
  const [printed = ''] = codeBlocksOf(readme, 'ts');
  const example = printed
    .replace("from 'commitlog'", "from '@commitlog/client'")
    .replace("from 'commitlog/testing'", `from '${pathToFileURL(join(whole, 'dist/lib/testing.js')).href}'`);
  // An example may store its data in the working directory.
  const folder = mkdtempSync(join(project, 'example-'));
  writeFileSync(join(folder, 'example.mjs'), transformSync(example, { loader: 'ts' }).code);
  const [expected] = codeBlocksOf(readme, '');
  const output = run(folder, process.execPath, 'example.mjs');
  if (output !== expected) throw new Error(`the example of ${readme}: expected\n${expected}\nfound\n${output}`);
}
