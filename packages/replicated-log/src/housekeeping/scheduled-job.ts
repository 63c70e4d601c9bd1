import { LogError } from '@commitlog/log';
import type { Clock, Timer } from '@commitlog/runtime';
import { ReplicatedLogError } from '../errors.js';
import { Attempts, type AttemptsComponents } from './attempts.js';
import { CarriedFailure, Interrupted, type Job, type JobFailure, type JobHandle, type Step } from './job.js';
import { delayMsMax, type Pace } from './pace.js';

/** The log or the node for which jobs run. */
export interface JobOwner {
  /** Returns the name of the log, or of a log that shares its Raft group. */
  readonly nameOf?: ((carriedId?: string) => string) | undefined;
  /** Called before each regular check. It may add jobs. */
  readonly onCheck?: () => void;
  /** Called with the error of each failed attempt. */
  readonly onError?: (error: unknown) => void;
  /** Called when a step has ended, however that went. */
  readonly onStepEnded?: () => void;
}

export interface ScheduledJobComponents extends AttemptsComponents {
  readonly owner: JobOwner;
  readonly clock: Clock;
  readonly pace: Pace;
}

interface ActiveStep {
  readonly urgency: number;
  readonly ending: AbortController;
  hasBegun: boolean;
  /** Whether further work was found meanwhile. */
  hasSuccessor: boolean;
  /** Never rejects. */
  ended: Promise<void>;
}

/** Runs the steps of one job, one at a time, and remembers its last failure. */
export class ScheduledJob implements JobHandle {
  readonly job: Job;
  readonly #with: ScheduledJobComponents;
  readonly #attempts: Attempts;
  #step: ActiveStep | undefined;
  /** Set while the job looks for its next step. */
  #search: { mustRepeat: boolean } | undefined;
  #wakeup: { readonly timer: Timer; readonly atMs: number } | undefined;
  #checksToSkip = 0;
  #isStopped = false;

  constructor(job: Job, components: ScheduledJobComponents) {
    this.job = job;
    this.#with = components;
    this.#attempts = new Attempts(components);
  }

  get isActive(): boolean {
    return this.#step !== undefined;
  }

  get failure(): JobFailure | undefined {
    return this.#attempts.failure;
  }

  /** The regular check. Resolves when the step that it has begun has ended. */
  async check(): Promise<void> {
    if (this.#checksToSkip > 0) this.#checksToSkip -= 1;
    else await this.#attempt(true);
  }

  wake(afterMs = 0): void {
    const { clock } = this.#with;
    if (afterMs <= 0) return void this.#attempt();
    const delayMs = Math.min(afterMs, delayMsMax);
    const atMs = clock.monotonicMs() + delayMs;
    if (this.#isStopped || (this.#wakeup !== undefined && this.#wakeup.atMs <= atMs)) return;
    this.#wakeup?.timer.cancel();
    const timer = clock.after(delayMs, () => {
      this.#wakeup = undefined;
      void this.#attempt();
    });
    this.#wakeup = { timer, atMs };
  }

  async interrupt(): Promise<void> {
    this.#step?.ending.abort(new Interrupted());
    await this.#step?.ended;
  }

  forgetFailure(): void {
    this.#attempts.forgetFailure();
    this.#checksToSkip = 0;
  }

  stop(): void {
    this.#isStopped = true;
    this.#wakeup?.timer.cancel();
    this.#step?.ending.abort(new Interrupted());
    this.forgetFailure();
  }

  async #attempt(isRegular = false): Promise<void> {
    if (this.#isStopped) return;
    if (this.#search !== undefined) {
      this.#search.mustRepeat = true;
      return;
    }
    const search = { mustRepeat: false };
    let ended: Promise<void> | undefined;
    this.#search = search;
    try {
      const step = await this.job.next({ isRegular });
      if (step !== undefined) ended = this.#offer(step);
      else if (this.#step === undefined) this.forgetFailure();
    } catch (error) {
      this.#failed(error, this.job);
    }
    this.#search = undefined;
    if (search.mustRepeat) this.wake();
    await ended;
  }

  /** @returns the end of the step, unless an earlier one goes on instead */
  #offer(step: Step): Promise<void> | undefined {
    const { urgency = 0 } = step;
    const earlier = this.#step;
    if (this.#isStopped) return undefined;
    if (earlier !== undefined && (earlier.hasBegun || urgency <= earlier.urgency)) {
      earlier.hasSuccessor ||= earlier.hasBegun || earlier.ending.signal.aborted;
      return undefined;
    }
    earlier?.ending.abort(new Interrupted());
    const ending = new AbortController();
    const active: ActiveStep = { urgency, ending, hasBegun: false, hasSuccessor: false, ended: Promise.resolve() };
    this.#step = active;
    active.ended = this.#run(step, active);
    return active.ended;
  }

  async #run(step: Step, active: ActiveStep): Promise<void> {
    const { kind = this.job.kind, urgency, bytesPerSecond } = step;
    const { signal } = active.ending;
    try {
      await this.#with.pace.run({ kind, urgency, bytesPerSecond }, signal, async (turn) => {
        // The step may have been replaced just as it got its turn.
        signal.throwIfAborted();
        active.hasBegun = true;
        await step.run(turn);
      });
      this.forgetFailure();
    } catch (error) {
      if (!signal.aborted) this.#failed(error, { kind });
    }
    if (this.#step !== active) return;
    this.#step = undefined;
    this.#with.owner.onStepEnded?.();
    if (active.hasSuccessor && this.failure === undefined) this.wake();
  }

  #failed(thrown: unknown, { kind }: Pick<Job, 'kind'>): void {
    const { owner } = this.#with;
    const carried = thrown instanceof CarriedFailure ? thrown : undefined;
    const error = carried === undefined ? thrown : carried.cause;
    if (this.#isStopped || isInterruption(error)) return;
    const { attempts } = this.#attempts.failed({ kind, log: owner.nameOf?.(carried?.id), error });
    this.#checksToSkip = Math.min(2 ** attempts, this.job.skippedChecksMax ?? 0);
    owner.onError?.(error);
  }
}

/** Whether another leader, a trim or the end of the log has overtaken a job. */
export function isInterruption(error: unknown): boolean {
  if (error instanceof LogError) return error.code === 'out-of-range';
  if (error instanceof ReplicatedLogError) return ['not-leader', 'not-applied', 'closed'].includes(error.code);
  return error instanceof Interrupted;
}
