/**
 * The loads and their timing, which are the same for both systems. A system has `open(name)`, which
 * returns a queue with `schedule(id, dueMs)`, `cancel(id)`, `scheduleAll(entries)`, `work(handle)`,
 * `isEmpty()` and `remove()`, and `startCrons(count, cron, handle)`. A handler gets the id and the
 * due time.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { serve } from '../workers/workload.mjs';

/** 200 bytes as JSON. */
export const value = { text: 'x'.repeat(189) };
export const handlers = 200;
const inFlight = 64;
const sliceMs = 2000;
const bulkEntries = 1000;
const cronEverySeconds = 15;
const cronTicks = 3;
const dayMs = 86_400_000;

export async function serveSchedules(system) {
  let slices = 0;
  /** Entries per ms. A fill must end before its first entry is due. */
  let bulkRate;
  let steady;

  /** Schedules entries in a shuffled order. @returns when the first is due */
  const fill = async (queue, count, dueAfterMsOf) => {
    const firstMs = Math.ceil(Date.now() + (1.5 * count) / bulkRate + 5000);
    await scheduleShuffled(queue, count, (number) => firstMs + dueAfterMsOf(number));
    if (Date.now() >= firstMs) throw new Error('the entries were due before all were scheduled');
    return firstMs;
  };

  await serve({
    async calls() {
      slices += 1;
      const queue = await system.open(`calls-${slices}`);
      const endMs = performance.now() + sliceMs;
      const scheduled = await callsPerSecond(
        () => performance.now() < endMs,
        (number) => queue.schedule(`id-${number}`, Date.now() + dayMs + ((number * 7919) % dayMs)),
      );
      const cancelled = await callsPerSecond(
        (number) => number < scheduled.count,
        (number) => queue.cancel(`id-${number}`),
      );
      if (!(await queue.isEmpty())) throw new Error('expected no entry after all were cancelled');
      await queue.remove();
      return { schedulesPerSecond: scheduled.rate, cancelsPerSecond: cancelled.rate };
    },

    async calibrate(count) {
      const queue = await system.open('calibration');
      const beganMs = performance.now();
      await scheduleShuffled(queue, count, (number) => Date.now() + dayMs + number);
      bulkRate = count / (performance.now() - beganMs);
      await queue.remove();
    },

    async burst(count) {
      const queue = await system.open('burst');
      const handled = new Handled();
      const worker = await queue.work(handled.note);
      const dueMs = await fill(queue, count, () => 0);
      await handled.until(count);
      await worker.close();
      await queue.remove();
      return { allHandledMs: handled.lastMs - dueMs };
    },

    /** One entry is due each millisecond. */
    async fillSteady(count) {
      const queue = await system.open('steady');
      const handled = new Handled();
      const worker = await queue.work(handled.note);
      await fill(queue, count, (number) => number);
      steady = { queue, handled, worker, count };
    },

    async steady(seconds) {
      await steady.handled.until(1000 * seconds);
      const lateMs = steady.handled.lateMs.toSorted((one, other) => one - other);
      const at = (share) => lateMs[Math.ceil(share * lateMs.length) - 1];
      return { p50Ms: at(0.5), p99Ms: at(0.99), maxMs: at(1), pending: steady.count - lateMs.length };
    },

    /** Waits for an entry that is due after this time. @returns when it was handled */
    async handledAfter(timeMs) {
      while (steady.handled.latestDueMs <= timeMs) await sleep(5);
      return { timeMs: Date.now() };
    },

    async endSteady() {
      await steady.worker.close();
      await steady.queue.remove();
    },

    async crons(count) {
      const ticks = new Map();
      const workers = await system.startCrons(count, `*/${cronEverySeconds} * * * * *`, (id, dueMs) =>
        ticks.getOrInsertComputed(dueMs, () => new Handled()).note(id, dueMs),
      );
      // Earlier ticks may have come before all crons were set.
      const everyMs = 1000 * cronEverySeconds;
      const firstMs = Math.ceil(Date.now() / everyMs) * everyMs;
      const allHandledMs = [];
      for (let dueMs = firstMs; allHandledMs.length < cronTicks; dueMs += everyMs) {
        const handled = ticks.getOrInsertComputed(dueMs, () => new Handled());
        await handled.until(count);
        allHandledMs.push(handled.lastMs - dueMs);
      }
      await workers.close();
      return { allHandledMs };
    },
  });
}

/** Counts the entries that handlers get, and checks that none comes early or twice. */
class Handled {
  lateMs = [];
  lastMs = 0;
  latestDueMs = 0;
  #ids = new Set();
  #fault;

  note = (id, dueMs) => {
    this.lastMs = Date.now();
    if (this.lastMs < dueMs) this.#fault ??= `${id} came ${dueMs - this.lastMs} ms early`;
    if (this.#ids.has(id)) this.#fault ??= `${id} came twice`;
    this.#ids.add(id);
    this.lateMs.push(this.lastMs - dueMs);
    this.latestDueMs = Math.max(this.latestDueMs, dueMs);
  };

  async until(count) {
    while (this.#ids.size < count && this.#fault === undefined) await sleep(20);
    if (this.#fault !== undefined) throw new Error(this.#fault);
  }
}

async function callsPerSecond(goesOn, call) {
  let count = 0;
  const beganMs = performance.now();
  await Promise.all(
    Array.from({ length: inFlight }, async () => {
      while (goesOn(count)) await call(count++);
    }),
  );
  return { count, rate: Math.round((1000 * count) / (performance.now() - beganMs)) };
}

async function scheduleShuffled(queue, count, dueMsOf) {
  const numbers = Uint32Array.from({ length: count }, (_, number) => number);
  for (let at = count - 1; at > 0; at -= 1) {
    const other = Math.floor(Math.random() * (at + 1));
    [numbers[at], numbers[other]] = [numbers[other], numbers[at]];
  }
  for (let at = 0; at < count; at += bulkEntries) {
    const some = numbers.subarray(at, at + bulkEntries);
    await queue.scheduleAll(Array.from(some, (number) => ({ id: `id-${number}`, dueMs: dueMsOf(number) })));
  }
}
