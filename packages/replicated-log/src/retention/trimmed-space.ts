import type { Index, ProblemSink, RaftGroup } from '@commitlog/raft';
import { FirstSegment, type FirstSegmentComponents, type FirstSegmentInit } from './first-segment.js';

export interface TrimmedSpaceComponents extends FirstSegmentComponents {
  readonly group: Pick<RaftGroup, 'id' | 'snapshot'>;
  readonly onProblem: ProblemSink;
  /** Returns the number of producers in all logs of the group. */
  readonly producerCount: () => number;
}

/** A state up to this size is saved after each trim. */
const smallStateBytes = 256 * 1024;
/** Interval between snapshots of a larger state, unless they free more space than they write. */
const largeStateEveryMs = 300_000;
/** Fewer producers take no more than a small state. */
const manyProducers = 2500;

/**
 * Frees the space before the log's logical start, on each member. A snapshot removes whole
 * segments, and {@link FirstSegment} the rest.
 */
export class TrimmedSpace {
  readonly #init: FirstSegmentInit;
  readonly #with: TrimmedSpaceComponents;
  readonly #first: FirstSegment;
  #isDropping = false;
  #droppedMs = Number.NEGATIVE_INFINITY;
  /** The start whose snapshot has failed or is delayed. The next check tries again. */
  #postponed: Index | undefined;
  /** The highest number of producers that the newest snapshot may contain. */
  #savedProducersMax = 0;
  #isStopped = false;

  constructor(init: FirstSegmentInit, components: TrimmedSpaceComponents) {
    this.#init = init;
    this.#with = components;
    this.#first = new FirstSegment(init, components);
  }

  /** The logical start may have moved: delete the segments before it. */
  drop(): void {
    const { log, state, group, clock, onProblem, producerCount } = this.#with;
    const { index } = state.start;
    this.#savedProducersMax = Math.max(this.#savedProducersMax, producerCount());
    if (this.#isDropping || this.#isStopped || this.#postponed === index) return;
    if (log.start.index >= index && !this.#isSnapshotOutdated) return;
    if (!this.#isSnapshotDue) {
      this.#postponed = index;
      return;
    }
    this.#isDropping = true;
    const producers = producerCount();
    group
      .snapshot()
      .then(() => {
        this.#savedProducersMax = producers;
        this.#droppedMs = clock.monotonicMs();
        if (this.#first.isErasing) this.#first.check();
      })
      .catch((error: unknown) => {
        this.#postponed = index;
        if (!this.#isStopped) onProblem({ group: group.id, kind: 'snapshot-failed', error });
      })
      .finally(() => {
        this.#isDropping = false;
        if (state.start.index > index) this.drop();
      });
  }

  /** Call this regularly. */
  check(): void {
    this.#postponed = undefined;
    this.drop();
    this.#first.check();
  }

  stop(): void {
    this.#isStopped = true;
    this.#first.stop();
  }

  /** The newest snapshot stays in memory, so it is replaced when half of its producers are gone. */
  get #isSnapshotOutdated(): boolean {
    const { log, state, producerCount } = this.#with;
    const hasSnapshot = state.start.index > 0 && state.start.index === log.start.index;
    return hasSnapshot && this.#savedProducersMax > manyProducers + 2 * producerCount();
  }

  get #isSnapshotDue(): boolean {
    const { log, state, clock } = this.#with;
    if (this.#init.carriesLogs || this.#first.isErasing) return true;
    if (clock.monotonicMs() - this.#droppedMs >= largeStateEveryMs) return true;
    const freed = log.segments.filter(({ end }) => end.index <= state.start.index);
    return state.encodedBytesMax <= freed.reduce((sum, { bytes }) => sum + bytes, smallStateBytes);
  }
}
