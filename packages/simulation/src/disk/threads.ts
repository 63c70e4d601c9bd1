import { type Clock, type Files, type OpenFile, type SyncTiming, sleep, TaskLimit } from '@commitlog/runtime';

/** How slow a disk is for a process. */
export interface DiskSpeed {
  /** Number of calls that can run at once. The others wait in order, as in libuv's pool. */
  readonly threads: number;
  /** How long a sync occupies its thread. Other calls take no time once they have one. */
  readonly syncMs: number;
}

/**
 * The bounded thread pool through which a process uses its disk. `write` is synchronous, and needs
 * no thread. Until {@link DiskThreads.slowDown} is called, calls pass straight through, and
 * `watchSyncs` reports nothing.
 */
export class DiskThreads {
  /** The disk as the process sees it. */
  readonly files: Files;
  readonly #clock: Clock;
  readonly #watchers: Set<(timing: SyncTiming) => void> = new Set();
  #pool: { readonly limit: TaskLimit; readonly syncMs: number } | undefined;

  constructor(files: Files, clock: Clock) {
    this.#clock = clock;
    this.files = {
      open: (...call) => this.#run(() => files.open(...call)).then((file) => this.#fileOf(file)),
      absolute: (path) => files.absolute(path),
      list: (directory) => this.#run(() => files.list(directory)),
      makeDirectory: (...call) => this.#sync(() => files.makeDirectory(...call)),
      rename: (from, to) => this.#run(() => files.rename(from, to)),
      remove: (path) => this.#run(() => files.remove(path)),
      syncDirectory: (directory) => this.#sync(() => files.syncDirectory(directory)),
      lock: (directory) => this.#run(() => files.lock(directory)),
      watchSyncs: (watcher) => {
        this.#watchers.add(watcher);
        return () => void this.#watchers.delete(watcher);
      },
      ...(files.removeDirectory && { removeDirectory: (path) => this.#run(() => files.removeDirectory!(path)) }),
      ...(files.freeBytes && { freeBytes: (path) => this.#run(() => files.freeBytes!(path)) }),
    };
  }

  /** Sets the speed of later calls. With `undefined`, they neither wait nor take time. */
  slowDown(speed: DiskSpeed | undefined): void {
    this.#pool = speed && { limit: new TaskLimit(speed.threads), syncMs: speed.syncMs };
  }

  #fileOf(file: OpenFile): OpenFile {
    return {
      size: () => this.#run(() => file.size()),
      permissions: () => this.#run(() => file.permissions()),
      read: (into, position) => this.#run(() => file.read(into, position)),
      write: (buffers, position) => file.write(buffers, position),
      resize: (bytes) => this.#run(() => file.resize(bytes)),
      sync: () => this.#sync(() => file.sync()),
      close: () => this.#run(() => file.close()),
      ...(file.writeDirect && { writeDirect: (...call) => this.#run(() => file.writeDirect!(...call)) }),
    };
  }

  #run<T>(call: () => Promise<T>): Promise<T> {
    return this.#pool === undefined ? call() : this.#pool.limit.run(call);
  }

  /** The sync takes effect at the end of its time, so a power cut before that may lose the data. */
  #sync(call: () => Promise<void>): Promise<void> {
    const pool = this.#pool;
    if (pool === undefined) return call();
    const { limit, syncMs } = pool;
    const askedAtMs = this.#clock.monotonicMs();
    return limit.run(async () => {
      const waitMs = this.#clock.monotonicMs() - askedAtMs;
      await sleep(syncMs, this.#clock);
      await call();
      for (const watcher of this.#watchers) watcher({ waitMs, syncMs, diskMs: waitMs + syncMs });
    });
  }
}
