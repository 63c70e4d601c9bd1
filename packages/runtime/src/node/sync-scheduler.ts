import type { Clock, Timer } from '../clock.js';
import type { SyncTiming } from '../files.js';
import type { SyncCall, SyncThread, SyncThreadEvents } from './sync-thread.js';

/*
 * Node.js runs all asynchronous file calls in libuv's pool, first in, first out. The pool has four
 * threads by default, and cannot grow once a program runs. If an fsync takes 50 ms, the pool does
 * 80 in a second, and each `open` or `read` waits behind all of them. Yet a network disk could
 * serve many at once.
 *
 * - While the disk is fast, each sync goes straight to the pool. Its threads work through the queue
 *   without the event loop, which a limit would need after every few syncs.
 * - While the disk is slow, syncs leave one thread of the pool to the other calls. The remaining
 *   syncs wait here, and worker threads are started for them.
 *
 * A busy event loop also makes a sync look slow, because its callback is late. More threads would
 * not help then. So for the pool, only the time counts in which the event loop was idle.
 *
 * A container's CPU limit suspends the process, which counts as idle time. Threads would then take
 * the little CPU that it has, so one starts only after a timer has fired on time.
 */

/** From this average time of a sync on, the disk is slow. */
const slowSyncMs = 4;
/** The disk is also slow while a sync has been in the pool for this long, as when it hangs. */
const lateSyncMs = 50;
/** The weight of each sync in the average. */
const sampleWeight = 1 / 16;
/** A worker thread is started when a sync has waited for this long. */
const growAfterMs = 20;
/** A timer that is this late shows that the process is short of CPU. */
const lateTimerMs = 20;
/** The pause after such a timer. Otherwise one would soon be on time by chance. */
const starvedMs = 500;
/** Each worker thread takes about 9 MB. */
const threadsMax = 16;
/** A worker thread ends after this time without a sync. */
const retireAfterMs = 10_000;
/** The pause after a worker thread has failed, for example for lack of file descriptors. */
const retryAfterMs = 10_000;

export interface SyncSchedulerComponents {
  readonly clock: Pick<Clock, 'monotonicMs' | 'after'>;
  /** The total time for which the event loop has had nothing to do. */
  readonly idleMs: () => number;
  readonly runInPool: (call: SyncCall, done: (error: Error | null) => void) => void;
  readonly startThread: (events: SyncThreadEvents) => SyncThread;
}

/** A moment on the clock, and in the idle time of the event loop. */
interface Moment {
  readonly atMs: number;
  readonly idleMs: number;
}

interface Sync {
  readonly call: SyncCall;
  readonly asked: Moment;
  /** When it got a thread. */
  began: Moment;
  readonly done: (error: Error | null) => void;
}

interface Helper {
  readonly thread: SyncThread;
  sync?: Sync | undefined;
  retirement?: Timer;
}

/** Chooses a thread for each fsync of the process, and measures it. */
export class SyncScheduler {
  readonly #poolThreads: number;
  readonly #with: SyncSchedulerComponents;
  readonly #watchers: Set<(timing: SyncTiming) => void> = new Set();
  /** The syncs in the pool, oldest first. The first `#poolThreads` of them have a thread. */
  readonly #pooled: Sync[] = [];
  readonly #waiting: Sync[] = [];
  /** The last one gets the next sync, so that surplus threads stay idle and end. */
  readonly #idle: Helper[] = [];
  #threadCount = 0;
  /** Whether a thread is about to start, is starting, or has just failed. */
  #isGrowing = false;
  #averageMs = 0;

  /** @param poolThreads size of libuv's pool */
  constructor(poolThreads: number, components: SyncSchedulerComponents) {
    this.#poolThreads = poolThreads;
    this.#with = components;
  }

  /** The descriptor must stay open until the call has ended. */
  run(call: SyncCall): Promise<void> {
    return new Promise((resolve, reject) => {
      const now = this.#now();
      this.#waiting.push({ call, asked: now, began: now, done: (error) => (error ? reject(error) : resolve()) });
      this.#dispatch(now);
    });
  }

  /** Implements `Files.watchSyncs`. */
  watch(watcher: (timing: SyncTiming) => void): () => void {
    this.#watchers.add(watcher);
    return () => void this.#watchers.delete(watcher);
  }

  #now(): Moment {
    return { atMs: this.#with.clock.monotonicMs(), idleMs: this.#with.idleMs() };
  }

