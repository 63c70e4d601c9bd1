import type { Clock, Timer } from '@commitlog/runtime';

const intervalMs = 1000;
/** They span the time between two regular checks, because new records are not yet due. */
const checksPerObject = 30;

/**
 * Checks a busy log every second. Its records could otherwise fill a small disk between two regular
 * checks, although they are old enough for the archive.
 */
export class EarlyChecks {
  readonly #objectBytes: number;
  readonly #clock: Clock;
  readonly #check: () => void;
  #grownBytes = 0;
  #checksLeft = 0;
  #timer: Timer | undefined;

  constructor(objectBytes: number, clock: Clock, check: () => void) {
    this.#objectBytes = objectBytes;
    this.#clock = clock;
    this.#check = check;
  }

  /** The checks begin, or continue, whenever the log has grown by the size of an object. */
  onGrown(bytes: number): void {
    this.#grownBytes += bytes;
    if (this.#grownBytes < this.#objectBytes) return;
    if (this.#checksLeft === 0) this.#arm();
    this.#grownBytes = 0;
    this.#checksLeft = checksPerObject;
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #arm(): void {
    this.#timer = this.#clock.after(intervalMs, () => {
      this.#checksLeft -= 1;
      if (this.#checksLeft > 0) this.#arm();
      this.#check();
    });
  }
}
