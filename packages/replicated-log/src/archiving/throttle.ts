import type { Timer } from '@commitlog/runtime';
import { VoterDisks, type VoterDisksComponents } from '../storage/voter-disks.js';

export interface ThrottleComponents extends VoterDisksComponents {
  /** Called when a pause of the appends has ended. */
  readonly onRoom: () => void;
}

/** The share of the free space that a log takes between two measurements. Logs share a disk. */
const stepShare = 1 / 256;
/** Half of the SDK's default timeout. */
const pauseMsMax = 5000;

/**
 * Limits a leader's appends to the rate at which the free disk space lasts for a given time. The
 * rate falls with that space, until the uploads free as much as the appends take.
 *
 * Stopping the appends at a threshold would be too coarse: space comes back in whole segments, and
 * the upload of one may take longer than clients wait.
 */
export class Throttle {
  readonly #objectBytes: number;
  readonly #with: ThrottleComponents;
  readonly #disks: VoterDisks;
  /** The free space of the deciding disk, and of this member's. */
  #measured: { readonly freeBytes: number; readonly ownBytes: number; readonly atMs: number } | undefined;
  #grownBytes = 0;
  /** When the space that was taken so far would have been taken at the allowed rate. */
  #resumesMs = Number.NEGATIVE_INFINITY;
  #pause: Timer | undefined;

  constructor(objectBytes: number, components: ThrottleComponents) {
    this.#objectBytes = objectBytes;
    this.#with = components;
    this.#disks = new VoterDisks(components);
  }

  /** The limit for the appends in flight, which no measurement shows. 0 during a pause. */
  get pendingBytesMax(): number {
    if (this.#pause !== undefined) return 0;
    return this.#measured === undefined ? Number.POSITIVE_INFINITY : this.#stepBytes;
  }

  /** Whether the last measurement has caused a pause. */
  get isSlowing(): boolean {
    return this.#measured !== undefined && this.#resumesMs > this.#measured.atMs;
  }

  /** Whether the log has grown enough since the last call of `adjust`. */
  get needsAdjusting(): boolean {
    return this.#grownBytes >= Math.min(this.#stepBytes, this.#objectBytes);
  }

  onGrown(bytes: number): void {
    this.#grownBytes += bytes;
  }

  /**
   * Measures the disks, and pauses the appends if they were too fast. One call at a time.
   *
   * @param horizonMs how long the free space must last
   */
  async adjust(horizonMs: number, signal: AbortSignal): Promise<void> {
    const before = this.#measured;
    const grownBytes = this.#grownBytes;
    this.#grownBytes = 0;
    const { leastBytes, quorumBytes, ownBytes } = await this.#disks.measure({ isUrgent: this.isSlowing });
    signal.throwIfAborted();
    // A minority that other data keeps full must not stop the log.
    const freeBytes = leastBytes >= this.#objectBytes ? leastBytes : quorumBytes;
    const atMs = this.#with.clock.monotonicMs();
    this.#measured = { freeBytes, ownBytes, atMs };
    if (before === undefined || !Number.isFinite(ownBytes)) return;
    // What other logs have written counts too, so that all of them together keep the rate.
    const takenBytes = Math.max(grownBytes, before.ownBytes - ownBytes);
    const costMs = horizonMs * Math.min(1, takenBytes / freeBytes);
    this.#resumesMs = Math.min(Math.max(this.#resumesMs, before.atMs) + costMs, atMs + pauseMsMax);
    if (this.#resumesMs > atMs) this.#pauseFor(this.#resumesMs - atMs);
  }

  resume(): void {
    this.#pause?.cancel();
    this.#pause = undefined;
    this.#with.onRoom();
  }

  get #stepBytes(): number {
    return Math.ceil(stepShare * Math.max(this.#measured?.freeBytes ?? 0, this.#objectBytes));
  }

  #pauseFor(ms: number): void {
    this.#pause?.cancel();
    this.#pause = this.#with.clock.after(Math.ceil(ms), () => this.resume());
  }
}
