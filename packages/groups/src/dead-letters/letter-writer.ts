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
import { TaskLimit } from '@commitlog/runtime';
import { type Owner, ownedCursor } from '../members/ownership.js';
import { lettersIdOf } from '../members/replay-members.js';
import type { Rounds } from '../rounds/rounds.js';
import { lettersAhead } from '../state/group-records.js';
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

interface Producer {
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly baseSequence: number;
}

/** Number of letters that are remembered. Handlers are at most 10,000 records ahead of a cursor. */
export const lettersMax = 20_000;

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

  constructor(log: CountedLog, rounds: Pick<Rounds, 'run'>) {
    this.log = log;
    this.#rounds = rounds;
  }

  /** The letters of records after the cursor. Former owners cannot add any from now on. */
  async find(owner: Owner, session: LetterSession): Promise<readonly Letter[]> {
    return await this.#turns.run(async () => {
      await this.#open(owner, session);
      return [...this.#letters.values()];
    });
  }

  /** @returns the offset of the letter; `undefined` if the cursor has passed its record */
  async append(owner: Owner, offset: number, letter: RecordInput, session: LetterSession): Promise<number | undefined> {
    const firstOffset = await this.#turns.run(async () => {
      await this.#open(owner, session);
      const [oldest] = this.#letters.values();
      return oldest?.letterOffset ?? this.#readOffset;
    });
    const mark = { log: this.log.id, firstOffset, untilOffset: offset + 1 };
    // Outside a turn, so that the letters of concurrent handlers share a round.
    this.#moveTo((await ownedCursor(owner, this.#rounds, mark)).cursor);
    return await this.#turns.run(() => this.#appendMarked(owner, offset, letter, session));
  }

  async #appendMarked(
    owner: Owner,
    offset: number,
    letter: RecordInput,
    session: LetterSession,
  ): Promise<number | undefined> {
    const producer = await this.#open(owner, session);
    if (offset < this.#cursor) return undefined;
    const [known, checksum] = [this.#letters.get(offset), letterChecksumOf(letter)];
    if (known?.checksum === checksum) return known.letterOffset;
    const batch = encodeBatch([letter], { ...producer, batchBytesMax: batchBytesMaxLargest });
    this.#producer = undefined;
    const { baseOffset } = await session.append(this.#call, batch, { group: owner.group });
    this.#producer = { ...producer, baseSequence: (producer.baseSequence + 1) >>> 0 };
    this.#note({ offset, checksum, letterOffset: baseOffset });
    this.#readOffset = baseOffset + 1;
    return baseOffset;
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
