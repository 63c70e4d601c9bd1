import type { RequestId } from '../types.js';
import {
  type Answer,
  type Command,
  type ConditionOf,
  type Moment,
  type OperationOf,
  type Result,
  refused,
  type TransactionAnswer,
  type TransactionOf,
} from './command.js';
import { type ByteText, type Entry, type StateEvent, sizeOf } from './entry.js';
import { History, type HistoryLimits } from './history.js';
import { type KeysCopy, KeyTable } from './key-table.js';
import { type SessionState, SessionTable, sessionBytes } from './session-table.js';
import { newTree, type Tree } from './tree.js';

const none: readonly never[] = [];
/** Shared, because a transaction may put a thousand keys. */
const changedOne: Result = { changed: 1 };
/** Estimated memory for a lease without its keys. */
const leaseBytes = 96;
/**
 * Maximum size of the entries that a transaction reads, in bytes. Part of the replicated behaviour:
 * another value needs another version of the commands.
 */
const foundBytesMax = 8 * 1024 * 1024;

/** A copy of the state, for a snapshot. It shares unchanged parts with the current state. */
export interface StateCopy {
  readonly revision: number;
  readonly sweepAtMs: number;
  readonly keys: KeysCopy;
  /** The time to live of each lease in ms. */
  readonly leases: Tree<number, number>;
  readonly sessions: Tree<number, SessionState>;
}

type Operation = OperationOf<ByteText>;

/**
 * The replicated state. It depends only on the commands and their moments, so it is the same on all
 * members after the same entries. Only the history differs: a member that restored a snapshot has
 * the changes since then.
 */
export class KvState {
  readonly history: History;
  readonly #keys: KeyTable;
  readonly #sessions: SessionTable;
  readonly #leases: Tree<number, number>;
  #revision: number;

  constructor(
    limits: HistoryLimits,
    { revision = 0, keys = new KeyTable(), sessions = new SessionTable(), leases = newTree() }: StateParts = {},
  ) {
    this.history = new History(limits, revision);
    this.#revision = revision;
    this.#keys = keys;
    this.#sessions = sessions;
    this.#leases = leases;
  }

  /** The number of transactions that have changed something. */
  get revision(): number {
    return this.#revision;
  }

  /** Estimated size in bytes, which the limit applies to. */
  get bytes(): number {
    return this.#keys.bytes + this.#sessions.bytes + this.#leases.size * leaseBytes;
  }

  /** Approximate size of a snapshot in bytes. */
  get snapshotBytes(): number {
    return this.bytes - this.#keys.bytes + this.#keys.snapshotBytes;
  }

  /** The time to live of each lease in ms. Do not change it. */
  get leases(): ReadonlyTree<number, number> {
    return this.#leases;
  }

  get sessions(): Pick<SessionTable, 'bytes' | 'mayGrow'> {
    return this.#sessions;
  }

  get(key: string): Entry | undefined {
    return this.#keys.get(key);
  }

  /** The entries whose keys begin with `prefix` and are greater than `after`, in order. */
  from(prefix: string, after?: string): Iterable<Entry> {
    return this.#keys.from(prefix, after);
  }

  /** Applies the next command of the log. */
  apply(command: Command<ByteText>, moment: Moment): Answer {
    this.#sessions.sweep(moment.timeMs);
    switch (command.kind) {
      case 'transact':
        return this.#transact(command.transaction, command.request, moment);
      case 'open-session': {
        if (this.bytes + sessionBytes > moment.stateBytesMax) return refused('full');
        const session = { ttlMs: command.ttlMs, usedMs: moment.timeMs, firstOpen: 1, answers: [] };
        this.#sessions.add(moment.id, session);
        return { kind: 'created', id: moment.id };
      }
      case 'grant-lease':
        if (this.bytes + leaseBytes > moment.stateBytesMax) return refused('full');
        this.#leases.set(moment.id, command.ttlMs);
        return { kind: 'created', id: moment.id };
      case 'end-lease':
        return this.#endLease(command.lease, moment);
    }
  }

  copy(): StateCopy {
    return {
      revision: this.#revision,
      sweepAtMs: this.#sessions.sweepAtMs,
      keys: this.#keys.copy(),
      leases: this.#leases.clone(),
      sessions: this.#sessions.copy(),
    };
  }

