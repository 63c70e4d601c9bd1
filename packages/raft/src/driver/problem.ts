import { isThenable } from './machine.js';

/** A problem that stops nothing and that no caller waits for. It should be logged and counted. */
export type Problem = {
  /** The group in which it happened, or null if it belongs to no group. */
  readonly group: string | null;
} & (
  | /** An automatic snapshot could not be written. The log is not trimmed until the next one. */
  { readonly kind: 'snapshot-failed'; readonly error: unknown }
  /** The snapshot on this disk cannot be read. A new one is written in its place. */
  | { readonly kind: 'snapshot-unreadable'; readonly error: unknown }
  /**
   * The storage lacks entries that this member has acknowledged: it may be an older copy. The
   * leader sends them again. Reported once after the member was opened.
   */
  | { readonly kind: 'entries-lost' }
  /** A peer sent an impossible message, which was ignored. */
  | { readonly kind: 'message-dropped'; readonly reason: string }
  /**
   * The write or the `apply` in progress at `stop` failed: its data may be missing on the disk or
   * in the machine.
   */
  | { readonly kind: 'failed-while-stopping'; readonly error: unknown }
  /** A function that was passed to the driver threw an exception. The member continues. */
  | {
      readonly kind: 'callback-threw';
      readonly callback: 'onRole' | 'onFailed' | 'onIdle' | 'trace' | 'send';
      readonly error: unknown;
    }
);

export type ProblemSink = (problem: Problem) => void;

/** Makes `sink` safe to call: its own exceptions are ignored. */
export function safeSink(sink: ProblemSink | undefined): ProblemSink {
  return (problem) => {
    try {
      sink?.(problem);
    } catch {}
  };
}

/** Calls a function that was passed to the driver. An exception is reported and ends there. */
export function callSafely(
  callback: Extract<Problem, { kind: 'callback-threw' }>['callback'],
  { group, report }: { readonly group: string | null; readonly report: ProblemSink },
  run: () => unknown,
): void {
  try {
    const result: unknown = run();
    if (isThenable(result)) {
      result.then(undefined, (error: unknown) => report({ group, kind: 'callback-threw', callback, error }));
    }
  } catch (error) {
    report({ group, kind: 'callback-threw', callback, error });
  }
}
