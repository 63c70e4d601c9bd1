import type { Sometimes } from '@commitlog/simulation';
import type { World } from '@commitlog/simulation/cluster';
import type { Transaction } from '../../src/index.js';
import type { Plan } from '../plan.js';
import type { TransactionPlan } from './plan.js';

/** A transaction as the coordinator knows it. */
export interface Coordinated extends Transaction {
  decision?: { readonly outcome: 'commit' | 'abort'; readonly atMs: number };
  /** The coordinator has lost it, and sends no final marker. */
  isForgotten?: true;
  /** The offset of its first acknowledged record. */
  firstOffset?: number;
}

/** A record that a client has sent. Its value begins with its name and a space. */
export interface Sent {
  readonly name: string;
  readonly key: string;
  readonly value: string;
  readonly transaction: Coordinated | undefined;
  offset?: number;
}

/** What all parts of a run with transactions share. */
export interface Checks {
  readonly plan: TransactionPlan;
  readonly world: World<Plan>;
  readonly sometimes: Sometimes;
  readonly model: Model;
}

/** Few, so that most records of a compacted log are replaced. */
const keyCount = 12;

/**
 * Compares what readers get with what clients were told and the coordinator has decided. It reads
 * no marker, so it shares no rule with the log.
 */
export class Model {
  acknowledgedCount = 0;
  /** The offset after the last acknowledged record, even if it is open or aborted. */
  acknowledgedEnd = 0;
  readonly #world: World<Plan>;
  readonly #transactions: Map<string, Coordinated> = new Map();
  readonly #byName: Map<string, Sent> = new Map();
  readonly #byOffset: Map<number, Sent> = new Map();
  /** The offsets that a member has treated as aborted, and how. */
  readonly #hidden: Map<number, string> = new Map();
  /** When a read has first skipped an offset. */
  readonly #skippedMs: Map<number, number> = new Map();

  constructor(world: World<Plan>) {
    this.#world = world;
  }

  begin(transaction: Transaction): Coordinated {
    const coordinated = { ...transaction };
    this.#transactions.set(keyOf(transaction), coordinated);
    return coordinated;
  }

  decide(transaction: Coordinated, outcome: 'commit' | 'abort'): void {
    this.#world.trace('decided', { transaction: keyOf(transaction), outcome });
    transaction.decision = { outcome, atMs: this.#world.nowMs };
  }

  isKnown(transaction: Transaction): boolean {
    return this.#transactions.get(keyOf(transaction))?.isForgotten !== true;
  }

  /** The records of a new batch. */
  newRecords(transaction?: Coordinated): readonly Sent[] {
    const { random, plan } = this.#world;
    return Array.from({ length: 1 + random.below(3) }, () => {
      const name = `${transaction ? keyOf(transaction) : 'plain'}#${this.#byName.size}`;
      const value = `${name} `.padEnd(random.below(plan.valueBytesMax), '.');
      const record: Sent = { name, key: `k${random.below(keyCount)}`, value, transaction };
      this.#byName.set(name, record);
      return record;
    });
  }

  acknowledged(records: readonly Sent[], baseOffset: number): void {
    const [{ name, transaction }] = records as [Sent];
    this.#world.trace('acknowledged', { name, baseOffset, count: records.length });
    for (const [at, record] of records.entries()) this.#place(record, baseOffset + at);
    if (transaction !== undefined) transaction.firstOffset ??= baseOffset;
    this.acknowledgedCount += 1;
    this.acknowledgedEnd = Math.max(this.acknowledgedEnd, baseOffset + records.length);
  }

  /** A committed read has returned a record. */
  served(node: string, offset: number, value: string): void {
    const record = this.#byName.get(value.slice(0, value.indexOf(' ')));
    if (record?.value !== value) {
      this.#world.violated('nothing invented', `${node} has ${value} at ${offset}`);
      return;
    }
    this.#place(record, offset);
    if (visibleFromMs(record) <= this.#world.nowMs) return;
    const invariant = record.transaction?.decision ? 'no aborted record is read' : 'no open record is read';
    this.#world.violated(invariant, `${node} has served ${record.name} at ${offset}`);
  }

  /** A member has treated these offsets as aborted. */
  hidden(how: string, firstOffset: number, endOffset: number): void {
    for (let offset = firstOffset; offset < endOffset; offset += 1) this.#hidden.set(offset, how);
  }

  /** A committed read of a compacted log has skipped these offsets. */
  skipped(firstOffset: number, endOffset: number): void {
    for (let offset = firstOffset; offset < endOffset; offset += 1) {
      if (!this.#skippedMs.has(offset)) this.#skippedMs.set(offset, this.#world.nowMs);
    }
  }

  /** Records before this offset have left the log of a member. */
  reclaimed(node: string, offset: number): void {
    for (const [key, { decision, firstOffset = offset }] of this.#transactions) {
      if (decision !== undefined || firstOffset >= offset) continue;
      this.#world.violated('open records stay', `${node} begins at ${offset}, and ${key} is open from ${firstOffset}`);
    }
  }

  /** Call this at the end, because a read may pass a record before its client is answered. */
  requireNothingMissed(): void {
    const visible = [...this.#byOffset].filter(([, record]) => Number.isFinite(visibleFromMs(record)));
    /** For each key, when the first of its later records became visible. */
    const replacedMs = new Map<string, number>();
    for (const [offset, record] of visible.sort(([one], [other]) => other - one)) {
      const sinceMs = replacedMs.get(record.key) ?? Number.POSITIVE_INFINITY;
      const isMissed = (this.#skippedMs.get(offset) ?? sinceMs) < sinceMs;
      const how = this.#hidden.get(offset) ?? (isMissed ? 'a read has skipped' : undefined);
      if (how !== undefined)
        this.#world.violated('no committed record is missed', `${how} ${record.name} at ${offset}`);
      replacedMs.set(record.key, Math.min(sinceMs, visibleFromMs(record)));
    }
  }

  #place(record: Sent, offset: number): void {
    const other = this.#byOffset.get(offset) ?? record;
    record.offset ??= offset;
    this.#byOffset.set(offset, record);
    if (other !== record) this.#world.violated('one log', `${record.name} and ${other.name} are at ${offset}`);
    if (record.offset !== offset) this.#world.violated('once', `${record.name} is at ${record.offset} and ${offset}`);
  }
}

function keyOf({ id, number }: Transaction): string {
  return `${id}.${number}`;
}

/** From when on readers may get a record; `Infinity` unless it is plain or committed. */
function visibleFromMs({ transaction }: Sent): number {
  if (transaction === undefined) return 0;
  return transaction.decision?.outcome === 'commit' ? transaction.decision.atMs : Number.POSITIVE_INFINITY;
}
