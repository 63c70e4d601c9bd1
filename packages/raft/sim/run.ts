import { createHash } from 'node:crypto';
import type { SeedResult, Traced } from '@commitlog/simulation/swarm';
import {
  type Configuration,
  type CoreStatus,
  decodeConfiguration,
  InvariantError,
  isVoter,
} from '../src/core/index.js';
import { Clients } from './clients.js';
import { SimCluster } from './cluster.js';
import { empty, Faults } from './faults.js';
import { LostPeers } from './lost-peers.js';
import type { SimNode } from './node.js';
import { Operator } from './operator.js';
import { drawPlan, type Plan } from './plan.js';
import { isHeldByQuorum } from './quorums.js';
import { watchReads } from './reads.js';
import { watchSleepers } from './sleepers.js';
import { Violation } from './violation.js';
import { watchStates } from './watch.js';
import type { SimTrace } from './world-event.js';
import { tracedCluster } from './world-trace.js';

/** Result of one seed. */
export interface RunResult extends SeedResult {
  readonly commits: number;
  readonly events: number;
  /** Number of faults of each kind. */
  readonly fired: Readonly<Record<string, number>>;
  readonly traceHash: string | null;
}

/** Far more than any run needs. Beyond it, messages cause further messages without end. */
const eventsMax = 2_000_000;

/** Runs one seed, which determines everything that happens. */
export function runSeed(seed: string, options: Traced = {}): RunResult {
  const plan = drawPlan(seed);
  const { onTrace } = options;
  const hash = onTrace === undefined ? null : createHash('sha256');
  const write: SimTrace = (event) => {
    const line = `${JSON.stringify(event)}\n`;
    hash?.update(line);
    onTrace?.(line);
  };
  const traced = hash === null ? null : tracedCluster(plan.cluster, write);
  const cluster = traced?.cluster ?? new SimCluster(plan.cluster);
  watchStates(cluster);
  watchReads(cluster);
  if (plan.cluster.isSleepOn) watchSleepers(cluster);
  const operator = new Operator(cluster, plan);
  const faults = new Faults(cluster, plan, operator);
  const lostPeers = new LostPeers(cluster);
  const clients = new Clients(cluster, plan);
  let violation: RunResult['violation'] = null;
  let vacuous: string | null = null;
  try {
    cluster.start();
    clients.start();
    operator.start();
    faults.start();
    lostPeers.start();
    const isDone = (): boolean => cluster.events.ran > eventsMax;
    if (cluster.runUntil(isDone, plan.faultsMs))
      throw new Violation('11 bounds', 'members answer each other without end');
    // A disk is wiped only if no other one is damaged and no change is in progress. Make that
    // possible.
    operator.isChanging = false;
    cluster.runUntil(() => faults.missing === null, plan.faultsMs * 2);
    vacuous = whyVacuous(cluster, plan, faults);
    faults.isStopped = true;
    operator.isStopped = true;
    lostPeers.isStopped = true;
    checkLiveness(cluster, plan, clients);
  } catch (error) {
    violation = violationOf(error, cluster.nowMs);
    traced?.world.violated(violation.invariant, violation.what);
  }
  return {
    seed,
    violation,
    vacuous,
    commits: cluster.record.lastCommitted,
    simulatedMs: cluster.nowMs,
    events: cluster.events.ran,
    sometimes: cluster.sometimes.counts(),
    fired: Object.fromEntries(faults.fired),
    traceHash: hash?.digest('hex') ?? null,
  };
}

function violationOf(error: unknown, atMs: number): NonNullable<RunResult['violation']> {
  if (error instanceof Violation) return { invariant: error.invariant, what: error.message, atMs };
  if (error instanceof InvariantError) return { invariant: 'an assertion of the core', what: error.message, atMs };
  // Any other exception of a core is an error too: it would have stopped a process.
  return {
    invariant: 'no exception',
    what: error instanceof Error ? (error.stack ?? error.message) : String(error),
    atMs,
  };
}

function whyVacuous(cluster: SimCluster, plan: Plan, faults: Faults): string | null {
  const { lastCommitted } = cluster.record;
  if (lastCommitted < plan.faultsMs / 2000) return `only ${lastCommitted} entries were committed`;
  return faults.missing === null ? null : `the fault ${faults.missing} never happened`;
}

/**
 * Repairs a quorum, and freezes all other nodes and faults. Then there must be one leader within
 * ten election timeouts, an acknowledgement for every client's next append, and equal logs. Faults
 * that always end would hide livelocks.
 */
