/**
 * A record with unlimited attempts that has ended too many processes is held: it is postponed until
 * an operator retries or skips it. With lanes, the other keys continue, so the search for a crash
 * ends, and the cluster forgets the deaths. The mark in the record's retry outlasts that.
 */
import type { FailedRecord } from '../../public/consumer.js';
import type { Attempts, AttemptsWorker, PlacedRecord } from './attempts.js';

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
