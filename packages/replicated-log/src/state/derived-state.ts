import { Buffer } from 'node:buffer';
import type { LogPosition } from '@commitlog/log';
import type { Archive } from '../archive/archive-types.js';
import type { SavedRequests } from '../producers/request-table.js';
import type { SavedTransactions } from '../transactions/transaction-table.js';
import { type Copies, type History, hasCompaction } from './history.js';
import type { SavedTimes } from './time-index.js';

/*
 * The state that is derived from a log, as bytes: a u32 length, the JSON with that length, the
 * producers (`producer-codec.ts`), and the carried logs, whose size is in the JSON. It does not
 * contain the members, because Raft stores them with the snapshot.
 */

/** The state that a replica needs to continue after a point of a log. */
export interface DerivedState {
  /** The logical start of Raft's log. Earlier batches are served from `history` or `archive`. */
  readonly start: LogPosition;
  /** Only after a trim inside a batch: no record before this offset is served. */
  readonly cutOffset?: number | undefined;
  /** The last committed batch that is known to be in this replica's log. */
  readonly applied: LogPosition;
  /**
   * The point to which `start` and the producers belong. It is after `applied` if they came with a
   * snapshot whose batches have not arrived yet.
   */
  readonly derived: LogPosition;
  /** The metadata of the log's users; initially empty. */
  readonly metadata: string;
  /** Absent without HTTP requests. */
  readonly requests?: SavedRequests | undefined;
  /** Empty if there are none. */
  readonly producers: Buffer;
  /** The logs that share the Raft group (`carried-logs.ts`). Absent if there are none. */
  readonly carried?: Buffer | undefined;
  /** Only after a compaction by key. It belongs to this `start`, and to no other. */
  readonly history?: History | undefined;
  /** Only after such a compaction has begun. */
  readonly copies?: Copies | undefined;
  /** Once records were archived, also if none is left. It belongs to this `start`, too. */
  readonly archive?: Archive | undefined;
  /** Only in a large log. */
  readonly times?: SavedTimes | undefined;
  /** Only in a log that has recently had a transaction, or still has aborted records. */
  readonly transactions?: SavedTransactions | undefined;
}

/** As the index of `derived`, it marks the placeholder for the state of an unfinished copy. */
export const unfinishedIndex: number = Number.MAX_SAFE_INTEGER;

/** A state has the lowest version that fits it. Releases refuse those that they would misread. */
const versions = { plain: 1, compacted: 2, cut: 3, archived: 4, transactional: 5 } as const;
const points = ['start', 'applied', 'derived'] as const;
const fields = ['index', 'term', 'nextOffset', 'appendTime'] as const;

export function encodeState({ producers, carried, ...state }: DerivedState): Buffer {
  const version = versionOf(state);
  const json = Buffer.from(JSON.stringify({ version, ...state, carriedBytes: carried?.length }));
  const length = Buffer.alloc(4);
  length.writeUInt32LE(json.length);
  return Buffer.concat([length, json, producers, ...(carried ? [carried] : [])]);
}

function versionOf(state: Omit<DerivedState, 'producers'>): number {
  if (state.transactions !== undefined) return versions.transactional;
  if (state.archive !== undefined) return versions.archived;
  if (state.cutOffset !== undefined) return versions.cut;
  return hasCompaction(state) ? versions.compacted : versions.plain;
}

/** The state of a log of which only the start is known. */
export function stateFrom(start: LogPosition): DerivedState {
  return { start, applied: start, derived: start, metadata: '', producers: Buffer.alloc(0) };
}

/** @throws TypeError if the bytes are not such a state, or of a later version */
export function decodeState(bytes: Buffer): DerivedState {
  const { state, rest } = parsed(bytes);
  if (!Object.values<unknown>(versions).includes(state.version)) {
    throw new TypeError(`expected the derived state of a log in version 1 to 5, found ${String(state.version)}`);
  }
  for (const point of points) {
    for (const field of fields) {
      const found = (state[point] as Record<string, unknown> | undefined)?.[field];
      if (Number.isSafeInteger(found)) continue;
      throw new TypeError(`${point}.${field} of a log's derived state must be a whole number, found ${String(found)}`);
    }
  }
  if (typeof state.metadata !== 'string') {
    throw new TypeError(`metadata of a log's derived state must be text, found ${String(state.metadata)}`);
  }
  const saved = state as unknown as DerivedState;
  const { start, cutOffset, applied, derived, metadata, requests, history, copies, archive, times, transactions } =
    saved;
  const { carriedBytes = 0 } = state as { readonly carriedBytes?: number };
  const producersEnd = rest.length - carriedBytes;
  return {
    ...{ start, applied, derived, metadata, producers: rest.subarray(0, producersEnd) },
    ...(cutOffset !== undefined && { cutOffset }),
    ...(requests && { requests }),
    ...(history && { history }),
    ...(copies && { copies }),
    ...(archive && { archive }),
    ...(times && { times }),
    ...(transactions && { transactions }),
    ...(carriedBytes > 0 && { carried: rest.subarray(producersEnd) }),
  };
}

function parsed(bytes: Buffer): { readonly state: Readonly<Record<string, unknown>>; readonly rest: Buffer } {
  try {
    const end = 4 + bytes.readUInt32LE(0);
    const state: unknown = JSON.parse(bytes.toString('utf8', 4, end));
    if (typeof state === 'object' && state !== null) {
      return { state: state as Readonly<Record<string, unknown>>, rest: bytes.subarray(end) };
    }
  } catch {
    // Reported below.
  }
  throw new TypeError(
    `expected the derived state of a log, found ${bytes.byteLength} other bytes: use a snapshot that logMachine has created`,
  );
}
