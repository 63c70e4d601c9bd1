import type { Clock, Timer } from '@commitlog/runtime';

/** The disk of a node, as compaction sees it. */
export interface DiskSpace {
  /** What can be written before the disk counts as full. */
  readonly freeBytes: number;
  /** What a run may write to a full disk. */
  readonly reserveBytes: number;
  /** What the runs of other nodes than the asking one are about to write. */
  readonly claimedBytes: number;
  /** The part of the free space that appends must leave, so that a run can begin. */
  readonly headroomBytes: number;
  /** What the compacted logs store besides their histories. */
  readonly uncompactedBytes: number;
  /** Number of compacted logs. */
  readonly logs: number;
}

export interface CompactionSpaceComponents {
  readonly clock: Clock;
  /**
   * Calls `answer` on another node, with the id of this one. Must not throw, and must return within
   * seconds.
   *
   * @returns `undefined` without an answer. A node may tell only its free space
   */
  readonly ask: (node: string, claimBytes: number, leftOutOf?: string) => Promise<Partial<DiskSpace> | undefined>;
}

/** What one replica adds to its disk. */
export interface Usage extends Pick<DiskSpace, 'headroomBytes' | 'uncompactedBytes'> {
  /** The nodes of the other members, if this one leads. */
  readonly peers: readonly string[];
}

/** The replica of a compacted log on this node. */
export interface SpaceUser {
  usage(): Usage;
  measure(): Promise<Pick<DiskSpace, 'freeBytes' | 'reserveBytes'>>;
  /** Called with each measurement of a disk that is short of space. */
  onShortage(): void;
}

/** What a run asks of the nodes of the other members. */
interface RunClaim {
  /** The id of the log's Raft group. */
  readonly group: string;
  readonly peers: readonly string[];
  readonly bytes: number;
  /** Those peers whose members must not store the copy. */
  readonly leftOut: readonly string[];
}

interface Lease {
  readonly bytes: number;
  readonly leftOutOf: string | undefined;
  readonly untilMs: number;
}

const tickMs = 1000;
/** Without appends or a run, other nodes are asked only with every fifth tick. */
const idleTicks = 5;
/** Each tick renews a claim. That of a node that has failed ends after this time. */
const leaseMs = 10_000;
/** The disks are also measured whenever the logs have grown by this share of the free space. */
const growthShare = 1 / 32;

/** A node that does not answer must not stop the compactions of the others. */
const unknownDisk: DiskSpace = {
  ...{ freeBytes: Number.POSITIVE_INFINITY, reserveBytes: 0, claimedBytes: 0 },
  ...{ headroomBytes: 0, uncompactedBytes: 0, logs: 1 },
};

/** What appends may still take. */
export function roomOf({ freeBytes, headroomBytes }: DiskSpace): number {
  return freeBytes - headroomBytes;
}

/** Whether uncompacted records have taken half of the space that they can have. */
export function isShort(disk: DiskSpace): boolean {
  return disk.uncompactedBytes >= roomOf(disk);
}

/**
 * Watches the disks to which the compacted logs of a node write, and keeps the claims of other
 * nodes on its own. A node has one run at a time, and so one claim. Use it for the same logs as a
 * `CompactionPace`. It has a timer only while one of them is open.
 */
export class CompactionSpace {
  readonly #with: CompactionSpaceComponents;
  readonly #usages: Map<SpaceUser, Usage> = new Map();
  readonly #changed: Set<SpaceUser> = new Set();
  #total: Usage | undefined;
  /** The last measurements by node. In all three, `undefined` stands for this node. */
  readonly #disks: Map<string | undefined, DiskSpace> = new Map();
  readonly #polled: Set<string | undefined> = new Set();
  readonly #leases: Map<string | undefined, Lease> = new Map();
  #claim: (RunClaim & { readonly user: SpaceUser }) | undefined;
  #grownBytes = 0;
  #leastFreeBytes = 0;
  #ticks = 0;
  /** The first append after a pause must not rely on old measurements. */
  #isIdle = true;
  #timer: Timer | undefined;

  constructor(components: CompactionSpaceComponents) {
    this.#with = components;
  }

  /**
   * Replaces the claim of a node on this disk, and measures the disk.
   *
   * @param claimBytes 0 ends the claim
   * @param leftOutOf the Raft group of that node's run, if the run goes on without this node
   * @returns `undefined` if this node has no compacted log, or cannot measure its disk
   */
  answer(node: string, claimBytes: number, leftOutOf?: string): Promise<DiskSpace | undefined> {
    return this.#answer(node, claimBytes, leftOutOf);
  }

  /** @internal */
  isLeftOutBy(node: string, group: string): boolean {
    const lease = this.#leases.get(node);
    return lease?.leftOutOf === group && lease.untilMs > this.#with.clock.monotonicMs();
  }

