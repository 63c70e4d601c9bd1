import { isDeepStrictEqual } from 'node:util';
import { LogError, type ReadOnlyLog, readLog } from '@commitlog/log';
import { batchBytesMaxLargest, batches, batchTypes, typeOf } from '@commitlog/record';
import type { World } from '../world.js';

type Components = Pick<World, 'files'>;

/** The records of a log in a backup, or in one replica. */
export interface LogCopy {
  readonly dir: string;
  readonly firstOffset: number;
  readonly nextOffset: number;
  /** The term of the last entry, which need not have records. */
  readonly term: number;
  readonly isClosed: boolean;
  /** The readable data batches. Damage leaves gaps. Each iteration reads them again. */
  readonly batches: AsyncIterable<Buffer>;
}

interface LogPlace {
  readonly dir: string;
  readonly cluster?: string;
}

/** @throws LogError if the directory of a backup cannot be read */
export async function copyIn(dir: string, components: Components): Promise<LogCopy> {
  const log = await readLog({ dir }, components);
  const { start, end } = log;
  const extent = { firstOffset: start.nextOffset, nextOffset: end.nextOffset, term: end.term };
  return { dir, ...extent, isClosed: false, batches: batchesIn({ dir }, components, log) };
}

/** Reads the intact data batches of a log, without changing its files. */
export function batchesIn(place: LogPlace, components: Components, found?: ReadOnlyLog): AsyncIterable<Buffer> {
  let log = found;
  return {
    async *[Symbol.asyncIterator]() {
      log ??= await readLog(place, components);
      yield* readBatches(log, place, components);
    },
  };
}

/** Whether the files of a log are damaged or missing, and not only locked or forbidden. */
export function isDamage(error: unknown): error is LogError {
  return error instanceof LogError && ['corrupt', 'damaged', 'wrong-directory'].includes(error.code);
}

async function* readBatches(
  log: ReadOnlyLog,
  place: LogPlace,
  components: Components,
): AsyncGenerator<Buffer, void, undefined> {
  let index = log.start.index;
  try {
    for await (const bytes of log.slices({ skipsDamage: true })) {
      for (const batch of batches(bytes, { isChecked: true, batchBytesMax: batchBytesMaxLargest })) {
        index += 1;
        if (typeOf(batch) === batchTypes.data) yield batch;
      }
    }
  } catch (error) {
    await requireUnchanged(log, place, components);
    throw error;
  }
  if (index < log.end.index) await requireUnchanged(log, place, components);
}

/**
 * A log is read without a lock. Batches that another process removes meanwhile look like damage.
 *
 * @throws LogError `locked` if another process has the log open, or has changed its end
 */
async function requireUnchanged({ end }: ReadOnlyLog, place: LogPlace, components: Components): Promise<void> {
  const now = await readLog(place, components).catch((error: unknown) => {
    if (error instanceof LogError && error.code === 'locked') throw error;
  });
  if (now !== undefined && !isDeepStrictEqual(now.end, end)) throw changedError(place.dir);
}

export function changedError(dir: string): LogError {
  const message = `${dir} was changed while it was read: stop the process that writes to it, remove the new directory, then try again`;
  return new LogError('locked', message, { path: dir });
}
