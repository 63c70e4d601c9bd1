import { setTimeout as sleep } from 'node:timers/promises';

/**
 * Waits until a condition holds. Errors count as `false`.
 *
 * @param what the condition in words, for the error message
 * @throws Error after `timeoutMs`
 */
export async function until(what: string, holds: () => Promise<boolean>, timeoutMs = 180_000): Promise<void> {
  const deadline = performance.now() + timeoutMs;
  while (!(await holds().catch(() => false))) {
    if (performance.now() > deadline) throw new Error(`expected within ${timeoutMs} ms that ${what}`);
    await sleep(50);
  }
}
