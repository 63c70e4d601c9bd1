import type { LogPosition } from '@commitlog/log';
import { overheadBytesOf } from '../entries/carried-batch.js';
import type { PartList } from './part-list.js';

interface CountedLog {
  readonly id: string;
  readonly partList: PartList;
  readonly state: { readonly start: LogPosition };
}

/** A gathered log has about this many small parts at its end, and a few for each range. */
const usualParts = { atEnd: 16, perRange: 8 } as const;

/** Sums over the logs of a group. Subtract a log before it changes, and add it afterwards. */
export class PartTotals {
  /** Maximum span of one part in the group's log, in bytes. */
  readonly rangeBytes: number;
  parts = 0;
  /** The parts that gathering would save. */
  surplusParts = 0;
  /** Size of the entries that the logs need. */
  neededBytes = 0;

  constructor(rangeBytes: number) {
    this.rangeBytes = rangeBytes;
  }

  add(log: CountedLog | undefined): void {
    if (log !== undefined) this.#count(log, 1);
  }

  subtract(log: CountedLog | undefined): void {
    if (log !== undefined) this.#count(log, -1);
  }

  surplusOf({ length, bytes }: PartList): number {
    return Math.max(0, length - usualParts.atEnd - Math.floor((usualParts.perRange * bytes) / this.rangeBytes));
  }

  #count({ id, partList, state }: CountedLog, sign: 1 | -1): void {
    this.parts += sign * partList.length;
    this.surplusParts += sign * this.surplusOf(partList);
    this.neededBytes += sign * partList.entryBytesAfter(state.start.index, overheadBytesOf(id));
  }
}
