import { broadcastAppend } from './appends.js';
import {
  encodeConfiguration,
  enterChange,
  isJoint,
  isVoter,
  leaveChange,
  type MemberSet,
  membershipProblem,
} from './configuration.js';
import type { RefusalReason } from './effect.js';
import type { Index } from './entry.js';
import type { MemberId } from './member.js';
import type { Raft } from './raft.js';
import { refuse } from './refusal.js';
import { syncProgress } from './roles.js';
import { isInTouch } from './sleep.js';
import { handOver } from './transfer.js';

/**
 * Changes the members to any other set in one request (§6). A change of voters uses a joint
 * configuration.
 */
export function proposeMembership(raft: Raft, expects: Index, wanted: MemberSet): void {
  const reason = whyNot(raft, expects, wanted);
  if (reason !== null) {
    refuse(raft, reason);
    return;
  }
  const next = enterChange(raft.configuration, wanted);
  const entry = raft.appendOwn('configuration', encodeConfiguration(next));
  raft.outbox.add({ kind: 'appended', first: entry.index, last: entry.index, term: raft.term });
  syncProgress(raft);
  broadcastAppend(raft);
}

function whyNot(raft: Raft, expects: Index, wanted: MemberSet): RefusalReason | null {
  if (!raft.isLeader) return 'not-leader';
  if (raft.transfer !== null) return 'transferring';
  // Before an entry of its own term is committed, a leader may not know of a change that an earlier
  // leader committed elsewhere, and the quorums of the two changes need not overlap (raft-dev, July
  // 2015).
  if (raft.commitIndex < raft.reignStart) return 'not-ready';
  const { index, configuration } = raft.configurations.current;
  if (index > raft.commitIndex || isJoint(configuration)) return 'change-in-progress';
  if (expects !== index) return 'unexpected-configuration';
  if (membershipProblem(wanted) !== null) return 'invalid-membership';
  const isReady = wanted.voters.every((voter) => isVoter(configuration, voter) || isCaughtUp(raft, voter));
  return isReady ? null : 'not-caught-up';
}

/**
 * A new voter that lacks most of the log would block commits while it catches up (thesis §4.2.1).
 * So it is a learner first.
 */
export function isCaughtUp(raft: Raft, member: MemberId): boolean {
  const progress = raft.progress.get(member);
  if (progress === undefined) return false;
  const isSleeping = raft.sleep.isAsleep && isInTouch(raft, progress);
  const isHeard = isSleeping || raft.isRecentlyHeard(progress);
  return isHeard && progress.isKeepingUp(raft.nowMs, raft.settings.electionTimeoutMs);
}

/**
 * Runs after the commit index has moved. The current leader replaces a committed joint
 * configuration by the new one. A leader that is not a voter in a committed configuration steps
 * down (§6).
 */
export function maybeFinishChange(raft: Raft): void {
  const { index, configuration } = raft.configurations.current;
  if (index > raft.commitIndex) return;
  if (isJoint(configuration)) {
    raft.appendOwn('configuration', encodeConfiguration(leaveChange(configuration)));
    syncProgress(raft);
    broadcastAppend(raft);
  } else if (!isVoter(configuration, raft.self)) {
    for (const [member, progress] of raft.progress) {
      if (member === raft.self) continue;
      const commit = Math.min(progress.match, raft.commitIndex);
      raft.send({ kind: 'commit-notice', term: raft.term, commit }, member);
    }
    handOver(raft, 'is no voter any more');
  }
}
