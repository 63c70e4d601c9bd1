import type { Clock } from '@commitlog/runtime';

/** Resolves when a promise has settled, or after a timeout. Never rejects. */
export function settledOrLate(result: Promise<unknown>, timeoutMs: number, clock: Clock): Promise<void> {
  return new Promise((resolve) => {
    const timer = clock.after(timeoutMs, resolve);
    const settled = (): void => {
      timer.cancel();
      resolve();
    };
    result.then(settled, settled);
  });
}
