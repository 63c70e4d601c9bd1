import { BatchError, checkBatch, checkHeader, headerBytes, lengthOf } from '@commitlog/record';
import { LogError } from './errors.js';
import type { LogPosition } from './position.js';
import { positionAfter, sequenceProblem } from './sequence.js';

export interface WalkOptions {
  /** Number of bytes of the segment from the start of these bytes. No batch extends beyond. */
  readonly segmentRest: number;
  /** Whether to verify bodies. Headers are always verified. */
  readonly checkBodies: boolean;
  /** Ends the walk before a batch with a valid header at `at`, even if its body is cut off. */
  readonly stopsBefore?: ((at: number) => boolean) | undefined;
  /** Called for each valid batch, at `at`. Returns `'stop'` to end the walk before that batch. */
  readonly visit?: ((at: number) => 'stop' | undefined) | undefined;
}

/** Where a walk ended, and why. */
export interface WalkEnd {
  /** Position after the last valid batch, in bytes. */
  readonly at: number;
  /** The point in the log after it. */
  readonly previous: LogPosition;
  /**
   * `end`: all bytes were read. `cut`: the remaining bytes are the valid start of a batch. `stop`:
   * the caller ended the walk. `problem`: the next batch is invalid.
   */
  readonly why: 'end' | 'cut' | 'stop' | 'problem';
  /** For `problem`: what was expected and what was found. */
  readonly problem?: string;
}

/**
 * Reads consecutive batches as long as each is complete, has valid checksums and follows the
 * previous one.
 *
 * @param previous the point before the first batch
 * @throws LogError `newer-format` for an intact batch of an unknown type, which must not be
 * mistaken for damage
 */
export function walk(bytes: Buffer, previous: LogPosition, options: WalkOptions): WalkEnd {
  let at = 0;
  let before = previous;
  while (at < bytes.length) {
    if (bytes.length - at < headerBytes) return { at, previous: before, why: 'cut' };
    const isWhole = bytes.length - at >= lengthOf(bytes, at);
    const problem = batchProblem(bytes, at, isWhole, options) ?? sequenceProblem(before, bytes, at);
    if (problem !== undefined) return { at, previous: before, why: 'problem', problem };
    if (options.stopsBefore?.(at)) return { at, previous: before, why: 'stop' };
    if (!isWhole) return { at, previous: before, why: 'cut' };
    if (options.visit?.(at) === 'stop') return { at, previous: before, why: 'stop' };
    before = positionAfter(bytes, at);
    at += lengthOf(bytes, at);
  }
  return { at, previous: before, why: 'end' };
}

function batchProblem(bytes: Buffer, at: number, isWhole: boolean, options: WalkOptions): string | undefined {
  const limits = { batchBytesMax: options.segmentRest - at };
  try {
    if (isWhole && options.checkBodies) checkBatch(bytes, at, limits);
    else checkHeader(bytes, at, limits);
    return undefined;
  } catch (error) {
    if (!(error instanceof BatchError)) throw error;
    if (error.code === 'type' || error.code === 'codec' || error.code === 'flags') {
      throw new LogError(
        'newer-format',
        `the log contains a batch of an unknown type: ${error.message}. Open it with the version that wrote it, or a later one`,
        { cause: error },
      );
    }
    return error.message;
  }
}
