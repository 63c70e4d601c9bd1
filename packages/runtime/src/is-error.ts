/**
 * Like `instanceof Error`, but also for the errors of another realm. Jest runs a test in a realm of
 * its own, so there the errors of Node.js are no instances of `Error`.
 */
export function isError(value: unknown): value is Error {
  return value instanceof Error || Object.prototype.toString.call(value) === '[object Error]';
}
