import { isKeyLane, type LaneKind, lanesMax, slotCount, slotOf } from '@commitlog/api/client';

/** The number of lanes in all logs of a consumer. */
export interface LaneTotal {
  count: number;
}

/** Each lane is saved in the system group, so a consumer gets this many only once. */
const totalMax = lanesMax * slotCount;

/** Decides whether a log may open another lane. */
export class LaneLimit {
  readonly #by: LaneKind;
  readonly #chosenMax: number | undefined;
  readonly #inSlots: number[] = Array(slotCount).fill(0);
  #total: LaneTotal;
  #count = 0;
  /** Number of lanes for single records. Their limit bounds the dead letters of an outage. */
  #singleCount = 0;

  /** @param chosenMax `concurrency.unfinished` */
  constructor(by: LaneKind, chosenMax: number | undefined, total: LaneTotal) {
    this.#by = by;
    this.#chosenMax = chosenMax;
    this.#total = total;
  }

  admits(hash: number): boolean {
    if (this.#count < (this.#chosenMax ?? lanesMax)) return true;
    if (this.#chosenMax !== undefined || this.#total.count >= totalMax) return false;
    return this.#inSlots[slotOf(hash)]! < lanesMax && (isKeyLane(this.#by, hash) || this.#singleCount < lanesMax);
  }

  /** A lane was opened, or has ended. */
  count(hash: number, change: 1 | -1): void {
    this.#count += change;
    this.#total.count += change;
    this.#inSlots[slotOf(hash)]! += change;
    if (!isKeyLane(this.#by, hash)) this.#singleCount += change;
  }

  /** From now on, these lanes leave their room to other logs. */
  close(): void {
    this.#total.count -= this.#count;
    this.#total = { count: this.#count };
  }
}
