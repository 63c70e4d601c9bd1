/**
 * A record with unlimited attempts that has ended too many processes is held: it is postponed until
 * an operator retries or skips it. With lanes, the other keys continue, so the search for a crash
 * ends, and the cluster forgets the deaths. The mark in the record's retry outlasts that.
 */
import type { RecordView } from '@commitlog/record';
import type { FailedRecord } from '../../public/consumer.js';
import type { BatchPlace } from '../../public/record.js';
import type { AttemptOutcome, CallingWorker, RecordAttempt } from '../record-attempt.js';
import type { Attempts, AttemptsWorker, PlacedRecord } from './attempts.js';

/** What the attempt of a held record needs of its `LogWorker`. */
interface HoldingWorker extends CallingWorker {
  changed(): Promise<void>;
}

/** How long a held record waits. No operator can retry one that `group jobs` does not list. */
const heldMs = { listed: 3650 * 86_400_000, unlisted: 60_000 } as const;

export function hold(record: PlacedRecord, deaths: number, worker: AttemptsWorker, attempts: Attempts): void {
  const waitMs = heldMs[worker.saves.isStored ? 'listed' : 'unlisted'];
  const delayMs = Math.min(attempts.patienceMsFor(worker, record), waitMs);
  worker.retries.set(record.view.offset, { attempts: deaths, isPostponed: true, isHeld: true }, delayMs);
}

export function failureByDeaths(log: string, offset: number, deaths: number): FailedRecord {
  const error = new Error(`the process ended or stopped responding ${deaths} times while it handled this record`);
  return { log, offset, error, attempts: deaths };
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
