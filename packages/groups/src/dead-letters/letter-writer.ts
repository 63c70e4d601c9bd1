import type { Session } from '@commitlog/broker';
import {
  batchBytesMaxLargest,
  deadLetterHeaders,
  earlierLetterHeader,
  encodeBatch,
  letterChecksumOf,
  type RecordInput,
  type RecordView,
} from '@commitlog/record';
import { type Clock, sleep, TaskLimit } from '@commitlog/runtime';
import { type Owner, ownedCursor } from '../members/ownership.js';
import { lettersIdOf } from '../members/replay-members.js';
import type { Rounds } from '../rounds/rounds.js';
import { lettersAhead } from '../state/group-records.js';
import { sharesOf } from '../state/shares.js';
import { isWithin, supersededIn } from '../state/superseded-letters.js';
import type { CountedLog } from './letter-counts.js';
import { offsetIn, readLetters } from './letter-pages.js';

type LetterSession = Pick<Session, 'openProducer' | 'bounds' | 'read' | 'append'>;

interface Letter {
  /** The offset of its record, as the owner's cursor counts it. */
  readonly offset: number;
  readonly checksum: number;
  /** Its own offset in the dead-letter log. */
  readonly letterOffset: number;
}

export interface NewLetter {
  /** As in {@link Letter}. */
  readonly offset: number;
  readonly record: RecordInput;
}

interface Producer {
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly baseSequence: number;
}

/** Number of letters that are remembered. Handlers are at most 10,000 records ahead of a cursor. */
export const lettersMax = 20_000;
/**
 * With half as many, answers are delayed by this time for each letter, in ms. A cursor stands still
 * until a dead owner is replaced, and its letters must not be forgotten before.
 */
const slowLetterMs = 3;
/** The longest such delay, so that a call ends before its deadline. */
const slowCallMsMax = 3000;

/**
 * Writes the dead letters of a group in one log, each exactly once.
 *
 * A letter and a cursor are in different Raft groups, so a crash can leave a letter whose record
 * the cursor has not passed. Therefore a mark is stored with the cursor before each letter. For
 * each new owner, the writer opens its producer again, which fences appends that are still on their
 * way, and then reads the dead-letter log from that mark. The owners of a log's shares use one
 * writer, or they would fence each other. All methods throw ApiError or KvError.
 */
export class LetterWriter {
  readonly log: CountedLog;
  readonly #rounds: Pick<Rounds, 'run'>;
  readonly #clock: Clock;
  readonly #turns: TaskLimit = new TaskLimit(1);
  /** The letters of records after the cursor, by their offsets, oldest first. */
  readonly #letters: Map<number, Letter> = new Map();
  /** That of the newest owner. */
  #epoch = 0;
  #cursor = 0;
  /** `#letters` is complete up to this offset of the dead-letter log. */
  #readOffset = 0;
  /** `undefined` while the outcome of an append is unknown. */
  #producer: Producer | undefined;

  constructor(log: CountedLog, rounds: Pick<Rounds, 'run'>, clock: Clock) {
    this.log = log;
    this.#rounds = rounds;
    this.#clock = clock;
  }

