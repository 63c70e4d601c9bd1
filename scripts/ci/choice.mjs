import { basename } from 'node:path';
import { parseArgs } from 'node:util';
import { testedFolders, workspacePackages } from '../workspace.mjs';
import { steps, stepsOf } from './steps.mjs';

/**
 * The steps to run, and the folders whose tests count.
 *
 * @typedef {{ steps: import('./steps.mjs').Step[], folders: string[] }} Choice
 */

/**
 * @param {string[]} args names of steps, or `--package NAME`. Default: all steps
 * @returns {Choice}
 * @throws Error for an unknown name
 */
export function choose(args) {
  const { values, positionals } = parseArgs({ args, allowPositionals: true, options: { package: { type: 'string' } } });
  if (values.package === undefined) return { steps: stepsNamed(positionals), folders: testedFolders() };
  if (positionals.length > 0) throw new Error(`expected one package; also found "${positionals[0]}"`);
  const only = packageNamed(values.package);
  return { steps: stepsOf(only), folders: [only.folder] };
}

/** These steps and those that they need, in the order of a whole run. */
function stepsNamed(/** @type {string[]} */ names) {
  if (names.length === 0) return steps;
  const known = steps.map(({ name }) => name);
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined) throw new Error(`expected names of steps (${known.join(', ')}); found "${unknown}"`);
  const wanted = ['setup', ...names];
  if (steps.some(({ name, needsBuild }) => needsBuild && names.includes(name))) wanted.push('build');
  if (names.includes('integration')) wanted.push('browser');
  return steps.filter(({ name }) => wanted.includes(name));
}

function packageNamed(/** @type {string} */ wanted) {
  const packages = workspacePackages();
  const found = packages.find(({ name, folder }) => name === wanted || basename(folder) === wanted);
  if (found !== undefined) return found;
  const names = packages.map(({ folder }) => basename(folder)).join(', ');
  throw new Error(`expected the name of a package (${names}); found "${wanted}"`);
}
