import type { Buffer } from 'node:buffer';
import { gunzipSync, zstdDecompressSync } from 'node:zlib';
import { KafkaError } from '../errors.js';
import { decompressLz4 } from './lz4.js';
import { decompressSnappy } from './snappy.js';
import { Input, Output, tooLarge } from './streams.js';

export const codecs = { none: 0, gzip: 1, snappy: 2, lz4: 3, zstd: 4 } as const;

const decoders: Readonly<Record<number, (input: Input, output: Output) => void>> = {
  [codecs.snappy]: decompressSnappy,
  [codecs.lz4]: decompressLz4,
};

/** One buffer serves all calls. It grows to the largest limit at most. */
const output = new Output();

/**
 * Decompresses untrusted bytes. The result is valid until the next call.
 *
 * @throws KafkaError `MESSAGE_TOO_LARGE`, `INVALID_RECORD` or `UNSUPPORTED_COMPRESSION_TYPE`
 */
export function decompress(codec: number, bytes: Buffer, bytesMax: number): Buffer {
  if (codec === codecs.gzip) return withZlib('gzip', bytes, bytesMax);
  if (codec === codecs.zstd) return withZlib('zstd', bytes, bytesMax);
  const decode = decoders[codec];
  if (decode === undefined) {
    throw new KafkaError('UNSUPPORTED_COMPRESSION_TYPE', `unknown compression ${codec}: use gzip, snappy, lz4 or zstd`);
  }
  const input = new Input(bytes);
  output.reset(bytesMax);
  while (input.left > 0) decode(input, output);
  return output.bytes.subarray(0, output.length);
}

function withZlib(name: 'gzip' | 'zstd', bytes: Buffer, bytesMax: number): Buffer {
  try {
    return name === 'gzip'
      ? gunzipSync(bytes, { maxOutputLength: bytesMax })
      : zstdDecompressSync(bytes, { maxOutputLength: bytesMax, rejectGarbageAfterEnd: true });
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code === 'ERR_BUFFER_TOO_LARGE') throw tooLarge(bytesMax);
    throw new KafkaError('INVALID_RECORD', `cannot decompress the records with ${name}: ${message}`);
  }
}
