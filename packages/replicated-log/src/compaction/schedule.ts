import type { Log, LogPosition } from '@commitlog/log';
import { appendTimeOf, indexOf } from '@commitlog/record';
import type { Clock } from '@commitlog/runtime';
import type { ReclaimableEnd } from '../reclaimable.js';
import type { RunSpace } from '../space/run-space.js';
import { servedBytes } from '../state/history.js';
import type { LogState } from '../state/log-state.js';
import { NewBytes } from './new-bytes.js';

/** See `CompactionSettings`. */
export interface ScheduleSettings {
  readonly newBytesMin: number;
  readonly everyMs: number;
  readonly headMs: number;
  readonly headBytes: number;
}

export interface ScheduleComponents {
  readonly log: Pick<Log, 'read' | 'sizeOf' | 'segments' | 'positionAt' | 'durable'>;
  readonly state: LogState;
  readonly disks: Pick<RunSpace, 'usage' | 'isShortOf'>;
  readonly reclaimableEnd: ReclaimableEnd;
  readonly clock: Clock;
  /** The time from which ages are counted. */
  readonly nowMs: () => number;
}

/** Why a run begins, and up to where it compacts the log. */
export type Occasion = { readonly boundary: LogPosition } & (
  | { readonly reason: 'request' | 'growth' | 'leftovers' | 'age' }
  /** The run ends after its scan, unless it would free this much. */
  | { readonly reason: 'shortage'; readonly gainBytesMin: number }
);

/** A shortage copies the log only if that frees this share of the new bytes. */
const gainShareMin = 1 / 4;

/** Says when a log is due for a run without a request. */
export class Schedule {
  readonly #settings: ScheduleSettings;
  readonly #with: ScheduleComponents;
  readonly #newBytes: NewBytes;
  /** About the size of the records that no run of this member has scanned. */
  #unseenBytes = Number.POSITIVE_INFINITY;
  /** The stable end at the last scan, if records followed it. */
  #stoppedAt: number | undefined;
  /** When the records that the last scan has held back reach their minimum age. */
  #ripeMs = Number.POSITIVE_INFINITY;
  /** No run is due for its age before this time, because the last one found nothing to do. */
  #idleUntilMs = Number.NEGATIVE_INFINITY;
  /** The append time of the first new record, while that has this offset. */
  #oldest: { readonly offset: number; readonly appendTime: number } | undefined;

  constructor(settings: ScheduleSettings, components: ScheduleComponents) {
    this.#settings = settings;
    this.#with = components;
    this.#newBytes = new NewBytes(components);
  }

