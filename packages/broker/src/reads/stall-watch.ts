import { ApiError } from '@commitlog/api';
import type { ServedLog } from '@commitlog/replicated-log';
import { type Clock, repeat, type Timer } from '@commitlog/runtime';
import type { ReadWatch } from '../calls/read-scope.js';

export type Replica = Pick<ServedLog['member'], 'appliedIndex' | 'isLeader' | 'status'>;

interface WatchedRead {
  readonly replicaOf: () => Replica;
  readonly timeoutMs: number;
  readonly abort: (reason: ApiError) => void;
  /** The replica's applied index at the last check. */
  appliedIndex: number;
  stalledSinceMs: number | undefined;
}

const checkEveryMs = 1000;

/**
 * Ends reads whose replica no longer gets the new records of its log. For a reader, such a replica
 * looks the same as an idle log. One timer serves all reads, because there may be thousands.
 */
export class StallWatch {
  readonly #clock: Clock;
  readonly #reads = new Set<WatchedRead>();
  #timer: Timer | undefined;

  constructor({ clock }: { readonly clock: Clock }) {
    this.#clock = clock;
  }

  /**
   * Ends a read with ApiError `UNAVAILABLE` once its replica has stalled for `timeoutMs`. Without a
   * timeout, the read is not watched.
   */
  watch(replicaOf: () => Replica, timeoutMs: number | undefined): ReadWatch | undefined {
    if (timeoutMs === undefined) return undefined;
    return (abort) => {
      const watched = {
        replicaOf,
        timeoutMs,
        abort,
        appliedIndex: replicaOf().appliedIndex,
        stalledSinceMs: undefined,
      };
      if (this.#reads.size === 0) this.#timer = repeat({ everyMs: checkEveryMs }, this.#clock, () => this.#checkAll());
      this.#reads.add(watched);
      return () => {
        this.#reads.delete(watched);
        if (this.#reads.size === 0) this.#timer?.cancel();
      };
    };
  }

  #checkAll(): void {
    const nowMs = this.#clock.monotonicMs();
    for (const read of this.#reads) check(read, nowMs);
  }
}

function check(read: WatchedRead, nowMs: number): void {
  const replica = read.replicaOf();
  const problem = replica.appliedIndex === read.appliedIndex ? problemOf(replica) : undefined;
  read.appliedIndex = replica.appliedIndex;
  read.stalledSinceMs = problem === undefined ? undefined : (read.stalledSinceMs ?? nowMs);
  if (read.stalledSinceMs === undefined || nowMs - read.stalledSinceMs < read.timeoutMs) return;
  const message = `this node may lack new records, because ${problem}: read from another node`;
  read.abort(new ApiError('UNAVAILABLE', message, { metadata: { replica: 'stalled' } }));
}

/** Why a replica that applies nothing may be behind the others. */
function problemOf(replica: Replica): string | undefined {
  if (replica.isLeader) return undefined;
  const { leader, isStorageRefusing, lastIndex } = replica.status;
  if (leader === null) return 'it has no leader';
  if (isStorageRefusing) return 'its disk is full';
  return replica.appliedIndex < lastIndex ? 'its replication makes no progress' : undefined;
}
