import { sleep } from '@commitlog/runtime';
import { SeededRandom, SimulatedClock, Sometimes } from '@commitlog/simulation';
import type { SeedResult } from '@commitlog/simulation/swarm';

const rareStates = [
  'a cron is declared again',
  'a cron has its last tick',
  'a delivery is replaced before its round ends',
  'a former leader is fenced',
  'a partition refuses a key that has moved',
  'a request arrives after its timeout',
  'a restore interrupts a round',
  'a round is only partly stored',
  'a round is settled by a search',
  'a scheduler restarts in its term',
  'a snapshot is interrupted',
  'a transaction is aborted',
  'a trim overtakes a read',
  'a trim waits for a backup',
] as const;

/** An error that the real cluster can also return. */
export class ClusterError extends Error {}

/** What all parts of one run share. The clock has the time that most voters have reached. */
export class World {
  readonly clock = new SimulatedClock();
  readonly random: SeededRandom;
  readonly sometimes = new Sometimes(rareStates);
  violation: SeedResult['violation'] = null;
  hasFaults = true;
  readonly #onTrace: ((line: string) => void) | undefined;

  constructor(seed: string, onTrace?: (line: string) => void) {
    this.random = new SeededRandom(seed);
    this.#onTrace = onTrace;
  }

  reached(state: (typeof rareStates)[number]): void {
    this.sometimes.reached(state);
  }

  /** Ends the run. It does not throw, because a scheduler would catch that and try again. */
  violate(invariant: string, what: string): void {
    this.violation ??= { invariant, what, atMs: this.clock.monotonicMs() };
  }

  trace(event: () => object): void {
    this.#onTrace?.(`${JSON.stringify({ atMs: this.clock.monotonicMs(), ...event() })}\n`);
  }

  /** Always false after the faults have ended. */
  isFaulty(probability: number): boolean {
    return this.hasFaults && this.random.chance(probability);
  }

  pause(msMax: number, signal?: AbortSignal): Promise<void> {
    return sleep(this.random.below(msMax + 1), this.clock, signal);
  }

  /** Runs a task in the background. Only the errors of the cluster are expected. */
  start(task: Promise<unknown>): void {
    task.catch((error: unknown) => {
      if (!(error instanceof ClusterError)) this.violate('no unexpected error', String(error));
    });
  }
}
