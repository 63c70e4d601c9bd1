import { countInZone } from '@commitlog/cluster';
import type { CatalogEntry, CatalogLog, CatalogReplica } from '../records/catalog-types.js';
import type { CopyLimit } from './copy-limit.js';
import {
  freeNodes,
  isAtRest,
  isInService,
  type Nodes,
  nodesOf,
  type PlacementChange,
  type Zones,
} from './placement.js';
import { preferredLeader } from './preferred-leader.js';

/** A replica moves to a node that has less load. */
export interface Move {
  /** The log's id. */
  readonly log: string;
  readonly from: string;
  readonly to: string;
}

/** Another replica should lead a log. */
export interface LeaderChange {
  /** The log's id. */
  readonly log: string;
  /** The replica's id. */
  readonly leader: string;
}

/** Nodes may differ by this part of the average, because each move copies a log. */
const tolerance = 0.1;

/** The load of the replicas, or of the leaders, on each node. */
class Shares {
  readonly #loads: Map<string, number>;

  /** Counts only nodes that are up. */
  constructor(nodes: Nodes) {
    const up = [...nodes].filter(([, state]) => isInService(state));
    this.#loads = new Map(up.map(([node]) => [node, 0]));
  }

  add(node: string, { load = 1 }: CatalogLog): void {
    const before = this.#loads.get(node);
    if (before !== undefined) this.#loads.set(node, before + load);
  }

  /** Whether some node has too much. */
  get isUneven(): boolean {
    const loads = [...this.#loads.values()];
    return loads.length > 1 && Math.max(...loads) - Math.min(...loads) > this.#differenceMax;
  }

  /**
   * Gives a log to the node that has least, if their difference is worth it and becomes smaller.
   * Otherwise a large log would move back and forth.
   */
  move({ load = 1 }: CatalogLog, from: string, candidates: readonly string[]): string | undefined {
    const [to] = [...candidates].sort((one, other) => this.#of(one) - this.#of(other));
    if (to === undefined || this.#of(from) - this.#of(to) <= Math.max(load, this.#differenceMax)) return undefined;
    this.#loads.set(from, this.#of(from) - load);
    this.#loads.set(to, this.#of(to) + load);
    return to;
  }

  #of(node: string): number {
    return this.#loads.get(node) ?? 0;
  }

  get #differenceMax(): number {
    const total = [...this.#loads.values()].reduce((sum, count) => sum + count, 0);
    return Math.max(1, (total / this.#loads.size) * tolerance);
  }
}

/**
 * Chooses replicas that move, so that all nodes have about the same load. A new node gets its share
 * in this way. The replica that should lead a log stays, and no zone gets more replicas of a log
 * than the old one had.
 *
 * @param limit counts the moves
 */
export function balancingMoves(
  entries: readonly CatalogEntry[],
  limit: CopyLimit,
  zones: Zones = new Map(),
): readonly Move[] {
  const shares = new Shares(limit.nodes);
  for (const entry of entries) for (const { node } of wantedOf(entry)) shares.add(node, entry.log);
  if (!shares.isUneven) return [];
  const moves: Move[] = [];
  for (const entry of entries) {
    if (!isSound(entry, limit.nodes)) continue;
    const { log, replicas } = entry;
    const wanted = wantedOf(entry);
    const leader = preferredLeader(entry);
    const free = freeNodes(replicas, limit.nodes);
    for (const replica of wanted) {
      if (replica === leader && wanted.length > 1) continue;
      const others = nodesOf(wanted.filter((other) => other !== replica));
      const inZone = (node: string): number => countInZone(node, others, zones);
      const candidates = free.filter((node) => inZone(node) <= inZone(replica.node));
      const to = shares.move(log, replica.node, candidates);
      if (to === undefined) continue;
      moves.push({ log: log.id, from: replica.node, to });
      limit.add(to);
      break;
    }
  }
  return moves;
}

/** Carries out a move, if the log has not changed since it was chosen. */
export function changeOf({ from, to }: Move, entry: CatalogEntry, nodes: Nodes): PlacementChange | undefined {
  const leaving = wantedOf(entry).filter(({ node }) => node === from);
  if (leaving.length !== 1 || !isSound(entry, nodes) || nodesOf(entry.replicas).includes(to)) return undefined;
  return { added: [to], leaving, why: `node "${to}" has less load than "${from}"` };
}

/** Chooses other leaders, so that all nodes lead about the same load. */
export function leaderChanges(entries: readonly CatalogEntry[], nodes: Nodes): readonly LeaderChange[] {
  const shares = new Shares(nodes);
  for (const entry of entries) {
    const leader = entry.log.state === 'active' ? preferredLeader(entry) : undefined;
    if (leader !== undefined) shares.add(leader.node, entry.log);
  }
  if (!shares.isUneven) return [];
  const changes: LeaderChange[] = [];
  for (const entry of entries) {
    const { log } = entry;
    const wanted = wantedOf(entry);
    if (log.state !== 'active' || wanted.length === 1 || !isSound(entry, nodes)) continue;
    const withSpace = nodesOf(wanted).filter((node) => nodes.get(node) !== 'full');
    const to = shares.move(log, preferredLeader(entry)!.node, withSpace);
    if (to !== undefined) changes.push({ log: log.id, leader: wanted.find(({ node }) => node === to)!.id });
  }
  return changes;
}

/** Whether all replicas of a log vote, on nodes that are up. Only such logs are moved. */
function isSound(entry: CatalogEntry, nodes: Nodes): boolean {
  const isUp = ({ node }: CatalogReplica): boolean => isInService(nodes.get(node));
  const wanted = wantedOf(entry);
  return entry.log.carrier === undefined && wanted.length > 0 && wanted.every(isUp) && isAtRest(entry.replicas);
}

function wantedOf({ replicas }: CatalogEntry): readonly CatalogReplica[] {
  return replicas.filter(({ state }) => state === 'wanted');
}
