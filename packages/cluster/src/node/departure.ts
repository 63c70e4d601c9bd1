import { nodeOf } from '@commitlog/raft';
import { type Clock, type Logger, sleep } from '@commitlog/runtime';
import { abortedAfter, type Group, handOver, handOverMsMax, leadsOthers, lingerMs } from '../members/hand-over.js';
import { leaveCluster } from '../members/leaving.js';
import type { NodeParts } from './node-parts.js';

export interface DepartureComponents
  extends Pick<NodeParts, 'self' | 'log' | 'system' | 'gossip' | 'reconciler' | 'dialer' | 'wakeup'> {
  /** The address of the leader of `default`, if known. */
  readonly leaderAddress: () => string | undefined;
  /** Removes a node, while this one leads `default`. */
  readonly remove: (node: string, signal: AbortSignal) => Promise<void>;
  /** Rejects if a log needs this node because another replica is not in sync. */
  readonly requireDispensable: () => Promise<void>;
  /** The logs besides `default`. */
  readonly logs: {
    readonly replicas: { readonly leadsOthers: boolean };
    handOver(signal: AbortSignal): Promise<void>;
    onlyCopiesOn(node: string): Promise<readonly string[]>;
  };
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Time for the store's election before the logs are transferred, so that they do not overlap. */
const storeAheadMs = 150;

/** What a node does before it closes, so that the cluster continues without a pause. */
export class Departure {
  readonly #with: DepartureComponents;
  #hasBegun = false;

  constructor(components: DepartureComponents) {
    this.#with = components;
  }

  /** Whether this node is giving up its leaderships, or has done so. */
  get hasBegun(): boolean {
    return this.#hasBegun;
  }

  /**
   * Transfers the leadership of all groups to other nodes, where this node leads. Returns normally
   * if no node takes over in time.
   */
  async handOver(): Promise<void> {
    const { system, reconciler } = this.#with;
    reconciler.stop();
    system.stop();
    await this.#handOverAll();
  }

  /**
   * Removes this node from the cluster permanently. It may become the leader again, for example as
   * the successor of another node that stops. So its reconcilers continue until it closes.
   *
   * @throws if a log may need it, or no leader removes it in time
   */
  async leave(): Promise<void> {
    const { self, wakeup, log, leaderAddress, remove, gossip, clock, dialer } = this.#with;
    // Ask while this node still leads: its successors need seconds to judge their followers.
    const results = await Promise.allSettled([this.#with.requireDispensable(), this.#handOverAll()]);
    for (const result of results) if (result.status === 'rejected') throw result.reason;
    await this.#requireNoOnlyCopies();
    const isLeader = () => log.member.isLeader;
    const leaving = { self, isLeader, leaderAddress, remove, wakeup, ...dialer };
    await leaveCluster(leaving, abortedAfter(clock, 2 * handOverMsMax));
    await gossip.leave();
  }

  /** As a member, this node serves such a log again when it returns. */
  async #requireNoOnlyCopies(): Promise<void> {
    const { self, system, logs } = this.#with;
    // A node without a copy of the catalog has no replicas either.
    if (system.opened === undefined) return;
    const [first, ...others] = await logs.onlyCopiesOn(self.nodeId);
    if (first === undefined) return;
    const more = others.length === 0 ? '' : ` and ${others.length} more`;
    throw new Error(
      `this node has the only copy of the log "${first}"${more}: start it again, and run \`commitlog cluster drain ${self.nodeId}\` before it leaves`,
    );
  }

  async #handOverAll(): Promise<void> {
    this.#hasBegun = true;
    const signal = abortedAfter(this.#with.clock, handOverMsMax);
    await this.#handOverInOrder(signal);
    // Another node may have chosen this one as its successor meanwhile. Repeat only once, because
    // two nodes that stop could choose each other.
    if ((this.#leadsStore || this.#leadsLogs) && !signal.aborted) await this.#handOverInOrder(signal);
  }

  /**
   * V8 compiles a function when it first runs, so the first transfer of a process is slow. That
   * transfer is the store's, because appends do not wait for it.
   */
  async #handOverInOrder(signal: AbortSignal): Promise<void> {
    const { system, clock } = this.#with;
    const store = system.opened;
    const delayMs = this.#leadsStore && this.#leadsLogs ? storeAheadMs : 0;
    await Promise.all([
      store && this.#handOver(store, signal),
      sleep(delayMs, clock).then(() => this.#handOverLogs(signal)),
    ]);
  }

  get #leadsStore(): boolean {
    const store = this.#with.system.opened;
    return store !== undefined && leadsOthers(store);
  }

  get #leadsLogs(): boolean {
    return leadsOthers(this.#with.log) || this.#with.logs.replicas.leadsOthers;
  }

  async #handOverLogs(signal: AbortSignal): Promise<void> {
    const { log, system, logs, clock } = this.#with;
    const hasLed = this.#leadsLogs;
    const storeLeader = system.opened?.member.leader;
    const preferredNode = storeLeader ? nodeOf(storeLeader) : undefined;
    await Promise.all([this.#handOver(log, signal, preferredNode), logs.handOver(signal)]);
    // Clients learn the new leaders from this node before it closes.
    if (hasLed) await sleep(lingerMs, clock);
  }

  async #handOver(group: Group, signal: AbortSignal, preferredNode?: string): Promise<void> {
    const { wakeup, clock, logger } = this.#with;
    const { id } = group.member;
    if (!leadsOthers(group)) return;
    try {
      const leader = await handOver({ group, preferredNode, wakeup, clock, signal });
      logger.info({ group: id, leader }, 'transferred leadership');
    } catch (error) {
      logger.info({ group: id, error }, 'could not transfer leadership: the other nodes will elect a leader');
    }
  }
}
