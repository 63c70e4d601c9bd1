/**
 * The name of a test file decides its tier.
 *
 * | in a package's `test/` | tier | command |
 * |---|---|---|
 * | `NAME.test.ts` | quick | `npm test` |
 * | `NAME.integration.test.ts` | integration | `npm run test:integration` |
 */
import { readdirSync } from 'node:fs';
import { join, sep } from 'node:path';
import { root, testedFolders } from '../workspace.mjs';

/** @typedef {'quick' | 'integration'} Tier */

/**
 * @param {string} path from the root
 * @returns {Tier | undefined} `undefined` for a file that neither tier runs
 */
export function tierOf(path) {
  if (!path.endsWith('.test.ts') || !folders.some((folder) => path.startsWith(`${folder}/test/`))) return undefined;
  return path.endsWith('.integration.test.ts') ? 'integration' : 'quick';
}

/** Whether a file may start nodes, or the program that users install. */
export const usesProgram = (/** @type {string} */ path) => /^(apps|harness)\//.test(path);

/** Whether a file mostly waits, for elections and other processes. All others mostly compute. */
export const isWaiting = (/** @type {string} */ path) => usesProgram(path) && tierOf(path) === 'integration';

const folders = testedFolders();

/**
 * @param {string} [tier] default: both
 * @returns {string[]} paths from the root
 */
export function testFiles(tier) {
  return folders
    .flatMap((folder) =>
      readdirSync(join(root, folder, 'test'), { recursive: true, encoding: 'utf8' }).map(
        (path) => `${folder}/test/${path.replaceAll(sep, '/')}`,
      ),
    )
    .filter((path) => (tier === undefined ? tierOf(path) !== undefined : tierOf(path) === tier));
}
