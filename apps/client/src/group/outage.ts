import type { Clock, Timer } from '@commitlog/runtime';

export interface OutageComponents {
  readonly clock: Clock;
  /** One more record has failed during an outage. */
  readonly onOngoing: (failures: number) => void;
  /** Another record may begin. */
  readonly onDue: () => void;
}

/** Fewer records than this can fail in a row for reasons of their own. */
const failuresMin = 100;
/** The pause between new records grows by `step` with each further failure. */
const pauseMs = { step: 10, max: 1000 };

/**
 * Slows a log down while all its records fail, as in an outage of the handler's database. At full
 * speed, the whole backlog would become dead letters. New records still begin, and the first
 * success ends the outage.
 */
export class Outage {
  /** Number of records whose first attempt has failed since the last success. */
  #failures = 0;
  readonly #failuresMax: number;
  readonly #with: OutageComponents;
  #pause: Timer | undefined;

  /** @param lanesAtOnce number of lanes that the program lets fail together */
  constructor(lanesAtOnce: number, components: OutageComponents) {
    this.#failuresMax = Math.max(failuresMin, lanesAtOnce);
    this.#with = components;
  }

  get #isOngoing(): boolean {
    return this.#failures > this.#failuresMax;
  }

  /** Whether first attempts must wait. Retries keep their own times. */
  get isPausing(): boolean {
    return this.#pause !== undefined;
  }

  /** The first attempt of a record has failed. */
  failed(): void {
    this.#failures += 1;
    if (this.#isOngoing) this.#with.onOngoing(this.#failures);
  }

  /** The first attempt of a record starts. */
  started(): void {
    if (!this.#isOngoing) return;
    const delayMs = Math.min(pauseMs.max, pauseMs.step * (this.#failures - this.#failuresMax));
    this.#pause ??= this.#with.clock.after(delayMs, () => {
      this.#pause = undefined;
      this.#with.onDue();
    });
  }

  end(): void {
    this.#failures = 0;
    this.#pause?.cancel();
    this.#pause = undefined;
  }
}
