import type { Clock } from '@commitlog/runtime';
import { ReplicatedLogError } from '../errors.js';
import { Housekeeper, type Jobs } from '../housekeeping/housekeeper.js';
import type { JobHandle, Step } from '../housekeeping/job.js';
import { type Claim, Claims, type RunClaim } from './claims.js';
import { DiskForecast, type DiskPlace } from './disk-forecast.js';
import { type DiskSpace, isShort, unknownDisk } from './disk-space.js';

export interface DiskBudgetComponents {
  readonly clock: Clock;
  /** Runs the measurements. Default: one of its own. */
  readonly housekeeper?: Housekeeper | undefined;
  /** Needed for `forecast`. */
  readonly place?: DiskPlace;
  /**
   * Calls `answer` on another node, with the id of this one. Must not throw, and must return within
   * seconds. Default: other disks count as large enough, until they are full.
   *
   * @returns `undefined` without an answer. A node may tell only its free space
   */
  readonly ask?: (node: string, claimBytes: number, leftOutOf?: string) => Promise<Partial<DiskSpace> | undefined>;
}

/** What a compacted log adds to its disk. */
export type Usage = Pick<DiskSpace, 'headroomBytes' | 'uncompactedBytes'>;

/** A replica on this disk. */
export interface SpaceUser {
  /** `undefined` unless the log is compacted. */
  usage(): Usage | undefined;
  /** The nodes of the other members, if this one leads. */
  peers(): readonly string[];
  measure(): Promise<Pick<DiskSpace, 'freeBytes' | 'reserveBytes'>>;
  /** Called after each measurement of this disk or of another one. */
  onMeasured(isShortOfSpace: boolean): void;
}

/** Space for a copy on this disk. */
export interface CopyRequest {
  readonly bytes: number;
  /** What must stay free besides the copy. Default: 0. */
  readonly spareBytes?: number;
  /** Whether appends or an erasure wait for the copy. It then yields only to other such copies. */
  readonly isUrgent: boolean;
  /** Whether the copy frees space, and so may borrow the reserve. Default: false. */
  readonly mayBorrow?: boolean;
}

/** The sums of all users. */
interface Total extends Usage {
  readonly logs: number;
  readonly peers: readonly string[];
}

/** The last answer of another node. */
interface Report {
  readonly disk: DiskSpace;
  /** The free space of this disk at that time. */
  readonly ownBytes: number;
}

/** Interval between measurements while logs grow or are compacted, and otherwise. */
const measureEveryMs = { busy: 1000, idle: 30_000 } as const;
/** The same for other nodes. A compaction must begin in time also if other data fills a disk. */
const askEveryMs = {
  usual: { growing: 10_000, idle: 600_000 },
  withCompaction: { growing: 1000, idle: 5000 },
} as const;
/**
 * The disk is also measured whenever the logs have grown by this share of its free space. With a
 * compacted log, that applies to the disks of other nodes too.
 */
const growthShare = 1 / 32;

/**
 * Answers all questions about the space of one disk. It measures the free bytes, knows the last
 * reports of the nodes to which this one replicates, and keeps two jobs from counting on the same
 * space. Pass the same one to all logs on a disk. It has a timer only while one of them is open.
 */
export class DiskBudget {
  /** The budget renews it with each regular measurement. */
  readonly forecast: DiskForecast;
  readonly #with: DiskBudgetComponents;
  readonly #housekeeper: Housekeeper;
  readonly #claims: Claims;
  /** The replicas whose jobs need free space. */
  readonly #users: Map<SpaceUser, { readonly usage: Usage | undefined; readonly peers: readonly string[] }> = new Map();
  readonly #changed: Set<SpaceUser> = new Set();
  readonly #reports: Map<string, Report> = new Map();
  readonly #asked: Set<string> = new Set();
  #total: Total | undefined;
  #measured: Pick<DiskSpace, 'freeBytes' | 'reserveBytes'> = unknownDisk;
  #keptBytes = 0;
  #openLogs = 0;
  #measuring: { readonly jobs: Jobs; readonly job: JobHandle } | undefined;
  #askedMs = Number.NEGATIVE_INFINITY;
  /** Since the other nodes were asked. */
  #grownBytes = 0;
  #growthBytesMax = Number.POSITIVE_INFINITY;
  /** Whether a log has grown since the last regular measurement, and before it. */
  #hasGrown = false;
  #isIdle = true;

