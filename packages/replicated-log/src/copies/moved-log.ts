import type { Buffer } from 'node:buffer';
import { type LogPosition, positionAfter } from '@commitlog/log';
import type { Configuration, MemberId } from '@commitlog/raft';
import { stampBatch } from '@commitlog/record';
import type { FrozenLog } from '../carried/move-source.js';
import { entryOf } from '../entries/entries.js';
import { encodeState, stateFrom, unfinishedIndex } from '../state/derived-state.js';
import { installBeginning, laterTerms } from '../storage/beginning.js';
import { LogStorage, type LogStorageComponents, type LogStorageSettings } from '../storage/log-storage.js';
import { repositioned } from '../transactions/transaction-table.js';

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
  const storage = await LogStorage.open(settings, components);
  try {
    await new MoveWriter(voters, storage).finish(source);
  } finally {
    await storage.close();
  }
}

/**
 * Fills the empty storage of a founder, as {@link moveLog} describes. Most batches can be written
 * while the log still takes appends in its old group.
 */
export class MoveWriter {
  readonly #configuration: Configuration;
  readonly #storage: LogStorage;

  constructor(voters: readonly MemberId[], storage: LogStorage) {
    this.#configuration = { voters, outgoing: [], learners: [] };
    this.#storage = storage;
  }

  /**
   * Writes the next batches, and changes their headers.
   *
   * @param start of the log in its old group. If a trim has overtaken the copy, it continues there
   */
  async write(start: LogPosition, batches: AsyncIterable<Buffer> | Iterable<Buffer>): Promise<void> {
    const storage = this.#storage;
    if (storage.log.tail.index < inNewGroup(start).index) await this.#beginAfter(inNewGroup(start));
    let group: Buffer[] = [];
    let groupBytes = 0;
    const flush = async (): Promise<void> => {
      await storage.write([{ kind: 'persist', entries: group.map(entryOf), repairs: [] }]);
      [group, groupBytes] = [[], 0];
    };
    let last = storage.log.tail;
    for await (const batch of batches) {
      const { index, term, appendTime } = inNewGroup(positionAfter(batch));
      stampBatch(batch, { index, term, baseOffset: last.nextOffset, appendTime });
      last = positionAfter(batch);
      group.push(batch);
      groupBytes += batch.length;
      if (groupBytes >= groupBytesMax) await flush();
    }
    await flush();
  }

  /** Writes the remaining batches and the state. Then a member can run on the storage. */
  async finish({ state, batches, term }: FrozenLog): Promise<void> {
    const storage = this.#storage;
    await this.write(state.start, batches);
    const [start, end] = [inNewGroup(state.start), inNewGroup(state.applied)];
    const { tail } = storage.log;
    if (tail.index !== end.index || tail.nextOffset !== end.nextOffset) {
      throw new Error(`expected the batches of a frozen log up to offset ${end.nextOffset}, found ${tail.nextOffset}`);
    }
    // The batches count as applied, so that no append waits while the member reads them again.
    // All founders need the same snapshot, and their indexes of times may differ.
    const transactions = state.transactions && repositioned(state.transactions, inNewGroup);
    const moved = { ...state, start, applied: end, derived: end, times: undefined, transactions };
    const snapshot = {
      id: `moved.${start.index}.${start.term}`,
      index: start.index,
      term: start.term,
      configuration: this.#configuration,
      configurationIndex: start.index,
    };
    const hardState = { term: Math.max(term, end.term) + laterTerms, vote: null, commit: end.index };
    await storage.write([
      { kind: 'save-snapshot', snapshot, data: encodeState(moved), logStart: start.index },
      { kind: 'persist', hardState, entries: [], repairs: [] },
    ]);
    storage.state.resume(moved);
  }

  /**
   * The first snapshot names an end that no copy reaches, so that a restore knows an unfinished
   * one. `storage.state` stays empty, so that no member continues from a checkpoint of this time.
   */
  async #beginAfter(start: LogPosition): Promise<void> {
    const unfinished = { ...stateFrom(start), derived: { ...start, index: unfinishedIndex } };
    await installBeginning(this.#storage, start, this.#configuration, encodeState(unfinished));
  }
}

/** The members of a new group need an entry before the first batch. */
function inNewGroup({ index, term, nextOffset, appendTime }: LogPosition): LogPosition {
  return { index: index + 1, term: Math.max(term, 1), nextOffset, appendTime: Math.max(appendTime, 0) };
}
