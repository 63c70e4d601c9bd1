import type { Index, ProblemSink, RaftGroup } from '@commitlog/raft';
import type { JobHandle, Step } from '../housekeeping/job.js';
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
  readonly #job: JobHandle;
  #droppedMs = Number.NEGATIVE_INFINITY;
  /** The start whose snapshot has failed or is delayed. The next check tries again. */
  #postponed: Index | undefined;
  /** The highest number of producers that the newest snapshot may contain. */
  #savedProducersMax = 0;

  constructor(init: FirstSegmentInit, components: TrimmedSpaceComponents) {
    this.#init = init;
    this.#with = components;
    this.#first = new FirstSegment(init, components);
    this.#job = components.jobs.add({ kind: 'snapshot', next: () => this.#next() });
  }

  /** The logical start may have moved: delete the segments before it. */
  drop(): void {
    this.#savedProducersMax = Math.max(this.#savedProducersMax, this.#with.producerCount());
    if (!this.#job.isActive && this.#postponed !== this.#with.state.start.index && this.#needsSnapshot)
      this.#job.wake();
  }

  #next(): Step | undefined {
    if (!this.#needsSnapshot) return undefined;
    if (this.#isSnapshotDue) return { run: ({ signal }) => this.#save(signal) };
    this.#postponed = this.#with.state.start.index;
    return undefined;
  }

  async #save(signal: AbortSignal): Promise<void> {
    const { state, group, clock, onProblem, producerCount } = this.#with;
    const [{ index }, producers] = [state.start, producerCount()];
    try {
      await group.snapshot();
    } catch (error) {
      this.#postponed = index;
      if (!signal.aborted) onProblem({ group: group.id, kind: 'snapshot-failed', error });
      throw error;
    }
    this.#postponed = undefined;
    this.#savedProducersMax = producers;
    this.#droppedMs = clock.monotonicMs();
    if (this.#first.isErasing) this.#first.job.wake();
    if (state.start.index > index) this.#job.wake();
  }

  get #needsSnapshot(): boolean {
    const { log, state } = this.#with;
    return log.start.index < state.start.index || this.#isSnapshotOutdated;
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
