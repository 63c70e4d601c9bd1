import { type Problem, RaftError, type RaftGroup } from '@commitlog/raft';
import { type Clock, type Random, randomBelow } from '@commitlog/runtime';

/**
 * A newer snapshot restarts a transfer to another member, so the next one is delayed until the log
 * has grown by this many times the usual size. It is not delayed longer, because the log would grow
 * without limit.
 */
const putOffFactor = 10;
/** Pause in ms after a snapshot that failed, usually because its state found no space. */
const retryMs = 10_000;
/** After this time without a snapshot, this growth is enough for a small state. */
const aged = { ms: 86_400_000, bytes: 1024 * 1024 };

export interface SnapshotScheduleComponents {
  readonly group: RaftGroup;
  /** Size of a snapshot of the present state in bytes. */
  readonly snapshotBytes: () => number;
  readonly clock: Clock;
  readonly random: Random;
  readonly onProblem: (problem: Problem) => void;
}

/**
 * Writes a snapshot whenever the log has grown by as much as a snapshot takes, so that both cost
 * about the same. Small states wait for `everyBytes`, or for a day: otherwise each start of a quiet
 * store would replay months of changes. A full disk does not wait, because the snapshot frees the
 * space of the log.
 */
export class SnapshotSchedule {
  readonly #everyBytes: number;
  /** From 1 to 1.5, so that the members do not all write their snapshots at the same time. */
  readonly #patience: number;
  readonly #with: SnapshotScheduleComponents;
  /** Growth of the log since the last snapshot. */
  #bytes = 0;
  /** Time of the last snapshot or the start, by the wall clock. */
  #sinceMs: number;
  #isWriting = false;
  /** No snapshot starts before this time. */
  #pausedUntilMs = 0;

  constructor(everyBytes: number, components: SnapshotScheduleComponents) {
    this.#everyBytes = everyBytes;
    this.#with = components;
    this.#sinceMs = components.clock.wallMs();
    this.#patience = 1 + randomBelow(components.random, 50) / 100;
  }

  /** Call this after entries of this size were applied. */
  applied(bytes: number): void {
    this.#bytes += bytes;
    const { clock, snapshotBytes } = this.#with;
    const dueBytes = (bytesMin: number): number => this.#patience * Math.max(bytesMin, snapshotBytes());
    const usualBytes = dueBytes(this.#everyBytes);
    const isAged = this.#bytes >= dueBytes(aged.bytes) && clock.wallMs() - this.#sinceMs >= aged.ms;
    if ((this.#bytes < usualBytes && !isAged) || !this.#isReady) return;
    if (this.#bytes < putOffFactor * usualBytes && this.#isSending) return;
    void this.#write();
  }

  /** Call this at intervals: a full disk refuses entries, so none are applied. */
  tick(): void {
    if (this.#bytes > 0 && this.#isReady && this.#with.group.status.isStorageRefusing) void this.#write();
  }

  async #write(): Promise<void> {
    const { group, clock, onProblem } = this.#with;
    const bytes = this.#bytes;
    this.#bytes = 0;
    this.#isWriting = true;
    try {
      await group.snapshot();
      this.#sinceMs = clock.wallMs();
    } catch (error) {
      this.#bytes += bytes;
      this.#pausedUntilMs = clock.monotonicMs() + retryMs;
      const isExpected = error instanceof RaftError && ['ERR_RAFT_SUPERSEDED', 'ERR_RAFT_STOPPED'].includes(error.code);
      if (!isExpected) onProblem({ group: group.id, kind: 'snapshot-failed', error });
    }
    this.#isWriting = false;
  }

  get #isReady(): boolean {
    return !this.#isWriting && this.#with.clock.monotonicMs() >= this.#pausedUntilMs;
  }

  get #isSending(): boolean {
    return this.#with.group.status.members.some(({ state }) => state === 'snapshot');
  }
}
