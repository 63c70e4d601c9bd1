/**
 * Options of `node` for tests and simulations. Benchmarks must not use them.
 *
 * @type {readonly string[]}
 */
export const compilerOptions = [
  // Raises V8's threshold for optimization eightfold. Tests and simulations run many functions
  // briefly, so the compiler otherwise takes up to a third of their CPU time.
  '--invocation-count-for-turbofan=24000',
  // In rare cases, the V8 of Node.js 26 aborts in such a call, for example in `Buffer.compare`:
  // "Lazy deopt after a fast API call with return value is unsupported".
  '--no-turbo-fast-api-calls',
];
