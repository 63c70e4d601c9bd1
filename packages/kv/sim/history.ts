import { inspect, isDeepStrictEqual } from 'node:util';
import type { World } from '@commitlog/simulation/cluster';
import {
  type Change,
  type KeyValue,
  KvError,
  type KvStore,
  type Page,
  type Transaction,
  type TransactionResult,
} from '../src/index.js';
import type { Plan } from './plan.js';
import { Revisions } from './revisions.js';

/** A write of a client. */
export interface Write {
  readonly name: string;
  readonly transaction: Transaction;
  /** The lowest revision that it may follow. */
  readonly floor: number;
  result?: TransactionResult;
  denial?: string;
}

/** A lease, as its holder knows it. */
export interface Lease {
  readonly id: number;
  /** Until then the store must not end it: the last answered renewal was called its TTL earlier. */
  promisedMs: number;
  isRevoked: boolean;
}

/**
 * Compares the answers to clients with the changes of the store.
 *
 * An observer on each member reports every change when it is applied. Each revision has one change,
 * so the revisions are the order of all writes, and a read belongs between two of them. This makes
 * the check of linearizability linear, where a checker without an order must search for one (Wing
 * and Gong 1993; Porcupine): each answer must fit the state at a revision that is not lower than
 * any that was known when the call began. It covers the whole store, not only single keys.
 */
export class History {
  readonly revisions: Revisions = new Revisions();
  /** Number of leases that ended without being revoked, after `requireCauses`. */
  expiredLeases = 0;
  readonly #world: World<Plan>;
  /** The highest revision that an answered call has shown. Later calls must not see less. */
  #floor = 0;
  /** Writes by their revision. */
  readonly #writeAt: Map<number, Write> = new Map();
  readonly #writes: Write[] = [];
  readonly #leases: Map<number, Lease> = new Map();
  /** When each revision was first applied. */
  readonly #appliedMs: number[] = [];

  /** Checks of answers that no watch has confirmed yet. */
  #early: { readonly revision: number; readonly check: () => void }[] = [];

  constructor(world: World<Plan>) {
    this.#world = world;
  }

  /** Number of writes that were answered with a result. */
  get answeredCount(): number {
    return this.#writes.filter(({ result }) => result !== undefined).length;
  }

  /** The lowest revision that a linearizable call which begins now may return. */
  get floor(): number {
    return this.#floor;
  }

