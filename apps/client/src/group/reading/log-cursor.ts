import { type groupsV1, slotCount, slotsIn } from '@commitlog/api/client';
import { Queue } from '@commitlog/runtime';
import type { LogWork } from '../membership/member.js';
import type { Gap } from './read-ahead.js';

export interface LogCursorComponents {
  /** See `ResultHooks.owesWarning`. */
  readonly owesWarning: (offset: number) => boolean;
  readonly onPassedGap: () => void;
  readonly onSkipped: (count: number) => void;
}

/** The cursor of a log while a member has it, and the removed records that it passes. */
export class LogCursor {
  offset: number;
  skipped: number;
  readonly #with: LogCursorComponents;
  /** The part of the log's keys that the member has. */
  readonly #part: number;
  /**
   * Records after the cursor that retention has removed, in order. They count as skipped when they
   * are passed: until then, the next owner would count them again.
   */
  readonly #gaps = new Queue<Gap>();
  #beforeGap: LogWork['heldBack'];

  constructor({ cursor, skipped, slots }: groupsV1.AssignedLog, components: LogCursorComponents) {
    this.offset = Number(cursor);
    this.skipped = Number(skipped);
    this.#part = slots === undefined ? 1 : slotsIn(slots).length / slotCount;
    this.#with = components;
  }

  /** The position before a gap that the processor has yet to check. A crash must not hide it. */
  get heldBack(): LogWork['heldBack'] {
    return this.#with.owesWarning(this.offset) ? this.#beforeGap : undefined;
  }

  addGap(gap: Gap): void {
    const lastIndex = this.#gaps.length - 1;
    const last = this.#gaps.peek(lastIndex);
    // Blanks take none of the read budget, so any number of them may arrive while a handler runs.
    const continuesLast = gap.isCompacted && last?.isCompacted && last.nextOffset === gap.firstOffset;
    if (continuesLast) this.#gaps.truncate(lastIndex);
    this.#gaps.push(continuesLast ? { ...last, nextOffset: gap.nextOffset } : gap);
  }

  /** Whether the cursor will count records as skipped on its way to this offset. */
  skipsBefore(offset: number): boolean {
    for (const { firstOffset, isCompacted } of this.#gaps) {
      if (firstOffset >= offset) break;
      if (!isCompacted) return true;
    }
    return false;
  }

  advanceTo(offset: number): void {
    if (offset > this.offset) this.offset = offset;
    while (this.#gaps.length > 0 && this.offset >= this.#gaps.peek()!.firstOffset) {
      const gap = this.#gaps.shift()!;
      this.#beforeGap = this.heldBack ?? { cursor: gap.firstOffset, skipped: this.skipped };
      this.#with.onPassedGap();
      this.offset = Math.max(this.offset, gap.nextOffset);
      this.#count(gap);
    }
  }

  /** Counts the gaps before a front, at which the next owner would begin to read. */
  passGapsBefore(front: number): void {
    while (this.#gaps.length > 0 && this.#gaps.peek()!.nextOffset <= front) this.#count(this.#gaps.shift()!);
  }

  /** About how many of some records are in the member's share, if their keys are unknown. */
  ownOf(count: number): number {
    return Math.ceil(count * this.#part);
  }

  countSkipped(count: number): void {
    this.skipped += count;
    if (count > 0) this.#with.onSkipped(count);
  }

  forgetGaps(): void {
    this.#gaps.clear();
    this.#beforeGap = undefined;
  }

  #count({ firstOffset, nextOffset, isCompacted }: Gap): void {
    if (!isCompacted) this.countSkipped(this.ownOf(nextOffset - firstOffset));
  }
}
