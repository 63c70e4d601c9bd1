import { type Clock, repeat, type Timer } from '@commitlog/runtime';

export interface VoterClocksComponents {
  /** This node's own clock. */
  readonly clock: Clock;
  /** The ids of the nodes that vote in the cluster. */
  readonly voters: () => readonly string[];
  /** Asks a node for its time, in ms since 1970. */
  readonly askTime: (node: string) => Promise<number>;
}

/** Clocks that differ by up to this time count as equal. */
export const clockToleranceMs = 60_000;
const checkEveryMs = 1000;
/** Interval between two questions to a node, and the same while its clock differs or is unknown. */
const askEveryMs = { agreeing: 30_000, other: 3000 };

/**
 * Compares this node's clock with those of the voters. Their times are kept relative to the
 * monotonic clock, so a jump of this node's wall clock shows at once.
 */
export class VoterClocks {
  /** This node's clock, unless a majority of the voters contradicts it: then it has their time. */
  readonly corrected: Clock;
  readonly #self: string;
  readonly #with: VoterClocksComponents;
  /** The time of each node when this one's monotonic clock was at 0. */
  readonly #originsMs: Map<string, number> = new Map();
  /** The same of this node, at the last answer of each node. */
  readonly #ownOriginsMs: Map<string, number> = new Map();
  readonly #askedMs: Map<string, number> = new Map();
  #voters: readonly string[] = [];
  #timer: Timer | undefined;

  constructor({ self }: { readonly self: string }, components: VoterClocksComponents) {
    const { clock } = components;
    this.#self = self;
    this.#with = components;
    this.corrected = {
      monotonicMs: () => clock.monotonicMs(),
      wallMs: () => clock.wallMs() - this.errorMs,
      after: (delayMs, callback) => clock.after(delayMs, callback),
    };
  }

  /**
   * How far this node's clock is ahead of the latest time that a majority of the voters has
   * reached. `undefined` until a majority has answered.
   */
  get aheadMs(): number | undefined {
    return this.#leadsMs()[this.#quorum - 1];
  }

  /** That time, in ms since 1970. One clock that is ahead cannot make it early. */
  get reachedMs(): number | undefined {
    const { aheadMs } = this;
    return aheadMs === undefined ? undefined : this.#with.clock.wallMs() - aheadMs;
  }

  /** Whether this node may delete something for its age. */
  get isTrusted(): boolean {
    return (this.aheadMs ?? Number.POSITIVE_INFINITY) <= clockToleranceMs;
  }

  /** How far this node's clock is ahead of a majority; negative if behind one; otherwise 0. */
  get errorMs(): number {
    const leads = this.#leadsMs();
    const [atMostMs = 0, atLeastMs = 0] = [leads[this.#quorum - 1], leads.at(-this.#quorum)];
    if (atLeastMs > clockToleranceMs) return atLeastMs;
    return atMostMs < -clockToleranceMs ? atMostMs : 0;
  }

  /**
   * The corrected time. If voters disagree and neither has a majority, the later time. An answer
   * from before this clock jumped ahead does not count: all clocks may have jumped, as they do when
   * suspended machines resume.
   */
  get latestMs(): number {
    const isOutdated = (node: string): boolean =>
      this.#originMs - (this.#ownOriginsMs.get(node) ?? this.#originMs) > clockToleranceMs &&
      this.#leadMsOver(node)! > 0;
    const leads = this.#leadsMs((node) => (isOutdated(node) ? 0 : this.#leadMsOver(node)));
    const leadMs = leads.at(-this.#quorum) ?? leads[0] ?? 0;
    return this.#with.clock.wallMs() - (Math.abs(leadMs) > clockToleranceMs ? leadMs : 0);
  }

  start(): void {
    this.#timer ??= repeat({ everyMs: checkEveryMs, runsAtOnce: true }, this.#with.clock, () => this.#check());
  }

  stop(): void {
    this.#timer?.cancel();
  }

  get #originMs(): number {
    return this.#with.clock.wallMs() - this.#with.clock.monotonicMs();
  }

  get #quorum(): number {
    return Math.floor(this.#voters.length / 2) + 1;
  }

  /** How far this node's clock is ahead of each voter that has answered, in ascending order. */
  #leadsMs(leadMsOver = (node: string) => this.#leadMsOver(node)): readonly number[] {
    const leads = this.#voters.map(leadMsOver).filter((leadMs) => leadMs !== undefined);
    return leads.sort((one, other) => one - other);
  }

  #leadMsOver(node: string): number | undefined {
    const originMs = this.#originsMs.get(node);
    if (originMs !== undefined) return Math.round(this.#originMs - originMs);
    return node === this.#self ? 0 : undefined;
  }

  #check(): void {
    const { clock, voters, askTime } = this.#with;
    this.#voters = voters();
    for (const node of this.#voters) {
      const agrees = Math.abs(this.#leadMsOver(node) ?? Number.POSITIVE_INFINITY) <= clockToleranceMs;
      const waitedMs = clock.monotonicMs() - (this.#askedMs.get(node) ?? Number.NEGATIVE_INFINITY);
      if (node === this.#self || waitedMs < askEveryMs[agrees ? 'agreeing' : 'other']) continue;
      this.#askedMs.set(node, clock.monotonicMs());
      askTime(node).then(
        (timeMs) => {
          this.#ownOriginsMs.set(node, this.#originMs);
          this.#originsMs.set(node, timeMs - clock.monotonicMs());
        },
        // The node is down. Its last answer stays valid.
        () => {},
      );
    }
  }
}
