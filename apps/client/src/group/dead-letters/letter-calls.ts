import type { groupsV1 } from '@commitlog/api/client';
import { batchBytesMaxLargest, encodeBatch, type RecordInput } from '@commitlog/record';
import type { CommitlogError } from '../../errors.js';
import { isFinal, unencodable } from '../../failures.js';
import type { GroupWorld } from '../world.js';

/** Maximum number of letters in a call. */
const lettersMax = 1000;
/** Further letters join a call up to this size, in bytes. */
const bytesMax = 256 * 1024;

type Owner = Pick<groupsV1.AppendDeadLettersRequest, 'group' | 'memberId' | 'logId' | 'epoch'>;

interface Waiting extends PromiseWithResolvers<bigint> {
  readonly offset: bigint;
  readonly letter: RecordInput;
  readonly bytes: number;
}

/**
 * Sends the dead letters of one log to the coordinator. One call is in flight, and the letters that
 * arrive meanwhile share the next. A handler waits for its letter, which limits their number.
 */
export class LetterCalls {
  readonly #owner: Owner;
  readonly #world: Pick<GroupWorld, 'appendDeadLetters'>;
  readonly #waiting: Waiting[] = [];
  #isSending = false;

  constructor(owner: Owner, world: Pick<GroupWorld, 'appendDeadLetters'>) {
    this.#owner = owner;
    this.#world = world;
  }

  /**
   * Appends a letter, unless the record at this offset has one.
   *
   * @returns the offset of the letter
   * @throws CommitlogError
   */
  appendOnce(offset: number, letter: RecordInput): Promise<bigint> {
    const waiting = {
      offset: BigInt(offset),
      letter,
      bytes: batchOf([letter]).length,
      ...Promise.withResolvers<bigint>(),
    };
    this.#waiting.push(waiting);
    if (!this.#isSending) {
      this.#isSending = true;
      // Handlers that fail in the same turn share a call.
      queueMicrotask(() => void this.#sendAll());
    }
    return waiting.promise;
  }

  /** As {@link appendOnce}, but also for a record that has a letter already. */
  async appendAgain(letter: RecordInput): Promise<bigint> {
    const request = { ...this.#owner, batch: batchOf([letter]), furtherOffsets: [] };
    return (await this.#world.appendDeadLetters(request)).baseOffset;
  }

  async #sendAll(): Promise<void> {
    while (this.#waiting.length > 0) await this.#send(this.#take());
    this.#isSending = false;
  }

  #take(): readonly Waiting[] {
    let bytes = 0;
    const end = this.#waiting.findIndex((waiting, at) => {
      bytes += waiting.bytes;
      return at === lettersMax || (at > 0 && bytes > bytesMax);
    });
    return this.#waiting.splice(0, end === -1 ? this.#waiting.length : end);
  }

  /** Never rejects. */
  async #send(letters: readonly Waiting[]): Promise<void> {
    try {
      const [offset, ...furtherOffsets] = letters.map((waiting) => waiting.offset);
      const batch = batchOf(letters.map(({ letter }) => letter));
      const response = await this.#world.appendDeadLetters({ ...this.#owner, batch, offset, furtherOffsets });
      const offsets = [response.baseOffset, ...response.furtherOffsets];
      for (const [at, { resolve }] of letters.entries()) resolve(offsets[at]!);
    } catch (error) {
      // A refusal may concern only one of the letters, for example because of its size.
      if (letters.length > 1 && isFinal(error as CommitlogError))
        await Promise.all(letters.map((one) => this.#send([one])));
      else for (const { reject } of letters) reject(error);
    }
  }
}

function batchOf(letters: readonly RecordInput[]): Buffer {
  try {
    return encodeBatch(letters, { batchBytesMax: batchBytesMaxLargest });
  } catch (error) {
    throw unencodable(error, letters);
  }
}
