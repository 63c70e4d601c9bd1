import type { Index } from './entry.js';
import { invariant } from './invariant.js';

/**
 * Numbers the writes of this process from 1. A completed write is identified by its number, not by
 * an index, because indexes are reused.
 */
export type WriteNumber = number;

interface PendingWrite {
  readonly write: WriteNumber;
  readonly issuedAtMs: number;
  /** The lowest index that it wrote or truncated; 0 if it changed no entries. */
  readonly first: Index;
  /** The highest index that it makes durable in the current log. A later truncation lowers it. */
  covers: Index;
  readonly hasHardState: boolean;
  readonly isInstall: boolean;
  /** Whether it contains entries, repairs or part of a snapshot, which a full disk refuses. */
  readonly needsSpace: boolean;
  /** The holes that it repairs. */
  repairs: readonly Index[];
  /** At a leader: how long after it was issued another voter had stored its first entry. */
  overtakenAfterMs?: number;
}

/**
 * The writes in progress, in order, and the durable end of the log.
 *
 * If a write completes after its entries were truncated, it must not count for the entries that
 * replaced them at the same indexes (the ABA problem of asynchronous storage). So a truncation
 * lowers what every pending write covers. Only the write with the new entries can make them
 * durable.
 */
export class Writes {
  #pending: PendingWrite[] = [];
  #last: WriteNumber = 0;
  #durable: Index;

  constructor(durableIndex: Index) {
    this.#durable = durableIndex;
  }

  /** Every entry up to here is synced on this node's disk. */
  get durableIndex(): Index {
    return this.#durable;
  }

  get lastWrite(): WriteNumber {
    return this.#last;
  }

  get count(): number {
    return this.#pending.length;
  }

  /** Whether a write is in progress that a full disk would refuse, with all later ones. */
  get isSpaceNeeded(): boolean {
    return this.#pending.some((pending) => pending.needsSpace);
  }

  /** Whether a term or a vote is being written. */
  get hasHardState(): boolean {
    return this.#pending.some((pending) => pending.hasHardState);
  }

  /** Whether entries that repair holes are being written. */
  get isRepairing(): boolean {
    return this.#pending.some((pending) => pending.repairs.length > 0);
  }

  /** When the oldest pending write was issued, or null if there is none. */
  get oldestIssuedAtMs(): number | null {
    return this.#pending[0]?.issuedAtMs ?? null;
  }

  /**
   * Notes that another voter has stored the log up to `index`.
   *
   * @returns how long that took for the oldest pending write that it concerns, or null without one
   */
  overtake(index: Index, nowMs: number): number | null {
    let oldestMs: number | null = null;
    for (const pending of this.#pending) {
      if (pending.first === 0 || pending.first > index) continue;
      pending.overtakenAfterMs ??= nowMs - pending.issuedAtMs;
      oldestMs ??= pending.overtakenAfterMs;
    }
    return oldestMs;
  }

  add(write: Omit<PendingWrite, 'write'>): WriteNumber {
    this.#last += 1;
    this.#pending.push({ write: this.#last, ...write });
    return this.#last;
  }

  /** Completes the writes up to `upTo`. Returns the holes that they repaired. */
  complete(upTo: WriteNumber): Index[] {
    invariant(upTo <= this.#last, () => `write ${upTo} was never issued`);
    const mended: Index[] = [];
    while (this.#pending.length > 0 && this.#pending[0]!.write <= upTo) {
      const done = this.#pending.shift()!;
      this.#durable = Math.max(this.#durable, done.covers);
      mended.push(...done.repairs);
    }
    return mended;
  }

  /** Entries from `from` on are no longer in the log. */
  truncate(from: Index): void {
    this.#durable = Math.min(this.#durable, from - 1);
    for (const pending of this.#pending) {
      pending.covers = Math.min(pending.covers, from - 1);
      pending.repairs = pending.repairs.filter((index) => index < from);
    }
  }

  /**
   * The writes from `from` on failed. Returns the first missing entry (0 if none is), and whether
   * hard state or a snapshot was among them.
   */
  fail(from: WriteNumber): {
    readonly firstMissing: Index;
    readonly lostHardState: boolean;
    readonly lostInstall: boolean;
  } {
    const failed = this.#pending.filter((pending) => pending.write >= from);
    this.#pending = this.#pending.filter((pending) => pending.write < from);
    const firsts = failed.map((pending) => pending.first).filter((first) => first > 0);
    return {
      firstMissing: firsts.length > 0 ? Math.min(...firsts) : 0,
      lostHardState: failed.some((pending) => pending.hasHardState),
      lostInstall: failed.some((pending) => pending.isInstall),
    };
  }
}
