import { isVoter } from './configuration.js';
import { isThrottling } from './lag.js';
import { type MemberId, nodeOf } from './member.js';
import type { Progress } from './progress.js';
import type { Raft } from './raft.js';
import { isInTouch } from './sleep.js';

/*
 * Whether the group could count on a member if another one failed. The answer is for operators and
 * clients: no vote or commit depends on it. `isCaughtUp` is too strict for them, because a member
 * of a busy group often misses it for a moment.
 *
 * A member is in sync if it has answered recently, and has stored all entries except recent ones. A
 * sleeping member has every entry, and stays in sync without answers. If its link fails in either
 * direction, or it is closed, the leader wakes up and asks it again (`sleep.ts`, rules 4 and 5).
 */

/** A member or node without an answer for this many election timeouts is out of reach. */
export const silentTimeoutsMax = 10;
/** With the default timeout, this equals the default of Kafka's `replica.lag.time.max.ms`. */
const lagTimeoutsMax = 30;

/** Whether a member keeps up with its leader. */
export interface MemberSync {
  readonly member: MemberId;
  readonly isVoter: boolean;
  /** `unknown`: the leader or the member is new. This lasts for ten election timeouts at most. */
  readonly state: 'in-sync' | 'out-of-sync' | 'unknown';
  /**
   * Set while the leader keeps refusing proposals because this member lags (`lagBytesMax`): from
   * when they have waited for two election timeouts in total, until none has waited for ten.
   */
  readonly isThrottling?: true;
}

/** @param nowMs the present time: `raft.nowMs` stands still while the group sleeps */
export function syncOfMembers(raft: Raft, nowMs: number): MemberSync[] {
  return Array.from(raft.progress, ([member, progress]) => {
    const sync: MemberSync = {
      member,
      isVoter: isVoter(raft.configuration, member),
      state: member === raft.self || isSleeping(raft, member, progress) ? 'in-sync' : stateOf(raft, progress, nowMs),
    };
    return isThrottling(raft, progress, nowMs) ? { isThrottling: true, ...sync } : sync;
  });
}

function isSleeping(raft: Raft, member: MemberId, progress: Progress): boolean {
  const { isAsleep, heardNodes } = raft.sleep;
  return isAsleep && isInTouch(raft, progress) && heardNodes?.has(nodeOf(member)) === true;
}

function stateOf(raft: Raft, { createdAtMs, heardAtMs, completeAtMs }: Progress, nowMs: number): MemberSync['state'] {
  const isWithin = (timeouts: number, atMs: number): boolean =>
    nowMs - atMs < timeouts * raft.settings.electionTimeoutMs;
  if (isWithin(silentTimeoutsMax, heardAtMs) && isWithin(lagTimeoutsMax, completeAtMs)) return 'in-sync';
  return isWithin(silentTimeoutsMax, createdAtMs) ? 'unknown' : 'out-of-sync';
}
