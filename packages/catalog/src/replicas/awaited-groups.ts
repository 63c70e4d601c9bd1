import type { SystemStore } from '@commitlog/cluster';
import { pagesOf } from '@commitlog/cluster';
import { type Clock, Pace, TaskLimit, untilAborted } from '@commitlog/runtime';
import { isUnderReplicated, isVoting, spareVoters } from '../placement/logs-health.js';
import type { Nodes } from '../placement/placement.js';
import { entryOf, logsPerTurn, memberOf, prefixes, readEntry } from '../records/catalog-records.js';
import type { CatalogEntry, CatalogLog, CatalogReplica } from '../records/catalog-types.js';
import type { Replicas } from './replicas.js';

/**
 * `behind`: this node's replica lacks records, or is not open. `copying`: the group lacks a voter,
 * which is being copied or waits its turn. `leaderless`: most of its nodes are up, but this one
 * knows no leader. `stopped`: most of its nodes are down.
 */
export type WaitReason = 'behind' | 'copying' | 'leaderless' | 'stopped';

/** A log or a carrier that keeps this node from being ready. */
export interface AwaitedGroup {
  readonly log: Pick<CatalogLog, 'id' | 'name' | 'state'>;
  readonly reason: WaitReason;
}

export interface AwaitedGroupsComponents {
  readonly store: SystemStore;
  readonly replicas: Pick<Replicas, 'replicaOf'>;
  readonly nodes: () => Nodes;
  /** Whether this node is known to have lost no replica that still awaits its replacement. */
  readonly isComplete: () => Promise<boolean>;
  /** The names in the directory of this node's replicas. */
  readonly directories: () => Promise<readonly string[]>;
  readonly clock: Clock;
}

/** Number of logs that are confirmed at the same time. */
const confirmingMax = 64;
const replicaId = /^[0-9a-f]{32}$/;

/** Finds the Raft groups of the catalog that a node must wait for after its start. */
export class AwaitedGroups {
  readonly #node: string;
  readonly #with: AwaitedGroupsComponents;
  /** The ids of this node's replicas that have caught up once. */
  readonly #confirmed: Set<string> = new Set();
  /** The catalog forgets the replicas of a removed node, which reports no loss when it returns. */
  #hasForgotten = false;

  constructor(node: string, components: AwaitedGroupsComponents) {
    this.#node = node;
    this.#with = components;
  }

  /**
   * @param among the ids of the logs to look at. Default: all
   * @throws KvError if the catalog has no leader; the signal's reason
   */
  async find(signal: AbortSignal, among?: readonly string[]): Promise<readonly AwaitedGroup[]> {
    const entries = await this.#entries(signal, among);
    // After the catalog: the mark is cleared before the catalog learns of a loss.
    const isComplete = !this.#hasForgotten && (await this.#with.isComplete());
    const nodes = this.#with.nodes();
    const limit = new TaskLimit(confirmingMax);
    const reasonOf = async (entry: CatalogEntry): Promise<WaitReason | undefined> => {
      // Waiting does not bring back the disks of a majority.
      if (entry.replicas.filter(isVoting).length * 2 <= membersOf(entry).length) return undefined;
      const own = entry.replicas.find((replica) => replica.node === this.#node && isVoting(replica));
      if (own === undefined) return isComplete ? undefined : copyOf(entry, this.#node, nodes);
      if (this.#confirmed.has(own.id)) return undefined;
      // A log that leaves its carrier serves nothing here yet, and its founder may be on a lost
      // disk.
      if (entry.log.carrier !== undefined) return isComplete ? undefined : unlessStopped('copying', entry, nodes);
      return await limit.run(() => this.#confirm(entry, own, nodes, signal));
    };
    const reasons = await untilAborted(Promise.all(entries.map(reasonOf)), signal);
    return reasons.flatMap((reason, at) => (reason === undefined ? [] : [{ log: entries[at]!.log, reason }]));
  }

  /** The logs with replicas of their own. Deleted ones count, because they may be undeleted. */
  async #entries(signal: AbortSignal, among: readonly string[] | undefined): Promise<readonly CatalogEntry[]> {
    const { store, clock } = this.#with;
    const ids = new Set(among);
    if (among === undefined) {
      // Before the catalog, which knows a replica before its directory exists.
      const forgotten = new Set((await this.#with.directories()).filter((name) => replicaId.test(name)));
      // These reads are linearizable, so this node's copy of the catalog is current afterwards.
      for await (const page of pagesOf({ prefix: prefixes.replicas, signal }, this.#with)) {
        for (const { key } of page.entries) {
          const [, log, replica] = key.split('/');
          ids.add(log!);
          forgotten.delete(replica!);
        }
      }
      this.#hasForgotten = forgotten.size > 0;
    }
    const entries: CatalogEntry[] = [];
    const pace = new Pace({ clock, signal }, logsPerTurn);
    for (const id of [...ids]) {
      await pace.next();
      const stored = await readEntry(store, id, { isCurrent: false });
      if (stored !== undefined && stored.log.state !== 'purged') entries.push(entryOf(stored));
    }
    return entries;
  }

  async #confirm(
    entry: CatalogEntry,
    own: CatalogReplica,
    nodes: Nodes,
    signal: AbortSignal,
  ): Promise<WaitReason | undefined> {
    signal.throwIfAborted();
    // The node reports a replica that it cannot open, and tries again.
    const replica = await this.#with.replicas.replicaOf(entry.log).catch(() => undefined);
    // The catalog counts this replica, which does not vote at present.
    if (replica?.member.self !== memberOf(own)) return spareVoters(entry, nodes) > 0 ? 'behind' : 'stopped';
    if (replica.member.leader === null) return unlessStopped('leaderless', entry, nodes);
    try {
      await replica.confirm();
    } catch {
      return unlessStopped('behind', entry, nodes);
    }
    this.#confirmed.add(own.id);
    return undefined;
  }
}

/** Why a node that may have lost a replica of this log must wait; `undefined` if it need not. */
function copyOf(entry: CatalogEntry, self: string, nodes: Nodes): WaitReason | undefined {
  const members = membersOf(entry);
  const voters = members.filter(isVoting);
  // Nothing is copied to a node that is gone.
  const usable = new Map(
    [...nodes].filter(([name, state]) => state !== 'gone' || voters.some(({ node }) => node === name)),
  );
  const isLacking = members.some(({ node }) => node === self) || isUnderReplicated(entry, usable);
  return isLacking ? unlessStopped('copying', entry, nodes) : undefined;
}

/** The replicas that count for a quorum, including lost ones. */
function membersOf({ replicas }: CatalogEntry): readonly CatalogReplica[] {
  return replicas.filter(({ state, isJoining }) => state !== 'left' && !isJoining);
}

function unlessStopped(reason: WaitReason, entry: CatalogEntry, nodes: Nodes): WaitReason {
  return spareVoters(entry, nodes) < 0 ? 'stopped' : reason;
}
