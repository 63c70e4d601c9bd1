import type { MemberId } from './member.js';
import type { Progress } from './progress.js';
import type { Raft } from './raft.js';

/*
 * A new member copies the whole log, which takes disk and network time from appends. So the leader
 * limits the rate at which it reads old entries for a learner (`copyBytesPerSecond`). What the log
 * grows meanwhile is added to that rate, because otherwise a learner might never catch up. Voters
 * have no limit: a quorum may need them.
 *
 * A paused copy continues with the learner's next answer to a heartbeat.
 */

/** Whether a member may receive entries from the disk now. */
export function mayCopy(raft: Raft, member: MemberId, progress: Progress): boolean {
  const { copyBytesPerSecond, electionTimeoutMs } = raft.settings;
  if (copyBytesPerSecond === undefined || !raft.configuration.learners.includes(member)) return true;
  const bytesIn = (ms: number): number => (copyBytesPerSecond * ms) / 1000;
  const earned = progress.copyBytes + bytesIn(raft.nowMs - progress.copyCheckedAtMs);
  // The time between two heartbeats is not lost, but a long pause allows no burst.
  progress.copyBytes = Math.max(progress.copyBytes, Math.min(earned, bytesIn(electionTimeoutMs / 2)));
  progress.copyCheckedAtMs = raft.nowMs;
  return progress.copyBytes > 0;
}

/** The log has grown by this size, which members that copy it may receive in addition. */
export function addGrowth(raft: Raft, bytes: number): void {
  for (const progress of raft.progress.values()) {
    // A member that is down or full would later copy all of it without a limit.
    const isWorking = progress.state === 'replicate' && raft.isRecentlyHeard(progress);
    if (isWorking && progress.next < raft.tail.first) progress.copyBytes += bytes;
  }
}
