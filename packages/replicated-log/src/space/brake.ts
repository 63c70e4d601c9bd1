import type { Clock, Timer } from '@commitlog/runtime';
import { admissionOf, type Go, type Relief, type Wait, waitFor } from './admission.js';
import type { MemberDisks } from './member-disks.js';

export interface BrakeComponents {
  readonly disks: MemberDisks;
  readonly clock: Clock;
  readonly relief: () => Relief | undefined;
  /** Measures the disks. The result arrives through `onMeasured`. */
  readonly measure: (options: { readonly isUrgent: boolean }) => Promise<void>;
  /** Called when appends that had to wait may get another answer. */
  readonly onRoom: () => void;
}

/** Half of the SDK's default timeout. */
const pauseMsMax = 5000;

/** Applies the rules of `admission.ts` to a leader's appends, and turns a rate into pauses. */
export class Brake {
  readonly #with: BrakeComponents;
  /** The last measurement that has followed an append. */
  #measured: { readonly ownBytes: number; readonly atMs: number } | undefined;
  #grownBytes = 0;
  /** When the space that was taken so far would have been taken at the allowed rate. */
  #resumesMs = Number.NEGATIVE_INFINITY;
  #pause: Timer | undefined;
  #isMeasuring = false;
  #hasHeldBack = false;

  constructor(components: BrakeComponents) {
    this.#with = components;
  }

  /** Whether the last measurement has caused a pause. */
  get isSlowing(): boolean {
    return this.#measured !== undefined && this.#resumesMs > this.#measured.atMs;
  }

  /** The answer to the next records. */
  admit(): Go | Wait {
    const { relief, disks } = this.#with;
    const admission = admissionOf(relief(), disks);
    if (admission.kind === 'go') return admission;
    if (admission.kind === 'slow' && this.#pause === undefined) {
      return { kind: 'go', pendingBytesMax: admission.pendingBytesMax };
    }
    this.#hasHeldBack = true;
    return admission.kind === 'wait' ? admission : waitFor('an upload');
  }

  /** Call this with the size of applied records. */
  onGrown(bytes: number): void {
    const { relief, disks, measure } = this.#with;
    this.#grownBytes += bytes;
    if (this.#isMeasuring) return;
    const admission = admissionOf(relief(), disks);
    if (admission.kind !== 'slow' || this.#grownBytes < admission.stepBytes) return;
    this.#isMeasuring = true;
    void measure({ isUrgent: this.isSlowing })
      // The next write reports a failed disk.
      .catch(() => {})
      .finally(() => {
        this.#isMeasuring = false;
      });
  }

  onMeasured(): void {
    if (this.#grownBytes > 0) this.#keepRate();
    this.review();
  }

  /** Call this when a job has made progress, or has ended. */
  review(): void {
    if (!this.#hasHeldBack) return;
    this.#hasHeldBack = false;
    if (this.admit().kind === 'go') this.#with.onRoom();
  }

  /** Ends a pause early. */
  resume(): void {
    this.#pause?.cancel();
    this.#pause = undefined;
    this.review();
  }

  #keepRate(): void {
    const { relief, disks, clock } = this.#with;
    const [before, grownBytes] = [this.#measured, this.#grownBytes];
    const [ownBytes, atMs] = [disks.own.freeBytes, clock.monotonicMs()];
    this.#measured = { ownBytes, atMs };
    this.#grownBytes = 0;
    const admission = admissionOf(relief(), disks);
    if (before === undefined || admission.kind !== 'slow' || !Number.isFinite(ownBytes)) return;
    // What other logs have written counts too, so that all of them together keep the rate.
    const costMs = (1000 * Math.max(grownBytes, before.ownBytes - ownBytes)) / admission.bytesPerSecond;
    this.#resumesMs = Math.min(Math.max(this.#resumesMs, before.atMs) + costMs, atMs + pauseMsMax);
    if (this.#resumesMs <= atMs) return;
    this.#pause?.cancel();
    this.#pause = clock.after(Math.ceil(this.#resumesMs - atMs), () => this.resume());
  }
}
