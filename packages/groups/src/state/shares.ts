import { allSlots, frontOf, hasSlot, slotOf, slotsIn } from '@commitlog/api';
import { orphaned } from './crashes.js';
import type { StoredCursor, StoredProgress, StoredShare } from './group-records.js';
import { decodedProgress, encodedProgress, handedOver, progressOf, type Reader } from './progress.js';

/*
 * Several members can share the keys of one log. Each has one share, with its own epoch, cursor and
 * progress. Shares are split and joined only while they have no owner, and all are stored in one
 * value. So each slot is in exactly one share at any time.
 */

export function sharesOf(stored: StoredCursor): readonly StoredShare[] {
  return stored.shares ?? [stored];
}

export function shareOf(stored: StoredCursor | undefined, member: string): StoredShare | undefined {
  return stored && sharesOf(stored).find(({ owner }) => owner === member);
}

export function hasOwner(stored: StoredCursor): boolean {
  return sharesOf(stored).some(({ owner }) => owner !== '');
}

export function slotsOf({ slots = allSlots }: StoredShare): number {
  return slots;
}

/** Replaces the share of a member. */
export function withShare(stored: StoredCursor, member: string, share: StoredShare): StoredCursor {
  return withShares(
    stored,
    sharesOf(stored).map((each) => (each.owner === member ? share : each)),
  );
}

/** Shares become one again when the last owner has gone. */
export function withShares(stored: StoredCursor, shares: readonly StoredShare[]): StoredCursor {
  if (shares.length === 1) {
    const { owner, epoch, cursor, skipped, progress, crashes } = shares[0]!;
    const whole = stored.shares === undefined ? stored : { ...stored, shares: undefined, sharedFormat: undefined };
    return { ...whole, owner, epoch, cursor, skipped, progress, crashes };
  }
  const skipped = skippedIn(shares);
  if (shares.every(({ owner }) => owner === '')) {
    // In a new epoch, because a late report of one owner must not move the cursor of all keys.
    const joined = partOf(shares, allSlots, { epoch: stored.epoch + 1, format: stored.sharedFormat });
    return withShares(stored, [{ ...joined, skipped }]);
  }
  const cursor = Math.min(...shares.map((share) => share.cursor));
  const epoch = Math.max(stored.epoch, ...shares.map((share) => share.epoch));
  return { ...stored, shares, owner: '', epoch, cursor, skipped, progress: undefined, crashes: undefined };
}

/** The slots that must be free before a member gets some. Another format has other slots. */
export function slotsNeeded(stored: StoredCursor | undefined, slots: number, next: Reader): number {
  return stored?.sharedFormat === next.progressFormat ? slots : allSlots;
}

/** Whether a log can be split without losing progress. */
export function isSplittable(stored: StoredCursor | undefined, format: string | undefined): boolean {
  if (stored === undefined) return true;
  const progress = progressOf(stored);
  const isAhead = progress !== undefined && progress.front > stored.cursor;
  return (stored.sharedFormat ?? (isAhead ? progress.format : format)) === format;
}

/**
 * Gives slots to a member, in a new epoch. Their former owners count as lost.
 *
 * @param start where a log without shares begins, if retention or a restore has moved its bounds
 */
