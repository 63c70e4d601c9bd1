import type { Lane } from './lane.js';
import type { WaitingRecord } from './waiting-record.js';

/** Memory that is divided equally among the logs of a consumer that use some of it. */
export class SharedMemory {
  readonly #bytesMax: number;
  readonly #users = new Map<object, number>();

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get shareBytes(): number {
    return this.#bytesMax / Math.max(1, this.#users.size);
  }

  /** How much of its share a log uses: 1 is all of it. */
  fillOf(user: object): number {
    return (this.#users.get(user) ?? 0) / this.shareBytes;
  }

  /** @param bytes negative when they are freed */
  add(user: object, bytes: number): void {
    if (bytes === 0) return;
    const used = (this.#users.get(user) ?? 0) + bytes;
    if (used === 0) this.#users.delete(user);
    else this.#users.set(user, used);
  }
}

/** Lagging lanes have memory of their own, so that they never take that of the others. */
export type LaneMemories = Readonly<Record<'flowing' | 'lagging', SharedMemory>>;

/** Holds the records of one log's lanes, within that log's share of the memory. */
export class LaneMemory {
  /** Number of records in the lanes that do not lag. */
  flowingRecords = 0;
  readonly #memories: LaneMemories;

  constructor(memories: LaneMemories) {
    this.#memories = memories;
  }

  fillOf(kind: keyof LaneMemories): number {
    return this.#memories[kind].fillOf(this);
  }

  push(lane: Lane, record: WaitingRecord): void {
    lane.records.push(record);
    this.#count(lane, record, 1);
  }

  /** Removes the first record. */
  shift(lane: Lane): void {
    this.#count(lane, lane.records.shift()!, -1);
  }

  /** Copies the first record out of its batch. */
  copyFirst(lane: Lane): void {
    const first = lane.records.peek()!;
    this.#count(lane, first, -1);
    this.#count(lane, first.copy(), 1);
  }

  setLagging(lane: Lane): void {
    if (lane.isLagging) return;
    for (const record of lane.records) this.#count(lane, record, -1);
    lane.isLagging = true;
    for (const record of lane.records) this.#count(lane, record, 1);
  }

  /** Drops all but the first records of a lane, and notes where to find them again. */
  drop(lane: Lane, keptCount: number): void {
    const dropped = lane.records.truncate(keptCount);
    if (dropped.length === 0) return;
    for (const record of dropped) this.#count(lane, record, -1);
    const nextOffset = lane.missing?.nextOffset ?? dropped.at(-1)!.offset + 1;
    lane.missing = { firstOffset: dropped[0]!.offset, nextOffset, count: dropped.length + (lane.missing?.count ?? 0) };
  }

  /** If the lagging lanes exceed their memory, cuts them to half of it. */
  makeRoom(lanes: readonly Lane[]): void {
    if (this.fillOf('lagging') <= 1) return;
    const lagging = lanes.filter(({ isLagging }) => isLagging);
    const isResting = ({ state, isPaced }: Lane): boolean => state === 'delayed' && !isPaced;
    const delayed = lagging.filter(isResting);
    const quarterBytes = this.#memories.lagging.shareBytes / 4;
    for (const lane of lagging) {
      if (isResting(lane)) this.drop(lane, Math.min(1, countWithin(lane, quarterBytes / delayed.length)));
      else this.drop(lane, Math.max(1, countWithin(lane, quarterBytes / (lagging.length - delayed.length))));
    }
  }

  #count({ isLagging }: Lane, { bytes }: WaitingRecord, sign: 1 | -1): void {
    if (!isLagging) this.flowingRecords += sign;
    this.#memories[isLagging ? 'lagging' : 'flowing'].add(this, sign * bytes);
  }
}

/** How many of a lane's first records fit. */
function countWithin({ records }: Lane, bytesMax: number): number {
  for (let count = 0, bytes = 0; count < records.length; count += 1) {
    bytes += records.peek(count)!.bytes;
    if (bytes > bytesMax) return count;
  }
  return records.length;
}
