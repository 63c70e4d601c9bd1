import { type Configuration, isJoint, type MemberId, type MemberSet, nodeOf } from '@commitlog/raft';
import { nextOdd } from './voter-count.js';
import { countInZone } from './zones.js';

/** What the leader knows of a node. */
export interface KnownNode {
  /**
   * The disk that the node runs on, proved by a handshake over mutual TLS before it becomes a
   * member. A wiped disk has a new id.
   */
  readonly member: MemberId;
  /**
   * When gossip declared the node failed, on the clock of `nowMs`; `undefined` while it is alive or
   * only suspected.
   */
  readonly failedSinceMs: number | undefined;
}

/** The state from which the leader derives the next change of the membership. */
export interface ClusterView {
  readonly nowMs: number;
  /** The leader. */
  readonly self: MemberId;
  readonly configuration: Configuration;
  /** Number of nodes that should vote, once there are enough. Odd. */
  readonly targetVoters: number;
  /** By node id. */
  readonly nodes: ReadonlyMap<string, KnownNode>;
  /** Removed nodes. They stay out until they are added again. */
  readonly removed: ReadonlySet<string>;
  /** The zones of the nodes, by node id. Those without one share a zone. */
  readonly zones: ReadonlyMap<string, string>;
  /** The only node that votes for `default`; `undefined` if several do. */
  readonly onlyVoter?: string | undefined;
  /** Learners that have the whole log, and since when. */
  readonly caughtUpSinceMs: ReadonlyMap<MemberId, number>;
}

export interface ReconcileSettings {
  /** How long a learner must have kept up before it becomes a voter. */
  readonly stableMs: number;
  /**
   * How long a voter must have been down before it is replaced; longer than a pause, a restart or
   * an update.
   */
  readonly graceMs: number;
}

/** A change of the membership. */
export interface Change {
  readonly wanted: MemberSet;
  /** The reason, for the log. */
  readonly why: string;
}

/**
 * Returns the next change of the membership, if one is needed. It depends only on the present
 * state, so it can be called at any time, repeatedly. Gossip alone never removes a voter: a failed
 * voter is only replaced by a learner that has the whole log, and stays if there is none.
 */
export function reconcile(view: ClusterView, settings: ReconcileSettings): Change | undefined {
  if (isJoint(view.configuration)) return undefined;
  return (
    removeNodes(view, settings) ??
    addLearners(view) ??
    swapWipedDisk(view, settings) ??
    addVoters(view, settings) ??
    swapFailed(view, settings) ??
    spreadOverZones(view, settings) ??
    followOnlyVoter(view, settings) ??
    removeVoters(view)
  );
}

/**
 * Removes nodes, including all removed voters at once. Learners that have the whole log replace
 * them. If there are none, fewer nodes vote: two of three voters still keep every record on two
 * disks, a single voter would not. The last voter stays. The change waits until a majority of the
 * new voters is running: it could not be committed, and the group could not take it back.
 */
function removeNodes(view: ClusterView, settings: ReconcileSettings): Change | undefined {
  const { configuration, removed } = view;
  const stays = (member: MemberId): boolean => !removed.has(nodeOf(member));
  const out = [...configuration.voters, ...configuration.learners].filter((member) => !stays(member));
  if (out.length === 0) return undefined;
  const voters = configuration.voters.filter(stays);
  const ready = readyLearners(view, settings)
    .filter(stays)
    .slice(0, configuration.voters.length - voters.length);
  if (!hasQuorum([...voters, ...ready], view.nodes)) return undefined;
  const learners = configuration.learners.filter((learner) => stays(learner) && !ready.includes(learner));
  return { wanted: { voters: [...voters, ...ready], learners }, why: `removed: ${out.join(', ')}` };
}

/** Whether a member's node is up, and still has that member's disk. */
export function isRunning(member: MemberId, nodes: ClusterView['nodes']): boolean {
  const node = nodes.get(nodeOf(member));
  return node?.member === member && node.failedSinceMs === undefined;
}

function hasQuorum(voters: readonly MemberId[], nodes: ClusterView['nodes']): boolean {
  return voters.filter((voter) => isRunning(voter, nodes)).length > voters.length / 2;
}

/**
 * Adds new nodes, and new disks of known nodes, as learners. Only the newest disk of a node is
 * kept.
 */
function addLearners({ configuration, nodes, removed }: ClusterView): Change | undefined {
  const { voters, learners } = configuration;
  const isMember = (member: MemberId): boolean => voters.includes(member) || learners.includes(member);
  const added = [...nodes].filter(
    ([node, { member, failedSinceMs }]) => failedSinceMs === undefined && !removed.has(node) && !isMember(member),
  );
  if (added.length === 0) return undefined;
  const addedNodes = new Set(added.map(([node]) => node));
  const kept = learners.filter((learner) => !addedNodes.has(nodeOf(learner)));
  const members = added.map(([, { member }]) => member);
  return { wanted: { voters, learners: [...kept, ...members] }, why: `added as learner: ${members.join(', ')}` };
}

/**
 * Replaces a voter whose node has a new disk, because its votes and acknowledgements are lost. The
 * new disk takes its place once it has the log.
 */
function swapWipedDisk(view: ClusterView, settings: ReconcileSettings): Change | undefined {
  for (const voter of view.configuration.voters) {
    const now = view.nodes.get(nodeOf(voter))?.member;
    if (now === undefined || now === voter || !isReady(view, settings, now)) continue;
    return swap(view, voter, now, `${nodeOf(voter)} has a new disk`);
  }
  return undefined;
}

