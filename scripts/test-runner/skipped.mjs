import { relative } from 'node:path';
import { root } from '../workspace.mjs';

/**
 * A file in Vitest's JSON report.
 *
 * @typedef {object} TestFile
 * @property {string} name
 * @property {string} status
 * @property {string} [message]
 * @property {{ fullName: string, status: string, failureMessages: string[] }[]} assertionResults
 */

/**
 * Returns one line about the skipped tests of a file, or no line if all have run.
 *
 * @type {(file: TestFile) => string[]}
 */
export function skippedIn({ name, assertionResults }) {
  const [first, ...others] = assertionResults.filter(({ status }) => status !== 'passed' && status !== 'failed');
  if (first === undefined) return [];
  const more = others.length === 0 ? '' : ` (and ${others.length} more)`;
  return [`skipped ${relative(root, name)}: ${first.fullName}${more}`];
}
