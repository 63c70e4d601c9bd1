import { Buffer } from 'node:buffer';
import { crc32 } from 'node:zlib';
import { readU64, writeU64 } from '../format/number.js';

/*
 * The bytes of the file JOURNAL, as docs/internals/journal.md specifies them. Every block has its
 * own header. So a torn write damages no other round, and the value of a record can never pass for
 * the beginning of one.
 */

export const journalName = 'JOURNAL';
export const blockBytes = 4096;

const magic = 0x314e524a; // "JRN1"
const headerBytes = 32;
const contentBytes = blockBytes - headerBytes;
const entryHeaderBytes = 14;

/** The header of each block of a round. */
export interface RoundHeader {
  /** Counts the rounds from 1. */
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
  return Buffer.from(`${key}/${segment}`);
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
  take({ sequence, floor }: RoundHeader): Buffer {
    const memory = this.#memory;
    const bytes = this.#bytes;
    const blocks = blocksOf(bytes);
    // From the end, because each part moves towards it.
    for (let part = blocks - 1; part >= 0; part -= 1) {
      const [at, from] = [part * blockBytes, part * contentBytes];
      const length = Math.min(contentBytes, bytes - from);
      memory.copyWithin(at + headerBytes, from, from + length);
      memory.fill(0, at + headerBytes + length, at + blockBytes);
      memory.writeUInt32LE(magic, at + 4);
      writeU64(memory, sequence, at + 8);
      writeU64(memory, floor, at + 16);
      memory.writeUInt32LE(bytes, at + 24);
      memory.writeUInt32LE(part, at + 28);
      memory.writeUInt32LE(crc32(memory.subarray(at + 4, at + blockBytes)), at);
    }
    this.#bytes = 0;
    return memory.subarray(0, blocks * blockBytes);
  }
}

/** The valid blocks of a round. */
interface FoundRound extends RoundHeader {
  readonly bytes: number;
  readonly parts: Map<number, Buffer>;
}

/**
 * Finds the writes that a replay must repeat. A round begins only when the one before it is
 * durable. So the newest round may be torn, but any other incomplete one is damage.
 */
export function decodeJournal(file: Buffer): JournalContent {
  const rounds = [...roundsIn(file).values()].sort((a, b) => a.sequence - b.sequence);
  const logs = new Map<string, LogWrites>();
  const newest = rounds.at(-1);
  if (newest === undefined) return { logs, damage: undefined };
  let missing = newest.sequence - newest.floor;
  for (const { sequence, bytes, parts } of rounds) {
    if (sequence < newest.floor || parts.size < blocksOf(bytes)) continue;
    if (sequence < newest.sequence) missing -= 1;
    const inOrder = Array.from({ length: parts.size }, (_, part) => parts.get(part)!);
    decodeEntries(Buffer.concat(inOrder, bytes), logs);
  }
  const damage = `${missing} of its rounds ${newest.floor} to ${newest.sequence} cannot be read`;
  return { logs, damage: missing > 0 ? damage : undefined };
}

function roundsIn(file: Buffer): Map<number, FoundRound> {
  const rounds = new Map<number, FoundRound>();
  for (let at = 0; at + blockBytes <= file.length; at += blockBytes) {
    const block = file.subarray(at, at + blockBytes);
    if (block.readUInt32LE(4) !== magic || block.readUInt32LE(0) !== crc32(block.subarray(4))) continue;
    const [sequence = 0, floor = 0] = [readU64(block, 8), readU64(block, 16)];
    const round = rounds.get(sequence) ?? { sequence, floor, bytes: block.readUInt32LE(24), parts: new Map() };
    round.parts.set(block.readUInt32LE(28), block.subarray(headerBytes));
    rounds.set(sequence, round);
  }
  return rounds;
}

function decodeEntries(round: Buffer, logs: Map<string, LogWrites>): void {
  for (let at = 0; at < round.length; ) {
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
