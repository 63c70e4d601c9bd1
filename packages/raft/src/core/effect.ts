import type { Configuration, PlacedConfiguration } from './configuration.js';
import type { Entry, Index, Term } from './entry.js';
import type { MemberId } from './member.js';
import type { DurableMessage, VolatileMessage } from './message.js';
import type { NodeView } from './patience.js';
import type { SnapshotMeta } from './snapshot-meta.js';
import type { WriteNumber } from './writes.js';

/**
 * State that must survive a restart in addition to the log (§5.1, figure 2). `commit` is a hint: it
 * may be outdated, but is never wrong.
 */
export interface HardState {
  readonly term: Term;
  readonly vote: MemberId | null;
  readonly commit: Index;
}

export type Role = 'follower' | 'pre-candidate' | 'candidate' | 'leader';

/** Why a proposal was not appended. It will never be applied. */
export type RefusalReason =
  | 'not-leader'
  | 'transferring'
  | 'overloaded'
  /**
   * The disk of this leader, or those of a quorum, are full, and a proposed entry is not essential.
   */
  | 'no-space'
  | 'not-ready'
  | 'change-in-progress'
  | 'unexpected-configuration'
  | 'invalid-membership'
  | 'not-caught-up';

/**
 * An action that the core requests. Start the effects of one step in their order. `persist`,
 * `stage-chunk` and `compact` must reach the disk in their order.
 */
export type Effect =
  /**
   * Write, sync, then send `thenSend`, whose messages depend on the write, and report `persisted`.
   * The order within the write is: hard state; truncation of the log at `truncateFrom`; `install`
   * (the staged snapshot becomes the start of the log, and entries above its index stay);
   * `entries`, which follow the end of the log; `repairs`, each of which replaces an unreadable
   * entry.
   */
  | {
      readonly kind: 'persist';
      readonly write: WriteNumber;
      readonly hardState?: HardState;
      readonly install?: SnapshotMeta;
      readonly truncateFrom?: Index;
      readonly entries: readonly Entry[];
      readonly repairs: readonly Entry[];
      readonly thenSend: readonly DurableMessage[];
    }
  /** Send at once. These messages do not depend on this node's disk. */
  | { readonly kind: 'send'; readonly message: VolatileMessage }
  /** All entries up to this index are committed. Apply them once they are on this node's disk. */
  | { readonly kind: 'commit'; readonly upTo: Index }
  /**
   * These proposals have the indexes from `first` to `last`. They are committed once `commit`
   * reaches them.
   */
  | { readonly kind: 'appended'; readonly first: Index; readonly last: Index; readonly term: Term }
  /** All proposals of the input were refused. */
  | {
      readonly kind: 'refused';
      readonly reason: RefusalReason;
      readonly leader: MemberId | null;
      readonly configurationIndex: Index;
    }
  /**
   * Load entries from storage, and respond with `read-done` or `read-failed`. A linearizable read
   * is the input `read-index`.
   */
  | {
      readonly kind: 'read';
      readonly read: number;
      readonly first: Index;
      readonly last: Index;
      readonly bytesMax: number;
    }
  /** Read a part of a snapshot, and respond with `snapshot-read`. */
  | {
      readonly kind: 'read-snapshot';
      readonly read: number;
      readonly snapshot: SnapshotMeta;
      readonly offset: number;
      readonly bytesMax: number;
    }
  /**
   * Stage a part of a snapshot, and report `persisted`. `offset` 0 discards the previous parts.
   * Staged parts need not survive a crash.
   */
  | {
      readonly kind: 'stage-chunk';
      readonly write: WriteNumber;
      readonly snapshot: SnapshotMeta;
      readonly offset: number;
      readonly data: Uint8Array;
    }
  /**
   * The state up to `snapshot.index` now comes from this snapshot, once the write that installs it
   * is done.
   */
  | { readonly kind: 'restore'; readonly snapshot: SnapshotMeta; readonly write: WriteNumber }
  /** A read may be served from a state that has applied at least `index`. */
  | { readonly kind: 'read-ready'; readonly token: number; readonly index: Index }
  | { readonly kind: 'read-refused'; readonly token: number; readonly reason: 'no-leader' | 'timeout' | 'overloaded' }
  /** Role, term or leader changed. `cause` explains why, in words. */
  | {
      readonly kind: 'role';
      readonly role: Role;
      readonly term: Term;
      readonly leader: MemberId | null;
      readonly cause: string;
    }
  | { readonly kind: 'configuration'; readonly index: Index; readonly configuration: Configuration }
  | { readonly kind: 'transfer-ended'; readonly to: MemberId; readonly isDone: boolean }
  /**
   * This member no longer leads these members, which may sleep or wait because they trust its
   * node. Tell their nodes, and repeat it until they have received it. Each node then passes
   * `peer-lost` to a member that sleeps, and calls `stayAwake` for one that does not.
   */
  | { readonly kind: 'wake-others'; readonly members: readonly MemberId[] };

export type PersistEffect = Extract<Effect, { kind: 'persist' }>;

