import { setTimeout as sleep } from 'node:timers/promises';

interface Patience {
  /** Default: 3 minutes. */
  readonly timeoutMs?: number;
  /** The pause between two attempts. Default: 50. */
  readonly pauseMs?: number;
  /** Runs before each attempt. Its error ends the wait at once. */
  readonly check?: () => void;
}

const timeoutMsDefault = 180_000;

/**
 * Repeats an attempt until it throws no error.
 *
 * @throws the last error after `timeoutMs`
 */
export async function eventually<T>(
  attempt: () => T | Promise<T>,
  { timeoutMs = timeoutMsDefault, pauseMs = 50, check }: Patience = {},
): Promise<T> {
  const deadline = performance.now() + timeoutMs;
  for (;;) {
    check?.();
    try {
      return await attempt();
    } catch (error) {
      if (performance.now() > deadline) throw error;
    }
    await sleep(pauseMs);
  }
}

/**
 * Waits until a condition holds. Errors count as `false`.
 *
 * @param what the condition in words, for the error message
 * @throws Error after `timeoutMs`
 */
export async function until(
  what: string,
  holds: () => boolean | Promise<boolean>,
  patience: Patience = {},
): Promise<void> {
  const late = new Error(`expected within ${patience.timeoutMs ?? timeoutMsDefault} ms that ${what}`);
  await eventually(async () => {
    try {
      if (await holds()) return;
    } catch (error) {
      late.cause = error;
    }
    throw late;
  }, patience);
}

/** @throws Error if the work takes longer. The caller must then end it */
export function within<T>(limitMs: number, what: string, work: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(new Error(`${what} did not finish in ${limitMs / 1000} s`)), limitMs);
    void work.then(resolve, reject).finally(() => clearTimeout(timer));
  });
}