  /** @internal */
  add(user: SpaceUser): void {
    this.#usages.set(user, user.usage());
    this.#total = undefined;
    this.#timer ??= this.#with.clock.after(tickMs, () => this.#tick());
  }

  /** @internal */
  remove(user: SpaceUser): void {
    this.#usages.delete(user);
    this.#changed.delete(user);
    this.#total = undefined;
    this.release(user);
    if (this.#usages.size > 0) return;
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  /** @internal */
  changed(user: SpaceUser, grownBytes: number): void {
    if (!this.#usages.has(user)) return;
    this.#changed.add(user);
    this.#grownBytes += grownBytes;
    if (grownBytes === 0) return;
    if (this.#isIdle || this.#grownBytes >= growthShare * this.#leastFreeBytes) this.#pollAll();
    this.#isIdle = false;
  }

  /**
   * The last measurement of a node's disk. Default: this node.
   *
   * @internal
   */
  diskOf(node?: string): DiskSpace {
    return this.#disks.get(node) ?? unknownDisk;
  }

  /**
   * Claims space here and on other nodes. Their measurements then show all earlier claims.
   *
   * @internal
   */
  async claim(user: SpaceUser, claim: RunClaim): Promise<void> {
    this.#claim = { ...claim, user };
    await Promise.all([undefined, ...claim.peers].map((node) => this.#measure(node)));
  }

  /** @internal */
  release(user: SpaceUser): void {
    if (this.#claim?.user !== user) return;
    const { peers } = this.#claim;
    this.#claim = undefined;
    for (const node of [undefined, ...peers]) void this.#measure(node);
  }

  #tick(): void {
    this.#timer = this.#with.clock.after(tickMs, () => this.#tick());
    this.#ticks += 1;
    this.#isIdle = this.#grownBytes === 0;
    if (this.#claim !== undefined || !this.#isIdle || this.#ticks % idleTicks === 0) this.#pollAll();
    else this.#poll(undefined);
  }

  #pollAll(): void {
    this.#grownBytes = 0;
    const nodes = new Set([undefined, ...this.#sum().peers, ...(this.#claim?.peers ?? [])]);
    for (const node of this.#disks.keys()) if (!nodes.has(node)) this.#disks.delete(node);
    for (const node of nodes) this.#poll(node);
  }

  /** A slow node does not delay the news of the others. */
  #poll(node: string | undefined): void {
    if (this.#polled.has(node)) return;
    this.#polled.add(node);
    void this.#measure(node).finally(() => this.#polled.delete(node));
  }

  async #measure(node: string | undefined): Promise<void> {
    const { group, peers = [], bytes = 0, leftOut = [] } = this.#claim ?? {};
    const isLeftOut = node !== undefined && leftOut.includes(node);
    const asked =
      node === undefined
        ? this.#answer(node, bytes)
        : this.#with.ask(node, peers.includes(node) && !isLeftOut ? bytes : 0, isLeftOut ? group : undefined);
    const disk = { ...unknownDisk, ...(await asked) };
    this.#disks.set(node, disk);
    // A full disk cannot get fuller.
    const free = Array.from(this.#disks.values(), ({ freeBytes }) => freeBytes).filter((each) => each > 0);
    this.#leastFreeBytes = Math.min(...free);
    if (isShort(disk)) for (const user of this.#usages.keys()) user.onShortage();
  }

  async #answer(node: string | undefined, claimBytes: number, leftOutOf?: string): Promise<DiskSpace | undefined> {
    const nowMs = this.#with.clock.monotonicMs();
    this.#leases.set(node, { bytes: claimBytes, leftOutOf, untilMs: nowMs + leaseMs });
    let claimedBytes = 0;
    for (const [other, { bytes, untilMs }] of this.#leases) {
      if (untilMs <= nowMs) this.#leases.delete(other);
      else if (other !== node) claimedBytes += bytes;
    }
    const [user] = this.#usages.keys();
    // The replica may be deleted meanwhile. A write reports a failed disk.
    const measured = await user?.measure().catch(() => undefined);
    const { headroomBytes, uncompactedBytes } = this.#sum();
    return measured && { ...measured, claimedBytes, headroomBytes, uncompactedBytes, logs: this.#usages.size };
  }

  /** Remembered, so that logs without appends cause no work. */
  #sum(): Usage {
    if (this.#total !== undefined && this.#changed.size === 0) return this.#total;
    for (const user of this.#changed) this.#usages.set(user, user.usage());
    this.#changed.clear();
    const usages = [...this.#usages.values()];
    this.#total = {
      headroomBytes: usages.reduce((max, { headroomBytes }) => Math.max(max, headroomBytes), 0),
      uncompactedBytes: usages.reduce((sum, { uncompactedBytes }) => sum + uncompactedBytes, 0),
      peers: [...new Set(usages.flatMap(({ peers }) => peers))],
    };
    return this.#total;
  }
}
