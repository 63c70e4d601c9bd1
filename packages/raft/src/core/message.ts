import type { Entry, Index, Term } from './entry.js';
import type { MemberId } from './member.js';
import type { SnapshotMeta } from './snapshot-meta.js';

/** Fields of every message. A member is (node id, storage id), so `from` and `to` contain both. */
interface Header {
  /**
   * Unique together with `from` until the sender restarts. It connects both ends of a message in a
   * trace.
   */
  readonly id: number;
  readonly from: MemberId;
  readonly to: MemberId;
  readonly term: Term;
}

/**
 * Asks whether the receiver would vote for the sender in `term`, which the sender has not entered.
 * Changes no state (thesis §9.6).
 */
export interface RequestPreVote extends Header {
  readonly kind: 'request-pre-vote';
  readonly lastIndex: Index;
  readonly lastTerm: Term;
}
/**
 * `term` is the requested one. A separate kind, so that it is never counted as a vote
 * (canonical/raft 279).
 */
export interface PreVoteGranted extends Header {
  readonly kind: 'pre-vote-granted';
}
export interface PreVoteRefused extends Header {
  readonly kind: 'pre-vote-refused';
  readonly askedTerm: Term;
}
/** §5.2. Durable: it implies that the candidate has voted for itself. */
export interface RequestVote extends Header {
  readonly kind: 'request-vote';
  readonly lastIndex: Index;
  readonly lastTerm: Term;
  /**
   * The leader itself requested this election, so voters do not refuse because they hear that
   * leader (§6, thesis §3.10).
   */
  readonly isTransfer: boolean;
}
/** Durable: the vote is on disk. */
export interface VoteGranted extends Header {
  readonly kind: 'vote-granted';
}
export interface VoteRefused extends Header {
  readonly kind: 'vote-refused';
}
/** §5.3. */
export interface Append extends Header {
  readonly kind: 'append';
  readonly prevIndex: Index;
  readonly prevTerm: Term;
  /** The stamp of `prevTerm` (`EntryFormat.stampOf`). A transport may drop it. */
  readonly prevStamp?: number | undefined;
  readonly entries: readonly Entry[];
  readonly commit: Index;
}
/** Durable: on this disk, the log equals the leader's up to `match`. */
export interface AppendAccepted extends Header {
  readonly kind: 'append-accepted';
  readonly match: Index;
  /** As in {@link HeartbeatAck}, so that the group can sleep without another heartbeat. */
  readonly permit?: number | undefined;
}
/**
 * The logs differ at `rejected`. They can agree at `hintIndex` at the latest, where this member has
 * `hintTerm` (§5.3).
 */
export interface AppendRejected extends Header {
  readonly kind: 'append-rejected';
  readonly rejected: Index;
  readonly hintIndex: Index;
  readonly hintTerm: Term;
}
/** The commit index has moved. Sent to an idle follower, without an answer. */
export interface CommitNotice extends Header {
  readonly kind: 'commit-notice';
  readonly commit: Index;
}
export interface Heartbeat extends Header {
  readonly kind: 'heartbeat';
  /**
   * Increases with every round of this term. An answer to a round also answers all earlier ones.
   */
  readonly round: number;
  readonly commit: Index;
}
export interface HeartbeatAck extends Header {
  readonly kind: 'heartbeat-ack';
  /** 0: answers no heartbeat, but wakes the receiver. The term is 0, too. */
  readonly round: number;
  /**
   * The log equals the leader's, and this member has no work. `Sleep` must repeat this number.
   * Missing or 0: this member must not sleep.
   */
  readonly permit?: number | undefined;
  /** The log lacks entries that this member has acknowledged. Missing: false. */
  readonly hasLostEntries?: boolean | undefined;
}
/**
 * The group has no work, so the leader sends no further heartbeats until it has. The heartbeats of
 * its node take their place.
 */
export interface Sleep extends Header {
  readonly kind: 'sleep';
  readonly permit: number;
  /** The last index of the leader's log, which is committed. */
  readonly index: Index;
}
/**
 * Tells an outdated leader that there is a higher term. This frees a member whose term is above its
 * leader's.
 */
