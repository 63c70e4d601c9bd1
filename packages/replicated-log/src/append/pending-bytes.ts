import type { Go, Wait } from '../space/admission.js';

export interface PendingBytesComponents {
  readonly pendingBytesMax: number;
  /** Whether the disks let records go on, and how many may be in flight. */
  readonly admit: () => Go | Wait;
}

/** Backpressure at a leader: limits the size of the appends that wait or are in flight. */
export class PendingBytes {
  readonly #with: PendingBytesComponents;
  #pendingBytes = 0;
  /** The largest batch that found no room. Smaller ones leave that much, or it would starve. */
  #refusedBytes = 0;

  constructor(components: PendingBytesComponents) {
    this.#with = components;
  }

  /** Why there is no room for an entry; `undefined` if there is room. */
  shortageOf(isData: boolean, bytes: number): string | undefined {
    const admission = isData ? this.#with.admit() : undefined;
    if (admission?.kind === 'wait') return admission.reason;
    const ofLog = admission?.pendingBytesMax ?? Number.POSITIVE_INFINITY;
    const pendingBytesMax = Math.min(this.#with.pendingBytesMax, ofLog);
    // A log's own limit can be below one batch, which must fit into the quarter that others leave.
    const countedBytes = ofLog < this.#with.pendingBytesMax ? Math.min(bytes, ofLog / 4) : bytes;
    const neededBytes = isData ? Math.max(countedBytes, this.#refusedBytes) : bytes;
    // If nothing is waiting, accept a batch of any size. Otherwise the limit could refuse a batch
    // in every attempt.
    if (this.#pendingBytes === 0 || this.#pendingBytes + neededBytes <= pendingBytesMax) return undefined;
    this.#refusedBytes = Math.min(Math.max(bytes, this.#refusedBytes), pendingBytesMax / 4);
    return `${pendingBytesMax} bytes of appends are waiting`;
  }

  /** Call this when an entry has found room. It may be the one for which room was kept. */
  admitted(bytes: number): void {
    if (this.#pendingBytes === 0 || bytes >= this.#refusedBytes) this.#refusedBytes = 0;
  }

  add(bytes: number): void {
    this.#pendingBytes += bytes;
  }

  remove(bytes: number): void {
    this.#pendingBytes -= bytes;
  }
}
