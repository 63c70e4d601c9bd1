import { inspect } from 'node:util';
import { type Cursor, type Log, LogError } from '@commitlog/log';
import type { Index, RaftGroup } from '@commitlog/raft';
import type { Clock } from '@commitlog/runtime';
import { ReplicatedLogError } from '../errors.js';
import type { Jobs } from '../housekeeping/housekeeper.js';
import type { JobHandle, Step, Turn } from '../housekeeping/job.js';
import type { LogState } from '../state/log-state.js';

/** Settings of the search for undetected damage. */
export interface ScrubSettings {
  /** Maximum number of log bytes to read per second; 0 disables the search. */
  readonly bytesPerSecond: number;
  /**
   * Time between the end of a round and the next one, in ms, at least 1. Default: a week. The first
   * round begins within a minute.
   */
  readonly everyMs?: number;
}

/** Progress since this member was opened. */
export interface ScrubProgress {
  /** Size of the batches that were intact. */
  readonly bytes: number;
  /** Number of complete rounds. */
  readonly rounds: number;
  /** Number of unreadable batches. A batch that is still damaged in the next round counts again. */
  readonly damagedBatches: number;
}

/**
 * A problem that kept part of the log from being checked, and is not damage. It should be logged
 * and counted.
 */
export interface ScrubProblem {
  readonly group: string;
  readonly kind: 'scrub-failed';
  readonly error: unknown;
}

export interface ScrubComponents {
  readonly log: Log;
  readonly state: LogState;
  readonly group: Pick<RaftGroup, 'id'>;
  readonly clock: Clock;
  readonly jobs: Pick<Jobs, 'add'>;
  /**
   * Requests known damaged batches from other members. Returns whether all were included, because
   * the number per request is limited.
   */
  readonly reportDamage: () => boolean;
  readonly onProblem: (problem: ScrubProblem) => void;
}

const everyMsDefault = 7 * 24 * 60 * 60 * 1000;
/** A starting member has more urgent work, and perhaps much to catch up with. */
const firstMsMax = 60_000;
/**
 * Number of bytes that are read and verified at a time, which takes a fraction of a millisecond.
 */
const chunkBytes = 256 * 1024;
/** Time to wait if there is more damage than one request can include. */
const mendingMs = 1000;

/**
 * Reads the committed part of the sealed segments slowly, oldest first, again and again. Bytes
 * decay, and damage that no reader meets would be found only when the other replicas have decayed
 * too. Damage is handled as if a reader had found it.
 */
export class Scrub {
  readonly #bytesPerSecond: number;
  readonly #everyMs: number;
  readonly #with: ScrubComponents;
  readonly #job: JobHandle | undefined;
  /** Where the present round goes on, and where it ends. */
  #round: { next: Cursor; readonly last: Index } | undefined;
  #resumesMs: number;
  #progress: ScrubProgress = { bytes: 0, rounds: 0, damagedBatches: 0 };
  /** Position at which there was more damage than one request can include. */
  #stuckAt: Index | undefined;

  /** @throws ReplicatedLogError `invalid` for settings out of range */
  constructor({ bytesPerSecond, everyMs = everyMsDefault }: ScrubSettings, components: ScrubComponents) {
    requireNumber('bytesPerSecond', bytesPerSecond, 0);
    requireNumber('everyMs', everyMs, 1);
    this.#bytesPerSecond = bytesPerSecond;
    this.#everyMs = everyMs;
    this.#with = components;
    this.#resumesMs = components.clock.monotonicMs() + Math.min(firstMsMax, everyMs);
    if (bytesPerSecond === 0) return;
    this.#job = components.jobs.add({ kind: 'scrub', next: () => this.#next() });
    this.#job.wake();
  }

  get progress(): ScrubProgress {
    return this.#progress;
  }

  /** Resolves when the current read has ended. */
  async stop(): Promise<void> {
    await this.#job?.interrupt();
  }

  #next(): Step | undefined {
    const { log, state, clock } = this.#with;
    const waitMs = this.#resumesMs - clock.monotonicMs();
    if (waitMs > 0) {
      this.#job?.wake(waitMs);
      return undefined;
    }
    this.#round ??= { next: { index: 0 }, last: Math.min(log.segments.at(-1)!.base.index, state.applied.index) };
    // A log without sealed segments needs no turn.
    if (this.#round.last > log.start.index)
      return { bytesPerSecond: this.#bytesPerSecond, run: (turn) => this.#step(turn) };
    this.#endRound();
    return undefined;
  }

  async #step({ signal, count }: Turn): Promise<void> {
    const { log, clock } = this.#with;
    const round = this.#round;
    if (round === undefined) return;
    // Batches that were trimmed meanwhile need not be readable.
    const from = round.next.index > log.start.index ? round.next : { index: log.start.index + 1 };
    if (from.index > round.last) return this.#endRound();
    try {
      const { bytes, next } = await log.read({
        from,
        maxBytes: chunkBytes,
        throughIndex: round.last,
        isBackground: true,
      });
      this.#count({ bytes: bytes.length });
      count(bytes.length);
      round.next = next;
    } catch (error) {
      signal.throwIfAborted();
      round.next = { index: this.#behind(from.index, round.last, error) };
      if (round.next.index === from.index) this.#resumesMs = clock.monotonicMs() + mendingMs;
      else count(chunkBytes);
    }
    this.#job?.wake();
  }

  #endRound(): void {
    this.#round = undefined;
    this.#count({ rounds: 1 });
    this.#resumesMs = this.#with.clock.monotonicMs() + this.#everyMs;
    this.#job?.wake(this.#everyMs);
  }

  /** The position after a batch that could not be read. */
  #behind(index: Index, last: Index, error: unknown): Index {
    const { log, group, reportDamage, onProblem } = this.#with;
    if (error instanceof LogError && error.damage !== undefined) {
      const { lastIndex } = error.damage;
      if (this.#stuckAt !== index) this.#count({ damagedBatches: lastIndex - index + 1 });
      const isAllNamed = reportDamage();
      this.#stuckAt = isAllNamed ? undefined : index;
      return isAllNamed ? lastIndex + 1 : index;
    }
    // The batch was trimmed, or a snapshot replaced the log, during the read.
    if (error instanceof LogError && error.code === 'out-of-range') return Math.max(index, log.start.index) + 1;
    onProblem({ group: group.id, kind: 'scrub-failed', error });
    return (log.segments.find(({ end }) => end.index >= index)?.end.index ?? last) + 1;
  }

  #count(more: Partial<ScrubProgress>): void {
    const { bytes, rounds, damagedBatches } = this.#progress;
    this.#progress = {
      bytes: bytes + (more.bytes ?? 0),
      rounds: rounds + (more.rounds ?? 0),
      damagedBatches: damagedBatches + (more.damagedBatches ?? 0),
    };
  }
}

function requireNumber(name: string, value: number, min: number): void {
  if (Number.isFinite(value) && value >= min) return;
  throw new ReplicatedLogError('invalid', `scrub.${name}: expected a number from ${min} up, got ${inspect(value)}`);
}
