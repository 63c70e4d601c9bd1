import type { Buffer } from 'node:buffer';
import type { LogPosition } from '@commitlog/log';
import type { MemberId } from '@commitlog/raft';
import { stampBatch } from '@commitlog/record';
import type { FrozenLog } from '../carried/move-source.js';
import { entryOf, positionAfter } from '../entries/entries.js';
import { beginAfter, laterTerms } from '../storage/beginning.js';
import { LogStorage, type LogStorageComponents, type LogStorageSettings } from '../storage/log-storage.js';

export interface MoveSettings extends Omit<LogStorageSettings, 'founders' | 'firstOffset'> {
  /** The members of the new group, the same on each of them. */
  readonly voters: readonly MemberId[];
  readonly source: FrozenLog;
}

/** Maximum size of one write, in bytes. */
const groupBytesMax = 4 * 1024 * 1024;

/**
 * Creates the directory of a founder of a new group from a log that has shared another group.
 * Records keep their offsets, terms and append times, and producers continue. All founders write
 * the same entries.
 *
 * @throws LogError if the directory contains other files, or the source cannot be read. Then the
 * directory is incomplete: delete it
 */
export async function moveLog(
  { voters, source, ...settings }: MoveSettings,
  components: LogStorageComponents,
): Promise<void> {
  const { state, batches, term } = source;
  const [start, end] = [inNewGroup(state.start), inNewGroup(state.applied)];
  const storage = await LogStorage.open(settings, components);
  try {
    const configuration = { voters, outgoing: [], learners: [] };
    // All founders need the same snapshot, and their indexes of times may differ.
    const beginning = { ...state, start, applied: start, derived: end, times: undefined };
    await beginAfter(storage, start, configuration, beginning);
    let group: Buffer[] = [];
    let groupBytes = 0;
    const flush = async (): Promise<void> => {
      await storage.write([{ kind: 'persist', entries: group.map(entryOf), repairs: [] }]);
      [group, groupBytes] = [[], 0];
    };
    let last = start;
    for await (const batch of batches) {
      const { index, term, appendTime } = inNewGroup(positionAfter(batch));
      stampBatch(batch, { index, term, baseOffset: last.nextOffset, appendTime });
      last = positionAfter(batch);
      group.push(batch);
      groupBytes += batch.length;
      if (groupBytes >= groupBytesMax) await flush();
    }
    await flush();
    if (last.index !== end.index || last.nextOffset !== end.nextOffset) {
      throw new Error(`expected the batches of a frozen log up to offset ${end.nextOffset}, found ${last.nextOffset}`);
    }
    const hardState = { term: Math.max(term, end.term) + laterTerms, vote: null, commit: end.index };
    await storage.write([{ kind: 'persist', hardState, entries: [], repairs: [] }]);
  } finally {
    await storage.close();
  }
}

/** The members of a new group need an entry before the first batch. */
function inNewGroup({ index, term, nextOffset, appendTime }: LogPosition): LogPosition {
  return { index: index + 1, term: Math.max(term, 1), nextOffset, appendTime: Math.max(appendTime, 0) };
}