  #dispatch(now: Moment): void {
    while (this.#waiting.length > 0) {
      const isForPool = this.#hasPoolRoom(now);
      if (!isForPool && this.#idle.length === 0) {
        this.#growSoon();
        return;
      }
      const sync = this.#waiting.shift()!;
      sync.began = now;
      if (isForPool) this.#runInPool(sync);
      else this.#runInThread(sync, this.#idle.pop()!);
    }
  }

  #hasPoolRoom(now: Moment): boolean {
    if (this.#pooled.length < Math.max(1, this.#poolThreads - 1)) return true;
    return this.#averageMs < slowSyncMs && now.idleMs - this.#pooled[0]!.began.idleMs < lateSyncMs;
  }

  #runInPool(sync: Sync): void {
    this.#pooled.push(sync);
    this.#with.runInPool(sync.call, (error) => {
      const now = this.#now();
      const next = this.#pooled[this.#poolThreads];
      if (next !== undefined) next.began = now;
      this.#pooled.splice(this.#pooled.indexOf(sync), 1);
      this.#noteSync(now.idleMs - sync.began.idleMs);
      this.#dispatch(now);
      this.#end(sync, error, {
        waitMs: sync.began.atMs - sync.asked.atMs,
        syncMs: now.atMs - sync.began.atMs,
        diskMs: now.idleMs - sync.asked.idleMs,
      });
    });
  }

  #runInThread(sync: Sync, helper: Helper): void {
    helper.retirement?.cancel();
    helper.sync = sync;
    helper.thread.run(sync.call);
  }

  #noteSync(ms: number): void {
    this.#averageMs += sampleWeight * (ms - this.#averageMs);
  }

  #end(sync: Sync, error: Error | null, timing: SyncTiming): void {
    sync.done(error);
    for (const watcher of this.#watchers) watcher(timing);
  }

  /** Threads start one at a time, because a start takes about 50 ms of CPU time. */
  #growSoon(): void {
    if (this.#waiting.length === 0 || this.#isGrowing || this.#threadCount >= threadsMax) return;
    const { clock } = this.#with;
    const sinceMs = clock.monotonicMs();
    this.#isGrowing = true;
    clock.after(growAfterMs, () => {
      this.#isGrowing = false;
      const hasWaited = this.#waiting.length > 0 && this.#waiting[0]!.asked.atMs <= sinceMs;
      if (clock.monotonicMs() - sinceMs >= growAfterMs + lateTimerMs) this.#pauseGrowth(starvedMs);
      else if (hasWaited) this.#startThread();
      else this.#growSoon();
    });
  }

  #pauseGrowth(ms: number): void {
    this.#isGrowing = true;
    this.#with.clock.after(ms, () => {
      this.#isGrowing = false;
      this.#growSoon();
    });
  }

  #startThread(): void {
    this.#isGrowing = true;
    try {
      const helper: Helper = {
        thread: this.#with.startThread({
          ready: () => {
            this.#isGrowing = false;
            this.#release(helper);
          },
          synced: (error, syncMs) => this.#synced(helper, error, syncMs),
          failed: (error) => {
            this.#remove(helper);
            // It is unknown whether the call was made, and a second one could hide its error.
            helper.sync?.done(error);
            this.#pauseGrowth(retryAfterMs);
          },
        }),
      };
      this.#threadCount += 1;
    } catch {
      // The pool serves the waiting syncs, only more slowly.
      this.#pauseGrowth(retryAfterMs);
    }
  }

  #synced(helper: Helper, error: Error | null, syncMs: number): void {
    const sync = helper.sync!;
    const { asked, began } = sync;
    this.#noteSync(syncMs);
    this.#release(helper);
    this.#end(sync, error, { waitMs: began.atMs - asked.atMs, syncMs, diskMs: began.idleMs - asked.idleMs + syncMs });
  }

  #release(helper: Helper): void {
    helper.sync = undefined;
    this.#idle.push(helper);
    helper.retirement = this.#with.clock.after(retireAfterMs, () => {
      this.#remove(helper);
      helper.thread.stop();
    });
    this.#dispatch(this.#now());
  }

  #remove(helper: Helper): void {
    helper.retirement?.cancel();
    if (this.#idle.includes(helper)) this.#idle.splice(this.#idle.indexOf(helper), 1);
    this.#threadCount -= 1;
  }
}
