import { countInZone, nextOdd, oddUpTo } from '@commitlog/cluster';
import type { CatalogEntry, CatalogReplica } from '../records/catalog-types.js';

/**
 * `busy`: it is up, but must not receive another replica yet. `full`: it is up and keeps its
 * replicas, but has no disk space. `draining`: it is up, and gives its replicas to other nodes.
 * `down`: it may return soon. `gone`: it has been down for longer than the grace period. `removed`:
 * an administrator has removed it from the cluster.
 */
export type NodeState = 'up' | 'busy' | 'full' | 'draining' | 'down' | 'gone' | 'removed';

/** The nodes of the cluster. New replicas go to the first suitable ones. */
export type Nodes = ReadonlyMap<string, NodeState>;

/** Whether a node is up and keeps its replicas. */
export function isInService(state: NodeState | undefined): boolean {
  return state === 'up' || state === 'busy' || state === 'full';
}

/** The zones of the nodes. Those without one share a zone. */
export type Zones = ReadonlyMap<string, string>;

const noZones: Zones = new Map();

/** A change of a log's replicas. It takes effect as a whole. */
export interface PlacementChange {
  /** The nodes that get a new replica. */
  readonly added: readonly string[];
  readonly leaving: readonly CatalogReplica[];
  /** The reason, for the log. */
  readonly why: string;
}

/** Limits what a log without a quorum, whose old replicas cannot leave, takes in the catalog. */
const replicasMax = 16;

/** The smallest group that keeps its records if a disk is lost. */
const safeVoters = 3;

/** The largest odd number of voters that a log's settings and the members, up or down, allow. */
export function promisedVoters(replicas: number, nodes: Nodes): number {
  return oddUpTo(Math.min(replicas, nodes.size - nodesIn(nodes, 'removed').length));
}

/**
 * Chooses the nodes that found a log's group: an odd number, up to the requested one. Nodes that
 * are down for a short time count too, and so do those that are drained or full. Otherwise, a log
 * that is created during a restart would begin with fewer copies than requested. Nodes that are
 * gone fill a group up to three voters, so that no append is acknowledged by a single disk.
 */
export function chooseFounders(replicas: number, nodes: Nodes, zones: Zones = noZones): readonly string[] {
  const usable = (['up', 'down', 'draining', 'full'] as const).map((state) => nodesIn(nodes, state));
  if (usable.flat().length === 0) return [];
  const count = Math.min(promisedVoters(replicas, nodes), Math.max(oddUpTo(usable.flat().length), safeVoters));
  const chosen: string[] = [];
  for (const candidates of [...usable, nodesIn(nodes, 'gone')]) {
    chosen.push(...spread(candidates, count - chosen.length, chosen, zones));
  }
  return chosen;
}

/**
 * Returns the next change of a log's replicas, if one is needed. It depends only on the present
 * state, so it can be called at any time, repeatedly. Deleted logs are repaired like others,
 * because they may be undeleted.
 */
export function nextChange(entry: CatalogEntry, nodes: Nodes, zones: Zones = noZones): PlacementChange | undefined {
  const { log, replicas } = entry;
  const wanted = replicas.filter(({ state }) => state === 'wanted');
  // A new replica must learn the log from another one.
  const hasSource = wanted.length > 0 || replicas.some(({ state }) => state === 'leaving');
  if (log.founders === undefined || log.state === 'purged' || !hasSource) return undefined;
  // The leader of the carrier's group chooses the replicas until the log has moved.
  if (log.carrier !== undefined) return undefined;
  const view = { entry, wanted, nodes, zones };
  const change =
    replace(view, ['removed', 'gone']) ??
    grow(view) ??
    separate(view) ??
    replace(view, ['draining']) ??
    shrink(view) ??
    replaceUncreated(view);
  return change !== undefined && replicas.length + change.added.length <= replicasMax ? change : undefined;
}

/**
 * Whether no change of a log's replicas is in progress. Those that have left do not count, because
 * their nodes may never return.
 */
export function isAtRest(replicas: readonly CatalogReplica[]): boolean {
  return replicas.every(({ state, isJoining }) => state === 'left' || (state === 'wanted' && !isJoining));
}

/** What a change of a log depends on. */
interface View {
  readonly entry: CatalogEntry;
  readonly wanted: readonly CatalogReplica[];
  readonly nodes: Nodes;
  readonly zones: Zones;
}

/** Why a replica is replaced, by the state of its node. */
const reasons = { removed: 'was removed', gone: 'is gone', draining: 'is drained' } as const;

/**
 * Replaces a replica whose node is in one of the given states. If no other node can take it, the
 * replica stays where it is; but a removed node never keeps one. A replica that still joins is
 * given up: the others that join would wait for it.
 */
function replace(view: View, states: readonly (keyof typeof reasons)[]): PlacementChange | undefined {
  const { entry, wanted, nodes } = view;
  const { replicas } = entry;
  for (const state of states) {
    const away = wanted.filter(({ node }) => nodes.get(node) === state);
    const leaving = away.find(({ isJoining }) => isJoining) ?? away[0];
    if (leaving === undefined) continue;
    const staying = nodesOf(wanted.filter((replica) => replica !== leaving));
    const added = chooseReceivers(view, 1, staying);
    const mustWait = added.length === 0 && freeNodes(replicas, nodes, 'busy').length > 0;
    const canGo = wanted.length > 1 && (leaving.isJoining || (state === 'removed' && !mustWait));
    if (added.length === 0 && !canGo) return undefined;
    return { added, leaving: [leaving], why: `node "${leaving.node}" ${reasons[state]}` };
  }
  return undefined;
}

