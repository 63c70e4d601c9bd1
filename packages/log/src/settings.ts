import { inspect } from 'node:util';
import { batchBytesMaxDefault, headerBytes } from '@commitlog/record';
import type { Clock, Files } from '@commitlog/runtime';
import { LogError } from './errors.js';
import { segmentHeaderBytes } from './format/segment-header.js';
import type { LogPosition } from './position.js';
import { spacingBytesDefault } from './sparse-index.js';

/** Settings of a log. Only `dir` is required. */
export interface LogSettings {
  /**
   * The log's own directory, which may contain nothing else. A relative path is resolved once, when
   * the log is opened.
   */
  readonly dir: string;
  /**
   * The cluster's id, 32 lower-case hexadecimal digits. The directory of another cluster is
   * refused. Default: all zeros.
   */
  readonly cluster?: string;
  /**
   * The log's number in the cluster, 0 to 2^53−1. The directory of another log is refused. Default:
   * 0.
   */
  readonly log?: number;
  /**
   * Whether to create a new log in a missing or empty directory; `false` refuses it. Default:
   * `true`.
   */
  readonly create?: boolean;
  /**
   * Raft's name for this disk, stored in a new log: 32 random lower-case hexadecimal digits.
   * Default: all zeros.
   */
  readonly storageId?: string;
  /**
   * Maximum segment size in bytes, 4,096 to 2^31; a single batch may be longer. Default: 128 MiB.
   */
  readonly segmentBytes?: number;
  /**
   * Maximum age in ms of a segment's first batch, 1 or more. An older segment is sealed at the next
   * append. A stamped batch seals it only if it was that old at the batch's append time. Default:
   * no limit.
   */
  readonly segmentMs?: number;
  /**
   * Number of batches at which a segment is sealed, 1 or more. Opening a log checks each batch of
   * its last segment, so this limits the time that it takes. Sealing writes the manifest and a
   * checkpoint, so the segment first grows to 32 times their size. Default: no limit.
   */
  readonly segmentBatches?: number;
  /** Maximum batch size in bytes, header included, 64 to 2^31 − 65. Default: 1 MiB. */
  readonly batchBytesMax?: number;
  /**
   * Maximum size of one write in bytes, 1 to 2^31; a single batch may be longer. Larger groups save
   * syncs but delay the waiting appends. Default: 256 KiB.
   */
  readonly groupBytesMax?: number;
  /**
   * Maximum size of all appends that wait for the disk, 1 to 2^40 bytes. Further appends are
   * refused. Default: 64 MiB.
   */
  readonly pendingBytesMax?: number;
  /**
   * Rate of appends from which a log without readers bypasses the page cache, 0 to 2^40 bytes per
   * second. 0 turns that off. Default: 32 MiB.
   */
  readonly directBytesPerSecond?: number;
  /** Maximum number of unused files that stay open for reading, 1 to 65,536. Default: 64. */
  readonly openFilesMax?: number;
  /**
   * Distance between the batches in a segment's index, 64 to 32,768 bytes. A search reads about
   * this much, and each entry takes 20 bytes. Default: 32 KiB.
   */
  readonly indexSpacingBytes?: number;
  /**
   * Memory for the indexes of sealed segments, 0 to 2^40 bytes. The others are read from their
   * files when they are needed. Default: 1 MiB.
   */
  readonly indexBytesMax?: number;
  /**
   * Returns the last index that the owner will never truncate. Of the checkpoints up to there, only
   * the newest two are kept. Default: each checkpoint stays as long as its segment.
   */
  readonly committedIndex?: () => number;
  /**
   * Called when a segment is about to be sealed. Returns the state that the owner derived from the
   * log up to and including batch `at.index`, which is saved next to the log, or `undefined`. It is
   * synchronous, so it runs exactly between two batches. If it throws, the append that caused it is
   * refused. It must not append, and the bytes must not change afterwards.
   */
  readonly checkpoint?: (at: LogPosition) => Uint8Array | undefined;
}

export type ResolvedSettings = Required<Omit<LogSettings, 'segmentMs' | 'segmentBatches'>> & {
  readonly segmentMs: number | undefined;
  readonly segmentBatches: number | undefined;
};

