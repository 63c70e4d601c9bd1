import type { Log } from '@commitlog/log';
import { nodeOf, type RaftGroup } from '@commitlog/raft';
import type { Clock, Timer } from '@commitlog/runtime';
import { ReplicatedLogError } from '../errors.js';
import { servedBytes } from '../state/history.js';
import type { LogState } from '../state/log-state.js';
import { isCritical } from './admission.js';
import type { Usage } from './disk-budget.js';
import { type DiskSpace, isShort, roomOf } from './disk-space.js';
import type { MemberDisks } from './member-disks.js';
import type { ReplicaSpace } from './replica-space.js';

export interface RunSpaceSettings {
  readonly segmentBytes: number;
  /** Free space that a run must leave. Default: 0. */
  readonly spareBytes: number | undefined;
}

export interface RunSpaceComponents {
  readonly log: Pick<Log, 'segments'>;
  readonly state: Pick<LogState, 'start' | 'history' | 'hasLeftovers' | 'copiedBytes'>;
  readonly group: Pick<RaftGroup, 'status'>;
  readonly space: Pick<ReplicaSpace, 'disks' | 'claimForRun' | 'releaseRun' | 'isLeftOutBy'>;
  readonly clock: Clock;
}

export type StepClaim =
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
} as const;
/** However short a disk is, a run waits for new records of this share of the log's headroom. */
const newShareMin = 1 / 32;
/** If only a minority of followers is short, it waits for this share of the history. */
const minorityShareMin = 1 / 4;
/** How often a run checks that it can still do without the members that it has left out. */
const recallCheckMs = 100;

/** Chooses how much of its members' disks the compaction of one log claims from their budgets. */
export class RunSpace {
  readonly #settings: RunSpaceSettings;
  readonly #with: RunSpaceComponents;
  readonly #disks: MemberDisks;
  /** Whether the claimed step may use the reserve, because no smaller one exists. */
  #mayBorrow = false;
  #claimedBytes = 0;
  #leftOut: readonly string[] = [];
  #recallTimer: Timer | undefined;
  /** The present run has taken them back, and so must end. */
  #hasRecalled = false;
  /** On a follower: it has refused a copy, and takes no entries. */
  #isOut = false;

  constructor(settings: RunSpaceSettings, components: RunSpaceComponents) {
    this.#settings = settings;
    this.#with = components;
    this.#disks = components.space.disks;
  }

