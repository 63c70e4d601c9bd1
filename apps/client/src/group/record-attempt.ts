import type { RecordView } from '@commitlog/record';
import type { HandlerContext } from '../public/handler.js';
import type { BatchPlace } from '../public/record.js';
import type { Attempts, AttemptsWorker, Failure } from './dead-letters/attempts.js';
import type { HandlerContexts } from './handlers/handler-contexts.js';
import type { JobNotes } from './progress/job-notes.js';
import type { ProgressSaves } from './progress/progress-saves.js';

/** What the repetition of an attempt needs of its `LogWorker`. */
export interface RetryingWorker {
  readonly isOpen: boolean;
  beforeRetry(offset: number): Promise<void>;
  opened(): Promise<boolean>;
}

/** What the calls of a handler need of their `LogWorker`. */
export interface CallingWorker extends AttemptsWorker, RetryingWorker {
  readonly contexts: HandlerContexts;
  readonly notes: JobNotes;
  readonly saves: ProgressSaves;
  call<I, R>(
    offset: number,
    handler: (input: I, context: HandlerContext) => R | PromiseLike<R>,
    input: I,
  ): R | Promise<R>;
}

/** The handler of `Consumer.run` or `Consumer.transform`. */
export interface RecordHandler<R, V = unknown> {
  readonly decode: (view: RecordView, place: BatchPlace) => R;
  readonly handler: (record: R, context: HandlerContext) => V | PromiseLike<V>;
  /** Gets the result of a success, but never that of a call that timed out or was interrupted. */
  readonly onResult?: (result: V) => void;
}

/** After `unfinished`, the worker's `retries` say when the record is due again. */
export type AttemptOutcome = 'handled' | 'dead letter' | 'unfinished';

/** Call this right after `LogWorker.isOpen`. It never throws or rejects. */
export type RecordAttempt = (view: RecordView, place: BatchPlace) => AttemptOutcome | Promise<AttemptOutcome>;

/** Makes single attempts. They return no promise if the handler returns none, which is faster. */
export function recordAttemptOf<R, V>(
  { decode, handler, onResult }: RecordHandler<R, V>,
  worker: CallingWorker,
  attempts: Attempts,
): RecordAttempt {
  const giveUp = async (...last: Parameters<Attempts['giveUp']>): Promise<AttemptOutcome> =>
    (await attempts.giveUp(...last)) ? 'dead letter' : 'unfinished';
  const failed = (failure: Failure): ReturnType<RecordAttempt> => {
    const last = attempts.failed(worker, failure);
    return last === undefined ? 'unfinished' : giveUp(worker, failure.view, last);
  };
  const handled = (result: V): AttemptOutcome => {
    onResult?.(result);
    return 'handled';
  };
  // A function of its own, so that only asynchronous handlers pay for these closures.
  const settled = (result: Promise<V>, attempt: Omit<Failure, 'error'>): Promise<AttemptOutcome> =>
    result.then(
      (value) =>
        worker.contexts.hasInterrupted(attempt.signal)
          ? failed({ ...attempt, error: attempt.signal.reason })
          : handled(value),
      (error) => failed({ ...attempt, error }),
    );
  return (view, place) => {
    if (worker.letters.has(view)) return 'dead letter';
    const decision = worker.notes.decisionOn(view.offset);
    if (decision?.error !== undefined) {
      const { error, attempts: count } = decision;
      return giveUp(worker, view, { log: worker.assigned.log, offset: view.offset, error, attempts: count });
    }
    if (decision !== undefined || worker.saves.wasFinished(view)) return 'handled';
    const { signal } = worker.contexts;
    try {
      const result = worker.call(view.offset, handler, decode(view, place));
      return result instanceof Promise ? settled(result, { view, place, signal }) : handled(result);
    } catch (error) {
      return failed({ view, place, error, signal });
    }
  };
}

/**
 * Repeats an attempt until its record is finished, while the later records of the log wait. The
 * outcome is `unfinished` only if no handler may start any more.
 */
export function untilFinished(attempt: RecordAttempt, worker: RetryingWorker): RecordAttempt {
  const repeat = async (view: RecordView, place: BatchPlace): Promise<AttemptOutcome> => {
    let outcome: AttemptOutcome = 'unfinished';
    while (outcome === 'unfinished') {
      await worker.beforeRetry(view.offset);
      while (!worker.isOpen) if (!(await worker.opened())) return 'unfinished';
      outcome = await attempt(view, place);
    }
    return outcome;
  };
  return (view, place) => {
    const first = attempt(view, place);
    if (first === 'handled') return first;
    return Promise.resolve(first).then((outcome) => (outcome === 'unfinished' ? repeat(view, place) : outcome));
  };
}