  /** The letters of records after the cursor. Former owners cannot add any from now on. */
  async find(owner: Owner, session: LetterSession): Promise<readonly Letter[]> {
    return await this.#turns.run(async () => {
      await this.#open(owner, session);
      return [...this.#letters.values()];
    });
  }

  /**
   * @param letters each for another record
   * @returns the offset of each letter; `undefined` if the cursor has passed its record
   */
  async append(
    owner: Owner,
    letters: readonly NewLetter[],
    session: LetterSession,
  ): Promise<readonly (number | undefined)[]> {
    const firstOffset = await this.#turns.run(async () => {
      await this.#open(owner, session);
      const [oldest] = this.#letters.values();
      return oldest?.letterOffset ?? this.#readOffset;
    });
    const mark = { log: this.log.id, firstOffset, untilOffset: Math.max(...letters.map(({ offset }) => offset)) + 1 };
    // Outside a turn, so that the letters of concurrent calls share a round.
    const stored = await ownedCursor(owner, this.#rounds, mark);
    this.#moveTo(stored.cursor);
    const offsets = await this.#turns.run(() => this.#appendMarked(owner, letters, session));
    if (this.#letters.size > lettersMax / 2) {
      // The owner of each share has a call in flight.
      await sleep(Math.min(slowLetterMs * letters.length * sharesOf(stored).length, slowCallMsMax), this.#clock);
    }
    return offsets;
  }

  /** The appends are in flight together. Each is a batch, because replays skip whole batches. */
  async #appendMarked(
    owner: Owner,
    letters: readonly NewLetter[],
    session: LetterSession,
  ): Promise<readonly (number | undefined)[]> {
    let producer = await this.#open(owner, session);
    const written: Promise<Letter>[] = [];
    const offsets = letters.map(async ({ offset, record }) => {
      if (offset < this.#cursor) return undefined;
      const [known, checksum] = [this.#letters.get(offset), letterChecksumOf(record)];
      if (known?.checksum === checksum) return known.letterOffset;
      const batch = encodeBatch([record], { ...producer, batchBytesMax: batchBytesMaxLargest });
      producer = { ...producer, baseSequence: (producer.baseSequence + 1) >>> 0 };
      const appended = session.append(this.#call, batch, { group: owner.group });
      written.push(appended.then(({ baseOffset }) => ({ offset, checksum, letterOffset: baseOffset })));
      return (await written.at(-1)!).letterOffset;
    });
    this.#producer = undefined;
    // After a failure, the next turn fences the other appends, and reads those that were stored.
    const result = await Promise.all(offsets);
    for (const letter of await Promise.all(written)) {
      this.#note(letter);
      this.#readOffset = letter.letterOffset + 1;
    }
    this.#producer = producer;
    return result;
  }

  /** Takes over from earlier writers. After a failure, the next call continues to read. */
  async #open(owner: Owner, session: LetterSession): Promise<Producer> {
    if (this.#producer !== undefined && owner.epoch <= this.#epoch) return this.#producer;
    const { group, logId } = owner;
    // A former owner must not fence the present one.
    await ownedCursor(owner, this.#rounds);
    if (owner.epoch > this.#epoch) this.#restart(owner.epoch);
    const { producerId, producerEpoch } = await session.openProducer(this.#call, { name: `${logId}.letters`, group });
    const { endOffset: end } = await session.bounds(this.#call);
    // Last, so that the mark covers all letters before `end`, and the log has not moved meanwhile.
    const stored = await ownedCursor(owner, this.#rounds);
    this.#moveTo(stored.cursor);
    const [mark, superseded] = [lettersAhead(stored), supersededIn(this.log, stored.superseded)];
    const markedOffset = mark?.log === this.log.id ? mark.firstOffset : end;
    this.#readOffset = Math.min(Math.max(this.#readOffset, markedOffset), end);
    while (this.#readOffset < end) {
      const { records, next } = await readLetters(session, this.log, { first: this.#readOffset, end });
      if (next === this.#readOffset) break;
      for (const record of records) if (!isWithin(superseded, record.offset)) this.#noteIfOwn(owner, record);
      this.#readOffset = next;
    }
    this.#producer = { producerId, producerEpoch, baseSequence: 0 };
    return this.#producer;
  }

  /** A reset may have moved the cursor back, and another coordinator may have written letters. */
  #restart(epoch: number): void {
    this.#epoch = epoch;
    this.#producer = undefined;
    this.#letters.clear();
    [this.#cursor, this.#readOffset] = [0, 0];
  }

  get #call(): { readonly log: string; readonly logId: string } {
    return { log: this.log.name, logId: this.log.id };
  }

  #noteIfOwn(owner: Owner, record: RecordView): void {
    // The cursor of a replay counts the offsets of the dead-letter log.
    const name = lettersIdOf(owner.logId) === undefined ? deadLetterHeaders.offset : earlierLetterHeader;
    const offset = offsetIn(record, owner.group, name);
    if (offset === undefined || offset < this.#cursor) return;
    this.#note({ offset, checksum: letterChecksumOf(record), letterOffset: record.offset });
  }

  #note(letter: Letter): void {
    this.#letters.delete(letter.offset);
    this.#letters.set(letter.offset, letter);
    if (this.#letters.size > lettersMax) this.#letters.delete(this.#letters.keys().next().value!);
  }

  #moveTo(cursor: number): void {
    if (cursor <= this.#cursor) return;
    this.#cursor = cursor;
    for (const offset of this.#letters.keys()) if (offset < cursor) this.#letters.delete(offset);
  }
}
