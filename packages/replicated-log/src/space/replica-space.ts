import type { RaftGroup } from '@commitlog/raft';
import type { Clock } from '@commitlog/runtime';
import type { Relief } from './admission.js';
import { Brake } from './brake.js';
import type { RunClaim } from './claims.js';
import type { CopyRequest, DiskBudget, SpaceUser, Usage } from './disk-budget.js';
import { MemberDisks } from './member-disks.js';

export interface ReplicaSpaceComponents {
  readonly budget: DiskBudget;
  readonly group: Pick<RaftGroup, 'id' | 'isLeader' | 'status'>;
  readonly clock: Clock;
  /** See `LogStorage.measure`. */
  readonly measure: SpaceUser['measure'];
  readonly onRoom: () => void;
}

/** A job that frees the space of a replica. */
export interface Reliever {
  /** `undefined` while appends need not wait for this job. */
  readonly relief: Relief | undefined;
  /** Only for a compacted log. */
  spaceUsage?(): Usage;
  /** Called with each measurement of a disk that is short of space. */
  onShortage?(): void;
}

/** The access of one replica to the budget of its disk. */
export class ReplicaSpace {
  readonly disks: MemberDisks;
  readonly brake: Brake;
  readonly #with: ReplicaSpaceComponents;
  readonly #user: SpaceUser;
  #reliever: Reliever | undefined;
  #close: (() => void) | undefined;
  #wasLeader = false;

  constructor(components: ReplicaSpaceComponents) {
    const { budget, group, clock, measure, onRoom } = components;
    this.#with = components;
    this.disks = new MemberDisks(group, budget);
    this.brake = new Brake({
      disks: this.disks,
      clock,
      relief: () => this.#reliever?.relief,
      measure: (options) => budget.measure(this.#user, options),
      onRoom,
    });
    this.#user = {
      measure,
      usage: () => this.#reliever?.spaceUsage?.(),
      peers: () => (group.isLeader ? this.disks.peers : []),
      onMeasured: (isShortOfSpace) => {
        if (isShortOfSpace) this.#reliever?.onShortage?.();
        this.brake.onMeasured();
      },
    };
    this.#close = budget.open(this.#user);
  }

  /** From now on, the budget measures the disks of all members, and appends may wait for a job. */
  watchFor(reliever: Reliever | undefined): void {
    if (this.#close === undefined || reliever === this.#reliever) return;
    this.#reliever = reliever;
    this.#with.budget.watch(this.#user);
  }

  /** Call this when the log has grown, or its start or leader may have changed. */
  changed(grownBytes = 0): void {
    const { budget, group } = this.#with;
    const isLeader = this.#reliever !== undefined && group.isLeader;
    // A new leader may know nothing of the other disks, so they are measured at once.
    budget.changed(this.#user, isLeader && !this.#wasLeader ? Number.POSITIVE_INFINITY : grownBytes);
    this.#wasLeader = isLeader;
  }

  /** See `DiskBudget.measure`. */
  measure(): Promise<void> {
    return this.#with.budget.measure(this.#user);
  }

  /** Measures whether this disk and those of a quorum have that much free space. */
  async isFreeOnQuorum(bytes: number): Promise<boolean> {
    await this.#with.budget.measureWith(this.#user, this.disks.heard);
    return this.disks.holdsForQuorum(({ freeBytes }) => freeBytes >= bytes);
  }

  /** See `DiskBudget.availableBytes`. */
  availableBytes(request: Pick<CopyRequest, 'isUrgent' | 'mayBorrow'>): number {
    return this.#with.budget.availableBytes(request);
  }

  /** See `DiskBudget.withSpace`. */
  withSpace<T>(request: CopyRequest, copy: (onWritten: (bytes: number) => void) => Promise<T>): Promise<T> {
    return this.#with.budget.withSpace(this.#user, request, copy);
  }

  /** See `DiskBudget.claimForRun`. */
  claimForRun(bytes: number, leftOut: RunClaim['leftOut']): Promise<void> {
    const { budget, group } = this.#with;
    if (this.#close === undefined) return Promise.resolve();
    return budget.claimForRun(this.#user, bytes, { group: group.id, peers: this.disks.peers, leftOut });
  }

  releaseRun(): void {
    this.#with.budget.releaseRun(this.#with.group.id);
  }

  /** Whether the compaction of a node goes on without this member. */
  isLeftOutBy(node: string): boolean {
    return this.#with.budget.isLeftOutBy(node, this.#with.group.id);
  }

  stop(): void {
    this.releaseRun();
    this.brake.resume();
    this.#close?.();
    this.#close = undefined;
  }
}
