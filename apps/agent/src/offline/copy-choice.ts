import type { CatalogLog } from '@commitlog/catalog';
import type { StoredCarriedLog, StoredExtent } from '@commitlog/replicated-log';
import { compareEntries } from './stored-catalog.js';

/** A log as one replica on a stopped node has it. */
export interface ReplicaCopy extends StoredExtent {
  /** The directory of the replica's Raft log. */
  readonly dir: string;
  /**
   * `member`: the newest catalog has the replica in the group. `behind`: it is still joining that
   * group, or has left it. `former`: its group was given up or replaced.
   */
  readonly standing: 'member' | 'behind' | 'former';
  /** Present if the replica is one of a carrier. */
  readonly carried?: {
    readonly stage: StoredCarriedLog['stage'];
    /** Read the logs one at a time, in the order of their ids. */
    readonly batches: AsyncIterable<Buffer>;
  };
}

export interface CopyChoice {
  /** The usable copies, the newest first. */
  readonly copies: readonly ReplicaCopy[];
  /** Whether all of them are in replicas that no longer got the log's records, or not yet all. */
  readonly isOutdated: boolean;
  /** Whether damage hides entries after the newest copy, which may have records of the log. */
  readonly isEndLost: boolean;
}

/**
 * Orders the copies of a log. The catalog, the log's carrier and the log's own group are replicated
 * independently, so each of them may be behind the others.
 */
export function chooseCopies(log: Pick<CatalogLog, 'carrier' | 'founders'>, found: readonly ReplicaCopy[]): CopyChoice {
  const present = found.filter(({ standing }) => standing !== 'former').sort(newestFirst);
  const shared = present.filter(({ carried }) => carried !== undefined);
  const hasMoved = log.founders?.length === 0 || shared.some(({ carried }) => carried?.stage === 'released');
  const wasSmall = hasMoved || log.carrier !== undefined;
  const own = present.filter((copy) => copy.carried === undefined && (!wasSmall || hasArrived(copy, shared[0])));
  const copies = [...own, ...shared].filter(isUsable);
  const [newest] = copies;
  if (newest === undefined) {
    // Terms of different groups cannot be compared.
    const former = found.filter((copy) => copy.standing === 'former' && isUsable(copy));
    const longest = former.sort((one, other) => other.nextOffset - one.nextOffset).slice(0, 1);
    return { copies: longest, isOutdated: true, isEndLost: false };
  }
  return {
    copies,
    isOutdated: copies.every(
      ({ standing, carried }) => standing !== 'member' || (hasMoved && carried?.stage === 'open'),
    ),
    isEndLost: newest.carried !== undefined && copies.some(({ last }) => compareEntries(last, newest.known) > 0),
  };
}

function newestFirst(one: ReplicaCopy, other: ReplicaCopy): number {
  return compareEntries(other.known, one.known) || Number(one.isDamaged) - Number(other.isDamaged);
}

/** Only a member can show that a log is empty. */
function isUsable({ carried, isPartial, standing, firstOffset, nextOffset }: ReplicaCopy): boolean {
  if (carried !== undefined && (isPartial || carried.stage === 'released')) return false;
  return standing === 'member' || nextOffset > firstOffset;
}

/**
 * Whether a replica has all records that a log had when it left its carrier. `disk` in the catalog
 * does not prove that: a founder that is created after the move begins empty.
 */
function hasArrived(own: ReplicaCopy, inCarrier: ReplicaCopy | undefined): boolean {
  const { nextOffset = 0, carried } = inCarrier ?? {};
  // A move writes the log's state after its last batch.
  if (own.isPartial && carried?.stage === 'frozen' && own.nextOffset === nextOffset && isUsable(inCarrier!))
    return false;
  // The end of an open log is not final: that replica has not seen the log's last batches.
  const isFinal = nextOffset > 0 && carried?.stage !== 'open';
  return own.nextOffset >= nextOffset && (isFinal || !own.isPartial);
}
