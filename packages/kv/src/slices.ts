import { type Clock, sleep } from '@commitlog/runtime';

/** Long work pauses after this time in ms, so that it delays no write and no heartbeat. */
const sliceMs = 2;

const noRest = (): Promise<number> => Promise.resolve(0);

/**
 * Runs long work in slices.
 *
 * @param steps a step should take less than 1 ms
 * @param pause awaited after each slice. Returns the time to rest in ms; with 0, the event loop has
 *   one turn
 * @returns the result of the last step
 */
export async function inSlices<Result>(
  steps: Iterator<void, Result, undefined>,
  clock: Clock,
  pause: () => Promise<number> = noRest,
): Promise<Result> {
  for (;;) {
    const endMs = clock.monotonicMs() + sliceMs;
    do {
      const step = steps.next();
      if (step.done === true) return step.value;
    } while (clock.monotonicMs() < endMs);
    const restMs = await pause();
    await sleep(restMs, clock);
  }
}
