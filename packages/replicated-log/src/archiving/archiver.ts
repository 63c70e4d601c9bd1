import type { Entry } from '@commitlog/raft';
import type { Clock } from '@commitlog/runtime';
import { referenceBytesMax } from '../archive/archive-changes.js';
import type { ArchivedObject, ArchiveLimits, ArchiveStatus } from '../archive/archive-types.js';
import { EarlyChecks } from './early-checks.js';
import { withDefaults } from './object-limits.js';
import { ServedObjects } from './served-objects.js';
import { Sweeper } from './sweeper.js';
import { Uploader, type UploaderComponents } from './uploader.js';

export interface ArchiverSettings extends ArchiveLimits {
  /** Maximum size of an entry. */
  readonly batchBytesMax: number;
}

type Task = 'load' | 'measure' | 'upload' | 'sweep';

/** Runs the background tasks of an archived log. Each may hang without delaying the others. */
export class Archiver {
  readonly #with: UploaderComponents;
  readonly #served: ServedObjects;
  readonly #uploader: Uploader;
  readonly #sweeper: Sweeper;
  readonly #earlyChecks: EarlyChecks;
  readonly #running: Map<Task, AbortController> = new Map();
  /** Why the last run of a task has failed. */
  readonly #problems: Map<Task, string> = new Map();

  constructor(settings: ArchiverSettings, components: UploaderComponents & { readonly clock: Clock }) {
    const limits = withDefaults(settings);
    const entryObjects = Math.min(limits.entryObjects, Math.floor(settings.batchBytesMax / referenceBytesMax) - 1);
    this.#with = components;
    this.#served = new ServedObjects(components.state, components.node.objects);
    this.#uploader = new Uploader({ ...limits, entryObjects }, components);
    this.#sweeper = new Sweeper(components);
    this.#earlyChecks = new EarlyChecks(limits.objectBytes, components.clock, () => this.#uploadEarly());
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

  /** Starts the tasks that are not running. Call this regularly. */
  check(): void {
    this.#with.node.objects.forgetDamageBefore(this.#with.state.firstOffset);
    this.#start('load', (signal) => this.#served.load(signal));
    if (!this.#with.group.isLeader) return;
    // The upload meets the same errors, and reports them.
    this.#start('measure', () => this.#uploader.measure().catch(() => {}));
    this.#start('upload', (signal) => this.#uploader.run(signal));
    this.#start('sweep', (signal) => this.#sweeper.run(signal));
  }

  /** Followers count too, so that a new leader continues at the same pace. */
  onApplied(entries: readonly Entry[]): void {
    for (const { data } of entries) this.#earlyChecks.onGrown(data.length);
  }

  /** Call this when the member loses its leadership. */
  abort(): void {
    for (const running of this.#running.values()) running.abort();
    this.#problems.clear();
  }

  stop(): void {
    this.#earlyChecks.stop();
    this.abort();
  }

  #uploadEarly(): void {
    // Only regular checks retry, because each failed upload may leave an object behind.
    if (!this.#with.group.isLeader || this.#problems.has('upload')) return;
    this.#start('upload', (signal) => this.#uploader.run(signal));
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