  /** The run that a shortage of space calls for. It does not spare the head. */
  urgent(): Occasion | undefined {
    const { state, disks, clock, reclaimableEnd } = this.#with;
    const isRipe = clock.monotonicMs() >= this.#ripeMs;
    const isStopped = state.stableEnd.nextOffset === this.#stoppedAt;
    if ((this.#unseenBytes === 0 || isStopped) && !isRipe) return undefined;
    const { uncompactedBytes } = disks.usage();
    const newBytes = Math.min(this.#unseenBytes, uncompactedBytes);
    if (!disks.isShortOf(isRipe ? uncompactedBytes + servedBytes(state.history) : newBytes)) return undefined;
    const boundary = reclaimableEnd('replace');
    // An open transaction may have begun before the copies of the last run.
    if (boundary === undefined || !this.isPossible(boundary)) return undefined;
    return { reason: 'shortage', boundary, gainBytesMin: Math.max(1, gainShareMin * newBytes) };
  }

  /** The run for a request. */
  requested(): Occasion | undefined {
    const boundary = this.#with.reclaimableEnd('replace');
    return boundary && { reason: 'request', boundary };
  }

  /**
   * The run that is due in any case. With its rule for growth, runs copy at most two bytes for each
   * appended one.
   *
   * @throws LogError for damage, or if the log is trimmed or closed meanwhile
   */
  async regular(): Promise<Occasion | undefined> {
    const { log, state, reclaimableEnd } = this.#with;
    const [{ hasLeftovers }, limit] = [state, reclaimableEnd('replace')];
    if (limit === undefined) return undefined;
    const excessBytes =
      (await this.#newBytes.measure()) - Math.max(servedBytes(state.history), this.#settings.newBytesMin, 1);
    if (!hasLeftovers && excessBytes < 0 && !(await this.#isOld())) return undefined;
    // The search for the head reads this member's disk, which may be behind.
    const end = log.durable.index < limit.index ? log.durable : limit;
    const boundary = await this.#beforeHead(end);
    if (!this.isPossible(boundary)) return undefined;
    if (hasLeftovers) return { reason: 'leftovers', boundary };
    const headBytes = boundary === end ? 0 : await log.sizeOf(boundary.index, end.index);
    if (excessBytes >= headBytes) return { reason: 'growth', boundary };
    return (await this.#isOld()) ? { reason: 'age', boundary } : undefined;
  }

  /** A kept entry after the boundary would keep its replaced values on the disks. */
  isPossible({ index, nextOffset }: LogPosition): boolean {
    const { start, firstOffset, lastCopyIndex } = this.#with.state;
    return index > start.index && index >= lastCopyIndex && nextOffset > firstOffset;
  }

  /** The size of all records of the log. Damage may hide the new ones. */
  async totalBytes(): Promise<number> {
    return servedBytes(this.#with.state.history) + (await this.#newBytes.measure().catch(() => 0));
  }

  appended(bytes: number): void {
    this.#unseenBytes += bytes;
  }

  /** A run scans up to the stable end, or has failed. Only later records call for the next. */
  seen(): void {
    const { state, disks } = this.#with;
    const { start, stableEnd, applied } = state;
    const laterShare = (applied.nextOffset - stableEnd.nextOffset) / Math.max(1, applied.nextOffset - start.nextOffset);
    this.#stoppedAt = laterShare > 0 ? stableEnd.nextOffset : undefined;
    this.#unseenBytes = laterShare * disks.usage().uncompactedBytes;
    this.#ripeMs = Number.POSITIVE_INFINITY;
  }

  /** A run was interrupted, or the pause after its failure is over. */
  forget(): void {
    this.#stoppedAt = undefined;
    this.#unseenBytes = Number.POSITIVE_INFINITY;
  }

  heldBack(minAgeMs: number): void {
    this.#ripeMs = this.#with.clock.monotonicMs() + minAgeMs;
  }

  /** A run for the log's age has found nothing to do. */
  idle(): void {
    this.#idleUntilMs = this.#with.clock.monotonicMs() + this.#settings.everyMs;
  }

  /** The head has the records within both `headMs` and `headBytes`, rounded up to segments. */
  async #beforeHead(end: LogPosition): Promise<LogPosition> {
    const { log, state, nowMs } = this.#with;
    const { headMs, headBytes } = this.#settings;
    const time = nowMs() - headMs;
    if (headMs === 0 || headBytes === 0 || end.appendTime < time) return end;
    let bytes = 0;
    const first = log.segments.findLast((segment) => {
      bytes += segment.bytes;
      return bytes >= headBytes && segment.base.index <= end.index;
    });
    const bySize = first !== undefined && first.base.index > state.start.index ? first.base : state.start;
    if (bySize.appendTime >= time) return bySize;
    const young = await log.read({ from: { time }, maxBytes: 1, throughIndex: end.index, isBackground: true });
    return young.bytes.length === 0 ? end : await log.positionAt(indexOf(young.bytes) - 1);
  }

  async #isOld(): Promise<boolean> {
    const { state, clock, nowMs } = this.#with;
    const { history, start, applied } = state;
    if (clock.monotonicMs() < this.#idleUntilMs) return false;
    const { last, firstOffset = 0, copiedFrom = 0 } = history ?? {};
    const hasChanged = applied.nextOffset > start.nextOffset || firstOffset > copiedFrom;
    if (!hasChanged && last?.heldBack === 0 && last.tombstones === 0) return false;
    const sinceMs = history === undefined ? await this.#firstAppendTime() : (last?.timeMs ?? start.appendTime);
    return nowMs() - sinceMs >= this.#settings.everyMs;
  }

  /** Remembered, so that a log without appends causes no disk operation. */
  async #firstAppendTime(): Promise<number> {
    const { log, state } = this.#with;
    const offset = state.start.nextOffset;
    if (this.#oldest?.offset !== offset) {
      this.#oldest = { offset, appendTime: appendTimeOf((await log.read({ from: { offset }, maxBytes: 1 })).bytes) };
    }
    return this.#oldest.appendTime;
  }
}