  /** Whether appends wait for the present run. */
  get isCritical(): boolean {
    return isCritical(this.#disks, this.#leftOut);
  }

  /** The nodes that the present run goes on without. */
  get leftOut(): readonly string[] {
    return this.#leftOut;
  }

  usage(): Usage {
    const { log, state } = this.#with;
    const needed = log.segments.filter(({ end }) => end.index > state.start.index);
    const bytes = needed.reduce((sum, segment) => sum + segment.bytes, 0);
    return {
      // The smallest step copies one segment. A member with other segments frees it one step later.
      headroomBytes: 2 * Math.min(bytes, this.#settings.segmentBytes),
      uncompactedBytes: Math.max(0, bytes - servedBytes(state.history)),
    };
  }

  /** Whether a disk is short of space, and a size is at least this log's share of the rest. */
  isShortOf(bytes: number): boolean {
    const isOverShare = (disk: DiskSpace): boolean => isShort(disk) && bytes >= roomOf(disk) / disk.logs;
    if (!this.#disks.all.some(isOverShare) || bytes < newShareMin * this.usage().headroomBytes) return false;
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
    this.#isOut = leader !== null && space.isLeftOutBy(nodeOf(leader));
    return this.#isOut;
  }

  /**
   * Whether the rest of a step can still be written. Followers that it would nearly fill are left
   * out of the run, if the others are a quorum that can do without them.
   */
  async canTake(bytes: number): Promise<boolean> {
    if (this.#hasRecalled) return false;
    const out = this.#disks.peers.filter((node) => this.#leftOut.includes(node) || !this.#fitsOn(node, bytes));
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
   */
  async claim(sizes: readonly number[]): Promise<StepClaim> {
    await this.#claim(0);
    const wanted = this.#choose(sizes);
    if (wanted.kind !== 'granted') return wanted;
    await this.#claim(sizes[wanted.at]!);
    const claim = this.#choose(sizes.slice(0, wanted.at + 1));
    if (claim.kind === 'granted') this.#mayBorrow = sizes[claim.at] === sizes[0];
    else this.#with.space.releaseRun();
    return claim;
  }

  /** Call this at the end of a run. */
  release(): void {
    this.#leftOut = [];
    this.#hasRecalled = false;
    this.#recallTimer?.cancel();
    this.#with.space.releaseRun();
  }

  #claim(bytes: number): Promise<void> {
    this.#claimedBytes = bytes;
    return this.#with.space.claimForRun(bytes, this.#leftOut);
  }

  #hasQuorumWithout(out: readonly string[], { mustKeepUp }: { readonly mustKeepUp: boolean }): boolean {
    const { self, members, configuration } = this.#with.group.status;
    const { voters, outgoing } = configuration.configuration;
    const able = members.filter(({ isCaughtUp, isFull }) => !isFull && (isCaughtUp || !mustKeepUp));
    const isAble = (voter: string): boolean =>
      able.some(({ member }) => member === voter) && !this.#disks.isSilent(voter);
    const rest = voters.filter((voter) => voter === self || (isAble(voter) && !out.includes(nodeOf(voter))));
    return outgoing.length === 0 && 2 * rest.length > voters.length;
  }

  #fitsOn(node: string, bytes: number): boolean {
    return bytes <= shares.alone * this.#disks.of(node).freeBytes;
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
      // The claim is replaced in any case, and the next write reports a failed disk.
      this.#claim(this.#claimedBytes).catch(() => {});
    });
  }

  #choose(sizes: readonly number[]): StepClaim {
    const { spareBytes = 0 } = this.#settings;
    const disks = this.#disks.all;
    const left = (disk: DiskSpace, share: number): number => share * (disk.freeBytes - spareBytes) - disk.claimedBytes;
    const at = sizes.findLastIndex((bytes) => disks.every((disk) => bytes <= left(disk, shares.usual)));
    if (at >= 0) return { kind: 'granted', at };
    const least = sizes[0]!;
    // An interrupted copy has taken a part of the share, and only further steps can free it.
    const limitOf = (disk: DiskSpace): number =>
      this.#with.state.hasLeftovers ? left(disk, 1) + disk.reserveBytes : left(disk, shares.alone);
    const fits = (disk: DiskSpace): boolean => least <= Math.max(limitOf(disk), disk.reserveBytes - spareBytes);
    const busy = disks.filter((disk) => disk.claimedBytes > 0 && least > Math.max(0, left(disk, shares.smallest)));
    // While appends wait for the run, it takes what the other claims leave.
    const isWorthWaiting = !this.isCritical && busy.some((disk) => fits({ ...disk, claimedBytes: 0 }));
    if (!isWorthWaiting && this.#holdsForQuorum(fits)) return { kind: 'granted', at: 0 };
    const error = this.#noSpace(Math.ceil(least / shares.alone) + spareBytes);
    return { kind: busy.length > 0 ? 'busy' : 'full', error };
  }

  #noSpace(expected: number): ReplicatedLogError {
    const actual = Math.max(0, Math.min(...this.#disks.all.map((disk) => disk.freeBytes - disk.claimedBytes)));
    const message = `a compaction of this log needs ${expected} bytes of free disk space on its leader and on most of its nodes, found ${actual}: free some space`;
    return new ReplicatedLogError('no-space', message, { expected, actual });
  }

  #holdsForQuorum(holds: (disk: DiskSpace) => boolean): boolean {
    return this.#disks.holdsForQuorum(holds, this.#leftOut);
  }
}
