import type { Clock, Timer } from '@commitlog/runtime';
import { Attempts, type AttemptsComponents } from './attempts.js';
import type { Job, JobCost, JobFailure, JobHandle, JobKind, StepRequest, Turn } from './job.js';
import { Pace } from './pace.js';
import { type JobOwner, ScheduledJob, type ScheduledJobComponents } from './scheduled-job.js';

/** The jobs of one Raft group, or of the node itself. */
export interface Jobs {
  add(job: Job): JobHandle;
  /** Moves the next regular check to this time, so that calls in quick succession share one. */
  checkAfter(afterMs: number): void;
  /** Aborts all steps. None begins afterwards. */
  stop(): void;
}

export interface HousekeeperComponents {
  readonly clock: Clock;
  /** Called once when a job begins to keep failing. It must not throw. */
  readonly onFailing?: (failure: JobFailure) => void;
}

/**
 * Runs the background work of a node: it checks which jobs are due, paces their steps, repeats
 * those that fail, and knows their costs and failures. Pass the same one to all logs of a node.
 */
export class Housekeeper {
  readonly #with: AttemptsComponents & { readonly clock: Clock };
  readonly #pace: Pace;

  constructor({ clock, onFailing = () => {} }: HousekeeperComponents) {
    this.#with = { clock, onFailing, failing: new Set() };
    this.#pace = new Pace(clock);
  }

  /** The time and the bytes of each kind of work that takes turns. */
  get costs(): ReadonlyMap<JobKind, JobCost> {
    return this.#pace.costs;
  }

  /** The jobs whose last attempt has failed. Each is tried again until it succeeds. */
  get failures(): readonly JobFailure[] {
    return Array.from(this.#with.failing, ({ failure }) => failure!);
  }

  /**
   * Runs one step of work that its caller repeats itself, such as the copy of a moving log.
   *
   * @throws the error of the step; the signal's reason if it aborts before the step begins
   */
  inTurn(request: StepRequest, signal: AbortSignal, step: (turn: Turn) => Promise<void>): Promise<void> {
    return this.#pace.run(request, signal, step);
  }

  /** Such work notes its failures here, so that `failures` lists them. */
  newAttempts(): Attempts {
    return new Attempts(this.#with);
  }

  /** Begins a list of jobs that are checked together, with one timer. */
  open(checkMs: number, owner: JobOwner = {}): Jobs {
    return new CheckedJobs(checkMs, { ...this.#with, pace: this.#pace, owner });
  }
}

class CheckedJobs implements Jobs {
  readonly #checkMs: number;
  readonly #with: ScheduledJobComponents;
  readonly #jobs: ScheduledJob[] = [];
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(checkMs: number, components: ScheduledJobComponents) {
    this.#checkMs = checkMs;
    this.#with = components;
  }

  add(job: Job): JobHandle {
    const scheduled = new ScheduledJob(job, this.#with);
    this.#jobs.push(scheduled);
    if (this.#isStopped) scheduled.stop();
    if (this.#timer === undefined) this.checkAfter(this.#checkMs);
    return scheduled;
  }

  checkAfter(afterMs: number): void {
    if (this.#isStopped) return;
    this.#timer?.cancel();
    this.#timer = this.#with.clock.after(Math.min(afterMs, this.#checkMs), () => {
      this.checkAfter(this.#checkMs);
      this.#with.owner.onCheck?.();
      this.#check(undefined);
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    for (const job of this.#jobs) job.stop();
  }

  /** A job that hangs holds up those after it for one check only. */
  #check(after: JobHandle | undefined): void {
    for (const each of this.#jobs) if (each.job.after === after) void each.check().then(() => this.#check(each));
  }
}
