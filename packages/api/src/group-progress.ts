import { Buffer } from 'node:buffer';
import { failingAttemptsMin } from './log-status.js';

const laneKinds = ['log', 'key', 'record', 'key-or-record'] as const;

/**
 * Which records share a lane, and so are processed in order. With `key`, all records without a key
 * share one. With `key-or-record`, each of them has its own.
 */
export type LaneKind = (typeof laneKinds)[number];

/**
 * How far an owner has come beyond its cursor. A record before the front is finished, unless its
 * lane is listed with its offset or a lower one.
 */
export interface Progress {
  readonly front: number;
  /** The front of each slot, if they differ because shares were joined. `front` is the highest. */
  readonly fronts?: readonly number[] | undefined;
  readonly lanes: readonly LaneProgress[];
  /** Whether the log waits because too many lanes do. Only for display, and not in the bytes. */
  readonly isFull?: boolean | undefined;
}

export interface LaneProgress {
  /** See {@link laneHashOf}. It has 48 bits. */
  readonly hash: number;
  /** The lane has no unfinished record before this offset. */
  readonly offset: number;
  readonly retry: Retry | undefined;
  /** Number of its unfinished records. Only for display. Default: 1. */
  readonly count?: number | undefined;
}

/** What is known of a record whose handler has run without finishing it. */
export interface Retry {
  /** Number of failed attempts. */
  readonly attempts: number;
  /** When the next attempt may start, in ms since 1970. */
  readonly dueAtMs: number;
  /** Whether the handler has chosen that time. */
  readonly isPostponed: boolean;
  /** Whether `runBatches` gives this record to the handler alone. Default: false. */
  readonly isSingle?: boolean | undefined;
  /** Whether it has ended too many processes to run without an operator. Default: false. */
  readonly isHeld?: boolean | undefined;
}

/** Maximum number of lanes in each slot, and of those for single records in all slots together. */
export const lanesMax = 1000;
/** The lanes of a log are divided into slots. A share is a set of them, with one bit for each. */
export const slotCount = 16;
export const allSlots: number = 2 ** slotCount - 1;
/** Maximum number of kept jobs and notes in a group. */
export const keptJobsMax = 2000;

/*
 * The bytes are little-endian: the front (f64), and for each lane its hash (u48), its distance from
 * the front (u48), its due time (u48), and eight times its attempts plus the flags (u24). The
 * distances of the slots' fronts (u48) may follow.
 */
const frontBytes = 8;
const laneBytes = 21;
const frontsBytes = 6 * slotCount;
/** Length of the counts as text. With the most lanes, longer ones would not fit into the store. */
const countCharactersMax = 3 * lanesMax * slotCount;
const flags = { isPostponed: 1, isHeld: 2, isSingle: 4 } as const;

/** Each kind has its own format, because a release that read it as another would skip records. */
export function progressFormatOf(by: LaneKind): string {
  return `${by}/1`;
}

/** The reverse of {@link progressFormatOf}; `undefined` for the format of another client. */
export function laneKindOf(format: string | undefined): LaneKind | undefined {
  return laneKinds.find((by) => progressFormatOf(by) === format);
}

/** As `Progress` in `groups.proto`. */
export interface EncodedProgress {
  readonly data: Buffer;
  readonly front: number;
  readonly waiting: number;
  readonly counts: number[];
}

export function encodeProgress({ front, fronts = [], lanes }: Progress): EncodedProgress {
  const ahead = fronts.some((each) => each !== front) ? fronts : [];
  const bytes = Buffer.alloc(frontBytes + lanes.length * laneBytes + (ahead.length > 0 ? frontsBytes : 0));
  let at = bytes.writeDoubleLE(front);
  for (const { hash, offset, retry } of lanes) {
    const set =
      (retry?.isPostponed ? flags.isPostponed : 0) |
      (retry?.isHeld ? flags.isHeld : 0) |
      (retry?.isSingle ? flags.isSingle : 0);
    at = bytes.writeUIntLE(hash, at, 6);
    at = bytes.writeUIntLE(front - offset, at, 6);
    at = bytes.writeUIntLE(retry === undefined ? 0 : Math.max(1, retry.dueAtMs), at, 6);
    at = bytes.writeUIntLE(8 * (retry?.attempts ?? 0) + set, at, 3);
  }
  for (const each of ahead) at = bytes.writeUIntLE(front - each, at, 6);
  const exact = lanes.map(({ count = 1 }) => count);
  const counts = exact.join().length <= countCharactersMax ? exact : exact.map((count) => Math.min(count, 99));
  const waiting = lanes.filter(({ retry }) => retry !== undefined).length;
  return { data: bytes, front, waiting, counts: counts.some((count) => count > 1) ? counts : [] };
}

