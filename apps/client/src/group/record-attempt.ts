import type { RecordView } from '@commitlog/record';
import type { HandlerContext } from '../public/handler.js';
import type { BatchPlace } from '../public/record.js';
import type { Attempts } from './attempts.js';
import type { LogWorker } from './log-worker.js';

/** The handler of `Consumer.run`. */
export interface RecordHandler<R> {
  readonly decode: (view: RecordView, place: BatchPlace) => R;
  readonly handler: (record: R, context: HandlerContext) => unknown;
}

/** After `unfinished`, the worker's `retries` say when the record is due again. */
export type AttemptOutcome = 'handled' | 'dead letter' | 'unfinished';

/** Call this right after `LogWorker.isOpen`. It never throws or rejects. */
export type RecordAttempt = (view: RecordView, place: BatchPlace) => AttemptOutcome | Promise<AttemptOutcome>;

/** Makes single attempts. They return no promise if the handler returns none, which is faster. */
export function recordAttemptOf<R>(
  { decode, handler }: RecordHandler<R>,
  worker: LogWorker,
  attempts: Attempts,
): RecordAttempt {
  const giveUp = async (...last: Parameters<Attempts['giveUp']>): Promise<AttemptOutcome> =>
    (await attempts.giveUp(...last)) ? 'dead letter' : 'unfinished';
  const failed = (view: RecordView, error: unknown, signal: AbortSignal): ReturnType<RecordAttempt> => {
    const last = attempts.failed(worker, { offset: view.offset, error, signal });
    return last === undefined ? 'unfinished' : giveUp(worker, view, last);
  };
  return (view, place) => {
    if (worker.letters.has(view)) return 'dead letter';
    const { signal } = worker;
    let record: R | undefined;
    try {
      record = decode(view, place);
      const result = worker.call(view.offset, (context) => handler(record!, context));
      if (!(result instanceof Promise)) return 'handled';
      return result.then(
        () => (worker.hasInterrupted(signal) ? failed(view, signal.reason, signal) : 'handled'),
        (error) => failed(view, error, signal),
      );
    } catch (error) {
      if (record !== undefined) return failed(view, error, signal);
      // The codec would refuse the value each time.
      return giveUp(worker, view, { log: worker.assigned.log, offset: view.offset, error, attempts: 1 });
    }
  };
}
