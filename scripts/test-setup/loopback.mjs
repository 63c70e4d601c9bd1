/** Whether tests can use all of 127.0.0.0/8. macOS has only 127.0.0.1. */
export const hasLoopbackRange = process.platform !== 'darwin';
