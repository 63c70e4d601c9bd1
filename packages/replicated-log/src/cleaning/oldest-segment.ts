import type { Log, LogPart, LogPosition } from '@commitlog/log';
import type { RaftGroup } from '@commitlog/raft';
import { type Clock, sleep } from '@commitlog/runtime';
import { overheadBytesOf } from '../entries/carried-batch.js';
import type { ReclaimableEnd } from '../reclaimable.js';
import type { LogState } from '../state/log-state.js';
import { copyingMax } from '../storage/carrier-files.js';
import { copyParts, type LogParts, type PartCopierComponents, paddingBytesFor } from './part-copier.js';

export interface OldestSegmentComponents extends PartCopierComponents {
  readonly log: Log;
  readonly state: LogState;
  readonly group: Pick<RaftGroup, 'proposeAll' | 'read'>;
  readonly clock: Clock;
  readonly reclaimableEnd: ReclaimableEnd;
  /** Moves the start of the group's log. Each member begins a new segment then. */
  readonly trim: (start: LogPosition) => Promise<void>;
}

/** A segment's header, and the trim that began it. No copy gets rid of these. */
const unavoidableBytes = 384;
/** How a trim waits for this member's snapshot, which removes the files. */
const removal = { checkMs: 10, checksMax: 200 } as const;

/**
 * Frees the oldest segment that carried logs still hold. A log frees only whole segments from its
 * start, so one old record would otherwise keep everything after it.
 */
export class OldestSegment {
  readonly #with: OldestSegmentComponents;

  constructor(components: OldestSegmentComponents) {
    this.#with = components;
  }

  /** That segment and the later ones. Without needed entries, it is the last applied one. */
  get held(): readonly LogPart[] {
    const { log, reclaimableEnd } = this.#with;
    const { segments } = log;
    const unneeded = reclaimableEnd('remove')?.index ?? 0;
    return segments.slice(
      Math.max(
        0,
        segments.findLastIndex(({ base }) => base.index <= unneeded),
      ),
    );
  }

  /** Size of the earlier segments, which `trim` removes. */
  get freedBytes(): number {
    return sizeOf(this.#with.log.segments) - sizeOf(this.held);
  }

  /** The space that `copy` needs. */
  get copyBytes(): number {
    const selection = this.#selection();
    // Small carriers have no reserve for padding, so other leaders may count on the same space.
    let sum = copyingMax * paddingBytesFor(selection, this.#with.carried);
    for (const { log, parts } of selection) {
      const overheadBytes = overheadBytesOf(log.id);
      for (const { base, end, bytes } of parts) {
        const kept = end.index - Math.max(base.index, log.state.start.index);
        sum += kept * (bytes / (end.index - base.index) + overheadBytes);
      }
    }
    return sum;
  }

  /** What copying all held segments would gain. */
  async unusedBytes(): Promise<number> {
    const { log, state, carried } = this.#with;
    const { held } = this;
    // Parts reach up to a range into the next segment, so each copy leaves that much unused.
    const remainsBytes = Math.min(carried.totals.rangeBytes, carried.neededBytes);
    const bytes = sizeOf(held) - unavoidableBytes * held.length - remainsBytes - carried.neededBytes;
    const [applied, durable] = [state.applied.index, log.durable.index];
    return bytes > 0 && applied < durable ? bytes - (await log.sizeOf(applied, durable)) : bytes;
  }

  /** Makes all members begin a new segment. */
  async seal(): Promise<void> {
    const { state, trim } = this.#with;
    await trim(state.start);
    await this.catchUp();
  }

  /**
   * Copies the parts that begin in the segment to the end of the log.
   *
   * @returns the size of the copies
   */
  async copy(): Promise<number> {
    if (this.held.length === 1) await this.seal();
    return this.held.length === 1 ? 0 : await copyParts(this.#selection(), this.#with);
  }

  /** Removes the segments before the held ones, unless they have records of the group's own log. */
  async trim(): Promise<void> {
    const { log, state, clock, trim } = this.#with;
    const { base } = this.held[0]!;
    if (base.index <= state.start.index || base.nextOffset > state.start.nextOffset) return;
    await trim(base);
    // The next copy may need the space.
    for (let checks = 0; checks < removal.checksMax && log.start.index < base.index; checks += 1) {
      await sleep(removal.checkMs, clock);
    }
  }

  /** Waits until all committed entries are applied, and on this member's disk. */
  async catchUp(): Promise<void> {
    const { log, state, group } = this.#with;
    await group.read();
    await log.reached(state.applied.index);
  }

  #selection(): LogParts[] {
    const { end } = this.held[0]!;
    const all = Array.from(this.#with.carried, ([, log]) => ({ log, parts: log.partList.beginningThrough(end.index) }));
    return all.filter(({ parts }) => parts.length > 0);
  }
}

export function sizeOf(segments: readonly LogPart[]): number {
  return segments.reduce((sum, { bytes }) => sum + bytes, 0);
}
