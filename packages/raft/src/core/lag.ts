import type { MemberId } from './member.js';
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
 *
 * A throttled group alternates between accepting and refusing many times in a second. To give
 * operators a steady answer, the leader adds up how long refused proposals wait for each voter.
 */

/** A voter throttles its group once proposals have waited for this many election timeouts. */
const waitedTimeoutsMin = 2;
/** After this many election timeouts without a wait, the earlier waits no longer count. */
const quietTimeouts = 10;

/** Counts new entries for each working member. */
export function addLag(raft: Raft, bytes: number): void {
  for (const progress of raft.progress.values()) if (isWorking(raft, progress)) progress.lagBytes += bytes;
}

/** A member has acknowledged more entries, which had this size. */
export function reduceLag(raft: Raft, progress: Progress, bytes: number): void {
  progress.lagBytes = progress.match === raft.lastIndex ? 0 : Math.max(0, progress.lagBytes - bytes);
  if (progress.isAwaited) countWait(raft, progress);
  progress.advancedAtMs = raft.nowMs;
}

/** Whether proposals must wait for a voter. */
export function isVoterLagging(raft: Raft): boolean {
  for (const [member, progress] of raft.progress) if (isLagging(raft, member, progress)) return true;
  return false;
}

/** A proposal was refused, and now waits for the voters that lag. */
export function beginWait(raft: Raft): void {
  for (const [member, progress] of raft.progress) {
    if (progress.isAwaited || !isLagging(raft, member, progress)) continue;
    if (!hasWaitedRecently(raft, progress, raft.nowMs)) progress.awaitedMs = 0;
    progress.isAwaited = true;
    progress.awaitedAtMs = raft.nowMs;
  }
}

/** Whether proposals keep waiting for this member. */
export function isThrottling(raft: Raft, progress: Progress, nowMs: number): boolean {
  const isLasting = progress.awaitedMs >= waitedTimeoutsMin * raft.settings.electionTimeoutMs;
  return isLasting && hasWaitedRecently(raft, progress, nowMs);
}

/** The wait has lasted until this acknowledgement, or until the member counted as silent. */
function countWait(raft: Raft, progress: Progress): void {
  const untilMs = Math.min(raft.nowMs, progress.advancedAtMs + raft.settings.electionTimeoutMs);
  progress.awaitedMs += untilMs - progress.awaitedAtMs;
  progress.awaitedAtMs = untilMs;
  progress.isAwaited = isTooFarBehind(raft, progress);
}

function hasWaitedRecently(raft: Raft, { awaitedAtMs }: Progress, nowMs: number): boolean {
  return nowMs - awaitedAtMs < quietTimeouts * raft.settings.electionTimeoutMs;
}

function isLagging(raft: Raft, member: MemberId, progress: Progress): boolean {
  return isTooFarBehind(raft, progress) && raft.configuration.voters.includes(member);
}

function isTooFarBehind(raft: Raft, progress: Progress): boolean {
  const { lagBytesMax = Number.POSITIVE_INFINITY } = raft.settings;
  return progress.lagBytes > lagBytesMax && isWorking(raft, progress);
}

function isWorking(raft: Raft, { state, advancedAtMs }: Progress): boolean {
  return state === 'replicate' && raft.nowMs - advancedAtMs < raft.settings.electionTimeoutMs;
}
