import { TaskLimit } from '@commitlog/runtime';
import { requestsMax } from './backup-bucket.js';

/** Limits the number and the size of a run's uploads. After one has failed, no other begins. */
export class Transfers {
  readonly #bytesMax: number;
  readonly #queue = new TaskLimit(1);
  #count = 0;
  #bytes = 0;
  #onEnd: (() => void) | undefined;
  #failure: { readonly error: unknown } | undefined;

  /** @param bytesMax a larger transfer runs alone */
  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** Resolves when the transfer has begun. */
  start<T>(bytes: number, transfer: () => Promise<T>): Promise<{ readonly result: Promise<T> }> {
    return this.#queue.run(async () => {
      while (this.#count >= requestsMax || (this.#count > 0 && this.#bytes + bytes > this.#bytesMax)) {
        await new Promise<void>((resolve) => {
          this.#onEnd = resolve;
        });
      }
      if (this.#failure !== undefined) throw this.#failure.error;
      const result = transfer();
      void this.#track(bytes, result);
      return { result };
    });
  }

  /** Makes all further starts throw this error. */
  fail(error: unknown): void {
    this.#failure ??= { error };
  }

  async #track(bytes: number, transfer: Promise<unknown>): Promise<void> {
    this.#count += 1;
    this.#bytes += bytes;
    try {
      await transfer;
    } catch (error) {
      this.fail(error);
    }
    this.#count -= 1;
    this.#bytes -= bytes;
    this.#onEnd?.();
  }
}
