import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

/** The folder that everything is in. */
export const root = fileURLToPath(new URL('..', import.meta.url));

/** Folders with a package in each subfolder, from the root. */
const parents = ['packages', 'apps'];

/** Where the packages are, from the root. */
export const packageFolders = [...parents, 'harness'];

/**
 * @typedef {object} Package
 * @property {string} folder from the root, such as `packages/log`
 * @property {string} name
 * @property {boolean} isPrivate never published
 * @property {Record<string, unknown>} exports
 * @property {Record<string, string>} dependencies
 * @property {Record<string, string>} scripts
 */

/**
 * @param {string} tree the root of this workspace, or of a copy of another commit
 * @returns {Package[]} every package of the workspace, in the order of their folders
 */
export function workspacePackages(tree = root) {
  const folders = parents.flatMap((parent) => readdirSync(join(tree, parent)).map((child) => `${parent}/${child}`));
  return [...folders, 'harness'].flatMap((folder) => {
    const path = join(tree, folder, 'package.json');
    if (!existsSync(path)) return [];
    const { private: isPrivate = false, ...manifest } = JSON.parse(readFileSync(path, 'utf8'));
    const { name, exports = {}, dependencies = {}, scripts = {} } = manifest;
    return [{ folder, name, isPrivate, exports, dependencies, scripts }];
  });
}

/** @returns {string[]} the folders, from the root, that have tests */
export function testedFolders() {
  const tested = workspacePackages().filter(({ scripts }) => 'test' in scripts);
  return [...tested.map(({ folder }) => folder), 'scripts'];
}
