import { Buffer } from 'node:buffer';
import { crc32 } from 'node:zlib';
import { unpooled } from '@commitlog/runtime';
import { readU64, writeU64 } from '../format/number.js';

/*
 * The bytes of the file JOURNAL, as docs/internals/journal.md specifies them. Every block has its
 * own header. So a torn write damages no other round, and the value of a record can never pass for
 * the beginning of one.
 */

export const journalName = 'JOURNAL';
export const blockBytes = 4096;
/** The file begins with this many slots for the mark. */
export const markBlocks = 2;
/**
 * Rounds stored by release 0.4.0 count from 1, so a single round shows whether its file must have a
 * mark.
 */
export const firstSequence: number = 2 ** 48;
/**
 * The length of a journal whose segments are all synced. Cutting a file needs no disk space, and
 * unlike 0, this is no length that an interrupted copy or a repair of the file system leaves.
 */
export const emptiedBytes = 23;

const roundMagic = 0x314e524a; // "JRN1"
const markMagic = 0x314d524a; // "JRM1"
/** A journal stored by release 0.4.0 has this many zeros after a kill before its first round. */
const unusedOldBytes = 2 ** 25;
const headerBytes = 32;
const contentBytes = blockBytes - headerBytes;
const entryHeaderBytes = 14;

/** The header of each block of a round. The **mark** repeats that of a durable round. */
export interface RoundHeader {
  /** Counts the rounds. */
  readonly sequence: number;
  /** The oldest round that a replay needs. The segments of all earlier ones are synced. */
  readonly floor: number;
}

/** Bytes that were written to a segment. */
export interface SegmentWrite {
  readonly position: number;
  readonly bytes: Buffer;
}

/** The writes to the segments of one log, in their order, by the name of the file. */
export type LogWrites = Map<string, SegmentWrite[]>;

export interface JournalContent {
  /** By {@link logKey}. */
  readonly logs: ReadonlyMap<string, LogWrites>;
  /** What is wrong, if a round is unreadable that was durable. */
  readonly damage: string | undefined;
  /** The file has no valid block from this position on. */
  readonly usedBytes: number;
}

/** @param path of the log's directory below the journal's, with `/` between its parts */
export function logKey(storageId: string, path: string): string {
  return `${storageId} ${path}`;
}

export function splitLogKey(key: string): { readonly storageId: string; readonly path: string } {
  const space = key.indexOf(' ');
  return { storageId: key.slice(0, space), path: key.slice(space + 1) };
}

/** @param segment the name of its file. Empty for the entry that releases the log */
export function entryName(key: string, segment: string): Buffer {
  // Each open log keeps the name of its active segment.
  return unpooled(Buffer.from(`${key}/${segment}`));
}

/** Collects the entries of the next round. It copies them, and uses its memory for each round. */
export class RoundEncoder {
  readonly #memory: Buffer;
  #bytes = 0;

  constructor(blocksMax: number) {
    this.#memory = Buffer.alloc(blocksMax * blockBytes);
  }

  get isEmpty(): boolean {
    return this.#bytes === 0;
  }

