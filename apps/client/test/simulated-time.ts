import { setImmediate as nextTurn } from 'node:timers/promises';
import { SimulatedClock } from '@commitlog/simulation';
import { onTestFinished, vi } from 'vitest';
import { callerClock } from '../src/node/clock.js';

/**
 * Lets client and server exchange a few messages. Both run in this process, so that takes turns of
 * the event loop, as many on a slow machine as on a fast one.
 */
export async function roundTrips(): Promise<void> {
  for (let turn = 0; turn < 20; turn += 1) await nextTurn();
}

/**
 * Replaces the clock of all clients for the rest of the test. Their deadlines and retries wait for
 * {@link within}, while sockets and servers work as usual.
 */
export class SimulatedTime {
  readonly #clock = new SimulatedClock();

  constructor() {
    this.#clock.advanceTo(Math.ceil(callerClock.monotonicMs()));
    const spies = [
      vi.spyOn(callerClock, 'monotonicMs').mockImplementation(() => this.nowMs),
      vi.spyOn(callerClock, 'after').mockImplementation((delayMs, callback) => this.#clock.after(delayMs, callback)),
    ];
    onTestFinished(() => {
      for (const spy of spies) spy.mockRestore();
    });
  }

  get nowMs(): number {
    return this.#clock.monotonicMs();
  }

  /**
   * Runs timers until `work` settles, and returns its outcome. The clock stops after `limitMs`, so
   * work that needs more time fails the test.
   */
  async within<T>(limitMs: number, work: Promise<T>): Promise<T> {
    const endMs = this.nowMs + limitMs;
    let isSettled = false;
    void Promise.allSettled([work]).then(() => {
      isSettled = true;
    });
    const step = async (): Promise<void> => {
      await roundTrips();
      while (!isSettled && (this.#clock.nextTimerMs() ?? Number.POSITIVE_INFINITY) <= endMs) {
        this.#clock.runNext();
        await roundTrips();
      }
      if (!isSettled) throw new Error(`expected the call to settle within ${limitMs} ms of simulated time`);
    };
    await vi.waitFor(step, { timeout: 120_000, interval: 5 });
    return await work;
  }
}
