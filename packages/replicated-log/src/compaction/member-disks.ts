import type { Log } from '@commitlog/log';
import { membersOf, nodeOf, type RaftGroup } from '@commitlog/raft';
import type { Clock, Timer } from '@commitlog/runtime';
import { ReplicatedLogError } from '../errors.js';
import { servedBytes } from '../state/history.js';
import type { LogState } from '../state/log-state.js';
import { type CompactionSpace, type DiskSpace, isShort, roomOf, type SpaceUser, type Usage } from './space.js';

export interface MemberDisksSettings {
  readonly segmentBytes: number;
  /** Free space that a run must leave. The default depends on `hasSteps`. */
  readonly spareBytes: number | undefined;
}

export interface MemberDisksComponents extends Pick<SpaceUser, 'measure' | 'onShortage'> {
  readonly log: Pick<Log, 'segments'>;
  readonly state: Pick<LogState, 'start' | 'history' | 'hasLeftovers' | 'copiedBytes'>;
  readonly group: Pick<RaftGroup, 'id' | 'isLeader' | 'status'>;
  readonly space: CompactionSpace;
  readonly clock: Clock;
}

export type Claim =
  /** The space for the size at this position is claimed. */
  | { readonly kind: 'granted'; readonly at: number }
  /** `busy`: other runs have the space. `full`: there is none. */
  | { readonly kind: 'busy' | 'full'; readonly error: ReplicatedLogError };

/** Shares of a disk's free space. Appends get the rest. */
const shares = {
  /** For the steps of all runs together. */
  usual: 1 / 4,
  /** The same, for a step that cannot be smaller. */
  smallest: 1 / 2,
  /** For such a step, if no other run uses the disk. */
  alone: 3 / 4,
  /** For the appends to compacted logs that are not written yet. */
  pending: 1 / 4,
} as const;
/** However short a disk is, a run waits for new records of this share of the log's headroom. */
const newShareMin = 1 / 32;
/** If only a minority of followers is short, it waits for this share of the history. */
const minorityShareMin = 1 / 4;
/** Nodes that know no steps make no claims, so their runs need a margin. */
const unclaimedSpareBytes = 64 * 1024 * 1024;
/** How often a run checks that it can still do without the members that it has left out. */
const recallCheckMs = 100;

/** The rules for the space of one compacted log, on the disks of all of its members. */
export class MemberDisks {
  readonly #settings: MemberDisksSettings;
  readonly #with: MemberDisksComponents;
  readonly #user: SpaceUser;
  /** Whether the claimed step may use the reserve, because no smaller one exists. */
  #mayBorrow = false;
  #wasLeader = false;
  #claimedBytes = 0;
  /** The nodes that the present run goes on without. */
  #leftOut: readonly string[] = [];
  #recallTimer: Timer | undefined;
  /** The present run has taken them back, and so must end. */
  #hasRecalled = false;
  /** On a follower: it has refused a copy, and takes no entries. */
  #isOut = false;

