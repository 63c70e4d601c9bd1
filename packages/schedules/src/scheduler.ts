import type { RecordHeader } from '@commitlog/record';
import { Backoff, type Clock, type Random, sleep, type TaskLimit, Wakeup } from '@commitlog/runtime';
import type { Recurrence } from './cron.js';
import { contentOf, Deliveries } from './deliveries.js';
import type { ScheduleLog, Target } from './logs.js';
import { batchesFrom, firstStateOf } from './replay.js';
import { type DuePlace, firstBatchOf, type Schedule } from './schedule.js';
import { type SnapshotRules, snapshotDueMs, snapshotRules, writeSnapshot } from './snapshots.js';
import { type ValueBudget, ValueCache } from './values.js';

export interface SchedulerSettings {
  /** The name of the producer in the target. The same for all schedulers of one schedule log. */
  readonly producerName: string;
  /** Simulations scale these down. */
  readonly snapshotRules?: SnapshotRules;
}

export interface SchedulerComponents {
  readonly log: ScheduleLog;
  readonly findTarget: () => Promise<Target>;
  /** The latest time that most voters have reached, in ms since 1970; `undefined` if unknown. */
  readonly confirmedMs: () => number | undefined;
  /** Shared by the schedulers of a node, as is `largeRounds`. */
  readonly budget: ValueBudget;
  readonly largeRounds: TaskLimit;
  readonly clock: Clock;
  readonly random: Random;
  /** Stops the scheduler. It must also end the calls of `log` and of the target. */
  readonly signal: AbortSignal;
}

/** A pending entry with its record. */
export interface ListedEntry extends DuePlace {
  readonly id: string;
  readonly recurrence: Recurrence | undefined;
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly headers: readonly RecordHeader[];
}

export interface ListOptions {
  /** Only the entry with this id. */
  readonly id?: string | undefined;
  /** The last entry of the previous page. */
  readonly after?: DuePlace | undefined;
  /** At least 1. A page also ends at about 1 MB. */
  readonly limit: number;
}

/** Timers follow the monotonic clock, so a waiting scheduler checks the time this often. */
const waitMsMax = 60_000;
/** Entries that become due in quick succession share a round. */
const betweenRoundsMs = 10;
/** Values are read between `firstMs` and `lastMs` before they are due. */
const readAhead = { firstMs: 60_000, lastMs: 15_000 } as const;
const retryMs = { rounds: { first: 20, max: 2000 }, snapshots: { first: 1000, max: 300_000 } } as const;
/** How often it checks whether a backup still needs the records before a snapshot. */
const trimAgainMs = 5000;

/**
 * Follows a schedule log, delivers its entries, and trims it. The log's leader runs one. A former
 * leader's may run on for a while without harm, because the newer one fences it.
 */
export class Scheduler {
  readonly schedule: Schedule;
  /** Why the last attempt to free the log's space has failed. */
  spaceProblem: string | undefined;
  readonly #settings: SchedulerSettings;
  readonly #with: SchedulerComponents;
  readonly #values: ValueCache;
  /** Rung when the schedule has applied records. */
  readonly #applied: Wakeup;
  #deliveryProblem: string | undefined;
  /** When the last round began that has left nothing due, in ms since 1970. */
  #caughtUpMs: number = Number.NEGATIVE_INFINITY;

  /** Reads the log up to its stable end. @throws the errors of the log */
  static async load(settings: SchedulerSettings, components: SchedulerComponents): Promise<Scheduler> {
    const { log, clock, signal } = components;
    await log.confirmEnd();
    const schedule = await firstStateOf(log, () => sleep(0, clock, signal));
    const scheduler = new Scheduler(schedule, settings, components);
    await scheduler.#replay({ follow: false });
    return scheduler;
  }

  private constructor(schedule: Schedule, settings: SchedulerSettings, components: SchedulerComponents) {
    this.schedule = schedule;
    this.#settings = settings;
    this.#with = components;
    this.#values = new ValueCache(schedule, components.log, components.budget);
    this.#applied = new Wakeup(components);
  }