/** An event. Every input is passed together with the time at which it happened. */
export type Input =
  | {
      readonly kind: 'tick';
      /**
       * The nodes whose own heartbeats arrive at present. With this set the group may sleep while
       * it has no work. Requires `peer-lost` for the leader and `wake` as described there, and a
       * node that carries out `wake-others`.
       */
      readonly heard?: ReadonlySet<string> | undefined;
      /** Many groups of this node are awake, so a leader sleeps as soon as it has no work. */
      readonly isCrowded?: boolean | undefined;
      /**
       * With this, the member waits longer for peers and writes that are only slow (`patience.ts`).
       * Requires `heard`.
       */
      readonly node?: NodeView | undefined;
    }
  /**
   * The node of another member is back, has restarted, has become silent, or no longer takes part
   * in this group. A sleeping leader must get this input.
   */
  | { readonly kind: 'wake' }
  | { readonly kind: 'message'; readonly message: DurableMessage | VolatileMessage }
  /**
   * All connections to this member's node have closed, so its process has probably ended. Or its
   * node is silent, has restarted, or no longer leads this group. A false report on one follower
   * does no harm. If a quorum reports its leader, the leader is replaced. So report a restart only
   * to a member that sleeps, and call `stayAwake` for the others: the node may lead again by now.
   */
  | { readonly kind: 'peer-lost'; readonly member: MemberId }
  /**
   * A member of a new group has started. The first one, by default this one, campaigns at once and
   * without a pre-vote, because it can have no leader yet. The others wait for it.
   */
  | { readonly kind: 'found'; readonly first?: MemberId | undefined }
  /** All writes up to `write` are synced. */
  | { readonly kind: 'persisted'; readonly write: WriteNumber }
  /**
   * The write `from` failed, and no later one will be done. None of their entries is on disk. Their
   * hard states and truncations may have happened or not: the core repeats them, and they only use
   * reserved space. `isFatal`: the disk can no longer be trusted (a failed sync). Otherwise it may
   * recover, and `storage-ready` reports that.
   */
  | { readonly kind: 'write-failed'; readonly from: WriteNumber; readonly isFatal: boolean }
  | { readonly kind: 'storage-ready' }
  /** The disk is nearly full: it refuses data until `storage-ready`. No write has failed. */
  | { readonly kind: 'storage-full' }
  | { readonly kind: 'read-done'; readonly read: number; readonly entries: readonly Entry[] }
  | { readonly kind: 'read-failed'; readonly read: number; readonly unreadable: readonly Index[] }
  | {
      readonly kind: 'snapshot-read';
      readonly read: number;
      /** null: this snapshot no longer exists. */
      readonly data: Uint8Array | null;
      readonly isLast: boolean;
    }
  /** Storage cannot read these entries. A scrub or a read for the state machine has found them. */
  | { readonly kind: 'unreadable'; readonly indexes: readonly Index[] }
  /**
   * The program has written `snapshot`. The log may forget everything up to `upTo`, which is at
   * most the snapshot's index.
   */
  | { readonly kind: 'compacted'; readonly snapshot: SnapshotMeta; readonly upTo: Index }
  | { readonly kind: 'propose'; readonly data: readonly Uint8Array[] }
  | {
      readonly kind: 'propose-membership';
      /**
       * Index of the configuration that the caller has seen. If another one is in force, the change
       * is refused.
       */
      readonly expects: Index;
      readonly voters: readonly MemberId[];
      readonly learners: readonly MemberId[];
    }
  | { readonly kind: 'transfer'; readonly to: MemberId }
  /**
   * Asks from which index on a linearizable read may be served: `read-ready` or `read-refused`
   * answers. `token` is chosen by the caller, returned once, and never sent to other nodes.
   */
  | { readonly kind: 'read-index'; readonly token: number }
  /** Pass this about a millisecond after a step that leaves `RaftCore.isCommitUntold`. */
  | { readonly kind: 'tell-commit' };

/** Content of a storage when a core starts. */
export interface StoredState {
  readonly hardState: HardState;
  /** The newest snapshot, or null. */
  readonly snapshot: SnapshotMeta | null;
  /** The log begins after this entry: 0 of term 0, or the last compacted one. */
  readonly start: { readonly index: Index; readonly term: Term };
  readonly lastIndex: Index;
  readonly terms: readonly { readonly first: Index; readonly term: Term }[];
  /** All configuration entries in the log. */
  readonly configurations: readonly PlacedConfiguration[];
  /** Entries whose term is known, but whose bytes cannot be read. */
  readonly unreadable: readonly Index[];
  /** The stamps of up to `stampsMax` terms: see `EntryFormat.stampOf`. */
  readonly stamps?: ReadonlyMap<Term, number>;
  /** An entry that was committed in its own term. The log need not contain it. */
  readonly committed?: { readonly index: Index; readonly term: Term } | undefined;
}

/** An empty disk. */
export const emptyState: StoredState = {
  hardState: { term: 0, vote: null, commit: 0 },
  snapshot: null,
  start: { index: 0, term: 0 },
  lastIndex: 0,
  terms: [],
  configurations: [],
  unreadable: [],
};
