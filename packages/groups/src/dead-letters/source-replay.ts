import { ApiError, finishedIn, laneKindOf } from '@commitlog/api';
import type { Session } from '@commitlog/broker';
import type { Catalog } from '@commitlog/catalog';
import { newId } from '@commitlog/cluster';
import {
  BatchBuilder,
  batchBytesMaxLargest,
  encodeBatch,
  inputOffsetAfter,
  isDeadLetterOf,
  type RecordInput,
  replayedHeaders,
  replayGroupOf,
  sourceHeaderOf,
} from '@commitlog/record';
import { type Clock, type Random, sleep } from '@commitlog/runtime';
import type { IndexedLog } from '../logs/log-index.js';
import type { Rounds } from '../rounds/rounds.js';
import type { JobNote, StoredCursor } from '../state/group-records.js';
import type { MemberReport } from '../state/member.js';
import { decodedProgress } from '../state/progress.js';
import { isWithin, type LetterRange } from '../state/superseded-letters.js';
import { type LetterPage, pageBytesMax, readLetters } from './letter-pages.js';

/** The letters of a group in one dead-letter log. */
export interface GroupLetters {
  readonly group: string;
  readonly source: IndexedLog;
  readonly letters: IndexedLog;
  /** A replay passes these letters. */
  readonly superseded?: readonly LetterRange[];
}

export interface SourceReplayComponents {
  readonly rounds: Pick<Rounds, 'run'>;
  readonly session: Pick<Session, 'read' | 'openProducer' | 'append'>;
  readonly catalog: Pick<Catalog, 'find'>;
  readonly clock: Clock;
  readonly random: Random;
}

/** A log that a member has. */
type Assignment = Pick<StoredCursor, 'cursor' | 'epoch' | 'resetEpoch' | 'skipped'>;

const askAgainMs = 100;

/**
 * Appends dead letters to their source, each exactly once. It is a member of `<group>.replay` that
 * writes as `transform` of the SDK does.
 */
export class SourceReplay {
  readonly #init: GroupLetters;
  readonly #with: SourceReplayComponents;
  readonly #group: string;
  readonly #report: MemberReport;
  /** The log as it was assigned. */
  #assigned: Assignment | undefined;
  #cursor = 0;
  #notes: readonly JobNote[] = [];
  /** Tells the letters after the cursor that a replay to the group has finished. */
  #isFinished: ReturnType<typeof finishedIn> | undefined;