  /** For how long an entry has been due without its delivery, in ms. */
  get overdueMs(): number {
    const { confirmedMs, clock } = this.#with;
    const dueMs = this.schedule.first?.dueMs ?? Number.POSITIVE_INFINITY;
    // An entry may have been due long before it was scheduled.
    return Math.max((confirmedMs() ?? clock.wallMs()) - Math.max(dueMs, this.#caughtUpMs), 0);
  }

  /** Why the entries that are due cannot be delivered. */
  get problem(): string | undefined {
    if (this.overdueMs === 0) return undefined;
    const isTimeKnown = this.#with.confirmedMs() !== undefined;
    return isTimeKnown ? this.#deliveryProblem : 'most voters have not told this node their time';
  }

  /**
   * Works until it cannot follow the log. Abort the signal then, and load another scheduler.
   *
   * @throws that error, or the signal's reason
   */
  async run(): Promise<void> {
    try {
      await Promise.race([this.#replay({ follow: true }), this.#deliver(), this.#readAhead(), this.#freeSpace()]);
    } finally {
      this.#values.close();
    }
  }

  /** Resolves when the schedule has all records that were acknowledged before the call. */
  async catchUp(signal: AbortSignal = this.#with.signal): Promise<void> {
    await this.#reach(await this.#with.log.confirmEnd(), signal);
  }

  /** One page of the entries, earliest first. Call {@link catchUp} before. */
  async list({ id, after, limit }: ListOptions): Promise<{ entries: ListedEntry[]; hasMore: boolean }> {
    const { schedule } = this;
    const named = id === undefined ? undefined : [schedule.get(id)].filter((entry) => entry !== undefined);
    const { entries, isAll } = firstBatchOf(named ?? schedule.byDue(after), limit);
    // A delivery may move a cron during the read.
    const places = entries.map((entry) => ({ ...entry }));
    const values = await this.#values.valuesOf(entries);
    const listed = places.map(({ id: entryId, origin, dueMs, recurrence }, at) => {
      const stored = values.get(entries[at]!)!;
      return { id: entryId, origin, dueMs, recurrence, value: stored.value, ...contentOf(entryId, stored) };
    });
    return { entries: listed, hasMore: !isAll };
  }

  async #replay({ follow }: { readonly follow: boolean }): Promise<void> {
    const { log, clock } = this.#with;
    const { schedule } = this;
    for await (const { bytes } of log.read(schedule.nextOffset, { follow })) {
      // The node first acknowledges these records, and does its other work during a long replay.
      await sleep(0, clock);
      for (const batch of batchesFrom(schedule.nextOffset, bytes)) schedule.apply(batch);
      this.#applied.ring();
    }
    if (follow) throw new Error('the read of the schedule has ended');
  }

  async #deliver(): Promise<void> {
    const { confirmedMs, clock, random, signal } = this.#with;
    const deliveries = new Deliveries(this.#settings, {
      ...this.#with,
      schedule: this.schedule,
      values: this.#values,
      catchUp: () => this.catchUp(),
      reach: (offset) => this.#reach(offset),
    });
    const backoff = new Backoff(random, retryMs.rounds);
    this.#caughtUpMs = confirmedMs() ?? clock.wallMs();
    for (;;) {
      const nowMs = await this.#until(() => (this.schedule.round ? 0 : this.schedule.first?.dueMs));
      try {
        const isCaughtUp = await deliveries.deliver(nowMs);
        this.#deliveryProblem = undefined;
        backoff.reset();
        if (!isCaughtUp) continue;
        this.#caughtUpMs = nowMs;
        await sleep(betweenRoundsMs, clock, signal);
      } catch (error) {
        this.#deliveryProblem = (error as Error).message;
        await sleep(backoff.nextMs(), clock, signal);
      }
    }
  }

  async #readAhead(): Promise<void> {
    for (let readUntilMs = Number.NEGATIVE_INFINITY; ;) {
      const nowMs = await this.#until(() => {
        const { first } = this.schedule;
        return first && Math.max(first.dueMs, readUntilMs) - readAhead.lastMs;
      });
      readUntilMs = nowMs + readAhead.firstMs;
      // A round reads the missing values itself, and reports a failure.
      await this.#values.fill(readUntilMs).catch(() => {});
    }
  }

  async #freeSpace(): Promise<void> {
    const { log, clock, random, signal } = this.#with;
    const { schedule } = this;
    const rules = this.#settings.snapshotRules ?? snapshotRules;
    const backoff = new Backoff(random, retryMs.snapshots);
    for (let trimmedOffset = log.firstOffset; ;) {
      await this.#until(() => (trimmedOffset < schedule.snapshotOffset ? 0 : snapshotDueMs(schedule, rules)));
      try {
        const { snapshotOffset } = schedule;
        if (trimmedOffset >= snapshotOffset) {
          await writeSnapshot(rules, { schedule, log, values: this.#values, catchUp: () => this.catchUp() });
        } else if (log.isNeededByBackup) await sleep(trimAgainMs, clock, signal);
        else {
          await log.trim(snapshotOffset);
          trimmedOffset = snapshotOffset;
        }
        this.spaceProblem = undefined;
        backoff.reset();
      } catch (error) {
        this.spaceProblem = (error as Error).message;
        await sleep(backoff.nextMs(), clock, signal);
      }
    }
  }

  /** Waits for a time that depends on the schedule. @returns the confirmed time */
  async #until(timeMsOf: () => number | undefined): Promise<number> {
    const { confirmedMs, signal } = this.#with;
    for (;;) {
      signal.throwIfAborted();
      const [nowMs, timeMs = Number.POSITIVE_INFINITY] = [confirmedMs(), timeMsOf()];
      if (nowMs !== undefined && nowMs >= timeMs) return nowMs;
      await this.#applied.next(Math.min(nowMs === undefined ? 100 : timeMs - nowMs, waitMsMax), signal);
    }
  }

  #reach(offset: number, signal: AbortSignal = this.#with.signal): Promise<void> {
    return this.#applied.until(() => this.schedule.nextOffset >= offset, { everyMs: waitMsMax, signal });
  }
}