  /** The number of blocks that the round would have with one more entry. */
  blocksWith(name: Buffer, bytes: number): number {
    return blocksOf(this.#bytes + entryHeaderBytes + name.length + bytes);
  }

  add(name: Buffer, batches: readonly Buffer[], position: number): void {
    const memory = this.#memory;
    const start = this.#bytes + entryHeaderBytes;
    memory.set(name, start);
    let end = start + name.length;
    for (const batch of batches) {
      memory.set(batch, end);
      end += batch.length;
    }
    memory.writeUInt16LE(name.length, this.#bytes);
    memory.writeUInt32LE(end - start - name.length, this.#bytes + 2);
    writeU64(memory, position, this.#bytes + 6);
    this.#bytes = end;
  }

  /** Returns the blocks of the round, which are valid until the next call, and begins another. */
  take(header: RoundHeader): Buffer {
    const memory = this.#memory;
    const bytes = this.#bytes;
    const blocks = blocksOf(bytes);
    // From the end, because each part moves towards it.
    for (let part = blocks - 1; part >= 0; part -= 1) {
      const [at, from] = [part * blockBytes, part * contentBytes];
      const length = Math.min(contentBytes, bytes - from);
      memory.copyWithin(at + headerBytes, from, from + length);
      memory.fill(0, at + headerBytes + length, at + blockBytes);
      memory.writeUInt32LE(bytes, at + 24);
      memory.writeUInt32LE(part, at + 28);
      sealBlock(memory, at, roundMagic, header);
    }
    this.#bytes = 0;
    return memory.subarray(0, blocks * blockBytes);
  }
}

export function encodeMark(durable: RoundHeader): Buffer {
  const block = Buffer.alloc(blockBytes);
  sealBlock(block, 0, markMagic, durable);
  return block;
}

function sealBlock(memory: Buffer, at: number, magic: number, { sequence, floor }: RoundHeader): void {
  memory.writeUInt32LE(magic, at + 4);
  writeU64(memory, sequence, at + 8);
  writeU64(memory, floor, at + 16);
  memory.writeUInt32LE(crc32(memory.subarray(at + 4, at + blockBytes)), at);
}

/** The valid blocks of a round. */
interface FoundRound extends RoundHeader {
  readonly bytes: number;
  readonly parts: Map<number, Buffer>;
}

/** The valid blocks of a file. */
interface FoundBlocks {
  /** Oldest first. */
  readonly rounds: readonly FoundRound[];
  /** The newer of the two. */
  readonly mark: RoundHeader | undefined;
  readonly usedBytes: number;
}

/**
 * Finds the writes that a replay must repeat. A round was durable if the mark names it or a later
 * one, or if a later round has begun. If such a round is incomplete, the file is damaged. Any other
 * round may have been torn by the crash.
 *
 * @param isExpected whether the file was in use. Otherwise its creation may be unfinished
 */
export function decodeJournal(file: Buffer, isExpected = false): JournalContent {
  const { rounds, mark, usedBytes } = blocksIn(file);
  const logs = new Map<string, LogWrites>();
  const newest = rounds.at(-1);
  if (newest === undefined && mark === undefined) {
    const isDamaged = isExpected && ![emptiedBytes, unusedOldBytes].includes(file.length);
    return { logs, usedBytes, damage: isDamaged ? `its ${file.length} bytes have no valid block` : undefined };
  }
  const floor = Math.max(newest?.floor ?? 0, mark?.floor ?? 0);
  const lastDurable = Math.max((newest?.sequence ?? 0) - 1, mark?.sequence ?? 0);
  const needed = lastDurable + 1 - floor;
  let missing = needed;
  for (const { sequence, bytes, parts } of rounds) {
    if (sequence < floor || parts.size < blocksOf(bytes)) continue;
    if (sequence <= lastDurable) missing -= 1;
    const inOrder = Array.from({ length: parts.size }, (_, part) => parts.get(part)!);
    decodeEntries(Buffer.concat(inOrder, bytes), logs);
  }
  if (missing > 0) return { logs, usedBytes, damage: `${missing} of its last ${needed} writes cannot be read` };
  const isEndUnknown = mark === undefined && floor >= firstSequence;
  return { logs, usedBytes, damage: isEndUnknown ? 'the blocks that say where it ends cannot be read' : undefined };
}

function blocksIn(file: Buffer): FoundBlocks {
  const rounds = new Map<number, FoundRound>();
  let mark: RoundHeader | undefined;
  let usedBytes = 0;
  for (let at = 0; at + blockBytes <= file.length; at += blockBytes) {
    const block = file.subarray(at, at + blockBytes);
    const magic = block.readUInt32LE(4);
    if ((magic !== roundMagic && magic !== markMagic) || block.readUInt32LE(0) !== crc32(block.subarray(4))) continue;
    const [sequence = 0, floor = 0] = [readU64(block, 8), readU64(block, 16)];
    usedBytes = at + blockBytes;
    if (magic === roundMagic) {
      const round = rounds.get(sequence) ?? { sequence, floor, bytes: block.readUInt32LE(24), parts: new Map() };
      round.parts.set(block.readUInt32LE(28), block.subarray(headerBytes));
      rounds.set(sequence, round);
    } else if (sequence > (mark?.sequence ?? 0)) mark = { sequence, floor };
  }
  return { rounds: [...rounds.values()].sort((a, b) => a.sequence - b.sequence), mark, usedBytes };
}

function decodeEntries(round: Buffer, logs: Map<string, LogWrites>): void {
  for (let at = 0; at < round.length;) {
    const start = at + entryHeaderBytes + round.readUInt16LE(at);
    const end = start + round.readUInt32LE(at + 2);
    const name = round.toString('utf8', at + entryHeaderBytes, start);
    const [key, segment] = [name.slice(0, name.lastIndexOf('/')), name.slice(name.lastIndexOf('/') + 1)];
    if (segment === '') logs.delete(key);
    else {
      const ofLog: LogWrites = logs.get(key) ?? new Map();
      const writes = ofLog.get(segment) ?? [];
      writes.push({ position: readU64(round, at + 6) ?? 0, bytes: round.subarray(start, end) });
      logs.set(key, ofLog.set(segment, writes));
    }
    at = end;
  }
}

/** A round without entries has one block, for its header. */
function blocksOf(bytes: number): number {
  return Math.max(1, Math.ceil(bytes / contentBytes));
}
