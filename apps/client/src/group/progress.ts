import { Buffer } from 'node:buffer';

/** Which records share a lane, and so are processed in order. */
export type LaneKind = 'log' | 'key' | 'record';

/**
 * How far an owner has come beyond its cursor. A record before the front is finished, unless its
 * lane is listed with its offset or a lower one.
 */
export interface Progress {
  readonly front: number;
  readonly lanes: readonly LaneProgress[];
}

export interface LaneProgress {
  /** Of the key, with 48 bits. */
  readonly hash: number;
  /** The lane has no unfinished record before this offset. */
  readonly offset: number;
  readonly retry: Retry | undefined;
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
}

/** Maximum number of lanes. */
export const lanesMax = 1000;

/*
 * The bytes are little-endian: the front (f64), and for each lane its hash (u48), its distance from
 * the front (u48), its due time (u48), and eight times its attempts plus the flags (u24).
 */
const frontBytes = 8;
const laneBytes = 21;
/** Release 0.3.0 also sets the flag 2, which is ignored. */
const flags = { isPostponed: 1, isSingle: 4 } as const;

/** The cluster passes progress on only between owners with the same format. */
export function progressFormatOf(by: LaneKind): string {
  return `${by}/1`;
}

export function encodeProgress({ front, lanes }: Progress): Buffer {
  const bytes = Buffer.alloc(frontBytes + lanes.length * laneBytes);
  let at = bytes.writeDoubleLE(front);
  for (const { hash, offset, retry } of lanes) {
    const set =
      (retry?.isPostponed ? flags.isPostponed : 0) |
      (retry?.isSingle ? flags.isSingle : 0);
    at = bytes.writeUIntLE(hash, at, 6);
    at = bytes.writeUIntLE(front - offset, at, 6);
    at = bytes.writeUIntLE(retry === undefined ? 0 : Math.max(1, retry.dueAtMs), at, 6);
    at = bytes.writeUIntLE(8 * (retry?.attempts ?? 0) + set, at, 3);
  }
  return bytes;
}

/** @returns `undefined` unless the bytes are from {@link encodeProgress} */
export function decodeProgress(data: Uint8Array): Progress | undefined {
  const bytes = Buffer.from(data);
  if (bytes.length % laneBytes !== frontBytes) return undefined;
  const front = bytes.readDoubleLE();
  const lanes: LaneProgress[] = [];
  for (let at = frontBytes; at < bytes.length; at += laneBytes) {
    const dueAtMs = bytes.readUIntLE(at + 12, 6);
    const last = bytes.readUIntLE(at + 18, 3);
    const isPostponed = (last & flags.isPostponed) !== 0;
    const isSingle = (last & flags.isSingle) !== 0;
    lanes.push({
      hash: bytes.readUIntLE(at, 6),
      offset: front - bytes.readUIntLE(at + 6, 6),
      retry: dueAtMs === 0 ? undefined : { attempts: last >>> 3, dueAtMs, isPostponed, isSingle },
    });
  }
  return Number.isSafeInteger(front) && lanes.length <= lanesMax ? { front, lanes } : undefined;
}

/** The lane of a record. Stored progress has these numbers, so they are part of its format. */
export function laneHashOf(by: LaneKind, { offset, key }: { offset: number; key: Uint8Array | undefined }): number {
  if (by === 'record') return offset % 2 ** 48;
  if (by === 'log' || key === undefined) return 0;
  // FNV-1a, and a second state with MurmurHash2's multiplier. A collision only joins two lanes.
  let [low, high] = [0x811c9dc5, key.length];
  for (let at = 0; at < key.length; at += 1) {
    low = Math.imul(low ^ key[at]!, 0x01000193);
    high = Math.imul(high ^ (high >>> 15) ^ key[at]!, 0x5bd1e995);
  }
  return (high >>> 16) * 2 ** 32 + (low >>> 0);
}
