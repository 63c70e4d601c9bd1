import type { Progress } from './progress.js';
import type { Raft } from './raft.js';

/*
 * A quorum commits without its slowest voter. Under constant load that voter would fall behind
 * without limit, and the group could not use it when another one fails. So the leader counts how
 * much a working voter has fallen behind, and refuses proposals beyond `lagBytesMax`. Then the
 * group accepts data as fast as that voter stores it.
 *
 * A voter that acknowledges nothing for an election timeout is down, or its disk is full or hangs.
 * It delays nothing, and what it misses meanwhile does not count when it returns.
 */

/** Counts new entries for each working member. */
export function addLag(raft: Raft, bytes: number): void {
  for (const progress of raft.progress.values()) if (isWorking(raft, progress)) progress.lagBytes += bytes;
}

/** A member has acknowledged more entries, which had this size. */
export function reduceLag(raft: Raft, progress: Progress, bytes: number): void {
  progress.advancedAtMs = raft.nowMs;
  progress.lagBytes = progress.match === raft.lastIndex ? 0 : Math.max(0, progress.lagBytes - bytes);
}

/** Whether proposals must wait for a voter. */
export function isVoterLagging(raft: Raft): boolean {
  const { lagBytesMax = Number.POSITIVE_INFINITY } = raft.settings;
  for (const [member, progress] of raft.progress) {
    if (progress.lagBytes <= lagBytesMax || !isWorking(raft, progress)) continue;
    if (raft.configuration.voters.includes(member)) return true;
  }
  return false;
}

function isWorking(raft: Raft, { state, advancedAtMs }: Progress): boolean {
  return state === 'replicate' && raft.nowMs - advancedAtMs < raft.settings.electionTimeoutMs;
}
