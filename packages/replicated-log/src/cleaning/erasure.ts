import type { Log, LogPosition } from '@commitlog/log';
import type { Index } from '@commitlog/raft';
import type { Clock } from '@commitlog/runtime';
import type { CarriedLogs } from '../carried/carried-logs.js';
import type { LogState } from '../state/log-state.js';
import type { Situation } from './cleaning-rules.js';

export interface ErasureComponents {
  readonly log: Pick<Log, 'positionAt'>;
  readonly state: Pick<LogState, 'start' | 'applied'>;
  readonly carried: Pick<CarriedLogs, 'lastDropped'>;
  readonly clock: Clock;
}

/** A run on request begins at least this long after the previous one, so that requests share it. */
const restMsMin = 2000;

/**
 * Decides which segments of a carrier must go because they may contain removed records: each one
 * before a removal once it is old enough, and all of them on request.
 */
export class Erasure {
  readonly #afterMs: number;
  readonly #with: ErasureComponents;
  /** Records that the entries up to this one have removed must leave the disks now. */
  #requested: Index = 0;
  /** The run on request. All members have begun a new segment after `through`. */
  #run: { readonly through: Index; readonly beganMs: number } | undefined;
  #restsUntilMs = Number.NEGATIVE_INFINITY;
  #foundedMs: number | undefined;

  /** @param afterMs the age from which on a segment is erased without a request */
  constructor(afterMs: number, components: ErasureComponents) {
    this.#afterMs = afterMs;
    this.#with = components;
  }

  request(through: Index): void {
    this.#requested = Math.max(this.#requested, through);
  }

  /** Ends the run on request if it is complete. @returns whether the next one should begin */
  isRunDue(): boolean {
    const { state, clock } = this.#with;
    const nowMs = clock.monotonicMs();
    if (this.#run !== undefined && this.#run.through <= state.start.index) {
      this.#restsUntilMs = nowMs + Math.max(restMsMin, nowMs - this.#run.beganMs);
      this.#run = undefined;
    }
    const isWanted = this.#requested > state.start.index && this.#isPossible;
    return isWanted && this.#run === undefined && nowMs >= this.#restsUntilMs;
  }

  beginRun(through: Index): void {
    this.#run = { through, beganMs: this.#with.clock.monotonicMs() };
  }

  /** The next leader gets the requests again. */
  endRun(): void {
    this.#run = undefined;
  }

  /** Why the segment after this position must go; `undefined` if it may stay. */
  async reasonAfter(base: LogPosition): Promise<Situation['erasure']> {
    const { carried, clock } = this.#with;
    if (!this.#isPossible) return undefined;
    if (base.index < (this.#run?.through ?? 0)) return 'requested';
    if (base.index >= carried.lastDropped) return undefined;
    return clock.wallMs() - (await this.#timeOf(base)) >= this.#afterMs ? 'daily' : undefined;
  }

  /** Records of the group's own log cannot be copied. */
  get #isPossible(): boolean {
    const { start, applied } = this.#with.state;
    return applied.nextOffset === start.nextOffset;
  }

  /** A new group's start and first entry have the time 0, so its second entry tells its age. */
  async #timeOf(base: LogPosition): Promise<number> {
    if (base.appendTime > 0) return base.appendTime;
    // If that entry cannot be read, the segment counts as old.
    this.#foundedMs ??= (await this.#with.log.positionAt(base.index + 2).catch(() => base)).appendTime;
    return this.#foundedMs;
  }
}
