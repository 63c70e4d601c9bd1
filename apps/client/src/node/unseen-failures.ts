import type { CommitlogError } from '../errors.js';

/** Each says whether it has been printed. */
const unseen: Set<{ readonly error: CommitlogError; isPrinted: boolean }> = new Set();

/**
 * For a failure that a later call is meant to throw. It is printed unless the program sees it in
 * this turn. If the program never does, the process does not end with status 0.
 *
 * @returns a function to call when the program sees the failure
 */
export function reportUnlessSeen(error: CommitlogError): () => void {
  const failure = { error, isPrinted: false };
  if (unseen.size === 0) process.on('exit', failExit);
  unseen.add(failure);
  const printing = setImmediate(() => {
    failure.isPrinted = true;
    process.emitWarning(error.message, { type: 'CommitlogWarning', code: error.code });
  });
  return () => {
    clearImmediate(printing);
    if (unseen.delete(failure) && unseen.size === 0) process.off('exit', failExit);
  };
}

function failExit(status: number): void {
  for (const { error, isPrinted } of unseen) if (!isPrinted) process.stderr.write(`${error}\n`);
  if (status === 0) process.exitCode = 1;
}