  constructor(components: DiskBudgetComponents) {
    this.#with = components;
    this.#housekeeper = components.housekeeper ?? new Housekeeper({ clock: components.clock });
    this.#claims = new Claims(components.clock);
    this.forecast = new DiskForecast(components.place, components.clock);
  }

  /**
   * Replaces the claim of another node on this disk, and measures the disk.
   *
   * @param claimBytes 0 ends the claim
   * @param leftOutOf the Raft group of that node's compaction, if it goes on without this node
   * @returns `undefined` if no job of this node needs space, or the disk cannot be measured
   */
  async answer(node: string, claimBytes: number, leftOutOf?: string): Promise<DiskSpace | undefined> {
    this.#claims.lease(node, { bytes: claimBytes, leftOutOf });
    return (await this.#measureForAll()) ? this.#ownDisk(node) : undefined;
  }

  /**
   * Keeps space for the next snapshot of a store. Only cleaning and compaction may borrow it.
   *
   * @returns the free space besides it, which is negative if the snapshot would not fit
   */
  async keepFree(bytes: number, { dir, files }: DiskPlace): Promise<number> {
    this.#keptBytes = bytes;
    return ((await files.freeBytes?.(dir)) ?? Number.POSITIVE_INFINITY) - bytes;
  }

  /** Call this for each log on the disk, and the result when the log closes. */
  open(user: SpaceUser): () => void {
    this.#openLogs += 1;
    if (this.#with.place !== undefined) this.#startMeasuring();
    return () => {
      this.#users.delete(user);
      this.#changed.delete(user);
      this.#total = undefined;
      this.#openLogs -= 1;
      if (this.#openLogs > 0) return;
      this.#measuring?.jobs.stop();
      this.#measuring = undefined;
    };
  }

  /** From now on, the disks of an open log are measured for its jobs. */
  watch(user: SpaceUser): void {
    if (!this.#users.has(user)) this.#users.set(user, { usage: undefined, peers: [] });
    this.#changed.add(user);
    this.#startMeasuring().wake(measureEveryMs.busy);
  }

  /**
   * Call this when a log has grown, or its start or members may have changed.
   *
   * @param grownBytes `Infinity` measures all disks at once
   */
  changed(user: SpaceUser, grownBytes: number): void {
    if (this.#users.has(user)) this.#changed.add(user);
    if (grownBytes === 0) return;
    this.#grownBytes += grownBytes;
    this.#hasGrown = true;
    // The first append after a pause must not rely on old measurements.
    if (!this.#isIdle && this.#grownBytes < this.#growthBytesMax) return;
    if (this.#grownBytes >= this.#growthBytesMax && this.#sum().logs > 0) this.#askedMs = Number.NEGATIVE_INFINITY;
    this.#grownBytes = 0;
    this.#isIdle = false;
    this.#measuring?.job.wake();
  }

  /** The last measurement of this disk, or an estimate for that of another node. */
  diskOf(node?: string): DiskSpace {
    if (node === undefined) return this.#ownDisk(this.#claims.ofRun);
    const { disk = unknownDisk, ownBytes = 0 } = this.#reports.get(node) ?? {};
    // Members write the same entries, so between two reports their disks change as this one does.
    const changeBytes = this.#measured.freeBytes - ownBytes;
    if (disk.freeBytes === 0 || !Number.isFinite(changeBytes)) return disk;
    return { ...disk, freeBytes: Math.max(0, disk.freeBytes + changeBytes) };
  }

  /**
   * Measures this disk now, and asks the other nodes if that is due. It does not wait for them.
   *
   * @param options.isUrgent whether a disk may be full within seconds
   */
  async measure(user: SpaceUser, { isUrgent = false }: { readonly isUrgent?: boolean } = {}): Promise<void> {
    await this.#measureOwn(user);
    this.#askIfDue(isUrgent);
  }

  /** Measures this disk, and waits for new reports of these nodes. */
  async measureWith(user: SpaceUser, nodes: readonly string[]): Promise<void> {
    await this.#measureOwn(user);
    await Promise.all(nodes.map((node) => this.#ask(node)));
  }

  /** What a copy may take of this disk, by the last measurement. */
  availableBytes({ isUrgent, mayBorrow = false }: Pick<CopyRequest, 'isUrgent' | 'mayBorrow'>): number {
    const { freeBytes, reserveBytes, claimedBytes } = this.#ownDisk(undefined);
    return freeBytes + (mayBorrow ? reserveBytes : 0) - (isUrgent ? this.#claims.urgentBytes : claimedBytes);
  }

  /**
   * Runs a copy if it fits on this disk. Meanwhile, no other job counts on its space.
   *
   * @param copy gets a function for the bytes that it has written, which measurements now show
   * @throws ReplicatedLogError `no-space`; the error of `copy`
   */
  async withSpace<T>(
    user: SpaceUser,
    request: CopyRequest,
    copy: (onWritten: (bytes: number) => void) => Promise<T>,
  ): Promise<T> {
    const { bytes, spareBytes = 0, isUrgent } = request;
    await this.#measureOwn(user);
    const [expected, actual] = [Math.ceil(bytes + spareBytes), Math.max(0, Math.floor(this.availableBytes(request)))];
    if (actual < expected) {
      const message = `a copy of records needs ${expected} bytes of free disk space, found ${actual}: free some space`;
      throw new ReplicatedLogError('no-space', message, { expected, actual });
    }
    const claim: Claim = { bytes, isUrgent };
    this.#claims.add(claim);
    try {
      return await copy((writtenBytes) => {
        claim.bytes = Math.max(0, claim.bytes - writtenBytes);
      });
    } finally {
      this.#claims.delete(claim);
    }
  }

  /**
   * Replaces the claim of this node's compaction, here and on other nodes. Their reports then show
   * all earlier claims.
   */
  async claimForRun(user: SpaceUser, bytes: number, run: RunClaim): Promise<void> {
    const earlier = this.#claims.ofRun;
    if (earlier !== undefined) this.#claims.delete(earlier);
    this.#claims.add({ bytes, isUrgent: false, run });
    await this.measureWith(user, run.peers);
  }

  releaseRun(group: string): void {
    const claim = this.#claims.ofRun;
    if (claim?.run?.group !== group) return;
    const { peers } = claim.run;
    this.#claims.delete(claim);
    void this.#measureForAll().then(() => Promise.all(peers.map((node) => this.#ask(node))));
  }

  isLeftOutBy(node: string, group: string): boolean {
    return this.#claims.isLeftOutBy(node, group);
  }

  #startMeasuring(): JobHandle {
    if (this.#measuring === undefined) {
      const jobs = this.#housekeeper.open(measureEveryMs.idle);
      const step: Step = { run: () => this.#measureRegularly() };
      this.#measuring = { jobs, job: jobs.add({ kind: 'measuring', next: () => step }) };
    }
    return this.#measuring.job;
  }

  async #measureRegularly(): Promise<void> {
    this.#isIdle = !this.#hasGrown;
    this.#hasGrown = false;
    // This also renews the claim of a compaction.
    if (!this.#isIdle || this.#sum().logs > 0) this.#measuring?.job.wake(measureEveryMs.busy);
    void this.forecast.lookAhead();
    if (await this.#measureForAll()) this.#askIfDue(this.#claims.ofRun !== undefined);
  }

  /** @returns false without a user, or if its replica was deleted meanwhile */
  async #measureForAll(): Promise<boolean> {
    const [user] = this.#users.keys();
    if (user === undefined) return false;
    return await this.#measureOwn(user).then(
      () => true,
      // The next write reports a failed disk.
      () => false,
    );
  }

  async #measureOwn(user: SpaceUser): Promise<void> {
    const { freeBytes, reserveBytes } = await user.measure();
    // The logs whose jobs borrow share one reserve. Another log may have its own.
    this.#measured = { freeBytes, reserveBytes: this.#users.has(user) ? reserveBytes : this.#measured.reserveBytes };
    this.#sum();
    this.#tell(this.diskOf());
  }

  #ownDisk(asking: Claim | string | undefined): DiskSpace {
    const { headroomBytes, uncompactedBytes, logs } = this.#total ?? this.#sum();
    const keptBytes = Math.min(this.#keptBytes, this.#measured.freeBytes);
    return {
      freeBytes: this.#measured.freeBytes - keptBytes,
      reserveBytes: this.#measured.reserveBytes + keptBytes,
      claimedBytes: this.#claims.bytesExcept(asking),
      headroomBytes,
      uncompactedBytes,
      logs: Math.max(1, logs),
    };
  }

  #askIfDue(isUrgent: boolean): void {
    const { logs, peers } = this.#sum();
    const usualMs = askEveryMs[logs > 0 ? 'withCompaction' : 'usual'][this.#isIdle ? 'idle' : 'growing'];
    const nodes = new Set([...peers, ...(this.#claims.ofRun?.run?.peers ?? [])]);
    const nowMs = this.#with.clock.monotonicMs();
    // Timers are not exact, and a measurement takes time.
    const isDue = nowMs - this.#askedMs >= 0.9 * (isUrgent ? measureEveryMs.busy : usualMs);
    for (const node of this.#reports.keys()) if (!nodes.has(node)) this.#reports.delete(node);
    if (isDue) [this.#askedMs, this.#grownBytes] = [nowMs, 0];
    for (const node of nodes) {
      // A slow node does not delay the reports of the others.
      if (this.#asked.has(node) || (!isDue && this.#reports.has(node))) continue;
      this.#asked.add(node);
      void this.#ask(node).finally(() => this.#asked.delete(node));
    }
  }

  async #ask(node: string): Promise<void> {
    const { bytes, leftOutOf } = this.#claims.on(node);
    const ownBytes = this.#measured.freeBytes;
    const disk = { ...unknownDisk, ...(await this.#with.ask?.(node, bytes, leftOutOf)) };
    this.#reports.set(node, { disk, ownBytes });
    this.#tell(disk);
  }

  #tell(measured: DiskSpace): void {
    const others = this.#sum().logs > 0 ? Array.from(this.#reports.values(), ({ disk }) => disk) : [];
    const free = [this.#measured, ...others];
    // A full disk cannot get fuller.
    this.#growthBytesMax = growthShare * Math.min(...free.map(({ freeBytes }) => freeBytes).filter((each) => each > 0));
    const isShortOfSpace = isShort(measured);
    for (const user of this.#users.keys()) user.onMeasured(isShortOfSpace);
  }

  /** Remembered, so that logs without appends cause no work. */
  #sum(): Total {
    if (this.#total !== undefined && this.#changed.size === 0) return this.#total;
    for (const user of this.#changed) this.#users.set(user, { usage: user.usage(), peers: user.peers() });
    this.#changed.clear();
    const users = [...this.#users.values()];
    const usages = users.flatMap(({ usage }) => usage ?? []);
    this.#total = {
      headroomBytes: usages.reduce((max, { headroomBytes }) => Math.max(max, headroomBytes), 0),
      uncompactedBytes: usages.reduce((sum, { uncompactedBytes }) => sum + uncompactedBytes, 0),
      logs: usages.length,
      peers: [...new Set(users.flatMap(({ peers }) => peers))],
    };
    return this.#total;
  }
}
