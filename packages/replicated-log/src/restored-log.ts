import type { Buffer } from 'node:buffer';
import type { LogPosition } from '@commitlog/log';
import { memberId } from '@commitlog/raft';
import {
  appendTimeOf,
  baseOffsetOf,
  batchBytesMaxLargest,
  compressBatch,
  encodeBatch,
  isCompressed,
  records,
  stampBatch,
  termOf,
} from '@commitlog/record';
import { beginAfter, laterTerms } from './beginning.js';
import { entryOf, positionAfter } from './entries.js';
import { encodeRequest } from './log-request.js';
import { LogStorage, type LogStorageComponents, type LogStorageSettings } from './log-storage.js';

export interface RestoreSettings extends Omit<LogStorageSettings, 'founders' | 'firstOffset' | 'isSnapshotDerivable'> {
  /** The node that becomes the only voter of the new group. */
  readonly node: string;
  /**
   * Stamped data batches without gaps in their offsets. Their own indexes and producers are
   * ignored.
   */
  readonly batches: AsyncIterable<Buffer>;
  /**
   * Offset and term at which a log without batches continues. Default: such a log is not created.
   */
  readonly emptyAt?: Pick<LogPosition, 'nextOffset' | 'term'>;
  /** Whether nothing can be appended to the log. Default: false. */
  readonly isClosed?: boolean;
}

/** Maximum size of one write, in bytes. */
const groupBytesMax = 4 * 1024 * 1024;

/**
 * Creates the directory of a member with existing records: the first member of a new group. Records
 * keep their offsets, terms and append times. Producers are not kept.
 *
 * A producer's id is the index of a batch. So indexes begin at the present time in µs, above those
 * of any earlier group: otherwise a new producer could get the id of an old one, and a program that
 * still uses the old one could append in its name.
 *
 * @returns the end of the log; `undefined` if nothing was created
 * @throws LogError, BatchError for invalid batches, or a directory that contains other files
 */
export async function restoreLog(
  { node, batches, emptyAt, isClosed = false, ...settings }: RestoreSettings,
  components: LogStorageComponents,
): Promise<LogPosition | undefined> {
  let storage: LogStorage | undefined;
  let group: Buffer[] = [];
  let groupBytes = 0;
  let end: LogPosition | undefined;
  const firstIndex = components.clock.wallMs() * 1000;
  const flush = async (): Promise<void> => {
    if (storage === undefined || group.length === 0) return;
    await storage.write([{ kind: 'persist', entries: group.map(entryOf), repairs: [] }]);
    for (const batch of group) storage.state.apply(batch);
    [group, groupBytes] = [[], 0];
  };
  try {
    for await (const source of batches) {
      const [term, baseOffset, appendTime] = [Math.max(termOf(source), 1), baseOffsetOf(source), appendTimeOf(source)];
      if (storage === undefined) {
        end = { index: firstIndex, term, nextOffset: baseOffset, appendTime: Math.max(appendTime, 0) };
        storage = await LogStorage.open(settings, components);
        await begin(storage, node, end);
      }
      const plain = encodeBatch([...records(source)], { batchBytesMax: batchBytesMaxLargest });
      // Otherwise the log would grow, and retention by size would remove records.
      const batch = isCompressed(source) ? compressBatch(plain) : plain;
      stampBatch(batch, { index: end!.index + 1, term, baseOffset, appendTime });
      end = positionAfter(batch);
      group.push(batch);
      groupBytes += batch.length;
      if (groupBytes >= groupBytesMax) await flush();
    }
    await flush();
    if (storage === undefined && emptyAt !== undefined) {
      end = { index: firstIndex, ...emptyAt, appendTime: 0 };
      storage = await LogStorage.open(settings, components);
      await begin(storage, node, end);
    }
    if (storage !== undefined && end !== undefined) {
      if (isClosed) {
        const closing = encodeRequest({ close: true });
        const { index, term, nextOffset: baseOffset, appendTime } = end;
        stampBatch(closing, { index: index + 1, term, baseOffset, appendTime });
        end = positionAfter(closing);
        group.push(closing);
        await flush();
      }
      const hardState = { term: end.term + laterTerms, vote: null, commit: end.index };
      await storage.write([{ kind: 'persist', hardState, entries: [], repairs: [] }]);
    }
    return end;
  } finally {
    await storage?.close();
  }
}

async function begin(storage: LogStorage, node: string, start: LogPosition): Promise<void> {
  await beginAfter(storage, start, { voters: [memberId(node, storage.storageId)], outgoing: [], learners: [] });
}