export function granted(
  before: StoredCursor,
  { slots, start }: { readonly slots: number; readonly start: number },
  next: Reader & { readonly id: string },
): StoredCursor {
  const needed = slotsNeeded(before, slots, next);
  const isTaken = (share: StoredShare): boolean => share.owner === next.id || (slotsOf(share) & needed) !== 0;
  const stored = withShares(
    before,
    sharesOf(before).map((share) => (isTaken(share) ? orphaned(share) : share)),
  );
  const [epoch, format] = [stored.epoch + 1, next.progressFormat];
  let free = sharesOf(stored).filter(({ owner }) => owner === '');
  const skippedBefore = stored.skippedBefore + skippedIn(free);
  const cursor = before.shares === undefined ? start : stored.cursor;
  const skipped = Math.max(cursor - stored.cursor, 0);
  if (stored.shares === undefined) free = [{ ...stored, epoch, cursor, progress: handedOver(stored, next, cursor) }];
  if (slots === allSlots) return withShares({ ...stored, skippedBefore }, [{ ...free[0]!, owner: next.id, skipped }]);
  const rests = free
    .filter((share) => (slotsOf(share) & ~slots) !== 0)
    .map((share) => partOf([share], slotsOf(share) & ~slots, { epoch, format }));
  return withShares({ ...stored, skippedBefore, sharedFormat: format }, [
    ...sharesOf(stored).filter(({ owner }) => owner !== ''),
    ...rests,
    { ...partOf(free, slots, { epoch, format }), owner: next.id, skipped },
  ]);
}

/** What descriptions and metrics show; `undefined` if the progress says no more than the cursor. */
export function shownProgress(
  stored: StoredCursor,
): { readonly front: number; readonly waitingLanes: number } | undefined {
  let [front, waitingLanes] = [stored.cursor, 0];
  for (const share of sharesOf(stored)) {
    const { front: reported = 0, waiting = 0 } = progressOf(share) ?? {};
    front = Math.max(front, share.cursor, reported);
    if (reported > share.cursor) waitingLanes += waiting;
  }
  return front > stored.cursor ? { front, waitingLanes } : undefined;
}

/** The progress of all shares as that of one; `undefined` if it says no more than the cursor. */
export function wholeProgress(stored: StoredCursor): StoredProgress | undefined {
  if (stored.shares === undefined) return shownProgress(stored) && progressOf(stored);
  const { cursor, epoch, sharedFormat: format = '' } = stored;
  // The joined share may begin after the stored cursor.
  const joined = partOf(stored.shares, allSlots, { epoch, format });
  return joined.progress ?? encodedProgress({ front: joined.cursor, lanes: [] }, { cursor, epoch, format });
}

/** One share without an owner, for some slots of other shares. It repeats and skips nothing. */
function partOf(
  shares: readonly StoredShare[],
  slots: number,
  { epoch, format = '' }: { readonly epoch: number; readonly format: string | undefined },
): StoredShare {
  const sources = shares
    .map((share) => ({ slots: slotsOf(share) & slots, crashes: share.crashes, ...decodedProgress(share, format) }))
    .filter((source) => source.slots !== 0);
  const own = new Map(sources.flatMap((source) => slotsIn(source.slots).map((slot) => [slot, frontOf(source, slot)])));
  const [lowest, front] = [Math.min(...own.values()), Math.max(...own.values())];
  const lanes = sources
    .flatMap((source) =>
      source.lanes.filter(({ hash, offset }) => hasSlot(source.slots, slotOf(hash)) && offset < front),
    )
    .sort((one, other) => one.offset - other.offset);
  const cursor = Math.min(lowest, lanes[0]?.offset ?? lowest);
  const losses = Math.max(...sources.map((source) => source.crashes?.losses ?? 0));
  // Deaths stay with the share that may still have their record.
  const [deaths] = sources
    .flatMap(({ crashes, front }) => {
      const { offset = -1 } = crashes?.deaths ?? {};
      return offset >= front || lanes.some((lane) => lane.offset === offset) ? crashes!.deaths! : [];
    })
    .sort((one, other) => other.count - one.count);
  const crashes = losses > 0 ? { losses, deaths } : undefined;
  const fronts = slotsIn(allSlots).map((slot) => own.get(slot) ?? lowest);
  const progress = encodedProgress({ front, fronts, lanes }, { cursor, epoch, format });
  return { slots, owner: '', epoch, cursor, skipped: 0, crashes, progress };
}

function skippedIn(shares: readonly StoredShare[]): number {
  return shares.reduce((sum, { skipped }) => sum + skipped, 0);
}