  constructor(init: GroupLetters, components: SourceReplayComponents) {
    this.#init = init;
    this.#with = components;
    this.#group = replayGroupOf(init.group);
    this.#report = {
      ...{ id: newId(components.random), selection: { logs: new Set([init.letters.id]), version: 1 } },
      ...{ from: 'start', held: [], isLeaving: false, outputLog: init.source.name },
      ...{ host: 'replay', subscription: undefined },
      // So it gets the progress of former owners.
      takesNotes: true,
    };
  }

  /**
   * Appends the letters before the offset `end`, for about `timeMs` at most.
   *
   * @throws ApiError
   */
  async run(end: number, timeMs: number): Promise<{ readonly replayed: number; readonly isDone: boolean }> {
    const { clock, session } = this.#with;
    const { source, letters } = this.#init;
    const endMs = clock.monotonicMs() + timeMs;
    try {
      const assigned = await this.#join(endMs);
      const producer = await this.#open(assigned);
      let replayed = 0;
      do {
        const page = await readLetters(session, letters, { first: this.#cursor, end });
        if (page.next === this.#cursor) return { replayed, isDone: true };
        const { records, next } = this.#batchOf(page, assigned.epoch);
        if (records.length > 0) {
          const batch = encodeBatch(records, {
            ...producer,
            baseSequence: replayed,
            batchBytesMax: batchBytesMaxLargest,
          });
          // A letter returns to its partition, also if a growth has moved its key since.
          await session.append({ log: source.name }, batch, { group: this.#group, allowsMovedKeys: true });
        }
        replayed += records.length;
        this.#cursor = next;
        // After a reset, or if another member has the log, the next call continues.
      } while ((await this.#sync())?.epoch === assigned.epoch && clock.monotonicMs() < endMs);
      return { replayed, isDone: false };
    } finally {
      await this.#sync(true);
    }
  }

  /** Waits until this member has the log. @throws ApiError `UNAVAILABLE` */
  async #join(endMs: number): Promise<Assignment> {
    const { clock } = this.#with;
    do {
      this.#assigned = await this.#sync();
      this.#cursor = this.#assigned?.cursor ?? 0;
      if (this.#assigned !== undefined) return this.#assigned;
      await sleep(askAgainMs, clock);
    } while (clock.monotonicMs() < endMs);
    const message = `another process replays the dead letters in "${this.#init.letters.name}" at present: wait until it has ended`;
    throw new ApiError('UNAVAILABLE', message);
  }

  /** Saves the cursor. @returns the log if this member has it */
  #sync(isLeaving = false): Promise<Assignment | undefined> {
    const { epoch, skipped = 0 } = this.#assigned ?? {};
    const log = this.#init.letters.id;
    const settledNotes = this.#notes.filter(({ offset }) => offset < this.#cursor).map(({ id }) => id);
    const held =
      epoch === undefined ? [] : [{ log, epoch, skipped, cursor: this.#cursor, isReleased: isLeaving, settledNotes }];
    const report = { ...this.#report, held, isLeaving };
    return this.#with.rounds.run({
      ...{ groups: [this.#group], isCreating: !isLeaving },
      change: (find, nowMs) => {
        const group = find(this.#group);
        group?.hear(report, nowMs);
        return () => {
          const stored = group?.logsOf(this.#report.id)[0]?.[1];
          const by = laneKindOf(stored?.progress?.format);
          this.#isFinished = by && finishedIn(decodedProgress(stored!), by);
          this.#notes = stored?.notes ?? [];
          return stored;
        };
      },
    });
  }

  /**
   * Opens the producer of the group for this input. Former owners of the log cannot append from
   * then on. Moves the cursor after the letters that they have appended.
   */
  async #open({ epoch, resetEpoch }: Assignment): Promise<{ producerId: number; producerEpoch: number }> {
    const { session, catalog } = this.#with;
    const { source, letters } = this.#init;
    const log = source.name;
    const request = { name: letters.id, group: this.#group, groupEpoch: epoch };
    const { producerId, producerEpoch, lastOffset } = await session.openProducer({ log }, request);
    // A producer is opened by log name, but is valid in one log only. So one check is enough.
    if ((await catalog.find(log, { isCurrent: true }))?.log.id !== source.id) {
      throw new ApiError('LOG_NOT_FOUND', `the log "${log}" was deleted during the replay`, { metadata: { log } });
    }
    if (lastOffset !== undefined) {
      const [last] = (await readLetters(session, source, { first: lastOffset, end: lastOffset + 1 })).records;
      this.#cursor = Math.max(this.#cursor, inputOffsetAfter(last?.headers ?? [], { logId: letters.id, resetEpoch }));
    }
    return { producerId, producerEpoch };
  }

  /** The letters of a page that fit into one batch, and where the next one begins. */
  #batchOf(page: LetterPage, epoch: number): { readonly records: readonly RecordInput[]; readonly next: number } {
    const { group, source, letters, superseded = [] } = this.#init;
    const batch = new BatchBuilder({ gatherBytesMax: pageBytesMax, batchBytesMax: batchBytesMaxLargest });
    const records: RecordInput[] = [];
    const handled = new Set(this.#notes.filter(({ kind }) => kind === 'handled').map(({ offset }) => offset));
    let { next } = page;
    for (const { offset, value, key, time, headers } of page.records) {
      if (!isDeadLetterOf(group, headers) || isWithin(superseded, offset)) continue;
      if (handled.has(offset) || this.#isFinished?.({ offset, key })) continue;
      const record = { value, key, time, headers: replayedHeaders(headers) };
      if (!batch.add(record)) {
        next = offset;
        break;
      }
      records.push(record);
    }
    const last = records.pop();
    const header = sourceHeaderOf(letters.id, next, epoch, { group: this.#group, log: source.name });
    if (last !== undefined) records.push({ ...last, headers: [...(last.headers ?? []), header] });
    return { records, next };
  }
}
