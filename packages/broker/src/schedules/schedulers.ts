import { setMaxListeners } from 'node:events';
import { ApiError, scheduleTargetOf } from '@commitlog/api';
import type { CatalogLog } from '@commitlog/catalog';
import type { ServedLog } from '@commitlog/replicated-log';
import { type Clock, type Random, TaskLimit, type Timer, Wakeup } from '@commitlog/runtime';
import { Scheduler, type ValueBudget } from '@commitlog/schedules';
import type { Caller } from '../calls/call.js';
import type { Logs } from '../routing/routes.js';
import { RecentCrons } from './recent-crons.js';
import { SchedulerLogs, type SchedulerSession, schedulerCaller } from './scheduler-logs.js';

export interface SchedulersComponents {
  readonly logs: Pick<Logs, 'catalog' | 'replicas'>;
  readonly openSession: (caller: Caller) => SchedulerSession;
  /** The latest time that most voters have reached, in ms since 1970; `undefined` if unknown. */
  readonly confirmedMs: () => number | undefined;
  /** Whether a backup has taken a cut, and has yet to copy this log. */
  readonly isNeededByBackup: (log: CatalogLog) => boolean;
  readonly onScheduleTrim?: ((log: CatalogLog) => void) | undefined;
  readonly clock: Clock;
  readonly random: Random;
}

/** A schedule that this node runs. */
export interface ScheduleStatus {
  /** The name of its target. */
  readonly log: string;
  readonly pending: number;
  /** For how long an entry has been due without its delivery, or the schedule is unreadable. */
  readonly overdueMs: number;
  /** Why it cannot deliver, or cannot be loaded. */
  readonly problem: string | undefined;
  /** Why it cannot free the space of delivered and cancelled entries. */
  readonly spaceProblem: string | undefined;
}

/** The scheduler of one log in one term. */
interface Run {
  readonly log: CatalogLog;
  /** The Raft group and the term. */
  readonly leadership: string;
  readonly stop: AbortController;
  /** Absent while it loads. */
  scheduler?: Scheduler;
  /** Until it has loaded, those of the previous one under the same leadership. */
  crons?: RecentCrons | undefined;
  /** Why the previous one has ended, until this one is loaded. */
  failure: { readonly message: string; readonly sinceMs: number } | undefined;
  /** When a run that has ended is replaced, by the monotonic clock. */
  againMs?: number;
}

/** Changes of leaders are reported, so the regular check only replaces failed schedulers. */
const checkAfterMs = { changed: 5, regular: 5000 } as const;
const againAfterMs = 1000;
/** How long a call waits for a schedule that is loading. Its client then repeats it. */
const loadWaitMs = 10_000;

/** Runs a scheduler for each schedule log that this node leads. */
export class Schedulers {
  readonly #with: SchedulersComponents;
  /** All schedule logs of the cluster that have records, by id. */
  readonly #logs: Map<string, CatalogLog> = new Map();
  readonly #runs: Map<string, Run> = new Map();
  readonly #budget: ValueBudget = { freeBytes: 256 * 2 ** 20 };
  readonly #largeRounds: TaskLimit = new TaskLimit(64);
  readonly #stopped = new AbortController();
  /** Rung when a scheduler is loaded or stopped. */
  readonly #changes: Wakeup;
  #appends: SchedulerSession | undefined;
  #check: { readonly timer: Timer; readonly atMs: number } | undefined;
  #counted = { pending: 0, atMs: Number.NEGATIVE_INFINITY };

