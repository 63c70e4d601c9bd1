import type { Clock } from '../src/index.js';

/** Unlike `nodeClock`, it adds no millisecond to a delay, so fake timers give exact times. */
export const timerClock: Pick<Clock, 'after'> = {
  after(delayMs, callback) {
    const timeout = setTimeout(callback, delayMs);
    return { cancel: () => clearTimeout(timeout) };
  },
};
