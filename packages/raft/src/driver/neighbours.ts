import type { Random } from '@commitlog/runtime';
import { silentTimeoutsMax } from '../core/index.js';

/** A node's own heartbeat. It takes the place of those of all its sleeping groups. */
export interface NodeHeartbeat {
  /** Drawn when the node starts. */
  readonly start: number;
  /** Increases with each heartbeat to the same node. */
  readonly round: number;
  /** The newest heartbeat that has arrived from the receiver; 0 and 0 if there is none. */
  readonly heardStart: number;
  readonly heardRound: number;
  /**
   * Groups in which the sender no longer leads, or no longer takes part, although members on the
   * receiver may sleep or wait. Repeated until the receiver has heard it.
   */
  readonly left: readonly string[];
  /** The sender knows no group with a member on the receiver, and sends this only as an answer. */
  readonly isAnswer: boolean;
}

/** Called when a neighbour changes. `heard` is up to date then. */
export interface NeighbourEvents {
  /** The node was silent for 1.5 election timeouts: it leads no group, as far as is known. */
  readonly lost: (node: string) => void;
  /** The node has restarted. It may lead groups again already. */
  readonly restarted: (node: string) => void;
  /** The node is lost, has restarted, or is back. */
  readonly changed: (node: string) => void;
  /** The node no longer leads this group, or no longer takes part in it. */
  readonly left: (node: string, group: string) => void;
}

interface Neighbour {
  start: number;
  round: number;
  /** Whether its latest heartbeat was unsolicited. */
  isAsking: boolean;
  silentTicks: number;
  sentRound: number;
  /** The newest of our heartbeats that it has confirmed, and the ticks for which the next waits. */
  confirmedRound: number;
  unconfirmedTicks: number;
  /** Groups to report as left, and the first heartbeat that did so. */
  readonly left: Map<string, number>;
}

/** The other nodes, as their heartbeats show them. */
export class Neighbours {
  readonly #start: number;
  readonly #silentTicksMax: number;
  readonly #timeoutTicks: number;
  readonly #events: NeighbourEvents;
  readonly #nodes: Map<string, Neighbour> = new Map();
  #heard: ReadonlySet<string> = new Set();

  constructor(
    { electionTimeoutMs, tickMs }: { readonly electionTimeoutMs: number; readonly tickMs: number },
    { random, events }: { readonly random: Random; readonly events: NeighbourEvents },
  ) {
    // The longest time for which a follower that is awake waits for its leader.
    this.#silentTicksMax = Math.ceil((1.5 * electionTimeoutMs) / tickMs);
    this.#timeoutTicks = Math.ceil(electionTimeoutMs / tickMs);
    this.#events = events;
    this.#start = 1 + random.uint32() + (random.uint32() % 2 ** 20) * 2 ** 32;
  }

  /** The nodes that are not lost. Never changes: there is another set after each change. */
  get heard(): ReadonlySet<string> {
    return this.#heard;
  }

  /** The nodes that are heard, and not silent. */
  get alive(): ReadonlySet<string> {
    return new Set([...this.#heard].filter((node) => !this.isSilent(node)));
  }

  /** Whether the heartbeats of a node have stopped for at least one election timeout. */
  isSilent(node: string): boolean {
    const neighbour = this.#nodes.get(node);
    return neighbour !== undefined && neighbour.start !== 0 && neighbour.silentTicks >= this.#timeoutTicks;
  }

  /** Whether a node confirms no heartbeats, so that at least one direction of its link is down. */
  isUnreachable(node: string): boolean {
    return (this.#nodes.get(node)?.unconfirmedTicks ?? 0) >= silentTimeoutsMax * this.#timeoutTicks;
  }

  /**
   * Counts ticks instead of milliseconds, because time in which this process did not run proves
   * nothing: the heartbeats may wait in its queues.
   *
   * @param weight how much this tick counts
   */
  tick(weight = 1): void {
    for (const [node, neighbour] of this.#nodes) {
      neighbour.silentTicks += weight;
      if (neighbour.sentRound > neighbour.confirmedRound) neighbour.unconfirmedTicks += weight;
      if (neighbour.silentTicks < this.#silentTicksMax || !this.#heard.has(node)) continue;
      this.#heard = new Set([...this.#heard].filter((each) => each !== node));
      this.#events.lost(node);
      this.#events.changed(node);
    }
  }

  /**
   * The next heartbeats, each with its receiver.
   *
   * @param nodes the other nodes of the groups on this one. Further nodes get an answer: a new member
   *   here knows no group yet, and its leader must learn that this node is up
   */
  heartbeats(nodes: ReadonlySet<string>): (readonly [node: string, heartbeat: NodeHeartbeat])[] {
    const asking = [...this.#heard].filter((node) => !nodes.has(node) && this.#neighbour(node).isAsking);
    return [
      ...[...nodes].map((node) => [node, this.#heartbeatTo(node, false)] as const),
      ...asking.map((node) => [node, this.#heartbeatTo(node, true)] as const),
    ];
  }

  receive(node: string, { start, round, heardStart, heardRound, left, isAnswer }: NodeHeartbeat): void {
    const neighbour = this.#neighbour(node);
    const hasRestarted = neighbour.start !== 0 && neighbour.start !== start;
    // A late heartbeat says nothing about the present.
    if (neighbour.start === start && round <= neighbour.round) return;
    neighbour.start = start;
    neighbour.round = round;
    neighbour.isAsking = !isAnswer;
    neighbour.silentTicks = 0;
    // The time for which it was down says nothing about its link.
    if (hasRestarted) neighbour.unconfirmedTicks = 0;
    if (heardStart === this.#start) {
      if (heardRound > neighbour.confirmedRound) neighbour.unconfirmedTicks = 0;
      neighbour.confirmedRound = heardRound;
      for (const [group, first] of neighbour.left) if (first <= heardRound) neighbour.left.delete(group);
    }
    const isBack = !this.#heard.has(node);
    if (isBack) this.#heard = new Set([...this.#heard, node]);
    if (hasRestarted) this.#events.restarted(node);
    if (hasRestarted || isBack) this.#events.changed(node);
    for (const group of left) this.#events.left(node, group);
  }

  /** This node no longer leads a group, or takes part in it, and members on `node` trust it. */
  leave(group: string, node: string): void {
    const neighbour = this.#neighbour(node);
    neighbour.left.set(group, neighbour.sentRound + 1);
  }

  #heartbeatTo(node: string, isAnswer: boolean): NodeHeartbeat {
    const neighbour = this.#neighbour(node);
    neighbour.sentRound += 1;
    const { start: heardStart, round: heardRound, sentRound: round, left } = neighbour;
    return { start: this.#start, round, heardStart, heardRound, left: [...left.keys()], isAnswer };
  }

  #neighbour(node: string): Neighbour {
    const known = this.#nodes.get(node);
    if (known !== undefined) return known;
    const neighbour: Neighbour = {
      ...{ start: 0, round: 0, isAsking: false, silentTicks: 0, sentRound: 0 },
      confirmedRound: 0,
      unconfirmedTicks: 0,
      left: new Map(),
    };
    this.#nodes.set(node, neighbour);
    return neighbour;
  }
}