function checkLiveness(cluster: SimCluster, plan: Plan, clients: Clients): void {
  clients.isStopped = true;
  const healed = chooseHealed(cluster);
  if (plan.faults.has('rot')) leaveTail(cluster, healed);
  cluster.network.healAll();
  for (const node of cluster.nodes) if (!healed.includes(node)) freeze(cluster, node);
  cluster.network.quality = { delayMsMin: 0.2, delayMsMax: 2, drop: 0, duplicate: 0, late: 0, lateMsMax: 0 };
  for (const node of healed) {
    node.effectsToCrash = -1;
    node.disk.stalledUntilMs = 0;
    node.disk.quality = { ...node.disk.quality, readMsMax: 20 };
    node.disk.isNextSyncFailing = false;
    node.onFatal = (failed) => cluster.events.after(1, () => failed.start());
    node.resume();
    node.start();
    empty(node);
  }
  if (plan.faults.has('rot')) damageLongest(healed);
  const { electionTimeoutMs } = cluster.settings;
  // An election timeout is random, from one to two times the setting.
  const withinMs = 10 * 2 * electionTimeoutMs;
  clients.reachable = () => healed;
  const leaders = (): readonly SimNode[] => healed.filter((node) => node.isLeader);
  demand(
    cluster,
    'liveness: one leader',
    withinMs,
    () => leaders().length === 1,
    () => describe(healed),
  );
  // A quorum may need a member that lags by thousands of entries, which takes a while with a window
  // of one entry.
  const isCommitted = (): boolean =>
    leaders().length === 1 && leaders()[0]!.core!.commitIndex >= leaders()[0]!.core!.status.lastIndex;
  demand(cluster, "liveness: the leader's log is committed", 60_000, isCommitted, () => describe(healed));
  let waiting = 4;
  const acknowledged = (): void => {
    waiting -= 1;
  };
  for (let client = waiting; client > 0; client--) clients.appendUntilAcknowledged(acknowledged);
  demand(
    cluster,
    'liveness: appends are acknowledged',
    10_000,
    () => waiting === 0,
    () => describe(healed),
  );
  if (plan.faults.has('rot')) damageForgotten(healed);
  // With a window of one entry a learner that lags by thousands of entries takes a while.
  demand(
    cluster,
    'liveness: equal logs',
    120_000,
    () => areEqual(healed),
    () => describe(healed),
  );
  // A late message of the same term may still hand over leadership.
  cluster.runFor(plan.cluster.network.lateMsMax);
  checkStability(cluster, healed);
}

/** The leader adds an entry that no other member receives before the network is repaired. */
function leaveTail(cluster: SimCluster, healed: readonly SimNode[]): void {
  const leader = healed.find((node) => node.isLeader && !node.isPaused);
  if (leader === undefined) return;
  cluster.cutOff(leader);
  cluster.propose(leader);
}

/**
 * Damages one entry on the member with the longest log, which all others have compacted. If every
 * quorum needs that member, there is no leader until a member that does not lead has repaired it.
 */
function damageLongest(healed: readonly SimNode[]): void {
  if (healed.some((node) => node.disk.rotten.size > 0)) return;
  const [longest, ...others] = [...healed].sort((one, other) => compareLogs(other.core!.status, one.core!.status));
  const forgotten = Math.min(...others.map((node) => node.core!.status.firstIndex - 1));
  const { firstIndex, durableIndex } = longest!.core!.status;
  if (others.length === 0 || forgotten < firstIndex || forgotten > durableIndex) return;
  longest!.disk.rotten.add(forgotten);
  longest!.command({ kind: 'unreadable', indexes: [forgotten] });
}

/** §5.4.1 */
function compareLogs(one: CoreStatus, other: CoreStatus): number {
  return one.lastTerm - other.lastTerm || one.lastIndex - other.lastIndex;
}

/**
 * Damages another entry, which the leader's log has compacted, on a member that lacks nothing else.
 */
function damageForgotten(healed: readonly SimNode[]): void {
  const leader = healed.find((node) => node.isLeader)!;
  const forgotten = leader.core!.status.firstIndex - 1;
  const victim = healed.find((node) => node !== leader && node.core!.status.firstIndex <= forgotten);
  if (victim === undefined) return;
  victim.disk.rotten.add(forgotten);
  victim.command({ kind: 'unreadable', indexes: [forgotten] });
}

/**
 * Nothing changes any more, so the leader must stay. Without pre-vote, a member that receives
 * nothing may depose leaders.
 */
function checkStability(cluster: SimCluster, healed: readonly SimNode[]): void {
  const { electionTimeoutMs, isPreVoteOn } = cluster.settings;
  if (!isPreVoteOn) return;
  const leader = healed.find((node) => node.isLeader);
  const term = leader?.core?.term;
  if (leader !== undefined) {
    if (cluster.random.fork('stability').chance(0.5)) hideLeader(cluster, healed, leader);
    else loseLeaderInTurns(cluster, healed, leader);
  }
  const isDeposed = cluster.runUntil(() => !leader?.isLeader || leader.core!.term !== term, 10 * electionTimeoutMs);
  if (!isDeposed) return;
  throw new Violation('liveness: leadership is stable', `${leader?.member} led term ${term}\n${describe(healed)}`);
}

