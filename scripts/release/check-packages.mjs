/**
 * Checks the packages as they would be published. It packs each package and checks that the
 * archive's exports resolve (publint), that they have types (attw), and that there is a README.
 * Run `pnpm build` first. With the name of a package, it checks only that one.
 *
 * Each tool is loaded once for all packages, because that takes longer than most checks.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { checkPackage, createPackageFromTarballData } from '@arethetypeswrong/core';
import { publint } from 'publint';
import { formatMessage } from 'publint/utils';
import { temporaryDirectory } from '../kit/temporary.mjs';
import { root, workspacePackages } from '../workspace.mjs';

const packed = temporaryDirectory('commitlog-pack-').path;

/** The packages are ES modules, so this is the profile `esm-only` of attw. */
const ignoredResolutions = ['node10', 'node16-cjs'];

const manifestOf = (/** @type {string} */ folder) =>
  JSON.parse(readFileSync(join(root, folder, 'package.json'), 'utf8'));

/** @type {(archive: Uint8Array) => Promise<string[]>} */
async function problemsOfTypes(archive) {
  const analysis = await checkPackage(createPackageFromTarballData(archive));
  if (analysis.types === false) return ['attw: no types'];
  return analysis.problems
    .filter((problem) => !('resolutionKind' in problem && ignoredResolutions.includes(problem.resolutionKind)))
    .map((problem) => `attw: ${JSON.stringify(problem)}`);
}

/** @type {(published: import('../workspace.mjs').Package) => Promise<string[]>} */
async function problemsOf({ folder, name, exports }) {
  const path = join(packed, `${name.replace('@', '').replace('/', '-')}-${manifestOf(folder).version}.tgz`);
  if (!existsSync(path)) return ['pnpm packed nothing'];
  const archive = new Uint8Array(readFileSync(path));
  const { messages, pkg } = await publint({ pack: { tarball: archive.buffer }, strict: true, level: 'warning' });
  const problems = messages.map((message) => `publint: ${formatMessage(message, pkg)}`);
  if (!existsSync(join(root, folder, 'README.md'))) problems.push('no README.md');
  // A command without a module to import has no types.
  const isImportable = Object.keys(exports).some((subpath) => subpath !== './package.json');
  return isImportable ? [...problems, ...(await problemsOfTypes(archive))] : problems;
}

/** The package `commitlog`, which contains the others. */
const whole = { folder: '.', ...manifestOf('.') };
const [only] = process.argv.slice(2);
const published = [whole, ...workspacePackages().filter(({ isPrivate }) => !isPrivate)].filter(
  ({ name }) => only === undefined || name === only,
);
const problems = [];
if (published.length === 0) problems.push('no package to publish was found');
else {
  const filters = published.map(({ name }) => `--filter=${name}`);
  execFileSync('pnpm', [...filters, 'pack', '--pack-destination', packed], { cwd: root, stdio: 'ignore' });
}
for (const each of published) problems.push(...(await problemsOf(each)).map((problem) => `${each.name}: ${problem}`));
for (const problem of problems) console.error(problem);
console.log(`packages: ${published.length} packed, ${problems.length} problems`);
process.exitCode = problems.length === 0 ? 0 : 1;
