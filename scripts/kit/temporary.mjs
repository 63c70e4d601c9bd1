/**
 * Temporary directories for benchmarks and tests. They are removed when the process exits, fails or
 * receives a signal.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { constants, tmpdir } from 'node:os';
import { join } from 'node:path';

/** @type {Set<string>} */
const made = new Set();

/**
 * @param {string} prefix start of the directory's name
 * @param {string} parent parent directory; default: the system's directory for temporary files
 * @returns {{ readonly path: string, readonly remove: () => void }} `remove` removes it early
 */
export function temporaryDirectory(prefix, parent = tmpdir()) {
  watchTheEnd();
  const path = mkdtempSync(join(parent, prefix));
  made.add(path);
  return { path, remove: () => remove(path) };
}

/** @param {string} path */
function remove(path) {
  rmSync(path, { recursive: true, force: true });
  made.delete(path);
}

let isWatching = false;

function watchTheEnd() {
  if (isWatching) return;
  isWatching = true;
  process.on('exit', () => {
    for (const path of made) remove(path);
  });
  for (const signal of /** @type {const} */ (['SIGINT', 'SIGTERM', 'SIGHUP'])) {
    process.once(signal, () => process.exit(128 + constants.signals[signal]));
  }
}
