import type { Index } from './entry.js';
import { pauseMax } from './fetching.js';
import { type MemberId, nodeOf } from './member.js';
import { isCaughtUp } from './membership.js';
import type { ProgressState } from './progress.js';
import type { Raft } from './raft.js';

/** State of a member, as its leader sees it. */
export interface MemberStatus {
  readonly member: MemberId;
  readonly state: ProgressState;
  readonly match: Index;
  readonly isCaughtUp: boolean;
  /** For how long it has responded to this leader without a pause; 0 if it is silent. */
  readonly steadyMs: number;
  /** Set if its node has probably ended or has left this group, until it responds again. */
  readonly isLost?: true;
  /** Set if it has recently shown that its disk is full. It may still be caught up. */
  readonly isFull?: true;
  /** Set if it has transferred its leadership to this leader. Not set together with `isLost`. */
  readonly isPredecessor?: true;
}

/** Empty unless this member leads. */
export function memberStatuses(raft: Raft): MemberStatus[] {
  const predecessor = raft.predecessor?.term === raft.term ? raft.predecessor.member : null;
  const members: MemberStatus[] = [];
  for (const [member, progress] of raft.progress) {
    const { state, match, isLost } = progress;
    const steadyMs = progress.steadyMs(raft.nowMs);
    // `nowMs` may be outdated in a sleeping group. A member with a full disk keeps it awake.
    const isFull = raft.nowMs < progress.fullUntilMs && !raft.sleep.isAsleep;
    const status = { member, state, match, isCaughtUp: isCaughtUp(raft, member), steadyMs, ...(isFull && { isFull }) };
    if (isLost) members.push({ isLost, ...status });
    else members.push(member === predecessor ? { isPredecessor: true, ...status } : status);
  }
  return members;
}

/** A node has probably ended. */
export function noteLost(raft: Raft, node: string): void {
  for (const [member, progress] of raft.progress) if (nodeOf(member) === node) progress.isLost = true;
}

/**
 * A follower's request has shown that its disk is full. Only every other request goes to the
 * leader, and each may follow a pause.
 */
export function markFull(raft: Raft, member: MemberId): void {
  const progress = raft.progress.get(member);
  const validMs = (2 * pauseMax + 3) * raft.settings.electionTimeoutMs;
  if (progress !== undefined) progress.fullUntilMs = raft.nowMs + validMs;
}
