import type { SystemStore } from '@commitlog/cluster';
import { budgets, pagesOf } from '@commitlog/cluster';
import type { Operation } from '@commitlog/kv';
import { type Clock, visitInTurns } from '@commitlog/runtime';
import { type Commit, jsonBytesOf } from '../state/kafka-protocol.js';
import { TransactionError, transactionLimits } from './transaction-calls.js';
import {
  decodeId,
  encodeId,
  type GroupOffsets,
  type PendingCommit,
  type StoredId,
  transactionKeys,
} from './transaction-records.js';

export interface TableLimits {
  readonly ids: number;
  /** Size of all ids without their transactions. */
  readonly idBytes: number;
  /** Size of all unfinished transactions. */
  readonly transactionBytes: number;
}

/** What a round must store. */
export interface TableChanges {
  readonly ids: readonly string[];
  /** Commits that still have their cursors. They must be stored no later than these cursors. */
  readonly decisions: readonly Operation[];
  /** The final states. They must be stored no earlier than the cursors. */
  readonly operations: readonly Operation[];
}

const defaultLimits: TableLimits = {
  ids: transactionLimits.ids,
  idBytes: budgets.transactions * (2 / 3),
  transactionBytes: budgets.transactions / 3,
};
/** What the store counts for an id at most, apart from its name, subject and transaction. */
const fieldsBytes = 400;
/** The same for the fields of a request, and for each of its results. */
const resultBytes = 96;
/** How long an idle id of the SDK stays: in any case, and when others need its room. */
const requestIdMs = { kept: 3_600_000, protected: 60_000 } as const;
/** Number of ids that expire in one call, so that its round stays small. */
const expiringMax = 100;

/** All transactional ids in the coordinator's memory, and which of them the store still lacks. */
export class TransactionTable {
  readonly #limits: TableLimits;
  readonly #ids: Map<string, StoredId> = new Map();
  /** The size of each unfinished transaction, by its id. */
  readonly #unfinished: Map<string, number> = new Map();
  /** The other ids by subject, the longest idle one first. */
  readonly #idle: Map<string, Set<string>> = new Map();
  /** Those of them that belong to the SDK, in the same order. */
  readonly #idleRequestIds: Set<string> = new Set();
  /** The ids with pending cursors, by group. */
  readonly #pending: Map<string, Set<string>> = new Map();
  /** The ids whose commits have yet to move their cursors, in the order of the decisions. */
  readonly #committed: Set<string> = new Set();
  readonly #changed: Set<string> = new Set();
  readonly #decisions: Map<string, Operation> = new Map();
  #idBytes = 0;
  #transactionBytes = 0;

  constructor(limits: Partial<TableLimits> = {}) {
    this.#limits = { ...defaultLimits, ...limits };
  }

  get all(): ReadonlyMap<string, StoredId> {
    return this.#ids;
  }

