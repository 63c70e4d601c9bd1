import { CommitlogError } from '../errors.js';
import { aborted } from '../failures.js';
import type { Callers } from './callers.js';
import type { SenderSettings } from './sender-components.js';
import type { Unsent } from './unsent.js';

/**
 * Number of open appends above which a producer waits. An open append takes about 1 kB besides its
 * record, so that many small records need more memory than `pendingBytesMax`.
 */
export const entriesMax = 65_536;
/** Maximum number of appends that wait for space in memory. */
const outsideMax = 1_000_000;

/** Decides whether a sender accepts another append. */
export class Admission {
  readonly #mode: SenderSettings['mode'];
  readonly #callers: Callers;
  readonly #unsent: Unsent;
  #end: CommitlogError | undefined;

  constructor(mode: SenderSettings['mode'], callers: Callers, unsent: Unsent) {
    this.#mode = mode;
    this.#callers = callers;
    this.#unsent = unsent;
  }

  get end(): CommitlogError | undefined {
    return this.#end;
  }

  get isFailed(): boolean {
    return this.#end !== undefined && this.#end.code !== 'CLOSED';
  }

  get hasRoom(): boolean {
    return this.#unsent.hasSpace && this.#callers.waiting < entriesMax;
  }

  refusalOf(signal: AbortSignal | undefined): CommitlogError | undefined {
    if (this.#end !== undefined) return this.#end;
    if (signal?.aborted) return aborted(signal, { outcome: 'not-applied' });
    if (this.#unsent.outsideCount < outsideMax) return undefined;
    const retryable = this.#mode === 'independent';
    const advice = retryable
      ? 'await some of them, or use a producer and its `ready`'
      : 'the producer stops, and sends none of them. Await its `ready` before each append';
    const message = `${outsideMax} appends are waiting for space: ${advice}`;
    return new CommitlogError('OVERLOADED', message, { outcome: 'not-applied', retryable });
  }

  /** Refuses further appends with this error, unless they are refused already. */
  close(error: CommitlogError): void {
    this.#end ??= error;
  }

  /** Refuses further appends because one has failed. This replaces the error of a close. */
  fail(cause: CommitlogError): void {
    this.#end = producerFailed(cause);
  }
}

export function producerFailed(cause: CommitlogError): CommitlogError {
  const message = `another append of this producer failed: ${cause.message}`;
  return new CommitlogError('PRODUCER_FAILED', message, { outcome: 'not-applied', cause });
}
