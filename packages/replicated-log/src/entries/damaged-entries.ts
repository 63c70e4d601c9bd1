import { Buffer } from 'node:buffer';
import { type Damage, type Log, type LogPosition, positionAfter, slicesAndDamage } from '@commitlog/log';
import type { Index } from '@commitlog/raft';
import {
  BatchError,
  baseOffsetOf,
  batchBytesMaxLargest,
  batches,
  batchTypes,
  checkHeader,
  countOf,
  encodeBatch,
  headerBytes,
  indexOf,
  lengthOf,
  stampBatch,
  typeOf,
} from '@commitlog/record';
import { type Files, hasErrorCode, readIfThere } from '@commitlog/runtime';
import { carriedOverheadBytes, decodeCarried, encodeCarried } from './carried-batch.js';
import { encodeMetadata } from './control-batches.js';

/*
 * The offsets of a carried log follow from the order of the group's log. So one unreadable entry
 * hides the later offsets of all logs, unless its remains show its log and its number of records.
 */

/** An entry of a group's log, or what is known about a damaged one. */
export type SalvagedEntry =
  | { readonly kind: 'intact'; readonly entry: Buffer }
  /** Has the log and the number of records of the damaged entry, and empty records. */
  | { readonly kind: 'stand-in'; readonly entry: Buffer; readonly isMarker: boolean }
  /** It belongs to no carried log. If its remains say that it is no marker, they may be wrong. */
  | { readonly kind: 'own'; readonly isMarker: boolean }
  /** The number of records is unknown. Without `log`, so is the log. */
  | { readonly kind: 'unknown'; readonly index: Index; readonly log?: string };

export interface SalvageSettings {
  /** The directory of the group's log. */
  readonly dir: string;
  /** The ids of all logs that the group may carry. Without them, damage is an error. */
  readonly ids: readonly string[] | undefined;
  readonly first: Index;
  readonly last: Index;
}

const limits = { batchBytesMax: batchBytesMaxLargest };
/** The id follows a byte for the kind, and one for its length. */
const idAt = headerBytes + 2;

/** Reads a range of a group's log. Leaves out damaged entries that cannot matter to a restore. */
export async function* salvagedEntries(
  log: Log,
  settings: SalvageSettings,
  files: Files,
): AsyncGenerator<SalvagedEntry, void, undefined> {
  let before = log.start;
  for await (const found of settings.ids === undefined ? slicesOf(log, settings) : slicesAndDamage(log, settings)) {
    if (!Buffer.isBuffer(found)) {
      yield* entriesIn(found, before, settings, files);
      continue;
    }
    for (const entry of batches(found, { isChecked: true, ...limits })) {
      before = positionAfter(entry);
      yield { kind: 'intact', entry };
    }
  }
}

async function* slicesOf(log: Log, { first, last }: SalvageSettings): AsyncGenerator<Buffer, void, undefined> {
  if (first > last) return;
  for await (const { bytes } of log.slices({ from: { index: first }, throughIndex: last })) yield bytes;
}

async function* entriesIn(
  { file, position, firstIndex, lastIndex }: Damage,
  before: LogPosition,
  { dir, ids = [], first }: SalvageSettings,
  files: Files,
): AsyncGenerator<SalvagedEntry, void, undefined> {
  for (let [index, at] = [firstIndex, position]; index <= lastIndex; index += 1) {
    const remains = await readRemains(`${dir}/${file}`, at, files);
    const hasHeader = isHeader(remains) && indexOf(remains) === index;
    const found = identify(remains, hasHeader ? positionAfter(remains) : { ...before, index }, ids);
    const isHarmless = found.kind === 'own' && hasHeader && !found.isMarker;
    if (!isHarmless && index >= first) yield found;
    at += lengthOf(remains);
    if (hasHeader) continue;
    // The next entries cannot be found.
    for (index = Math.max(index + 1, first); index <= lastIndex; index += 1) yield { kind: 'unknown', index };
  }
}

function identify(remains: Buffer, after: LogPosition, ids: readonly string[]): SalvagedEntry {
  const { index, term, nextOffset: baseOffset, appendTime } = after;
  const [log, ambiguous] = ids.filter((id) => resembles(remains.subarray(idAt), id));
  if (log === undefined || ambiguous !== undefined) {
    const isOwn = unlessInvalid(() => indexOf(remains) === index && typeOf(remains) !== batchTypes.carried);
    return isOwn ? { kind: 'own', isMarker: typeOf(remains) === batchTypes.marker } : { kind: 'unknown', index };
  }
  const inner = remains.subarray(idAt + log.length);
  const kind = unlessInvalid(() => decodeCarried(remains).kind);
  const isStamped = kind === 'copy' || kind === 'restoration';
  if (!isHeader(inner) || !(isStamped || kind === 'append') || isStamped !== indexOf(inner) > 0)
    return { kind: 'unknown', index, log };
  const empty = Array.from({ length: countOf(inner) }, () => ({ value: Buffer.alloc(0) }));
  const batch = empty.length === 0 ? encodeMetadata('') : encodeBatch(empty, limits);
  if (isStamped) stampBatch(batch, { ...positionAfter(inner), baseOffset: baseOffsetOf(inner) });
  const entry = encodeCarried({ kind, log, batch }, limits);
  stampBatch(entry, { index, term: Math.max(term, 1), baseOffset, appendTime });
  return { kind: 'stand-in', entry, isMarker: kind === 'append' && typeOf(inner) === batchTypes.marker };
}

/** Whether the bytes begin with an id, of which a quarter may be damaged. */
function resembles(bytes: Buffer, id: string): boolean {
  let differences = 0;
  for (let at = 0; at < id.length; at += 1) if (bytes[at] !== id.charCodeAt(at)) differences += 1;
  return differences <= id.length / 4;
}

function isHeader(bytes: Buffer): boolean {
  return unlessInvalid(() => checkHeader(bytes, 0, limits)) !== false;
}

/** Returns false if damaged bytes cannot be decoded. */
function unlessInvalid<T>(decode: () => T): T | false {
  try {
    return decode();
  } catch (error) {
    if (error instanceof BatchError || error instanceof TypeError) return false;
    throw error;
  }
}

/** An entry up to the end of the header of its carried batch. Unreadable bytes are zero. */
async function readRemains(path: string, position: number, files: Files): Promise<Buffer> {
  const remains = Buffer.alloc(carriedOverheadBytes + headerBytes);
  try {
    await readIfThere(files, path, (file) => file.read(remains, position));
  } catch (error) {
    if (!hasErrorCode(error, 'EIO')) throw error;
  }
  return remains;
}
