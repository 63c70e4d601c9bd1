import { setMaxListeners } from 'node:events';
import { ApiError } from '@commitlog/api';
import { type MemberId, type MemberStatus, membersOf, nodeOf } from '@commitlog/raft';
import type { ReplicatedLog } from '@commitlog/replicated-log';
import { type Clock, untilAborted, Wakeup } from '@commitlog/runtime';

/** A log or a store, on this node. */
export type Group = Pick<ReplicatedLog, 'member'>;

export interface HandOverComponents {
  /** The Raft group. */
  readonly group: Group;
  /** Decides between voters that are equally suitable. */
  readonly preferredNode?: string | undefined;
  /** Rung when the leader changes. */
  readonly wakeup: Wakeup;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

/** Maximum duration of a transfer, with all its attempts. */
export const handOverMsMax = 5000;
/** Maximum wait for the result of the election. The other nodes may be stopping, too. */
const electionMsMax = 2000;
/** Time for clients to learn the new leader from a node that stops, before it closes. */
export const lingerMs = 200;
/** Interval between checks whether another node leads. */
const everyMs = 20;
/** After this time, a node that has started counts as being as fast as the others. */
const settledMs = 5000;

/**
 * Transfers leadership to another node. An attempt ends after an election timeout, which a busy
 * machine can exceed, so there may be several.
 *
 * @returns the new leader
 * @throws the signal's reason; ApiError if no other voter is running, or none is elected
 */
export async function handOver({ group, preferredNode, wakeup, clock, signal }: HandOverComponents): Promise<MemberId> {
  const { member } = group;
  const tried: MemberId[] = [];
  while (member.isLeader) {
    signal.throwIfAborted();
    const successor = successorOf(group, '', { preferredNode, tried });
    if (member.status.members.some((each) => each.member === successor && each.isLost)) {
      throw new ApiError('FAILED_PRECONDITION', 'all other voters have stopped');
    }
    tried.push(successor);
    const isDone = await untilAborted(member.transfer(successor), signal);
    if (!isDone) await wakeup.next(everyMs, signal);
  }
  // Clients that still ask this node learn the new leader from it.
  const endMs = clock.monotonicMs() + electionMsMax;
  await wakeup.until(() => member.leader !== null || clock.monotonicMs() >= endMs, { everyMs, signal });
  if (member.leader === null) throw new ApiError('NO_LEADER', `no leader was elected within ${electionMsMax} ms`);
  return member.leader;
}

/**
 * Transfers those of the groups that this node leads. @throws the first error, after all have ended
 */
export async function handOverAll(
  groups: readonly Group[],
  clock: Clock,
  signal: AbortSignal = abortedAfter(clock, handOverMsMax),
): Promise<void> {
  setMaxListeners(0, signal);
  const wakeup = new Wakeup({ clock });
  const transfers = groups.filter(leadsOthers).map((group) => handOver({ group, wakeup, clock, signal }));
  for (const transfer of await Promise.allSettled(transfers)) if (transfer.status === 'rejected') throw transfer.reason;
}

/** Whether this node leads a group in which another voter could take over. */
export function leadsOthers({ member }: Group): boolean {
  return member.isLeader && member.status.configuration.configuration.voters.length > 1;
}

export function abortedAfter(clock: Clock, ms: number): AbortSignal {
  const abort = new AbortController();
  clock.after(ms, () => abort.abort(new ApiError('DEADLINE_EXCEEDED', `not within ${ms} ms`)));
  return abort.signal;
}

export interface Preferences extends Pick<HandOverComponents, 'preferredNode'> {
  /**
   * The targets of failed transfers, in order. Other voters come first, because one with a damaged
   * log responds but does not campaign.
   */
  readonly tried?: readonly MemberId[];
}

/** The voter that becomes the leader: the named one, or the first by {@link bySuitability}. */
export function successorOf({ member }: Group, node: string, preferences: Preferences = {}): MemberId {
  const { self, members, configuration } = member.status;
  const { voters } = configuration.configuration;
  if (node !== '') {
    const named = voters.find((voter) => nodeOf(voter) === node);
    if (named !== undefined) return named;
    const isMember = [...membersOf(configuration.configuration)].some((each) => nodeOf(each) === node);
    const code = isMember ? 'FAILED_PRECONDITION' : 'MEMBER_NOT_FOUND';
    throw new ApiError(code, `"${node}" is not a voter, so it cannot become the leader`, { metadata: { node } });
  }
  const others = members.filter((each) => each.member !== self && voters.includes(each.member));
  const [best] = others.sort(bySuitability(preferences));
  if (best !== undefined) return best.member;
  throw new ApiError('FAILED_PRECONDITION', 'there is no other voter that could become the leader');
}

/** Compares voters by a list of ranks. At the first difference, the higher rank wins. */
function bySuitability({ preferredNode, tried = [] }: Preferences): (a: MemberStatus, b: MemberStatus) => number {
  const ranksOf = ({ member, match, isCaughtUp, isFull, isLost, isPredecessor, steadyMs }: MemberStatus): number[] => {
    // Voters that were not tried come first, and then the one whose attempt is the oldest.
    const turn = -tried.lastIndexOf(member);
    if (isLost || !isCaughtUp) return [0, Number(!isLost), turn, match];
    // A node that has just started is slow, and clients may have no connection to it yet. One that
    // has just given up its leadership may be stopping: with 1 ms, it wins only over a silent node.
    const steadiness = Math.min(steadyMs, isPredecessor && steadyMs < settledMs ? 1 : settledMs);
    return [1, turn, Number(!isFull), steadiness, Number(nodeOf(member) === preferredNode), match];
  };
  return (a, b) => {
    const ofA = ranksOf(a);
    const differences = ranksOf(b).map((rank, at) => rank - (ofA[at] ?? 0));
    return differences.find((difference) => difference !== 0) ?? 0;
  };
}
