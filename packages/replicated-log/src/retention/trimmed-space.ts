import type { Index, ProblemSink, RaftGroup } from '@commitlog/raft';
import { FirstSegment, type FirstSegmentComponents, type FirstSegmentInit } from './first-segment.js';

export interface TrimmedSpaceComponents extends FirstSegmentComponents {
  readonly group: Pick<RaftGroup, 'id' | 'snapshot'>;
  readonly onProblem: ProblemSink;
}

/** A state up to this size is saved after each trim. */
const smallStateBytes = 256 * 1024;
/** Interval between snapshots of a larger state, unless they free more space than they write. */
const largeStateEveryMs = 300_000;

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
  #isStopped = false;

  constructor(init: FirstSegmentInit, components: TrimmedSpaceComponents) {
    this.#init = init;
    this.#with = components;
    this.#first = new FirstSegment(init, components);
  }

  /** The logical start may have moved: delete the segments before it. */
  drop(): void {
    const { log, state, group, clock, onProblem } = this.#with;
    const { index } = state.start;
    if (this.#isDropping || this.#isStopped || log.start.index >= index || this.#postponed === index) return;
    if (!this.#isSnapshotDue) {
      this.#postponed = index;
      return;
    }
    this.#isDropping = true;
    group
      .snapshot()
      .then(() => {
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

  get #isSnapshotDue(): boolean {
    const { log, state, clock } = this.#with;
    if (this.#init.carriesLogs || this.#first.isErasing) return true;
    if (clock.monotonicMs() - this.#droppedMs >= largeStateEveryMs) return true;
    const freed = log.segments.filter(({ end }) => end.index <= state.start.index);
    return state.encodedBytesMax <= freed.reduce((sum, { bytes }) => sum + bytes, smallStateBytes);
  }
}
