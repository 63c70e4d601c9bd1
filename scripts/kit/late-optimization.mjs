/**
 * An option of `node` that raises V8's threshold for optimization eightfold. Tests and simulations
 * run many functions briefly, so the compiler otherwise takes up to a third of their CPU time.
 * Benchmarks must not use it.
 *
 * @type {string}
 */
export const lateOptimization = '--invocation-count-for-turbofan=24000';
