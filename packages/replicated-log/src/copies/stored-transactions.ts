import type { Buffer } from 'node:buffer';
import { LogError } from '@commitlog/log';
import type { Index } from '@commitlog/raft';
import { baseOffsetOf, nextOffsetOf } from '@commitlog/record';
import { withBlanks } from '../read/blanking.js';
import type { LogState } from '../state/log-state.js';
import { type Offsets, overlapping } from '../transactions/aborted-ranges.js';
import type { AbortedRange, Transaction } from '../transactions/marker.js';

/*
 * A restore from a stopped member replaces the aborted batches by blanks. It does the same for
 * open transactions, which no coordinator will commit any more. If damage hides the outcome of a
 * batch, that batch is left out like a damaged one, so that the restore reports its loss.
 */

export interface StoredDecisions {
  /**
   * Whether the coordinator has stored the commit of a transaction whose marker a log lacks.
   * Default: never.
   */
  readonly isCommitted?: ((transaction: Transaction) => boolean) | undefined;
}

/** Where another copy of a log may know more about its transactions. */
export interface UndecidedOffsets {
  /** The first offset of each open transaction that becomes blanks. */
  readonly openOffsets?: readonly number[] | undefined;
  /** The batches from here on are left out, because a damaged entry may have been a marker. */
  readonly undecidedOffset?: number | undefined;
}

/** The offsets of a log that a restore must not copy as they are. */
export interface StoredOutcomes {
  readonly uncommitted: readonly AbortedRange[];
  readonly unknown: readonly Offsets[];
}

/** The damaged entries of a replay that may have been markers, by the state of their log. */
export class LostMarkers {
  /** The stable end before the first one. Earlier records have their final outcome. */
  readonly #stableEnds: Map<LogState, number> = new Map();
  /** Damage must not cost the other logs anything. */
  readonly #transactional: Set<LogState> = new Set();

  /** @param isMarker whether the remains of the entry say that it was one */
  add(state: LogState, isMarker: boolean): void {
    if (!this.#stableEnds.has(state)) this.#stableEnds.set(state, state.stableEnd.nextOffset);
    if (isMarker) this.#transactional.add(state);
    this.onApplied(state);
  }

  onApplied(state: LogState): void {
    if (state.transactions !== undefined) this.#transactional.add(state);
  }

  /** The offset from which the outcomes are unknown; `undefined` if there is none. */
  offsetIn(state: LogState): number | undefined {
    return this.#transactional.has(state) ? this.#stableEnds.get(state) : undefined;
  }
}

/** The transactions of one log on a stopped member. */
export class StoredTransactions {
  readonly #state: LogState;
  readonly #undecidedOffset: number | undefined;
  readonly #open: readonly AbortedRange[];

  constructor(state: LogState, lost: LostMarkers, { isCommitted }: StoredDecisions) {
    this.#state = state;
    this.#undecidedOffset = lost.offsetIn(state);
    this.#open = (state.transactions?.open ?? []).flatMap((open) => {
      const { producerId, before, endOffset } = open;
      return before && !isCommitted?.(open) ? [{ producerId, firstOffset: before.nextOffset, endOffset }] : [];
    });
  }

  get undecided(): UndecidedOffsets {
    // A transaction may only seem open, because its final marker is lost.
    if (this.#undecidedOffset !== undefined) return { undecidedOffset: this.#undecidedOffset };
    return this.#open.length === 0 ? {} : { openOffsets: this.#open.map(({ firstOffset }) => firstOffset) };
  }

  /**
   * @param skipsDamage whether a damaged page only makes its offsets unknown
   * @returns `undefined` if all batches are committed
   * @throws LogError if a page cannot be read
   */
  async outcomes(
    pageAt: (index: Index) => readonly AbortedRange[] | Promise<readonly AbortedRange[]>,
    skipsDamage: boolean,
  ): Promise<StoredOutcomes | undefined> {
    const { ranges = [], pages = [] } = this.#state.transactions?.aborted.saved ?? {};
    const uncommitted = [...ranges, ...this.#open];
    const firstOffset = this.#undecidedOffset;
    const unknown: Offsets[] = firstOffset === undefined ? [] : [{ firstOffset, endOffset: Number.POSITIVE_INFINITY }];
    for (const page of pages) {
      try {
        // A snapshot may tell of a page that has not arrived.
        if (page.index > this.#state.applied.index) unknown.push(page);
        else uncommitted.push(...(await pageAt(page.index)));
      } catch (error) {
        if (!(skipsDamage && error instanceof LogError && error.code === 'damaged')) throw error;
        unknown.push(page);
      }
    }
    return uncommitted.length + unknown.length === 0 ? undefined : { uncommitted, unknown };
  }
}

/**
 * The batches that a restore may copy, in one pass over a log with any number of ranges.
 *
 * @param all stamped data batches, in their order
 */
export async function* restorableBatches(
  all: AsyncIterable<Buffer> | Iterable<Buffer>,
  { uncommitted, unknown }: StoredOutcomes = { uncommitted: [], unknown: [] },
): AsyncGenerator<Buffer, void, undefined> {
  const later = uncommitted.toSorted((one, other) => other.firstOffset - one.firstOffset);
  let present: AbortedRange[] = [];
  for await (const batch of all) {
    const firstOffset = baseOffsetOf(batch);
    while (later.length > 0 && later.at(-1)!.firstOffset <= firstOffset) present.push(later.pop()!);
    present = present.filter(({ endOffset }) => endOffset > firstOffset);
    if (overlapping(unknown, { firstOffset, endOffset: nextOffsetOf(batch) }).length === 0)
      yield withBlanks(batch, present);
  }
}
