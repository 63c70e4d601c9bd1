import { BinaryReader, BinaryWriter } from '@bufbuild/protobuf/wire';
import { bufferOf } from '@commitlog/runtime';
import { SyncRequest, SyncResponse, SyncStreamRequest, SyncStreamResponse } from '../generated/log/v1/groups.js';
import type { Codec } from '../service.js';

/**
 * Maximum number of tags and lengths in one message. Two bytes can decode to an object a hundred
 * times that size, so a limit on bytes is not enough.
 */
const wordsMax = 262_144;
/** These messages list all logs of a worker: up to 20,000, with 12 to 32 tags and lengths each. */
const syncCodecs = new Set<unknown>([SyncRequest, SyncResponse, SyncStreamRequest, SyncStreamResponse]);
const syncWordsMax = 655_360;

/**
 * A writer keeps the memory of the longest message it has written. After a message longer than this
 * it is replaced.
 */
const writerBytesMax = 2 * 1024 * 1024;

/**
 * The writer is reused: a new one grows by doubling, and allocates four times the bytes of a batch.
 */
let kept: NumberWriter | undefined;

/**
 * Encodes a message. The caller owns the bytes.
 *
 * @throws errors of the generated code for an invalid message
 */
export function encode<T>(codec: Codec<T>, message: T): Buffer {
  const writer = kept ?? new NumberWriter();
  // After an error the writer contains part of a message.
  kept = undefined;
  const bytes = bufferOf(codec.encode(message, writer).finish());
  if (bytes.length <= writerBytesMax) kept = writer;
  return bytes;
}

/**
 * Decodes a message, up to the last byte: generated code stops at a tag of 0 as if the message
 * ended there. One trailing 0 byte is accepted.
 *
 * Fields of type `bytes` are views of the received buffer. They cost no copy, but each keeps the
 * whole message in memory.
 *
 * @throws Error for too many tags and lengths, and errors of the generated code
 */
export function decode<T>(codec: Codec<T>, bytes: Uint8Array): T {
  const reader = new BoundedReader(bytes, syncCodecs.has(codec) ? syncWordsMax : wordsMax);
  const message = codec.decode(reader);
  if (reader.pos !== reader.len) throw new Error(`the message ends at byte ${reader.pos} of ${reader.len}`);
  return message;
}

/** Writes most numbers without converting them to `bigint`, which takes longer than the rest. */
class NumberWriter extends BinaryWriter {
  override uint64(value: string | number | bigint): this {
    // The same bytes.
    return typeof value === 'number' && value <= uint32Max ? this.uint32(value) : super.uint64(value);
  }
}

const uint32Max = 2 ** 32 - 1;

/** Limits the number of tags and lengths, including those of unknown fields. */
class BoundedReader extends BinaryReader {
  readonly wordsMax: number;
  words = 0;

  constructor(bytes: Uint8Array, max: number) {
    super(bytes);
    this.wordsMax = max;
    this.uint32 = readWord;
  }
}

const { uint32: readUint32 } = new BinaryReader(new Uint8Array(0));

/** One function for all readers: V8 optimizes calls of a function that is always the same. */
function readWord(this: BoundedReader): number {
  this.words += 1;
  if (this.words > this.wordsMax) throw new Error(`it has more than ${this.wordsMax} tags and lengths`);
  return readUint32.call(this);
}
