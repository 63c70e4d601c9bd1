import { nextOffsetOf, type RecordHeader, records } from '@commitlog/record';
import { keptHeaders } from './changes.js';
import type { ScheduleLog } from './logs.js';
import { batchesFrom } from './replay.js';
import type { Entry, Schedule } from './schedule.js';

/** What the log stores for an entry. */
export interface Value {
  readonly value: Uint8Array;
  readonly headers: readonly RecordHeader[];
}

/** The memory that all schedulers of a node may use for values that are due soon. */
export interface ValueBudget {
  freeBytes: number;
}

/** Small, because most of a slice is wasted if the wanted records are far apart. */
const sliceBytes = 64 * 1024;
/** What the objects of a cached value take, roughly. */
const overheadBytes = 512;

/**
 * Reads the values of entries in the order of their offsets, with one pass over the log at most.
 *
 * @param onValue `isCurrent` is false if the entry has got another record meanwhile
 */
async function readValues(
  entries: readonly Entry[],
  log: Pick<ScheduleLog, 'read'>,
  onValue: (entry: Entry, value: Value, isCurrent: boolean) => void,
): Promise<void> {
  // An entry's offset may change during the read.
  const wanted = entries.map((entry) => ({ entry, offset: entry.offset }));
  wanted.sort((one, other) => other.offset - one.offset);
  while (wanted.length > 0) {
    const fromOffset = wanted.at(-1)!.offset;
    let [sliceOffset, nextOffset] = [fromOffset, fromOffset];
    for await (const { bytes } of log.read(fromOffset, { maxBytes: sliceBytes })) {
      for (const batch of batchesFrom(0, bytes)) {
        nextOffset = nextOffsetOf(batch);
        for (const record of (wanted.at(-1)?.offset ?? nextOffset) < nextOffset ? records(batch) : []) {
          if (record.offset !== wanted.at(-1)?.offset) continue;
          const { entry } = wanted.pop()!;
          onValue(entry, { value: record.value, headers: keptHeaders(record.headers) }, entry.offset === record.offset);
        }
      }
      // A new read is cheaper than passing several slices.
      if (wanted.length === 0 || wanted.at(-1)!.offset - nextOffset > 2 * (nextOffset - sliceOffset)) break;
      sliceOffset = nextOffset;
    }
    if (wanted.at(-1)?.offset === fromOffset) throw new Error(`the schedule has no record at offset ${fromOffset}`);
  }
}

/**
 * Keeps the values of the entries that are due next. Their records are scattered over the log, so
 * reading those of a whole minute costs hardly more than reading those of a second.
 */
export class ValueCache {
  readonly #schedule: Schedule;
  readonly #log: ScheduleLog;
  readonly #budget: ValueBudget;
  readonly #values: Map<Entry, Value & { readonly bytes: number }> = new Map();
  #isClosed = false;

  constructor(schedule: Schedule, log: ScheduleLog, budget: ValueBudget) {
    this.#schedule = schedule;
    this.#log = log;
    this.#budget = budget;
    schedule.onObsolete = (entry) => this.forget(entry);
  }

  has(entry: Entry): boolean {
    return this.#values.has(entry);
  }

  /** The values that the entries have at the time of the call. */
  async valuesOf(entries: readonly Entry[]): Promise<ReadonlyMap<Entry, Value>> {
    const values = new Map<Entry, Value>();
    const missing: Entry[] = [];
    for (const entry of entries) {
      const known = this.#values.get(entry);
      if (known === undefined) missing.push(entry);
      else values.set(entry, known);
    }
    await readValues(missing, this.#log, (entry, value) => values.set(entry, copyOf(value)));
    return values;
  }

  /** Reads the values that are due up to a time, with at most half of the free budget. */
  async fill(untilMs: number): Promise<void> {
    const missing: Entry[] = [];
    let leftBytes = this.#budget.freeBytes / 2;
    for (const entry of this.#schedule.dueUntil(untilMs)) {
      if (this.#values.has(entry)) continue;
      leftBytes -= entry.bytes + overheadBytes;
      if (leftBytes < 0) break;
      missing.push(entry);
    }
    await readValues(missing, this.#log, (entry, value, isCurrent) => {
      const bytes = entry.bytes + overheadBytes;
      const isWanted = isCurrent && this.#schedule.has(entry) && !this.#values.has(entry) && !this.#isClosed;
      if (!isWanted || bytes > this.#budget.freeBytes) return;
      this.#budget.freeBytes -= bytes;
      this.#values.set(entry, { ...copyOf(value), bytes });
    });
  }

  forget(entry: Entry): void {
    this.#budget.freeBytes += this.#values.get(entry)?.bytes ?? 0;
    this.#values.delete(entry);
  }

  close(): void {
    this.#isClosed = true;
    for (const entry of this.#values.keys()) this.forget(entry);
  }
}

/** A value that was read is a view, which keeps its whole slice in memory. */
function copyOf({ value, headers }: Value): Value {
  const copies = headers.map((header) => ({ key: header.key, value: header.value && Buffer.from(header.value) }));
  return { value: Buffer.from(value), headers: copies };
}
