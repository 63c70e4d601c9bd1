import type { Clock } from '@commitlog/runtime';

/** Space that a job of this node is about to fill. */
export interface Claim {
  /** What the job has not written yet. */
  bytes: number;
  /** Whether appends or an erasure wait for the job. It then goes before other claims. */
  readonly isUrgent: boolean;
  /** For a compaction, which writes to the disks of other members too. */
  readonly run?: RunClaim;
}

export interface RunClaim {
  /** The id of the log's Raft group. */
  readonly group: string;
  readonly peers: readonly string[];
  /** Those peers whose members must not store the copy. */
  readonly leftOut: readonly string[];
}

/** What this node asks of another one. */
export interface PeerClaim {
  readonly bytes: number;
  /** A Raft group whose compaction goes on without that node. */
  readonly leftOutOf: string | undefined;
}

/** Each measurement renews the claim of a node. That of a failed node ends after this time. */
const leaseMs = 10_000;

/** The space on one disk that is promised to jobs of this node and of others. */
export class Claims {
  readonly #clock: Clock;
  readonly #own: Set<Claim> = new Set();
  readonly #leases: Map<string, PeerClaim & { readonly untilMs: number }> = new Map();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The claim of this node's compaction. A node has one run at a time. */
  get ofRun(): Claim | undefined {
    for (const claim of this.#own) if (claim.run !== undefined) return claim;
    return undefined;
  }

  /** The part of this node's claims for which appends or erasures wait. */
  get urgentBytes(): number {
    let sum = 0;
    for (const { bytes, isUrgent } of this.#own) if (isUrgent) sum += bytes;
    return sum;
  }

  add(claim: Claim): void {
    this.#own.add(claim);
  }

  delete(claim: Claim): void {
    this.#own.delete(claim);
  }

  /** Replaces the claim of another node. */
  lease(node: string, { bytes, leftOutOf }: PeerClaim): void {
    this.#leases.set(node, { bytes, leftOutOf, untilMs: this.#clock.monotonicMs() + leaseMs });
  }

  isLeftOutBy(node: string, group: string): boolean {
    const lease = this.#leases.get(node);
    return lease?.leftOutOf === group && lease.untilMs > this.#clock.monotonicMs();
  }

  /** The sum of all claims, without that of the asking job or node. */
  bytesExcept(asking: Claim | string | undefined): number {
    const nowMs = this.#clock.monotonicMs();
    let sum = 0;
    for (const claim of this.#own) if (claim !== asking) sum += claim.bytes;
    for (const [node, { bytes, untilMs }] of this.#leases) {
      if (untilMs <= nowMs) this.#leases.delete(node);
      else if (node !== asking) sum += bytes;
    }
    return sum;
  }

  on(node: string): PeerClaim {
    const { bytes = 0, run } = this.ofRun ?? {};
    if (run?.leftOut.includes(node)) return { bytes: 0, leftOutOf: run.group };
    return { bytes: run?.peers.includes(node) ? bytes : 0, leftOutOf: undefined };
  }
}