/**
 * One member after the other is told that it has lost the leader, and hears it again before the
 * next one is. The leader's process runs, so it must stay.
 */
function loseLeaderInTurns(cluster: SimCluster, healed: readonly SimNode[], { member }: SimNode): void {
  const { heartbeatMs, electionTimeoutMs } = cluster.settings;
  const others = healed.filter((node) => node.member !== member);
  for (let turn = 0; others.length > 0 && turn * 3 * heartbeatMs < 9 * electionTimeoutMs; turn += 1) {
    const node = others[turn % others.length]!;
    cluster.events.after(turn * 3 * heartbeatMs, () => node.command({ kind: 'peer-lost', member }));
  }
}

/**
 * One unneeded voter no longer receives the leader's messages, but all others. No member may vote
 * for it.
 */
function hideLeader(cluster: SimCluster, healed: readonly SimNode[], leader: SimNode): void {
  const { configuration } = leader.core!.configuration;
  const isSpared = (node: SimNode): boolean => {
    const others = healed.filter((other) => other !== node).map((other) => other.member);
    return node !== leader && isHeldByQuorum(configuration, (member) => others.includes(member));
  };
  const spared = healed.find((node) => isVoter(configuration, node.member) && isSpared(node));
  if (spared !== undefined) cluster.network.cut(leader.name, spared.name);
}

/**
 * The permanent faults: a stopped machine, a hung disk, a member that receives nothing, and one
 * that sends nothing.
 */
function freeze(cluster: SimCluster, node: SimNode): void {
  const others = cluster.nodes.filter((other) => other !== node).map((other) => other.name);
  node.effectsToCrash = -1;
  node.onFatal = undefined;
  node.resume();
  switch (cluster.random.fork(`freeze ${node.name}`).below(4)) {
    case 0:
      node.crash();
      break;
    case 1:
      node.disk.stalledUntilMs = Number.POSITIVE_INFINITY;
      // A hung disk has no effect until the first write.
      for (let at = 0; at < 5; at++)
        cluster.events.after(at * 200, () => {
          if (node.isUp) cluster.propose(node);
        });
      break;
    case 2:
      for (const other of others) cluster.network.cut(other, node.name);
      break;
    default:
      for (const other of others) cluster.network.cut(node.name, other);
  }
}

function demand(cluster: SimCluster, what: string, withinMs: number, isTrue: () => boolean, tell: () => string): void {
  if (!cluster.runUntil(isTrue, withinMs)) throw new Violation(what, `not within ${withinMs} ms\n${tell()}`);
}

/**
 * The smallest set that is a quorum in every configuration that may be in use; all nodes if a
 * damaged disk needs repair.
 */
function chooseHealed(cluster: SimCluster): SimNode[] {
  const configurations = cluster.nodes.flatMap(configurationsOf);
  const healed = [...cluster.nodes];
  if (cluster.nodes.some((node) => node.disk.rotten.size > 0 || (node.core?.status.unreadable ?? 0) > 0)) return healed;
  const random = cluster.random.fork('heal');
  for (let tries = 0; tries < cluster.nodes.length * 2; tries++) {
    const left = healed.filter((_, at) => at !== tries % healed.length || random.chance(0.3));
    const members = left.map((node) => node.member);
    const isEnough = configurations.every((each) => isHeldByQuorum(each, (member) => members.includes(member)));
    if (isEnough && left.length > 0) healed.splice(0, healed.length, ...left);
  }
  return healed;
}

/** Every configuration on a node's disk, on its way there, or in its core. */
function configurationsOf(node: SimNode): Configuration[] {
  const found: Configuration[] = [];
  for (const image of [node.disk.view, node.disk.synced]) {
    if (image.snapshot !== null) found.push(image.snapshot.meta.configuration);
    for (const entry of image.entries) if (entry.type === 'configuration') found.push(decodeConfiguration(entry.data));
  }
  if (node.core !== null) found.push(node.core.configuration.configuration);
  // Old configurations were replaced long ago, but this node may not know by which one.
  return found.slice(-4);
}

function areEqual(healed: readonly SimNode[]): boolean {
  const leader = healed.find((node) => node.isLeader);
  if (leader === undefined) return false;
  const { configuration } = leader.core!.configuration;
  const members = new Set([...configuration.voters, ...configuration.learners]);
  return healed
    .filter((node) => members.has(node.member))
    .every(
      (node) =>
        node.core?.commitIndex === leader.core!.status.lastIndex &&
        node.machine.index === leader.machine.index &&
        node.machine.hash === leader.machine.hash,
    );
}

function describe(nodes: readonly SimNode[]): string {
  return nodes
    .map((node) => {
      const { members, configuration, ...rest } = node.core?.status ?? { members: [], configuration: null };
      return `${node.member}: ${JSON.stringify(rest)} ${JSON.stringify(configuration)} ${JSON.stringify(members)}`;
    })
    .join('\n');
}
