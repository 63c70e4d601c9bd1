import { runInThisContext } from 'node:vm';

/**
 * Loads `node:ffi` without its warning that it is experimental, which users cannot act on.
 *
 * @returns `undefined` if this Node.js lacks the module, or has turned it off
 */
export function loadFfi(): typeof import('node:ffi') | undefined {
  // Under Jest, the global `process` is a copy.
  const realProcess = runInThisContext('process') as { emitWarning: unknown };
  const { emitWarning } = realProcess;
  realProcess.emitWarning = () => {};
  try {
    return process.getBuiltinModule('node:ffi') as typeof import('node:ffi') | undefined;
  } finally {
    realProcess.emitWarning = emitWarning;
  }
}
