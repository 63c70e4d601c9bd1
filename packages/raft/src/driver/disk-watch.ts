import type { Files } from '@commitlog/runtime';

/**
 * Tells a disk that hangs from one that is busy, by the writes of all groups of a node, and by the
 * syncs of its files. While all groups begin a segment, only the syncs show that the disk works.
 */
export class DiskWatch {
  readonly #files: Pick<Files, 'watchSyncs'> | undefined;
  #unwatch: (() => void) | undefined;
  #writes = 0;
  #silentTicks = 0;

  constructor(files?: Pick<Files, 'watchSyncs'>) {
    this.#files = files;
  }

  start(): void {
    this.#unwatch ??= this.#files?.watchSyncs?.(() => {
      this.#silentTicks = 0;
    });
  }

  stop(): void {
    this.#unwatch?.();
    this.#unwatch = undefined;
  }

  /** Number of ticks for which writes have been in progress, and no write or sync has ended. */
  get silentTicks(): number {
    return this.#silentTicks;
  }

  began(): void {
    this.#writes += 1;
  }

  ended(): void {
    this.#writes -= 1;
    this.#silentTicks = 0;
  }

  tick(): void {
    if (this.#writes > 0) this.#silentTicks += 1;
  }
}
