import type { JobFailure } from './job.js';

export interface AttemptsComponents {
  /** The jobs of the node whose last attempt has failed. */
  readonly failing: Set<Attempts>;
  readonly onFailing: (failure: JobFailure) => void;
}

/** Counts the failed attempts of one job, and shows the last one in `Housekeeper.failures`. */
export class Attempts {
  readonly #with: AttemptsComponents;
  #failure: JobFailure | undefined;

  constructor(components: AttemptsComponents) {
    this.#with = components;
  }

  /** Set while the last attempt has failed. */
  get failure(): JobFailure | undefined {
    return this.#failure;
  }

  failed({ kind, log, error }: Pick<JobFailure, 'kind' | 'log' | 'error'>): JobFailure {
    const attempts = (this.#failure?.attempts ?? 0) + 1;
    const message = error instanceof Error ? error.message : String(error);
    const failure = { kind, log, error, message, attempts, keepsFailing: attempts > 1 };
    this.#failure = failure;
    this.#with.failing.add(this);
    if (attempts === 2) this.#with.onFailing(failure);
    return failure;
  }

  /** Call this when the job has succeeded, or is no longer wanted. */
  forgetFailure(): void {
    this.#failure = undefined;
    this.#with.failing.delete(this);
  }
}
