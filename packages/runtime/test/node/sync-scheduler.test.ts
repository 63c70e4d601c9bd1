import { expect, test } from 'vitest';
import type { SyncTiming, Timer } from '../../src/index.js';
import { SyncScheduler } from '../../src/node/sync-scheduler.js';
import type { SyncThread, SyncThreadEvents } from '../../src/node/sync-thread.js';

const startMs = 40;

/** A process with a pool of four threads, in virtual time. */
class Rig {
  syncMs: number;
  /** Whether the event loop never waits. */
  isBusy = false;
  threadFault: 'refused' | 'no start' | 'ends' | 'EIO' | undefined;
  /** Number of syncs that run or wait in the pool. */
  pooled = 0;
  threads = 0;
  starts = 0;
  readonly timings: SyncTiming[] = [];
  readonly errors: string[] = [];
  readonly timers: Set<{ readonly atMs: number; readonly callback: () => void }> = new Set();
  #nowMs = 0;
  #idleMs = 0;
  readonly #poolFreeAtMs: number[] = [0, 0, 0, 0];
  readonly #scheduler: SyncScheduler = new SyncScheduler(4, {
    clock: { monotonicMs: () => this.#nowMs, after: (ms, callback) => this.#after(ms, callback) },
    idleMs: () => this.#idleMs,
    runInPool: (_call, done) => this.#runInPool(done),
    startThread: (events) => this.#startThread(events),
  });

  constructor(syncMs: number) {
    this.syncMs = syncMs;
    this.#scheduler.watch((timing) => this.timings.push(timing));
  }

  ask(count: number): void {
    for (let descriptor = 0; descriptor < count; descriptor += 1) {
      this.#scheduler.run({ name: 'fdatasync', descriptor }).catch((error: Error) => this.errors.push(error.message));
    }
  }

  /** Makes syncs one after the other, from which the scheduler learns the disk's speed. */
  warm(): this {
    for (let count = 0; count < 100; count += 1) {
      this.ask(1);
      this.pass(this.syncMs);
    }
    this.timings.length = 0;
    return this;
  }

  pass(ms: number): void {
    for (let passedMs = 0; passedMs < ms; passedMs += 1) {
      this.#nowMs += 1;
      if (!this.isBusy) this.#idleMs += 1;
      for (const timer of this.timers) if (timer.atMs <= this.#nowMs && this.timers.delete(timer)) timer.callback();
    }
  }

  /** The process gets no CPU, as at the end of a container's quota. That counts as idle time. */
  suspend(ms: number): void {
    this.#nowMs += ms;
    this.#idleMs += ms;
  }

  #after(ms: number, callback: () => void): Timer {
    const timer = { atMs: this.#nowMs + ms, callback };
    this.timers.add(timer);
    return { cancel: () => void this.timers.delete(timer) };
  }

  #runInPool(done: (error: null) => void): void {
    const endMs = Math.max(this.#nowMs, this.#poolFreeAtMs.shift()!) + this.syncMs;
    this.#poolFreeAtMs.push(endMs);
    this.pooled += 1;
    this.#after(endMs - this.#nowMs, () => {
      this.pooled -= 1;
      done(null);
    });
  }

  #startThread(events: SyncThreadEvents): SyncThread {
    const fault = this.threadFault;
    this.starts += 1;
    if (fault === 'refused') throw new Error(fault);
    this.threads += 1;
    this.#after(startMs, () => (fault === 'no start' ? events.failed(new Error(fault)) : events.ready()));
    const end = (): void => {
      if (fault === 'ends') events.failed(new Error(fault));
      else events.synced(fault === 'EIO' ? new Error(fault) : null, this.syncMs);
    };
    return {
      run: () => void this.#after(this.syncMs, end),
      stop: () => {
        this.threads -= 1;
      },
    };
  }
}

test('gives all syncs of a fast disk to the pool at once, without a timer or thread', () => {
  const rig = new Rig(1).warm();
  rig.ask(100);
  expect([rig.pooled, rig.timers.size]).toEqual([100, 100]);
  rig.pass(25);
  expect([rig.timings.length, rig.starts]).toEqual([100, 0]);
});

test('does not take a busy event loop for a slow disk', () => {
  const rig = new Rig(50);
  rig.isBusy = true;
  rig.warm().ask(20);
  rig.pass(250);
  expect(rig.starts).toBe(0);
  expect(rig.timings.at(-1)).toEqual({ waitMs: 200, syncMs: 50, diskMs: 0 });
});

test('starts no thread while a CPU limit makes a fast disk look slow', () => {
  const rig = new Rig(2).warm();
  for (let period = 0; period < 50; period += 1) {
    rig.ask(20);
    rig.pass(8);
    rig.suspend(92);
  }
  expect(rig.starts).toBe(0);
});

test('leaves a thread of the pool to other calls while the disk is slow', () => {
  const rig = new Rig(50).warm();
  rig.ask(100);
  while (rig.timings.length < 100) {
    expect(rig.pooled).toBeLessThan(4);
    rig.pass(1);
  }
});

test('leaves a thread of the pool to other calls when a fast disk hangs', () => {
  const rig = new Rig(1).warm();
  rig.syncMs = 60_000;
  rig.ask(1);
  rig.pass(50);
  rig.ask(10);
  expect(rig.pooled).toBe(3);
});

test('starts threads until a slow disk keeps up, and ends them when they are idle', () => {
  const rig = new Rig(50).warm();
  for (let count = 0; count < 1000; count += 1) {
    rig.ask(1);
    rig.pass(5);
  }
  expect(rig.timings.at(-1)).toEqual({ waitMs: 0, syncMs: 50, diskMs: 50 });
  expect(rig.threads).toBeLessThan(16);
  rig.pass(11_000);
  expect([rig.timings.length, rig.threads, rig.timers.size]).toEqual([1000, 0, 0]);
});

test('starts no thread for a short wait, and 16 at most', () => {
  const rig = new Rig(10).warm();
  rig.ask(6);
  rig.pass(100);
  expect(rig.starts).toBe(0);
  rig.ask(2000);
  rig.pass(2000);
  expect([rig.starts, rig.timings.length]).toEqual([16, 2006]);
});

test('returns to the pool when the disk is fast again', () => {
  const rig = new Rig(50).warm();
  rig.syncMs = 1;
  rig.warm().ask(100);
  expect(rig.pooled).toBe(100);
});

test.each(['refused', 'no start'] as const)('uses the pool, and tries again later, after a thread: %s', (fault) => {
  const rig = new Rig(50).warm();
  rig.threadFault = fault;
  rig.ask(30);
  rig.pass(11_000);
  expect([rig.timings.length, rig.starts]).toEqual([30, 1]);
  rig.ask(30);
  rig.pass(100);
  expect(rig.starts).toBe(2);
});

test.each(['EIO', 'ends'] as const)('fails a sync in a thread instead of repeating it: %s', async (fault) => {
  const rig = new Rig(500).warm();
  rig.threadFault = fault;
  rig.ask(4);
  rig.pass(2000);
  await Promise.resolve();
  expect(rig.errors).toEqual([fault]);
});
