import { setTimeout as after } from 'node:timers';
import type { Clock } from '@commitlog/runtime';
import { nodeClock } from '@commitlog/runtime/node';
import type { HoldingTimer } from '../append/deadlines.js';

/**
 * This machine's clock. Its timers keep the process alive while a call is open, so that a program
 * gets the error of its last append instead of exiting.
 */
export const callerClock: Clock = {
  monotonicMs: () => nodeClock.monotonicMs(),
  wallMs: () => nodeClock.wallMs(),
  after(delayMs, callback): HoldingTimer {
    // Node rounds timer delays down to whole milliseconds.
    const timer = after(callback, Math.min(Math.ceil(delayMs), 2 ** 31 - 1));
    return {
      cancel: () => clearTimeout(timer),
      holdProcess: (isHeld) => {
        if (isHeld) timer.ref();
        else timer.unref();
      },
    };
  },
};