  constructor(settings: MemberDisksSettings, components: MemberDisksComponents) {
    const { space, measure, onShortage } = components;
    this.#settings = settings;
    this.#with = components;
    this.#user = { measure, onShortage, usage: () => this.usage() };
    space.add(this.#user);
  }

  /** Whether appends are about to take the space that runs need. A minority does not count. */
  get isCritical(): boolean {
    return !this.#holdsForQuorum((disk) => disk.uncompactedBytes < 3 * roomOf(disk));
  }

  /** No measurement shows the appends in flight, so they must not be able to fill the disk. */
  get pendingBytesMax(): number {
    const { freeBytes, logs } = this.#with.space.diskOf();
    // A full disk refuses them with its own error.
    return freeBytes > 0 ? Math.ceil((shares.pending * freeBytes) / logs) : Number.POSITIVE_INFINITY;
  }

  usage(): Usage {
    const { log, state, group } = this.#with;
    const needed = log.segments.filter(({ end }) => end.index > state.start.index);
    const bytes = needed.reduce((sum, segment) => sum + segment.bytes, 0);
    return {
      // The smallest step copies one segment. A member with other segments frees it one step later.
      headroomBytes: 2 * Math.min(bytes, this.#settings.segmentBytes),
      uncompactedBytes: Math.max(0, bytes - servedBytes(state.history)),
      peers: group.isLeader ? this.#peers : [],
    };
  }

  /** Whether a disk is short of space, and a size is at least this log's share of the rest. */
  isShortOf(bytes: number): boolean {
    const isOverShare = (disk: DiskSpace): boolean => isShort(disk) && bytes >= roomOf(disk) / disk.logs;
    if (!this.#disks.some(isOverShare) || bytes < newShareMin * this.usage().headroomBytes) return false;
    // Other data may keep one disk full, and each run copies the whole history on all of them.
    const isMinority = this.#holdsForQuorum((disk) => !isOverShare(disk));
    return !isMinority || bytes >= minorityShareMin * servedBytes(this.#with.state.history);
  }

  /**
   * Whether this follower must act as if its disk were full. It then gets a snapshot after the run,
   * and so drops the originals before it stores the copy. Its other logs keep their space.
   *
   * @param hasCopy whether it is about to store a kept entry
   */
  staysOut(hasCopy: boolean): boolean {
    if (!hasCopy && !this.#isOut) return false;
    const { space, group } = this.#with;
    const { leader } = group.status;
    this.#isOut = leader !== null && space.isLeftOutBy(nodeOf(leader), group.id);
    return this.#isOut;
  }

  /** Whether the present run goes on without a follower. */
  get hasLeftOut(): boolean {
    return this.#leftOut.length > 0;
  }

  /**
   * Whether the rest of a step can still be written. Followers that it would nearly fill are left
   * out of the run, if the others are a quorum that can do without them.
   */
  async canTake(bytes: number): Promise<boolean> {
    if (this.#hasRecalled) return false;
    const out = this.#peers.filter((node) => this.#leftOut.includes(node) || !this.#fitsOn(node, bytes));
    if (out.length > this.#leftOut.length && this.#hasQuorumWithout(out, { mustKeepUp: true })) {
      this.#leftOut = out;
      this.#recallWhenNeeded();
      await this.#claim(this.#claimedBytes);
    }
    return this.#holdsForQuorum((disk) => bytes <= disk.freeBytes + (this.#mayBorrow ? disk.reserveBytes : 0));
  }

  /**
   * Claims space for the largest step that fits, instead of the previous claim. It is checked again
   * once the nodes have the claim, so the later one of two claims sees the earlier one.
   *
   * @param sizes of the possible steps in bytes, ascending
   * @param hasSteps if false, the only size is that of the whole copy
   */
  async claim(sizes: readonly number[], hasSteps: boolean): Promise<Claim> {
    await this.#claim(0);
    if (!hasSteps) return this.#checkWhole(sizes[0]!);
    const wanted = this.#choose(sizes);
    if (wanted.kind !== 'granted') return wanted;
    await this.#claim(sizes[wanted.at]!);
    const claim = this.#choose(sizes.slice(0, wanted.at + 1));
    if (claim.kind === 'granted') this.#mayBorrow = sizes[claim.at] === sizes[0];
    else this.#with.space.release(this.#user);
    return claim;
  }

  /** Call this at the end of a run. */
  release(): void {
    this.#leftOut = [];
    this.#hasRecalled = false;
    this.#recallTimer?.cancel();
    this.#with.space.release(this.#user);
  }

  /** Call this when the log has grown, or its start or leader may have changed. */
  changed(grownBytes = 0): void {
    const { group, space } = this.#with;
    // A new leader may know nothing of the other disks, so they are measured at once.
    const isNewLeader = group.isLeader && !this.#wasLeader;
    this.#wasLeader = group.isLeader;
    space.changed(this.#user, isNewLeader ? Number.POSITIVE_INFINITY : grownBytes);
  }

  stop(): void {
    this.#with.space.remove(this.#user);
  }

  #claim(bytes: number): Promise<void> {
    this.#claimedBytes = bytes;
    const { space, group } = this.#with;
    return space.claim(this.#user, { group: group.id, peers: this.#peers, bytes, leftOut: this.#leftOut });
  }

  #hasQuorumWithout(out: readonly string[], { mustKeepUp }: { readonly mustKeepUp: boolean }): boolean {
    const { self, members, configuration } = this.#with.group.status;
    const { voters, outgoing } = configuration.configuration;
    const able = members.filter(({ isCaughtUp, isFull }) => !isFull && (isCaughtUp || !mustKeepUp));
    const isAble = (voter: string): boolean => able.some(({ member }) => member === voter) && !this.#isSilent(voter);
    const rest = voters.filter((voter) => voter === self || (isAble(voter) && !out.includes(nodeOf(voter))));
    return outgoing.length === 0 && 2 * rest.length > voters.length;
  }

  #fitsOn(node: string, bytes: number): boolean {
    return bytes <= shares.alone * this.#with.space.diskOf(node).freeBytes;
  }

  /**
   * If another member fails, appends need those that were left out. These must first store the copy
   * so far. If it does not fit, it would only take the space of their other logs.
   */
  #recallWhenNeeded(): void {
    this.#recallTimer?.cancel();
    this.#recallTimer = this.#with.clock.after(recallCheckMs, () => {
      const isNeeded = !this.#hasQuorumWithout(this.#leftOut, { mustKeepUp: false });
      const fits = this.#leftOut.some((node) => this.#fitsOn(node, this.#with.state.copiedBytes));
      if (!isNeeded || !fits) return this.#recallWhenNeeded();
      this.#leftOut = [];
      this.#hasRecalled = true;
      void this.#claim(this.#claimedBytes);
    });
  }

  #choose(sizes: readonly number[]): Claim {
    const { spareBytes = 0 } = this.#settings;
    const disks = this.#disks;
    const left = (disk: DiskSpace, share: number): number => share * (disk.freeBytes - spareBytes) - disk.claimedBytes;
    const at = sizes.findLastIndex((bytes) => disks.every((disk) => bytes <= left(disk, shares.usual)));
    if (at >= 0) return { kind: 'granted', at };
    const least = sizes[0]!;
    // An interrupted copy has taken a part of the share, and only further steps can free it.
    const limitOf = (disk: DiskSpace): number =>
      this.#with.state.hasLeftovers ? left(disk, 1) + disk.reserveBytes : left(disk, shares.alone);
    const fits = (disk: DiskSpace): boolean => least <= Math.max(limitOf(disk), disk.reserveBytes - spareBytes);
    const busy = disks.filter((disk) => disk.claimedBytes > 0 && least > Math.max(0, left(disk, shares.smallest)));
    const isWorthWaiting = busy.some((disk) => fits({ ...disk, claimedBytes: 0 }));
    if (!isWorthWaiting && this.#holdsForQuorum(fits)) return { kind: 'granted', at: 0 };
    const error = this.#noSpace(Math.ceil(least / shares.alone) + spareBytes);
    return { kind: busy.length > 0 ? 'busy' : 'full', error };
  }

  /** The factor leaves space for appends, and for the runs of other nodes. */
  #checkWhole(bytes: number): Claim {
    const expected = 2 * bytes + (this.#settings.spareBytes ?? unclaimedSpareBytes);
    if (this.#holdsForQuorum((disk) => disk.freeBytes >= expected)) return { kind: 'granted', at: 0 };
    return { kind: 'full', error: this.#noSpace(expected) };
  }

  #noSpace(expected: number): ReplicatedLogError {
    const actual = Math.max(0, Math.min(...this.#disks.map((disk) => disk.freeBytes - disk.claimedBytes)));
    const message = `a compaction of this log needs ${expected} bytes of free disk space on its leader and on most of its nodes, found ${actual}: free some space`;
    return new ReplicatedLogError('no-space', message, { expected, actual });
  }

  /** The quorum must include this member. A silent member cannot stand in for another one. */
  #holdsForQuorum(holds: (disk: DiskSpace) => boolean): boolean {
    const { group, space } = this.#with;
    const { self, configuration } = group.status;
    const { voters } = configuration.configuration;
    const heard = voters.filter((voter) => voter !== self && !this.#isSilent(voter)).map(nodeOf);
    const fit = heard.filter((node) => !this.#leftOut.includes(node) && holds(space.diskOf(node)));
    return holds(space.diskOf()) && (fit.length === heard.length || 2 * (fit.length + 1) > voters.length);
  }

  #isSilent(voter: string): boolean {
    return this.#with.group.status.members.some(
      ({ member, isLost, steadyMs }) => member === voter && (isLost || steadyMs === 0),
    );
  }

  get #peers(): readonly string[] {
    const { self, configuration } = this.#with.group.status;
    return Array.from(membersOf(configuration.configuration), nodeOf).filter((node) => node !== nodeOf(self));
  }

  get #disks(): readonly DiskSpace[] {
    return [undefined, ...this.#peers].map((node) => this.#with.space.diskOf(node));
  }
}