export interface StaleTerm extends Header {
  readonly kind: 'stale-term';
}
/** Asks the receiver to campaign now, because its log is complete (thesis §3.10). */
export interface TimeoutNow extends Header {
  readonly kind: 'timeout-now';
}
/** §7. Chunks are sent one at a time, in order. */
export interface SnapshotChunk extends Header {
  readonly kind: 'snapshot-chunk';
  readonly snapshot: SnapshotMeta;
  readonly offset: number;
  readonly data: Uint8Array;
  readonly isLast: boolean;
}
/**
 * Where to continue, which after a lost chunk or a restart differs from the leader's position.
 * Makes no promise about the disk.
 */
export interface SnapshotWants extends Header {
  readonly kind: 'snapshot-wants';
  readonly snapshotId: string;
  readonly offset: number;
}
/**
 * A follower asks for a read index (thesis §6.4). `request` increases, from a random start after
 * each restart.
 */
export interface ReadRequest extends Header {
  readonly kind: 'read-request';
  readonly request: number;
}
export interface ReadAnswer extends Header {
  readonly kind: 'read-answer';
  readonly request: number;
  readonly index: Index;
}
/**
 * The sender's disk cannot read these entries any more. Asks for them, or for a snapshot that
 * contains the first.
 */
export interface Fetch extends Header {
  readonly kind: 'fetch';
  readonly first: Index;
  readonly last: Index;
  /** The snapshot from earlier answers, of which `offset` bytes have arrived; '' for none. */
  readonly snapshotId: string;
  readonly offset: number;
}
/** Entries of a log that is committed up to `commit`. */
export interface Fetched extends Header {
  readonly kind: 'fetched';
  readonly commit: Index;
  readonly entries: readonly Entry[];
}

/**
 * The requested entry is in no log here, so this is part of a snapshot that contains its effect.
 * Any member with a snapshot sends it, not only the leader: its content was committed in `term` at
 * the latest.
 */
export interface FetchedSnapshot extends Header {
  readonly kind: 'fetched-snapshot';
  readonly snapshot: SnapshotMeta;
  readonly offset: number;
  readonly data: Uint8Array;
  readonly isLast: boolean;
}

/**
 * Messages that make statements about this node's disk. They exist only inside the write that makes
 * them true.
 */
export type DurableMessage = RequestVote | VoteGranted | AppendAccepted;

export type Message =
  | DurableMessage
  | RequestPreVote
  | PreVoteGranted
  | PreVoteRefused
  | VoteRefused
  | Append
  | AppendRejected
  | CommitNotice
  | Heartbeat
  | HeartbeatAck
  | Sleep
  | StaleTerm
  | TimeoutNow
  | SnapshotChunk
  | SnapshotWants
  | ReadRequest
  | ReadAnswer
  | Fetch
  | Fetched
  | FetchedSnapshot;

/** Messages that make no promise about this node's disk. */
export type VolatileMessage = Exclude<Message, DurableMessage>;

/** Messages that only the leader of a term sends. */
export type LeaderMessage = Append | CommitNotice | Heartbeat | Sleep | SnapshotChunk;

/** A message before the core has added the header. */
export type Unaddressed<M extends Message> = M extends Message ? Omit<M, 'id' | 'from' | 'to'> : never;

export function isFromLeader(message: Message): message is LeaderMessage {
  return (
    message.kind === 'append' ||
    message.kind === 'heartbeat' ||
    message.kind === 'sleep' ||
    message.kind === 'commit-notice' ||
    message.kind === 'snapshot-chunk'
  );
}

/** Whether a message is large and can wait, so that it must not delay votes and heartbeats. */
export function isBulk(message: Message): boolean {
  return message.kind === 'append' || message.kind === 'fetched' || isSnapshotPart(message);
}

/** Whether a message contains part of a snapshot, from the leader or requested. */
export function isSnapshotPart(message: Message): message is SnapshotChunk | FetchedSnapshot {
  return message.kind === 'snapshot-chunk' || message.kind === 'fetched-snapshot';
}
