import type { Entry } from '@commitlog/raft';
import { batchTypes, typeOf } from '@commitlog/record';
import { bufferOf } from '@commitlog/runtime';
import { referenceBytesMax } from '../archive/archive-changes.js';
import type { ArchivedObject, ArchiveLimits, ArchiveStatus } from '../archive/archive-types.js';
import { withDefaults } from './object-limits.js';
import { ServedObjects } from './served-objects.js';
import { Sweeper } from './sweeper.js';
import { Throttle, type ThrottleComponents } from './throttle.js';
import { Uploader, type UploaderComponents } from './uploader.js';

export interface ArchiverSettings extends ArchiveLimits {
  /** Maximum size of an entry. */
  readonly batchBytesMax: number;
}

type Task = 'load' | 'measure' | 'upload' | 'throttle' | 'sweep';

/** Runs the background tasks of an archived log. Each may hang without delaying the others. */
export class Archiver {
  readonly #with: UploaderComponents;
  readonly #served: ServedObjects;
  readonly #uploader: Uploader;
  readonly #sweeper: Sweeper;
  readonly #throttle: Throttle;
  readonly #running: Map<Task, AbortController> = new Map();
  /** Why the last run of a task has failed. */
  readonly #problems: Map<Task, string> = new Map();

  constructor(settings: ArchiverSettings, components: UploaderComponents & ThrottleComponents) {
    const limits = withDefaults(settings);
    const entryObjects = Math.min(limits.entryObjects, Math.floor(settings.batchBytesMax / referenceBytesMax) - 1);
    this.#with = components;
    this.#served = new ServedObjects(components.state, components.node.objects);
    this.#uploader = new Uploader({ ...limits, entryObjects }, components, {
      needsSpace: () => this.#throttle.isSlowing || components.group.status.isRefusingData,
      // After an outage, one run may take hours.
      onStored: () => void this.#problems.delete('upload'),
    });
    this.#sweeper = new Sweeper(components);
    this.#throttle = new Throttle(limits.objectBytes, components);
  }

  /** See {@link ServedObjects}. */
  get objects(): readonly ArchivedObject[] {
    return this.#served.list;
  }

  get status(): ArchiveStatus {
    const { state, group } = this.#with;
    const [problem] = this.#problems.values();
    return {
      bytes: this.objects.reduce((sum, { bytes }) => sum + bytes, 0),
      endOffset: Math.max(state.start.nextOffset, state.firstOffset),
      backlogBytes: group.isLeader ? this.#uploader.backlogBytes : 0,
      ...(problem !== undefined && { problem }),
    };
  }

  /** The limit for the appends in flight. 0 while they must wait for the uploads. */
  get pendingBytesMax(): number {
    const unlimited = Number.POSITIVE_INFINITY;
    const { horizonMs, isFreeingSpace } = this.#uploader;
    if (this.#problems.has('upload') || (horizonMs === 0 && !isFreeingSpace)) return unlimited;
    if (this.#with.group.status.isRefusingData) return isFreeingSpace ? 0 : unlimited;
    return horizonMs > 0 ? this.#throttle.pendingBytesMax : unlimited;
  }

  /** Starts the tasks that are not running. Call this regularly. */
  check(): void {
    this.#with.node.objects.reviewDamageFrom(this.#with.state.firstOffset);
    this.#start('load', (signal) => this.#served.load(signal));
    if (!this.#with.group.isLeader) return;
    // The upload meets the same errors, and reports them.
    this.#start('measure', () => this.#uploader.measure().catch(() => {}));
    this.#start('upload', (signal) => this.#uploader.run(signal));
    this.#start('sweep', (signal) => this.#sweeper.run(signal));
  }

  /** A growing log does not wait for the next check, because it could fill a disk before. */
  onApplied(entries: readonly Entry[]): void {
    // Only regular checks retry, because each failed upload may leave an object behind.
    if (!this.#with.group.isLeader || this.#problems.has('upload')) return;
    for (const { data } of entries) if (typeOf(bufferOf(data)) === batchTypes.data) this.#throttle.onGrown(data.length);
    if (!this.#throttle.needsAdjusting) return;
    this.#start('upload', (signal) => this.#uploader.run(signal));
    // The next write reports a failed disk.
    this.#start('throttle', (signal) => this.#throttle.adjust(this.#uploader.horizonMs, signal).catch(() => {}));
  }

  /** Call this when the member loses its leadership, or ends. */
  abort(): void {
    for (const running of this.#running.values()) running.abort();
    this.#problems.clear();
    this.#throttle.resume();
  }

  #start(task: Task, run: (signal: AbortSignal) => Promise<void>): void {
    if (this.#running.has(task)) return;
    const running = new AbortController();
    this.#running.set(task, running);
    void run(running.signal)
      .then(
        () => this.#problems.delete(task),
        (error: unknown) => {
          if (!running.signal.aborted) this.#problems.set(task, error instanceof Error ? error.message : String(error));
        },
      )
      .finally(() => this.#running.delete(task));
  }
}
