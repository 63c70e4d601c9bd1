import { allSlots, hasSlot } from '@commitlog/api/client';
import type { StoredCursor } from '@commitlog/groups';

export type Share = NonNullable<StoredCursor['shares']>[number];

export function sharesIn(stored: StoredCursor | undefined): readonly Share[] {
  return stored === undefined ? [] : (stored.shares ?? [stored]);
}

export function sharesAt(stored: StoredCursor | undefined, slot: number): readonly Share[] {
  return sharesIn(stored).filter(({ slots = allSlots }) => hasSlot(slots, slot));
}

/** The shares of one cursor whose owners do not have them in another. */
export function sharesOnlyIn(stored: StoredCursor | undefined, other: StoredCursor | undefined): readonly Share[] {
  return sharesIn(stored).filter(
    ({ owner, epoch }) => owner !== '' && !sharesIn(other).some((each) => each.owner === owner && each.epoch === epoch),
  );
}

/** The highest number of lost owners in some slots. */
export function lossesIn(stored: StoredCursor | undefined, slots: number = allSlots): number {
  const shares = sharesIn(stored).filter((share) => ((share.slots ?? allSlots) & slots) !== 0);
  return Math.max(0, ...shares.map(({ crashes }) => crashes?.losses ?? 0));
}
