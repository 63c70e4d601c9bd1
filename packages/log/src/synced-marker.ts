import type { Clock, Timer } from '@commitlog/runtime';
import type { Fence } from './fence.js';
import type { SegmentSet } from './segment-set.js';
import type { SyncedFile } from './synced-file.js';

/** Maximum delay until SYNCED is durable. */
const saveAfterMs = 1000;

/** Updates SYNCED: with each group that is written, and on disk one second after the last one. */
export class SyncedMarker {
  readonly #segments: SegmentSet;
  readonly #synced: SyncedFile;
  readonly #fence: Fence;
  readonly #clock: Clock;
  #timer: Timer | undefined;
  #hasFailed = false;

  constructor(parts: {
    readonly segments: SegmentSet;
    readonly synced: SyncedFile;
    readonly fence: Fence;
    readonly clock: Clock;
  }) {
    this.#segments = parts.segments;
    this.#synced = parts.synced;
    this.#fence = parts.fence;
    this.#clock = parts.clock;
  }

  /** Whether the mark must be written before the next group, which is refused if that fails. */
  get isBehind(): boolean {
    return this.#hasFailed || this.#synced.latest.segmentId !== this.#segments.active.id;
  }

  /** Writes the mark while a group is being synced, so that the group need not wait for it. */
  writeMeanwhile(): void {
    try {
      this.write();
    } catch {
      this.#hasFailed = true;
    }
  }

  /** Stores in SYNCED what is synced now. */
  write(): void {
    const { mark } = this.#segments;
    const { latest } = this.#synced;
    if (latest.segmentId !== mark.segmentId || latest.position !== mark.position) this.#synced.write(mark);
    this.#hasFailed = false;
  }

  async save(): Promise<void> {
    this.write();
    await this.#synced.sync();
  }

  /** Schedules a sync within a second, unless one is scheduled. */
  saveSoon(): void {
    this.#timer ??= this.#clock.after(saveAfterMs, () => void this.#saveNow());
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  /** Whether SYNCED is open, as it must be before more is written to the log. */
  get isOpen(): boolean {
    return this.#synced.isOpen;
  }

  /** Opens SYNCED again after {@link rest}. */
  async wake(): Promise<void> {
    await this.#synced.wake();
  }

  /** Makes durable what is synced now, and closes SYNCED. */
  async rest(): Promise<void> {
    this.stop();
    this.write();
    await this.#synced.rest();
  }

  async #saveNow(): Promise<void> {
    this.#timer = undefined;
    try {
      this.#fence.check();
      await this.save();
    } catch {
      // A failed write is repeated with the next group, which is refused if it fails again. A
      // failed sync has closed the fence.
    }
  }
}