/** @returns `undefined` unless the bytes are from {@link encodeProgress} */
export function decodeProgress(data: Uint8Array, counts: readonly number[] = []): Progress | undefined {
  const bytes = Buffer.from(data);
  const hasFronts = bytes.length % laneBytes !== frontBytes;
  const lanesEnd = bytes.length - (hasFronts ? frontsBytes : 0);
  if (lanesEnd % laneBytes !== frontBytes) return undefined;
  const front = bytes.readDoubleLE();
  const lanes: LaneProgress[] = [];
  for (let at = frontBytes; at < lanesEnd; at += laneBytes) {
    const dueAtMs = bytes.readUIntLE(at + 12, 6);
    const last = bytes.readUIntLE(at + 18, 3);
    const isPostponed = (last & flags.isPostponed) !== 0;
    const isSingle = (last & flags.isSingle) !== 0;
    const attempts = last >>> 3;
    // Release 0.3.0 gave this flag another meaning.
    const isHeld = (last & flags.isHeld) !== 0 && attempts >= failingAttemptsMin ? true : undefined;
    lanes.push({
      hash: bytes.readUIntLE(at, 6),
      offset: front - bytes.readUIntLE(at + 6, 6),
      retry: dueAtMs === 0 ? undefined : { attempts, dueAtMs, isPostponed, isSingle, isHeld },
      count: counts[lanes.length],
    });
  }
  const fronts = hasFronts
    ? slotsIn(allSlots).map((slot) => front - bytes.readUIntLE(lanesEnd + 6 * slot, 6))
    : undefined;
  return Number.isSafeInteger(front) ? { front, fronts, lanes } : undefined;
}

/** The lowest bits of a key's hash are weak, and the highest bits of an offset never change. */
export function slotOf(hash: number): number {
  return (hash + Math.floor(hash / 2 ** 44)) % slotCount;
}

export function hasSlot(slots: number, slot: number): boolean {
  return (slots & (1 << slot)) !== 0;
}

export function slotsIn(slots: number): number[] {
  return [...Array(slotCount).keys()].filter((slot) => hasSlot(slots, slot));
}

export function frontOf({ front, fronts }: Progress, slot: number): number {
  return fronts?.[slot] ?? front;
}

/** What decides the lane of a record. */
interface KeyedRecord {
  readonly offset: number;
  readonly key: Uint8Array | undefined;
}

/** Tells which records after the cursor are finished. */
export function finishedIn(progress: Progress, by: LaneKind): (record: KeyedRecord) => boolean {
  const offsets = new Map(progress.lanes.map(({ hash, offset }) => [hash, offset]));
  return (record) => {
    if (by === 'log' || record.offset >= progress.front) return false;
    const hash = laneHashOf(by, record);
    return record.offset < (offsets.get(hash) ?? frontOf(progress, slotOf(hash)));
  };
}

/**
 * With `key-or-record`, the lanes below this number are offsets, and the others belong to keys.
 * {@link slotOf} ignores this bit, so setting it keeps the keys spread evenly.
 */
const firstKeyLane = 2 ** 43;

/** Whether a lane has all records of a key. Those of single records end with that record. */
export function isKeyLane(by: LaneKind | undefined, hash: number): boolean {
  return by === 'key' || (by === 'key-or-record' && hash >= firstKeyLane);
}

/** The lane of a record. Stored progress has these numbers, so they are part of its format. */
export function laneHashOf(by: LaneKind, { offset, key }: KeyedRecord): number {
  switch (by) {
    case 'log':
      return 0;
    case 'key':
      return key === undefined ? 0 : keyHashOf(key);
    case 'record':
      return offset % 2 ** 48;
    case 'key-or-record': {
      if (key === undefined) return offset % firstKeyLane;
      const hash = keyHashOf(key);
      return hash < firstKeyLane ? hash + firstKeyLane : hash;
    }
  }
}

/** FNV-1a, and a second state with MurmurHash2's multiplier. A collision only joins two lanes. */
function keyHashOf(key: Uint8Array): number {
  let [low, high] = [0x811c9dc5, key.length];
  for (let at = 0; at < key.length; at += 1) {
    low = Math.imul(low ^ key[at]!, 0x01000193);
    high = Math.imul(high ^ (high >>> 15) ^ key[at]!, 0x5bd1e995);
  }
  return (high >>> 16) * 2 ** 32 + (low >>> 0);
}
