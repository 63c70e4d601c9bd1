/**
 * The bundle uses these in place of the globals, also in its dependencies. They are taken when it
 * loads, so a test that fakes its timers afterwards stops neither a client nor a test cluster.
 */
export const { clearImmediate, clearInterval, clearTimeout, performance, queueMicrotask } = globalThis;
export const { setImmediate, setInterval, setTimeout } = globalThis;

const nextTick = globalThis.process.nextTick.bind(globalThis.process);

export { nextTick as 'process.nextTick' };