  constructor(components: SchedulersComponents) {
    this.#with = components;
    this.#changes = new Wakeup(components);
    setMaxListeners(0, this.#stopped.signal);
  }

  /** The entries of all schedules on this node, at most 100 ms ago. */
  get pending(): number {
    const atMs = this.#with.clock.monotonicMs();
    if (atMs - this.#counted.atMs >= 100) {
      const pending = this.#runs.values().reduce((sum, { scheduler }) => sum + (scheduler?.schedule.size ?? 0), 0);
      this.#counted = { pending, atMs };
    }
    return this.#counted.pending;
  }

  *statuses(): Generator<ScheduleStatus, void, undefined> {
    const nowMs = this.#with.clock.monotonicMs();
    for (const { log, scheduler, failure } of this.#runs.values()) {
      if (scheduler === undefined && failure === undefined) continue;
      yield {
        log: scheduleTargetOf(log.name)!,
        pending: scheduler?.schedule.size ?? 0,
        overdueMs: scheduler?.overdueMs ?? nowMs - failure!.sinceMs,
        problem: scheduler === undefined ? failure!.message : scheduler.problem,
        spaceProblem: scheduler?.spaceProblem,
      };
    }
  }

  /** Call this for each log at the start, and when its record changes. */
  note(log: CatalogLog): void {
    if (log.scheduleOf === undefined) return;
    if (log.state === 'active') this.#logs.set(log.id, log);
    else this.#logs.delete(log.id);
    this.checkSoon();
  }

  /** Call this when a Raft group has a new leader. */
  checkSoon(): void {
    this.#checkAfter(checkAfterMs.changed);
  }

  /** The scheduler of a log, if this node leads the log and has loaded it. */
  of(log: CatalogLog): { readonly scheduler: Scheduler; readonly crons: RecentCrons } | undefined {
    const { scheduler, crons } = this.#update(log) ?? {};
    return scheduler && { scheduler, crons: crons! };
  }

  /** As {@link of}, but waits while it loads. @throws ApiError `NO_LEADER` */
  async loaded(log: CatalogLog, signal: AbortSignal): Promise<Scheduler> {
    const { clock } = this.#with;
    const endMs = clock.monotonicMs() + loadWaitMs;
    for (;;) {
      const run = this.#update(log);
      if (run?.scheduler !== undefined) return run.scheduler;
      signal.throwIfAborted();
      if (run === undefined || clock.monotonicMs() >= endMs) {
        const why =
          run === undefined
            ? 'has another leader now'
            : `is still loading${run.failure ? `, after: ${run.failure.message}` : ''}`;
        throw new ApiError('NO_LEADER', `"${log.name}" ${why}: try again`, { retryAfterMs: 100 });
      }
      await this.#changes.next(againAfterMs, signal);
    }
  }

  stop(): void {
    this.#stopped.abort(new ApiError('STOPPING', 'this node stops'));
    this.#check?.timer.cancel();
    for (const run of this.#runs.values()) this.#end(run);
    this.#appends?.close();
  }

  #checkAfter(delayMs: number): void {
    const { clock } = this.#with;
    const atMs = clock.monotonicMs() + delayMs;
    const isIdle = this.#logs.size + this.#runs.size === 0;
    if (isIdle || this.#stopped.signal.aborted || (this.#check !== undefined && this.#check.atMs <= atMs)) return;
    this.#check?.timer.cancel();
    const timer = clock.after(delayMs, () => {
      this.#check = undefined;
      for (const { log } of this.#runs.values()) if (!this.#logs.has(log.id)) this.#update(log);
      for (const log of this.#logs.values()) this.#update(log);
      this.#checkAfter(checkAfterMs.regular);
    });
    this.#check = { timer, atMs };
  }

  /** Starts or stops the scheduler of a log, by whether this node leads it now. */
  #update(log: CatalogLog): Run | undefined {
    const { logs, clock } = this.#with;
    const replica = this.#stopped.signal.aborted ? undefined : logs.replicas.leaderOf(log);
    const leadership = replica && `${replica.member.id} ${replica.member.status.term} ${log.name}`;
    const known = this.#runs.get(log.id);
    const isSame = known !== undefined && known.leadership === leadership;
    if (isSame && (known.againMs === undefined || clock.monotonicMs() < known.againMs)) return known;
    if (known !== undefined) this.#end(known);
    if (replica === undefined) return undefined;
    const run: Run = {
      log,
      leadership: leadership!,
      stop: new AbortController(),
      failure: isSame ? known.failure : undefined,
      crons: isSame ? known.crons : undefined,
    };
    // Each call to a partition listens.
    setMaxListeners(0, run.stop.signal);
    this.#runs.set(log.id, run);
    this.#checkAfter(checkAfterMs.regular);
    this.#run(run, replica).catch((error: unknown) => this.#failed(run, error));
    return run;
  }

  async #run(run: Run, replica: ServedLog): Promise<void> {
    const { logs, openSession, confirmedMs, clock, random } = this.#with;
    const { signal } = run.stop;
    this.#appends ??= openSession(schedulerCaller(this.#stopped.signal));
    const components = { ...this.#with, catalog: logs.catalog, appends: this.#appends, signal };
    const connected = new SchedulerLogs(run.log, replica.member.status.term, components);
    const scheduler = await Scheduler.load(
      { producerName: run.log.id },
      {
        log: connected.scheduleLog(replica),
        findTarget: () => connected.findTarget(),
        confirmedMs,
        budget: this.#budget,
        largeRounds: this.#largeRounds,
        clock,
        random,
        signal,
      },
    );
    const crons = new RecentCrons({ replica, schedule: scheduler.schedule }, run.crons);
    await crons.load(signal);
    signal.throwIfAborted();
    Object.assign(run, { scheduler, crons, failure: undefined });
    this.#changes.ring();
    await scheduler.run();
  }

  #failed(run: Run, error: unknown): void {
    const { clock } = this.#with;
    if (run.stop.signal.aborted) return;
    run.stop.abort(new ApiError('NO_LEADER', `"${run.log.name}" is loaded again: try again`));
    const message = `it cannot read "${run.log.name}": ${(error as Error).message}`;
    const failure = { message, sinceMs: run.failure?.sinceMs ?? clock.monotonicMs() };
    Object.assign(run, { scheduler: undefined, failure, againMs: clock.monotonicMs() + againAfterMs });
    this.#checkAfter(againAfterMs);
  }

  #end(run: Run): void {
    run.stop.abort(new ApiError('NO_LEADER', `"${run.log.name}" has another leader now: try again`));
    this.#runs.delete(run.log.id);
    this.#changes.ring();
  }
}
