import type { RecordView } from '@commitlog/record';
import type { BatchPlace } from '../public/record.js';
import type { Attempts } from './dead-letters/attempts.js';
import { failureByDeaths, hold } from './dead-letters/held-records.js';
import type { AttemptOutcome, CallingWorker, RecordAttempt } from './record-attempt.js';

/** What the attempt of a held record needs of its `LogWorker`. */
interface HoldingWorker extends CallingWorker {
  changed(): Promise<void>;
}

/** Stores a held record as held again before it runs, so that a retry ends at most one process. */
export function guardingHeld(attempt: RecordAttempt, worker: HoldingWorker, attempts: Attempts): RecordAttempt {
  const { retries, saves, notes } = worker;
  const attemptHeld = async (view: RecordView, place: BatchPlace): Promise<AttemptOutcome> => {
    const { offset } = view;
    const retry = retries.get(offset)!;
    if (attempts.patienceMsFor(worker, { view, place }) <= 0) {
      const failed = failureByDeaths(worker.assigned.log, offset, retry.attempts);
      return (await attempts.giveUp(worker, view, failed)) ? 'dead letter' : 'unfinished';
    }
    hold({ view, place }, retry.attempts, worker, attempts);
    saves.saveNextChange();
    while (saves.awaitsChange && !worker.isStopping) await worker.changed();
    while (!worker.isOpen) {
      if (await worker.opened()) continue;
      // It has not run, so the next owner owes it the attempt.
      retries.set(offset, retry, 0);
      return 'unfinished';
    }
    return await attempt(view, place);
  };
  return (view, place) => {
    const isHeld = retries.get(view.offset)?.isHeld === true && notes.decisionOn(view.offset) === undefined;
    return isHeld ? attemptHeld(view, place) : attempt(view, place);
  };
}