/** @throws LogError `settings` for the first invalid value */
export function resolveSettings(settings: LogSettings): ResolvedSettings {
  const {
    dir,
    cluster = zeroId,
    storageId = zeroId,
    segmentMs,
    segmentBatches,
    create = true,
    checkpoint = () => undefined,
    committedIndex = () => 0,
  } = settings ?? {};
  requireDir(dir);
  for (const [name, id] of Object.entries({ cluster, storageId })) {
    if (typeof id !== 'string' || !/^[0-9a-f]{32}$/.test(id))
      throw invalid(name, '32 lower-case hexadecimal digits', id);
  }
  if (typeof create !== 'boolean') throw invalid('create', 'true or false', create);
  if (typeof checkpoint !== 'function') throw invalid('checkpoint', 'a function', checkpoint);
  if (typeof committedIndex !== 'function') throw invalid('committedIndex', 'a function', committedIndex);
  return {
    dir,
    cluster,
    storageId,
    create,
    checkpoint,
    committedIndex,
    log: integer('log', settings.log ?? 0, 0, Number.MAX_SAFE_INTEGER),
    segmentBytes: integer('segmentBytes', settings.segmentBytes ?? 128 * mebibyte, 4096, 2 ** 31),
    segmentMs: segmentMs === undefined ? undefined : integer('segmentMs', segmentMs, 1, Number.MAX_SAFE_INTEGER),
    segmentBatches:
      segmentBatches === undefined ? undefined : integer('segmentBatches', segmentBatches, 1, Number.MAX_SAFE_INTEGER),
    batchBytesMax: integer(
      'batchBytesMax',
      settings.batchBytesMax ?? batchBytesMaxDefault,
      headerBytes,
      // A batch is read in one piece, and the operating system limits reads to 2^31 − 1 bytes.
      2 ** 31 - 1 - segmentHeaderBytes,
    ),
    groupBytesMax: integer('groupBytesMax', settings.groupBytesMax ?? mebibyte / 4, 1, 2 ** 31),
    pendingBytesMax: integer('pendingBytesMax', settings.pendingBytesMax ?? 64 * mebibyte, 1, 2 ** 40),
    directBytesPerSecond: integer('directBytesPerSecond', settings.directBytesPerSecond ?? 32 * mebibyte, 0, 2 ** 40),
    openFilesMax: integer('openFilesMax', settings.openFilesMax ?? 64, 1, 65_536),
    indexSpacingBytes: integer(
      'indexSpacingBytes',
      settings.indexSpacingBytes ?? spacingBytesDefault,
      headerBytes,
      spacingBytesDefault,
    ),
    indexBytesMax: integer('indexBytesMax', settings.indexBytesMax ?? mebibyte, 0, 2 ** 40),
  };
}

/** @throws LogError `settings` for an invalid path */
export function requireDir(dir: string): void {
  if (typeof dir === 'string' && dir !== '' && !dir.includes('\0')) return;
  throw invalid('dir', 'the path of a directory', dir);
}

/** @throws LogError `settings` if a component is missing */
export function requireFiles(components: { readonly files: Files }): Files {
  const { files } = components ?? {};
  if (typeof files?.open === 'function') return files;
  throw invalid('files', 'a file system, such as nodeFiles of @commitlog/runtime/node', files);
}

/** @throws LogError `settings` if a component is missing */
export function requireClock({ clock }: { readonly clock: Clock }): Clock {
  if (typeof clock?.wallMs === 'function') return clock;
  throw invalid('clock', 'a clock, such as nodeClock of @commitlog/runtime/node', clock);
}

const zeroId = '0'.repeat(32);
const mebibyte = 2 ** 20;

/** @throws LogError `settings` for a value out of range */
export function integer(name: string, value: number, min: number, max: number): number {
  if (!Number.isSafeInteger(value) || value < min || value > max)
    throw invalid(name, `an integer from ${min} to ${max}`, value);
  return value;
}

/** The error for an invalid setting. */
export function invalid(name: string, expected: string, found: unknown): LogError {
  return new LogError('settings', `setting ${name}: expected ${expected}, got ${inspect(found, { depth: 0 })}`);
}