  /** Reads the changes of a member from now on, until its process ends. */
  observe(node: string, store: KvStore): void {
    this.#observe(node, store).catch((error: unknown) => {
      const hasEnded = error instanceof KvError && (error.code === 'closed' || error.code === 'failed');
      if (!hasEnded) this.#world.violated('watches are complete', `${node}: ${inspect(error)}`);
    });
  }

  begin(name: string, transaction: Transaction): Write {
    const write = { name, transaction, floor: this.#floor };
    this.#writes.push(write);
    return write;
  }

  /** The client was told the result of a write, perhaps not for the first time. */
  answered(write: Write, result: TransactionResult): void {
    const { name, transaction, floor } = write;
    const { revision } = result;
    if (write.result !== undefined || write.denial !== undefined) {
      if (!isDeepStrictEqual(write.result, result))
        this.#violated('one answer', `${name} was told ${tell(write.denial ?? write.result)}, then ${tell(result)}`);
      return;
    }
    write.result = result;
    this.#world.trace('answered', { name, revision, succeeded: result.succeeded });
    const isChange = result.results.some((each) => 'changed' in each && each.changed > 0);
    if (revision < floor + (isChange ? 1 : 0))
      this.#violated('linearizable', `${name} began at revision ${floor}, and was told ${tell(result)}`);
    this.#floor = Math.max(this.#floor, revision);
    this.#onceApplied(revision, () => {
      const { events, ...expected } = this.revisions.effectOf(transaction, isChange ? revision - 1 : revision);
      if (!isDeepStrictEqual(expected, { succeeded: result.succeeded, results: result.results })) {
        const told = `${name}, ${tell(transaction)}, was told ${tell(result)}`;
        this.#violated('linearizable', `${told}; expected ${tell(expected)}`);
      }
      if (isChange) this.#claim(write, revision, events);
    });
  }

  /** The client was told that a write has no effect, and does not repeat it. */
  denied(write: Write, why: string): void {
    if (write.result !== undefined) this.#violated('one answer', `${write.name} has a result, then was denied: ${why}`);
    write.denial = why;
  }

  /** A linearizable read of one key, which began when `floor` was the lowest revision. */
  got(key: string, found: KeyValue | undefined, floor: number): void {
    // The earliest revision that fits is the best choice: it restricts later calls the least.
    let revision = Math.max(floor, found?.modRevision ?? 0);
    while (found === undefined && this.revisions.get(key, revision) !== undefined) {
      revision = this.revisions.changedAfter(key, revision) ?? this.revisions.last + 1;
      if (revision > this.revisions.last) {
        this.#onceApplied(revision, () => this.got(key, found, floor));
        return;
      }
    }
    this.#floor = Math.max(this.#floor, revision);
    this.#onceApplied(revision, () => {
      const expected = this.revisions.get(key, revision);
      if (isDeepStrictEqual(expected, found)) return;
      const what = `a read of ${key} that began at revision ${floor} found ${tell(found)}`;
      this.#violated('linearizable', `${what}; at ${revision} it was ${tell(expected)}`);
    });
  }

  /** A page of a linearizable read; `floor` is 0 for a serializable one. */
  read({ prefix, after, limit }: { prefix: string; after: string; limit: number }, page: Page, floor: number): void {
    const { revision } = page;
    const what = `a range of "${prefix}" after "${after}" that began at revision ${floor} is ${tell(page)}`;
    if (revision < floor) this.#violated('linearizable', what);
    if (floor > 0) this.#floor = Math.max(this.#floor, revision);
    this.#onceApplied(revision, () => {
      const all = this.revisions.range(prefix, revision).filter(({ key }) => key > after);
      const expected = { entries: all.slice(0, limit), revision, hasMore: all.length > limit };
      if (!isDeepStrictEqual(page, expected)) this.#violated('atomic', `${what}; expected ${tell(expected)}`);
    });
  }

  /**
   * Checks what a watch has reported, from `from` up to revision `through`: every change of the
   * prefix, in order, once.
   */
  watched(
    who: string,
    { prefix, from, through }: { prefix: string; from: number; through: number },
    changes: readonly Change[],
  ): void {
    const expected: Change[] = [];
    for (let revision = from; revision <= through; revision += 1) {
      const events = this.revisions.change(revision)!.events.filter(({ key }) => key.startsWith(prefix));
      if (events.length > 0) expected.push({ revision, events });
    }
    if (isDeepStrictEqual(changes, expected)) return;
    const at = expected.findIndex((change, place) => !isDeepStrictEqual(change, changes[place]));
    const [missing, found] = at < 0 ? ['nothing', changes[expected.length]] : [tell(expected[at]), changes[at]];
    this.#violated('watches are complete', `${who}, "${prefix}" from ${from}: expected ${missing}, got ${tell(found)}`);
  }

  granted(id: number, promisedMs: number): Lease {
    const lease = { id, promisedMs, isRevoked: false };
    this.#leases.set(id, lease);
    return lease;
  }

  /** The keys that belong to a lease at present. */
  get leasedKeys(): readonly string[] {
    const all = this.revisions.range('lease/', this.revisions.last);
    return all.filter(({ lease }) => lease !== undefined).map(({ key }) => key);
  }

  /** Checks that every change has exactly one cause. Call it when nothing happens any more. */
  requireCauses(): void {
    const [early] = this.#early;
    if (early !== undefined)
      this.#violated('linearizable', `a client was told of revision ${early.revision}, which does not exist`);
    const open = new Set(this.#writes.filter(({ result, denial }) => result === undefined && denial === undefined));
    for (let revision = 1; revision <= this.revisions.last; revision += 1) {
      if (this.#writeAt.has(revision)) continue;
      const { events } = this.revisions.change(revision)!;
      if (this.#isEndOfLease(revision, events)) continue;
      // The client never learned whether this write took effect.
      const cause = [...open].find(
        ({ transaction, floor }) =>
          floor < revision && isDeepStrictEqual(this.revisions.effectOf(transaction, revision - 1).events, events),
      );
      if (cause === undefined) {
        this.#violated(
          'exactly once',
          `revision ${revision}, ${tell(events)}, is no effect of an open write: ${this.#causeOf(events)}`,
        );
        return;
      }
      open.delete(cause);
    }
  }

  async #observe(node: string, store: KvStore): Promise<void> {
    for (let next = (await store.range({ consistency: 'serializable', limit: 1 })).revision + 1; ;) {
      try {
        for await (const change of store.watch({ from: next })) {
          this.#applied(node, change, next);
          next = change.revision + 1;
        }
      } catch (error) {
        // A snapshot from another member has replaced the state, or a restart has applied more
        // entries at once than the history keeps. The newest of them may not be reported yet.
        if (!(error instanceof KvError && error.code === 'compacted')) throw error;
        const { revision } = await store.range({ consistency: 'serializable', limit: 1 });
        const unreported = this.revisions.last + 1;
        next = unreported > next ? Math.min(unreported, revision + 1) : revision + 1;
      }
    }
  }

  #applied(node: string, change: Change, expected: number): void {
    const { revision } = change;
    if (revision !== expected)
      this.#violated('watches are complete', `${node} reported ${revision} instead of ${expected}`);
    const known = this.revisions.change(revision);
    if (known === undefined) {
      if (revision !== this.revisions.last + 1)
        this.#violated(
          'watches are complete',
          `no member has reported revision ${this.revisions.last + 1}, and ${node} is at ${revision}`,
        );
      this.#world.trace('applied', { node, revision, keys: change.events.map(({ key }) => key) });
      this.revisions.add(change);
      this.#appliedMs[revision] = this.#world.nowMs;
      const due = this.#early.filter((each) => each.revision === revision);
      this.#early = this.#early.filter((each) => each.revision > revision);
      for (const { check } of due) check();
    } else if (!isDeepStrictEqual(change, known)) {
      this.#violated(
        'one state',
        `revision ${revision} is ${tell(change)} on ${node}, and ${tell(known)} on another member`,
      );
    }
  }

  /**
   * Runs a check of an answer once its revision is known. A member that fails may answer a call
   * just before it ends its watches. Then another member reports the change.
   */
  #onceApplied(revision: number, check: () => void): void {
    if (revision <= this.revisions.last) check();
    else this.#early.push({ revision, check });
  }

  #claim(write: Write, revision: number, events: Change['events']): void {
    const change = this.revisions.change(revision);
    if (!isDeepStrictEqual(change?.events, events))
      this.#violated(
        'atomic',
        `${write.name} caused revision ${revision}: expected ${tell(events)}, got ${tell(change)}`,
      );
    const other = this.#writeAt.get(revision);
    if (other !== undefined)
      this.#violated('linearizable', `${write.name} and ${other.name} caused revision ${revision}`);
    this.#writeAt.set(revision, write);
  }

  /** Whether a change consists of all keys of a lease. That lease must have been over. */
  #isEndOfLease(revision: number, events: Change['events']): boolean {
    const before = events.map(({ key }) => this.revisions.get(key, revision - 1));
    const id = before[0]?.lease;
    if (id === undefined || events.some(({ current }) => current !== undefined)) return false;
    const all = this.revisions.range('', revision - 1).filter(({ lease }) => lease === id);
    if (!isDeepStrictEqual(before, all)) return false;
    const lease = this.#leases.get(id);
    const endedMs = this.#appliedMs[revision]!;
    if (lease?.isRevoked === false) this.expiredLeases += 1;
    if (lease !== undefined && !lease.isRevoked && endedMs < lease.promisedMs)
      this.#violated(
        'leases keep their time',
        `lease ${id} ended at ${endedMs} ms, and was promised until ${lease.promisedMs} ms`,
      );
    return true;
  }

  /** Names the write whose value is in a change. */
  #causeOf(events: Change['events']): string {
    const value = events.map(({ current }) => current && Buffer.from(current.value).toString()).find(Boolean) ?? '';
    const write = this.#writes.find(({ name }) => value.startsWith(`${name} `));
    if (write === undefined) return 'a deletion';
    return `${write.name} was told ${tell(write.denial ?? write.result)}`;
  }

  #violated(invariant: string, what: string): void {
    this.#world.violated(invariant, what);
  }
}

/** Describes a value in one line, with the values of keys as text. */
function tell(value: unknown): string {
  const text = JSON.stringify(value, (_, each: unknown) => {
    const isBytes = typeof each === 'object' && each !== null && 'type' in each && each.type === 'Buffer';
    return isBytes
      ? Buffer.from((each as unknown as { data: number[] }).data)
          .toString()
          .replace(/\.+$/, '')
      : each;
  });
  return text ?? 'nothing';
}
