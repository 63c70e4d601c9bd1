/** Work that a node does by itself. docs/architecture.md says what each kind is for. */
export type JobKind =
  | 'measuring'
  | 'retention'
  | 'expiry'
  | 'overdue'
  | 'packing'
  | 'snapshot'
  | 'shortening'
  | 'moving'
  | 'gathering'
  | 'cleaning'
  | 'erasing'
  | 'scrub'
  | 'compaction'
  | 'listing'
  | 'upload'
  | 'sweep';

/** What a step asks of the node's pace. */
export interface StepRequest {
  readonly kind: JobKind;
  /** From 0, for work with a tenth of the time, to 1, for work that never rests. Default: 0. */
  readonly urgency?: number | undefined;
  /** The rate of all steps of this kind together. Default: no limit. */
  readonly bytesPerSecond?: number | undefined;
}

/** What a step gets while it runs. */
export interface Turn {
  /** Aborted when the step is no longer wanted. */
  readonly signal: AbortSignal;
  /**
   * Counts bytes that the step reads or copies. They delay the next step of its kind.
   *
   * @param options.isExempt whether these bytes are free of the rate. Default: false
   * @returns how long a step that goes on must wait to keep its rate, in ms
   */
  readonly count: (bytes: number, options?: { readonly isExempt: boolean }) => number;
}

/** A bounded piece of a job's work. */
export interface Step extends Partial<StepRequest> {
  /** @throws `Interrupted` if the step has lost its purpose; any other error is a failure */
  run(turn: Turn): Promise<void>;
}

export interface Check {
  /** False if the job was woken before its regular time. */
  readonly isRegular: boolean;
}

export interface Job {
  /** Also the default kind of its steps. */
  readonly kind: JobKind;
  /**
   * Returns the step that is due, if there is one. It is also called while an earlier step waits
   * for its turn or runs. A more urgent step replaces one that still waits.
   */
  next(check: Check): Step | undefined | Promise<Step | undefined>;
  /** The regular check of this job begins when that of the other one has ended. */
  readonly after?: JobHandle | undefined;
  /** Failures in a row make it skip 2, 4, 8… regular checks, up to this number. Default: 0. */
  readonly skippedChecksMax?: number;
}

/** A job that a housekeeper runs. */
export interface JobHandle {
  /** Whether a step waits for its turn, or runs. */
  readonly isActive: boolean;
  /** Set while the last attempt has failed. */
  readonly failure: JobFailure | undefined;
  /** Checks the job before its regular time, also after a failure. Default: at once. */
  wake(afterMs?: number): void;
  /** Aborts the present step, and resolves when it has ended. The job stays. */
  interrupt(): Promise<void>;
  /** Call this if the last failure no longer matters. */
  forgetFailure(): void;
}

export interface JobFailure {
  readonly kind: JobKind;
  /** The name of the log. Absent for a job of the whole node. */
  readonly log: string | undefined;
  readonly error: unknown;
  /** That of the error. */
  readonly message: string;
  /** Number of attempts that have failed in a row. */
  readonly attempts: number;
  /** False after a single failure, which is often that of a leader that has just been replaced. */
  readonly keepsFailing: boolean;
}

/** What one kind of work has cost so far. */
export interface JobCost {
  readonly ms: number;
  readonly bytes: number;
}

/** A step was overtaken, for example by another leader, or it can wait. That is no failure. */
export class Interrupted extends Error {}

/** A job of a carrier has failed for one of its logs. The error is the `cause`. */
export class CarriedFailure extends Error {
  readonly id: string;

  constructor(id: string, cause: unknown) {
    super(`a job has failed for the log ${id}`, { cause });
    this.id = id;
  }
}