/** Adds voters up to the next odd number in one step, each from a zone with the fewest voters. */
function addVoters(view: ClusterView, settings: ReconcileSettings): Change | undefined {
  const { configuration, targetVoters } = view;
  const { voters, learners } = configuration;
  const size = nextOdd(voters.length);
  if (size > targetVoters) return undefined;
  const candidates = readyLearners(view, settings);
  if (voters.length + candidates.length < size) return undefined;
  const ready: MemberId[] = [];
  while (voters.length + ready.length < size) {
    const left = candidates.filter((learner) => !ready.includes(learner));
    ready.push(inEmptiestZone(view, left, [...voters, ...ready])!);
  }
  const wanted = {
    voters: [...voters, ...ready],
    learners: learners.filter((learner) => !ready.includes(learner)),
  };
  return { wanted, why: `promoted to voter: ${ready.join(', ')}; ${size} nodes vote` };
}

function swapFailed(view: ClusterView, settings: ReconcileSettings): Change | undefined {
  const [ready] = readyLearners(view, settings);
  if (ready === undefined) return undefined;
  const { nowMs, self, configuration, nodes } = view;
  for (const voter of configuration.voters) {
    const failedSinceMs = nodes.get(nodeOf(voter))?.failedSinceMs;
    if (voter === self || failedSinceMs === undefined || nowMs - failedSinceMs < settings.graceMs) continue;
    return swap(view, voter, ready, `${voter} has failed`);
  }
  return undefined;
}

/** Replaces a voter by a learner in a zone with at least two fewer voters. The leader stays. */
function spreadOverZones(view: ClusterView, settings: ReconcileSettings): Change | undefined {
  const { self, configuration } = view;
  const { voters } = configuration;
  const ready = inEmptiestZone(view, readyLearners(view, settings), voters);
  if (ready === undefined) return undefined;
  const most = votersInZone(view, ready, voters) + 2;
  const out = voters.find((voter) => voter !== self && votersInZone(view, voter, voters) >= most);
  return out && swap(view, out, ready, `${nodeOf(out)} is in the same zone as another voter`);
}

/** The first of the learners whose zones have the fewest of these voters. */
function inEmptiestZone(
  view: ClusterView,
  learners: readonly MemberId[],
  voters: readonly MemberId[],
): MemberId | undefined {
  return [...learners].sort((one, other) => votersInZone(view, one, voters) - votersInZone(view, other, voters))[0];
}

/** How many of these voters are in the same zone as a member. */
function votersInZone({ zones }: ClusterView, member: MemberId, voters: readonly MemberId[]): number {
  return countInZone(nodeOf(member), voters.map(nodeOf), zones);
}

/**
 * If there is only one voter, makes it the node that is also the only voter of `default`. Otherwise
 * the cluster would stop if either of two nodes failed.
 */
function followOnlyVoter(view: ClusterView, settings: ReconcileSettings): Change | undefined {
  const { configuration, onlyVoter } = view;
  const [voter, ...others] = configuration.voters;
  if (onlyVoter === undefined || others.length > 0 || nodeOf(voter!) === onlyVoter) return undefined;
  const ready = readyLearners(view, settings).find((learner) => nodeOf(learner) === onlyVoter);
  return ready && swap(view, voter!, ready, `${onlyVoter} is the only voter of "default"`);
}

/**
 * Demotes voters to learners if `targetVoters` was lowered, two at a time: failed nodes first, and
 * never the leader.
 */
function removeVoters({ self, configuration, targetVoters, nodes }: ClusterView): Change | undefined {
  const { voters, learners } = configuration;
  if (voters.length <= targetVoters) return undefined;
  const isFailed = (voter: MemberId): boolean => nodes.get(nodeOf(voter))?.failedSinceMs !== undefined;
  const others = voters.filter((voter) => voter !== self);
  const inOrder = [...others.filter(isFailed), ...others.filter((voter) => !isFailed(voter)).reverse()];
  const demoted = inOrder.slice(0, voters.length - Math.max(targetVoters, voters.length - 2));
  const wanted = { voters: voters.filter((voter) => !demoted.includes(voter)), learners: [...learners, ...demoted] };
  return { wanted, why: `demoted to learner: ${demoted.join(', ')}; ${targetVoters} voters are wanted` };
}

/**
 * Learners that can become voters now, of nodes without a voter, in the order in which they caught
 * up.
 */
function readyLearners(view: ClusterView, settings: ReconcileSettings): MemberId[] {
  const { configuration, caughtUpSinceMs } = view;
  const votingNodes = new Set(configuration.voters.map(nodeOf));
  return configuration.learners
    .filter((learner) => !votingNodes.has(nodeOf(learner)) && isReady(view, settings, learner))
    .sort((one, other) => caughtUpSinceMs.get(one)! - caughtUpSinceMs.get(other)!);
}

function isReady(view: ClusterView, { stableMs }: ReconcileSettings, member: MemberId): boolean {
  const { nowMs, configuration, nodes, caughtUpSinceMs } = view;
  const caughtUpSince = caughtUpSinceMs.get(member);
  return (
    configuration.learners.includes(member) &&
    isRunning(member, nodes) &&
    caughtUpSince !== undefined &&
    nowMs - caughtUpSince >= stableMs
  );
}

/**
 * The disk of a failed node stays as a learner, in case the node returns. A disk that its own node
 * has replaced is removed.
 */
function swap({ configuration, nodes }: ClusterView, out: MemberId, into: MemberId, why: string): Change {
  const { voters, learners } = configuration;
  const now = nodes.get(nodeOf(out))?.member;
  const isReplaced = now !== undefined && now !== out;
  const left = learners.filter((learner) => learner !== into);
  return {
    wanted: {
      voters: voters.map((voter) => (voter === out ? into : voter)),
      learners: isReplaced ? left : [...left, out],
    },
    why: `${why}: ${into} replaces ${out}`,
  };
}