/**
 * Replaces a replica that a full node has not created, if another node is free. A log that leaves
 * its carrier can have one, because its founders must be on the carrier's nodes.
 */
function replaceUncreated(view: View): PlacementChange | undefined {
  const { entry, wanted, nodes } = view;
  const leaving = wanted.find(({ node, disk }) => disk === undefined && nodes.get(node) === 'full');
  // A new replica must learn the log from another one.
  if (leaving === undefined || entry.replicas.every(({ disk }) => disk === undefined)) return undefined;
  const staying = nodesOf(wanted.filter((replica) => replica !== leaving));
  const added = chooseReceivers(view, 1, staying);
  if (added.length === 0) return undefined;
  return { added, leaving: [leaving], why: `node "${leaving.node}" has no space for a new replica` };
}

/** Adds replicas up to the next odd number. */
function grow(view: View): PlacementChange | undefined {
  const { entry, wanted } = view;
  const { log } = entry;
  const count = nextOdd(wanted.length) - wanted.length;
  if (wanted.length + count > log.settings.replicas) return undefined;
  const added = chooseReceivers(view, count, nodesOf(wanted));
  if (added.length < count) return undefined;
  return { added, leaving: [], why: `${log.settings.replicas} replicas are wanted` };
}

/** Moves a replica to a zone that has at least two fewer. */
function separate({ entry, wanted, nodes, zones }: View): PlacementChange | undefined {
  if (zones.size === 0 || !isAtRest(entry.replicas)) return undefined;
  const on = nodesOf(wanted);
  const [added] = spread(freeNodes(entry.replicas, nodes), 1, on, zones);
  if (added === undefined) return undefined;
  const most = countInZone(added, on, zones) + 2;
  const leaving = wanted.find(({ node }) => countInZone(node, on, zones) >= most);
  if (leaving === undefined) return undefined;
  return { added: [added], leaving: [leaving], why: `"${leaving.node}" is in the same zone as another replica` };
}

/** Which replicas stay when there are too many: those of the nodes with the highest number. */
const worths: Readonly<Record<NodeState, number>> = {
  up: 2,
  busy: 2,
  full: 1,
  draining: 1,
  down: 0,
  gone: 0,
  removed: 0,
};

/**
 * Gives up surplus replicas: first those without data, then those whose nodes are not up, then
 * those in the zones with the most.
 */
function shrink({ entry, wanted, nodes, zones }: View): PlacementChange | undefined {
  const count = entry.log.settings.replicas;
  if (wanted.length <= count) return undefined;
  const worth = ({ disk, node }: CatalogReplica): number =>
    (disk === undefined ? 0 : 3) + worths[nodes.get(node) ?? 'gone'];
  const staying: CatalogReplica[] = [...wanted];
  const leaving: CatalogReplica[] = [];
  while (staying.length > count) {
    const on = nodesOf(staying);
    const inZone = ({ node }: CatalogReplica): number => countInZone(node, on, zones);
    staying.sort((one, other) => worth(one) - worth(other) || inZone(other) - inZone(one));
    leaving.push(staying.shift()!);
  }
  return { added: [], leaving, why: `${count} replicas are enough` };
}

/**
 * Chooses the nodes for new replicas, or returns an empty list if the log must wait for a busy
 * node. Using an idle node in a worse zone instead could put a majority into one zone, and the
 * replica would have to be copied a second time.
 *
 * @param others the nodes that keep their replicas
 */
function chooseReceivers({ entry, nodes, zones }: View, count: number, others: readonly string[]): readonly string[] {
  const candidates = [...freeNodes(entry.replicas, nodes), ...freeNodes(entry.replicas, nodes, 'busy')];
  const chosen = spread(candidates, count, others, zones);
  return chosen.some((node) => nodes.get(node) === 'busy') ? [] : chosen;
}

/**
 * The nodes that can take a new replica. A node has only one member of a group open, and a lost
 * replica is not open.
 */
export function freeNodes(
  replicas: readonly CatalogReplica[],
  nodes: Nodes,
  wanted: 'up' | 'busy' = 'up',
): readonly string[] {
  const taken = new Set(replicas.filter(({ state }) => state !== 'lost').map(({ node }) => node));
  return nodesIn(nodes, wanted).filter((node) => !taken.has(node));
}

/**
 * Takes nodes in their order, each from a zone that has as few as possible.
 *
 * @param others the nodes that have a replica already
 */
function spread(
  candidates: readonly string[],
  count: number,
  others: readonly string[],
  zones: Zones,
): readonly string[] {
  const chosen: string[] = [];
  const left = new Set(candidates);
  while (chosen.length < count && left.size > 0) {
    const taken = [...others, ...chosen];
    // The sort is stable.
    const [next] = [...left].sort((one, other) => countInZone(one, taken, zones) - countInZone(other, taken, zones));
    chosen.push(next!);
    left.delete(next!);
  }
  return chosen;
}

export function nodesOf(replicas: readonly CatalogReplica[]): readonly string[] {
  return replicas.map(({ node }) => node);
}

function nodesIn(nodes: Nodes, wanted: NodeState): readonly string[] {
  return [...nodes].filter(([, state]) => state === wanted).map(([node]) => node);
}