  /**
   * A write with a number gets its first answer again, even if that was a refusal: its caller may
   * have acted on it.
   */
  #transact(
    transaction: TransactionOf<ByteText>,
    request: Required<RequestId> | undefined,
    moment: Moment,
  ): TransactionAnswer {
    if (request === undefined) return this.#run(transaction, false, moment);
    const earlier = this.#sessions.answerOf(request, moment.timeMs);
    if (earlier !== undefined) return earlier;
    const answer = this.#run(transaction, true, moment);
    this.#sessions.answered(request, answer, moment.timeMs);
    return answer;
  }

  #run(transaction: TransactionOf<ByteText>, isAnswerKept: boolean, moment: Moment): TransactionAnswer {
    const succeeded = this.#allHold(transaction.if ?? none);
    const operations = (succeeded ? transaction.do : transaction.else) ?? none;
    for (const each of operations) {
      if (each.kind === 'put' && each.lease !== undefined && !this.#leases.has(each.lease))
        return refused('lease-expired');
    }
    const foundBytes = this.#foundBytes(operations);
    if (foundBytes > foundBytesMax) return refused('too-large');
    if (this.#isFull(operations, isAnswerKept ? foundBytes : 0, moment.stateBytesMax)) return refused('full');
    const events: StateEvent[] = [];
    const results = operations.map((operation) => this.#execute(operation, this.#revision + 1, events));
    this.#changed(events, moment.timeMs);
    return { kind: 'done', succeeded, revision: this.#revision, results };
  }

  #allHold(conditions: readonly ConditionOf<ByteText>[]): boolean {
    for (const condition of conditions) if (!this.#holds(condition)) return false;
    return true;
  }

  #holds(condition: ConditionOf<ByteText>): boolean {
    const found = this.#keys.get(condition.key);
    if ('modRevision' in condition) return (found?.modRevision ?? 0) === condition.modRevision;
    return found?.value === condition.value;
  }

  /**
   * Whether the operations would make the state too large. Deletions make no room for puts of the
   * same transaction, but a transaction that only deletes is never too large.
   */
  #isFull(operations: readonly Operation[], answerBytes: number, bytesMax: number): boolean {
    let bytes = answerBytes;
    for (const operation of operations) if (operation.kind === 'put') bytes += sizeOf(operation);
    if (bytes === 0 || this.bytes + bytes <= bytesMax) return false;
    // Replacing a value by one of the same size is possible even in a full state.
    for (const operation of operations) if (operation.kind === 'put') bytes -= this.#sizeAt(operation.key);
    return bytes > 0 && this.bytes + bytes > bytesMax;
  }

  /** Size of the entries that the operations will read, also of those that they write before. */
  #foundBytes(operations: readonly Operation[]): number {
    if (!operations.some(({ kind }) => kind === 'get')) return 0;
    let bytes = 0;
    const written = new Map<string, number>();
    for (const operation of operations) {
      if (operation.kind === 'get') bytes += written.get(operation.key) ?? this.#sizeAt(operation.key);
      else if (operation.kind === 'put' && operations.length > 1) written.set(operation.key, sizeOf(operation));
    }
    return bytes;
  }

  #sizeAt(key: string): number {
    const entry = this.#keys.get(key);
    return entry === undefined ? 0 : sizeOf(entry);
  }

  #execute(operation: Operation, revision: number, events: StateEvent[]): Result {
    switch (operation.kind) {
      case 'get':
        return { found: this.#keys.get(operation.key) };
      case 'put': {
        const { key, value, lease } = operation;
        events.push(this.#keys.put(key, value, { revision, lease }));
        return changedOne;
      }
      case 'delete':
        return { changed: this.#delete([operation.key], events) };
      case 'delete-prefix':
        return { changed: this.#delete(Array.from(this.#keys.from(operation.prefix), keyOf), events) };
    }
  }

  /** @returns the number of keys that existed */
  #delete(keys: readonly string[], events: StateEvent[]): number {
    let count = 0;
    for (const key of keys) {
      if (!this.#keys.delete(key)) continue;
      count += 1;
      events.push({ key });
    }
    return count;
  }

  #endLease(lease: number, { timeMs }: Moment): Answer {
    if (!this.#leases.delete(lease)) return refused('lease-expired');
    const events: StateEvent[] = [];
    this.#delete(this.#keys.ofLease(lease), events);
    this.#changed(events, timeMs);
    return { kind: 'ended' };
  }

  #changed(events: StateEvent[], timeMs: number): void {
    if (events.length === 0) return;
    this.#revision += 1;
    this.history.add(events, timeMs);
  }
}

/** The contents of a restored state. */
export interface StateParts {
  readonly revision?: number;
  readonly keys?: KeyTable;
  readonly sessions?: SessionTable;
  readonly leases?: Tree<number, number>;
}

type ReadonlyTree<Key, Value> = Pick<Tree<Key, Value>, 'get' | 'has' | 'size' | 'forEachPair'>;

function keyOf({ key }: Entry): string {
  return key;
}
