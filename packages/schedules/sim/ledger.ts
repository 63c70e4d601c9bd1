import { deliveryOf, type RecordView } from '@commitlog/record';
import type { ListedEntry } from '../src/index.js';
import type { ModelLog } from './model-log.js';
import type { World } from './world.js';

/** A cron expression with its ticks, computed without the library. */
export interface Cron {
  readonly text: string;
  readonly tickAfter: (timeMs: number) => number | undefined;
}

/** What a record sets. */
export interface Content {
  /** The beginning of the value. No two records have the same. */
  readonly token: string;
  readonly key: string;
  readonly dueMs: number;
  readonly cron: Cron | undefined;
}

/** A user's committed record. */
export interface Change {
  readonly id: string;
  readonly offset: number;
  readonly committedMs: number;
  /** Absent for a cancellation. */
  readonly content: Content | undefined;
}

interface Delivery {
  readonly id: string;
  readonly origin: number;
  readonly dueMs: number;
  readonly storedMs: number;
  /** When its scheduler began, in ms since 1970. */
  readonly startedMs: number;
  readonly partition: number;
  readonly offset: number;
}

/** A note that has removed the entry with this origin after its last delivery. */
interface Removal {
  readonly origin: number;
  readonly offset: number;
}

/** The record that has created an entry, and those that have declared it again. */
type Entry = [origin: Change, ...declarations: Change[]];

export function tokenOf(value: Uint8Array): string {
  return Buffer.from(value.subarray(0, 12)).toString().trimEnd();
}

/** What users have asked for and what they have got. It checks each delivery when it is stored. */
export class Ledger {
  readonly #world: World;
  #changes: Change[] = [];
  #deliveries: Delivery[] = [];
  #removals: Removal[] = [];
  /** The number of deliveries whose producers a restore has removed. */
  #restoredCount = 0;

  constructor(world: World) {
    this.#world = world;
  }

  get deliveryCount(): number {
    return this.#deliveries.length;
  }

  /** The ledger of a restore to this moment. */
  copy(): Ledger {
    const copy = new Ledger(this.#world);
    copy.#changes = [...this.#changes];
    copy.#deliveries = [...this.#deliveries];
    copy.#removals = [...this.#removals];
    copy.#restoredCount = this.#deliveries.length;
    return copy;
  }

  committed(change: Change): void {
    this.#changes.push(change);
    const entry = this.#entriesOf(change.id).at(-1);
    if (entry?.includes(change, 1)) this.#world.reached('a cron is declared again');
  }

  removed(id: string, removal: Removal): void {
    const [origin] = this.#entriesOf(id).at(-1) ?? [];
    if (origin?.offset !== removal.origin) this.#world.reached('a delivery is replaced before its round ends');
    else if (origin.content?.cron) this.#world.reached('a cron has its last tick');
    this.#removals.push(removal);
  }

  delivered(record: RecordView, source: Pick<Delivery, 'partition' | 'startedMs'>, logs: readonly ModelLog[]): void {
    const world = this.#world;
    const { id = '', dueMs = 0 } = deliveryOf(record.headers) ?? {};
    const token = tokenOf(record.value);
    const storedMs = world.clock.wallMs();
    const what = `${id} with ${token}, due at ${dueMs}`;
    const change = this.#changeWith(id, token);
    if (change === undefined || change.content!.key !== record.key?.toString()) {
      world.violate("a delivery has its entry's record", what);
      return;
    }
    if (dueMs > storedMs) world.violate('nothing is early', `${what}, at ${storedMs}`);
    const later = this.#laterThan(change, dueMs);
    if (later !== undefined) world.violate('a timely change wins', `${what}, changed at ${later.committedMs}`);
    const [origin] = this.#entriesOf(id).find((entry) => entry.includes(change))!;
    const last = this.#lastDeliveryOf(origin);
    const delivery = { id, origin: origin.offset, dueMs, storedMs, offset: record.offset, ...source };
    if (last !== undefined && (dueMs <= last.dueMs || origin.content!.cron === undefined)) {
      // After a restore, only the record itself shows that it was delivered.
      const isErased = last.offset < logs[last.partition]!.firstOffset;
      const mayRepeat = isErased && this.#deliveries.indexOf(last) < this.#restoredCount;
      if (!mayRepeat) world.violate('each entry is delivered once', what);
    } else if (!isExpectedTime(dueMs, origin.content!, last)) world.violate('the due time is right', what);
    this.#deliveries.push(delivery);
  }

  /** Checks an entry of a list that was requested at a time. */
  listed({ id, value, key }: ListedEntry, requestedMs: number): void {
    const change = this.#changeWith(id, tokenOf(value));
    const isCurrent = change !== undefined && this.#laterThan(change, requestedMs) === undefined;
    if (isCurrent && change.content!.key === Buffer.from(key).toString()) return;
    this.#world.violate('a list is current', `it has ${id} with ${tokenOf(value)}`);
  }

  /** The newest record of each entry that has a delivery ahead, with its latest possible time. */
  pending(): { readonly id: string; readonly content: Content; readonly dueMs: number }[] {
    return [...new Set(this.#changes.map(({ id }) => id))].flatMap((id) => {
      const entry = this.#entriesOf(id).at(-1)!;
      const { content } = entry[0];
      if (content === undefined) return [];
      const last = this.#lastDeliveryOf(entry[0]);
      const dueMs = last === undefined ? content.dueMs : content.cron?.tickAfter(last.storedMs);
      return dueMs === undefined ? [] : [{ id, content: entry.at(-1)!.content!, dueMs }];
    });
  }

  #changeWith(id: string, token: string): Change | undefined {
    return this.#changes.find((change) => change.id === id && change.content?.token === token);
  }

  #laterThan({ id, offset }: Change, beforeMs: number): Change | undefined {
    return this.#changes.find((other) => other.id === id && other.offset > offset && other.committedMs < beforeMs);
  }

  #lastDeliveryOf({ offset }: Change): Delivery | undefined {
    return this.#deliveries.findLast(({ origin }) => origin === offset);
  }

  /** All entries that an id has had. A cancellation counts as one without a content. */
  #entriesOf(id: string): Entry[] {
    const entries: Entry[] = [];
    const changes = this.#changes.filter((change) => change.id === id);
    for (const change of changes.sort((one, other) => one.offset - other.offset)) {
      const [origin] = entries.at(-1) ?? [];
      const cron = change.content?.cron?.text;
      const isRepeated =
        cron !== undefined &&
        cron === origin?.content?.cron?.text &&
        !this.#removals.some((removal) => removal.origin === origin.offset && removal.offset < change.offset);
      if (isRepeated) entries.at(-1)!.push(change);
      else entries.push([change]);
    }
    return entries;
  }
}

/** How far the confirmed time of a node can be behind. */
export const confirmedLagMsMax = 800;

/** A cron goes on with the first tick after its last round, however many it has missed. */
function isExpectedTime(dueMs: number, first: Content, last: Delivery | undefined): boolean {
  if (last === undefined) return dueMs === first.dueMs;
  const { tickAfter } = first.cron!;
  const latestMs = tickAfter(last.storedMs) ?? Number.POSITIVE_INFINITY;
  return tickAfter(dueMs - 1) === dueMs && dueMs > last.startedMs - confirmedLagMsMax && dueMs <= latestMs;
}
