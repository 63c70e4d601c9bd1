import type { Entry, EntryType, Index, Term } from './entry.js';
import type { SnapshotMeta } from './snapshot-meta.js';

/**
 * The format of the entries' bytes, for a log whose entries have a format of their own, such as
 * record batches with index and term in their header. Pure and synchronous: the core calls the
 * methods during a step, or just before one.
 *
 * Only the leader that creates an entry calls `place`, and the others store the bytes that it
 * sends. So all replicas have the same bytes.
 */
export interface EntryFormat {
  /**
   * Checks bytes before they are proposed. The driver calls this for each proposal, before it
   * passes it to the core.
   *
   * @throws the error for the caller that proposed them; nothing has changed
   */
  admit?(payload: Uint8Array): void;

  /**
   * Whether a full disk must accept this data entry. Such entries are small, and free space or keep
   * the group working. The storage has a reserve for them. Default: none is essential.
   */
  isEssential?(payload: Uint8Array): boolean;

  /**
   * Returns the bytes of an entry that this leader adds to its log. Called once per entry, in the
   * order of the log, and followed by `appended`.
   *
   * At the first `place` of a term, the leader's whole log is on its disk, so its end can be found
   * there.
   *
   * @param payload the proposed bytes; an encoded configuration; or nothing for a no-op. May be
   *   changed in place and returned
   * @throws ends the member: refuse invalid bytes in `admit` instead
   */
  place(type: EntryType, payload: Uint8Array, index: Index, term: Term): Uint8Array;

  /**
   * Returns the payload that `place` received, from an entry's bytes. The core uses it to read
   * configurations of other leaders.
   *
   * @throws if the bytes are not a valid entry: the driver then drops the message that contained it
   */
  payloadOf(entry: Entry): Uint8Array;

  /**
   * Returns the stamp of a term from its first entry: a whole number that another leader of the
   * same term would not repeat, such as the time. A term has two leaders only if a member has
   * forgotten its vote. Without stamps, their entries cannot be told apart.
   */
  stampOf?(first: Entry): number | undefined;

  /**
   * This entry is now the last one of the log. It comes from this leader or from another one, and
   * may be neither committed nor on disk.
   */
  appended?(entry: Entry): void;

  /**
   * Entries from `from` on were removed from the log. Discard everything derived from them. None of
   * them was committed.
   */
  truncated?(from: Index): void;

  /** The log now ends with this snapshot. Discard everything derived from entries. */
  replaced?(snapshot: SnapshotMeta): void;
}

/** Number of terms whose stamps a member keeps. */
export const stampsMax = 16;

/** The bytes of an entry are the bytes that were proposed. */
export const plainFormat: EntryFormat = {
  place: (_type, payload) => payload,
  payloadOf: (entry) => entry.data,
};