  /** The ids with an unfinished transaction. */
  get unfinished(): readonly string[] {
    return [...this.#unfinished.keys()];
  }

  /** Replaces the contents with those of the store. @throws KvError */
  async load(components: { readonly store: SystemStore; readonly clock: Clock }): Promise<void> {
    const found: (readonly [id: string, stored: StoredId])[] = [];
    const { prefix } = transactionKeys;
    for await (const { entries } of pagesOf({ prefix }, components)) {
      for (const entry of entries) found.push([entry.key.slice(prefix.length), decodeId(entry)]);
    }
    this.clear();
    found.sort(([, one], [, other]) => one.usedMs - other.usedMs);
    await visitInTurns(found, components.clock, ([id, stored]) => this.#add(id, stored));
    this.#changed.clear();
  }

  clear(): void {
    const parts = [this.#ids, this.#unfinished, this.#idle, this.#idleRequestIds, this.#pending, this.#committed];
    for (const part of [...parts, this.#changed, this.#decisions]) part.clear();
    this.#idBytes = 0;
    this.#transactionBytes = 0;
  }

  /** For changes that are never refused, such as a decision. */
  set(id: string, stored: StoredId): void {
    if (stored === this.#ids.get(id)) return;
    this.#remove(id);
    this.#add(id, stored);
  }

  /**
   * As {@link set}, for a new producer or attempt. Forgets idle ids to make room for it.
   *
   * @throws TransactionError `no-room`
   */
  admit(id: string, stored: StoredId): void {
    const { ids, idBytes } = this.#limits;
    const isFull = (): boolean => {
      const before = this.#ids.get(id);
      if (before === undefined && this.#ids.size >= ids) return true;
      const addedBytes = idBytesOf(id, stored) - (before ? idBytesOf(id, before) : 0);
      return addedBytes > 0 && this.#idBytes + addedBytes > idBytes;
    };
    while (isFull()) this.#remove(this.#requestIdBefore(stored.usedMs - requestIdMs.protected) ?? this.#longestIdle());
    this.set(id, stored);
  }

  /** Forgets some idle ids of the SDK. Their clients create others, if they still run. */
  expireRequestIds(wallMs: number): void {
    for (let count = 0; count < expiringMax; count += 1) {
      const id = this.#requestIdBefore(wallMs - requestIdMs.kept);
      if (id === undefined) return;
      this.#remove(id);
    }
  }

  /**
   * Checks that an id's open transaction may grow to this state.
   *
   * @throws TransactionError `too-large`, `no-room`
   */
  requireRoom(id: string, stored: StoredId): void {
    if (stored === this.#ids.get(id)) return;
    const { logs = [], groups = [] } = stored.unfinished ?? {};
    const parts = groups.reduce((sum, { commits }) => sum + 1 + commits.length, logs.length);
    const bytes = transactionBytesOf(stored);
    if (parts > transactionLimits.parts) throw tooLarge(`${transactionLimits.parts} logs, groups and cursors`, parts);
    if (bytes > transactionLimits.bytes)
      throw tooLarge(`${transactionLimits.bytes} bytes of names and metadata`, bytes);
    const { transactionBytes } = this.#limits;
    if (this.#transactionBytes + bytes - (this.#unfinished.get(id) ?? 0) > transactionBytes) {
      throw noRoom(`the unfinished transactions have reached their limit of ${transactionBytes} bytes`);
    }
  }

  /** The ids of the logs in which transactions may still move a group's cursors. */
  pendingLogsOf(group: string): readonly string[] {
    return this.#pendingIdsOf(group).flatMap((id) => this.#commitsOf(id, group).map(({ log }) => log));
  }

  /** Orders the offsets that an id sends now after those that other transactions have sent. */
  ordered(id: string, group: string, commits: readonly Commit[]): readonly PendingCommit[] {
    const orders = new Map<string, number>();
    for (const other of this.#pendingIdsOf(group).filter((each) => each !== id)) {
      for (const { log, order = 0 } of this.#commitsOf(other, group)) {
        orders.set(log, Math.max(order + 1, orders.get(log) ?? 0));
      }
    }
    return commits.map(({ log, offset, metadata }) => ({ log, offset, metadata, order: orders.get(log) }));
  }

  /** A plain commit has moved these cursors. As in Kafka, the offset that was sent last counts. */
  supersede(group: string, logs: Iterable<string>): void {
    this.#dropBefore(group, new Map(Array.from(logs, (log) => [log, Number.POSITIVE_INFINITY])));
  }

  /** The groups that {@link takeCommitted} would return. */
  get committedGroups(): ReadonlySet<string> {
    const groups = [...this.#committed].flatMap((id) => this.#ids.get(id)!.unfinished!.groups);
    return new Set(groups.map(({ name }) => name));
  }

  /** The cursors of committed transactions. The caller must move them in the same round. */
  takeCommitted(): readonly GroupOffsets[] {
    return [...this.#committed].flatMap((id) => {
      const stored = this.#ids.get(id)!;
      this.#noteDecision(id);
      this.set(id, { ...stored, unfinished: { ...stored.unfinished!, groups: [] } });
      const { groups } = stored.unfinished!;
      for (const { name, commits } of groups) {
        this.#dropBefore(name, new Map(commits.map(({ log, order = 0 }) => [log, order])));
      }
      return groups;
    });
  }

  /** The changes since the last call. They must be stored completely before the next one. */
  takeChanges(): TableChanges {
    const [ids, decisions] = [[...this.#changed], [...this.#decisions.values()]];
    this.#changed.clear();
    this.#decisions.clear();
    return { ids, decisions, operations: ids.map((id) => operationOf(id, this.#ids.get(id))) };
  }

  /** A commit is stored with all its cursors, because the write that supersedes one may be lost. */
  #noteDecision(id: string): void {
    if (!this.#committed.has(id) || this.#decisions.has(id)) return;
    this.#decisions.set(id, operationOf(id, this.#ids.get(id)));
  }

  #pendingIdsOf(group: string): readonly string[] {
    return [...(this.#pending.get(group) ?? [])];
  }

  #commitsOf(id: string, group: string): readonly PendingCommit[] {
    return this.#ids.get(id)!.unfinished!.groups.find(({ name }) => name === group)!.commits;
  }

  /** Drops a group's pending cursors whose order is below the one that is given for their log. */
  #dropBefore(group: string, orders: ReadonlyMap<string, number>): void {
    for (const id of this.#pendingIdsOf(group)) {
      const before = this.#commitsOf(id, group);
      const commits = before.filter(({ log, order = 0 }) => order >= (orders.get(log) ?? 0));
      if (commits.length === before.length) continue;
      this.#noteDecision(id);
      const stored = this.#ids.get(id)!;
      const groups = stored.unfinished!.groups.map((each) => (each.name === group ? { ...each, commits } : each));
      this.set(id, { ...stored, unfinished: { ...stored.unfinished!, groups } });
    }
  }

  /** The longest idle id of the SDK, if it was last used before a time. */
  #requestIdBefore(wallMs: number): string | undefined {
    const [id] = this.#idleRequestIds;
    return id !== undefined && this.#ids.get(id)!.usedMs < wallMs ? id : undefined;
  }

  /** Of the subject with the most idle ids, so that one application cannot displace the others. */
  #longestIdle(): string {
    let most: ReadonlySet<string> = new Set();
    for (const ids of this.#idle.values()) if (ids.size > most.size) most = ids;
    const [id] = most;
    if (id === undefined) throw noRoom(`all ${this.#ids.size} transactional ids have unfinished transactions`);
    return id;
  }

  #add(id: string, stored: StoredId): void {
    this.#ids.set(id, stored);
    this.#changed.add(id);
    this.#idBytes += idBytesOf(id, stored);
    if (stored.unfinished === undefined) {
      addTo(this.#idle, stored.subject, id);
      if (stored.request !== undefined) this.#idleRequestIds.add(id);
      return;
    }
    const bytes = transactionBytesOf(stored);
    this.#unfinished.set(id, bytes);
    this.#transactionBytes += bytes;
    const { groups, outcome } = stored.unfinished;
    for (const { name, commits, owner } of groups) if (commits.length > 0 && !owner) addTo(this.#pending, name, id);
    if (outcome === 'commit' && groups.length > 0) this.#committed.add(id);
  }

  #remove(id: string): void {
    const stored = this.#ids.get(id);
    if (stored === undefined) return;
    this.#ids.delete(id);
    this.#changed.add(id);
    this.#idBytes -= idBytesOf(id, stored);
    this.#transactionBytes -= this.#unfinished.get(id) ?? 0;
    this.#unfinished.delete(id);
    this.#committed.delete(id);
    deleteFrom(this.#idle, stored.subject, id);
    this.#idleRequestIds.delete(id);
    for (const { name } of stored.unfinished?.groups ?? []) deleteFrom(this.#pending, name, id);
  }
}

function operationOf(id: string, stored: StoredId | undefined): Operation {
  const key = transactionKeys.id(id);
  return stored === undefined ? { kind: 'delete', key } : { kind: 'put', key, value: encodeId(stored) };
}

function idBytesOf(id: string, { subject, request }: StoredId): number {
  return fieldsBytes + Buffer.byteLength(id) + jsonBytesOf(subject) + (request ? (1 + request.logs) * resultBytes : 0);
}

function transactionBytesOf({ unfinished }: StoredId): number {
  return unfinished === undefined ? 0 : jsonBytesOf(unfinished);
}

function addTo(sets: Map<string, Set<string>>, key: string, id: string): void {
  sets.set(key, (sets.get(key) ?? new Set<string>()).add(id));
}

function deleteFrom(sets: Map<string, Set<string>>, key: string, id: string): void {
  const ids = sets.get(key);
  if (ids?.delete(id) === true && ids.size === 0) sets.delete(key);
}

function tooLarge(limit: string, found: number): TransactionError {
  const message = `expected at most ${limit} in a transaction, got ${found}: split it into smaller ones`;
  return new TransactionError('too-large', message);
}

function noRoom(reason: string): TransactionError {
  return new TransactionError('no-room', `${reason}: try again when some have ended, or abort them`);
}
