import type { groupsV1 } from '@commitlog/api';
import type { StoredCrashes, StoredShare } from './group-records.js';

/** What the owner of a log says while it looks for a record that ends its process. */
export interface RecoveryReport {
  /** Rises with each change, so that a late copy of a request has no effect. */
  readonly sequence: number;
  /** The record that runs alone in the owner's process. */
  readonly aloneOffset: number | undefined;
  /** The owner is past the records that the lost owners may have begun. */
  readonly isOver: boolean;
}

/** Reads with a cursor never report a recovery, so their losses add up. */
const lossesMax = 100;

/** The share after its owner has released the log. Its last attempt does not count. */
export function released(stored: StoredShare): StoredShare {
  return { ...stored, owner: '', crashes: stored.crashes && { ...stored.crashes, attempt: undefined } };
}

/** The share after the log was taken from an owner that has not released it, if it had one. */
export function orphaned(stored: StoredShare): StoredShare {
  if (stored.owner === '') return stored;
  const losses = Math.min((stored.crashes?.losses ?? 0) + 1, lossesMax);
  const offset = attemptOf(stored)?.offset;
  let deaths = deathsOf(stored);
  if (offset !== undefined && offset >= stored.cursor) {
    deaths = { offset, count: deaths?.offset === offset ? deaths.count + 1 : 1 };
  }
  return { ...stored, owner: '', crashes: { losses, deaths } };
}

/** The share after a report of its owner: `stored` itself if the report says nothing new. */
export function recovering(stored: StoredShare, { sequence, aloneOffset, isOver }: RecoveryReport): StoredShare {
  const { crashes, epoch } = stored;
  if (crashes === undefined) return stored;
  if (isOver) return { ...stored, crashes: undefined };
  if (sequence <= (attemptOf(stored)?.sequence ?? 0)) return stored;
  return { ...stored, crashes: { ...crashes, attempt: { epoch, sequence, offset: aloneOffset } } };
}

/** The deaths of a share, for an answer. */
export function reportedDeaths(stored: StoredShare): groupsV1.Deaths | undefined {
  const deaths = deathsOf(stored);
  return deaths && { offset: BigInt(deaths.offset), count: deaths.count };
}

/** The deaths that count against a record which is still to be processed. */
function deathsOf({ crashes, cursor }: StoredShare): StoredCrashes['deaths'] {
  return crashes?.deaths !== undefined && crashes.deaths.offset >= cursor ? crashes.deaths : undefined;
}

/** Shares stored by earlier releases may still have the attempt of a former owner. */
function attemptOf({ crashes, epoch }: StoredShare): StoredCrashes['attempt'] {
  return crashes?.attempt?.epoch === epoch ? crashes.attempt : undefined;
}
