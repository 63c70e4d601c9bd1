import type { Clock, Timer } from '@commitlog/runtime';

/** Calls `late` after `timeoutMs`, or at `dueMs` if that is later. It may move meanwhile. */
export function whenDue(clock: Clock, timeoutMs: number, dueMs: () => number, late: () => void): Timer {
  const check = (): void => {
    const leftMs = dueMs() - clock.monotonicMs();
    if (leftMs > 0) timer = clock.after(leftMs, check);
    else late();
  };
  let timer = clock.after(timeoutMs, check);
  return { cancel: () => timer.cancel() };
}
