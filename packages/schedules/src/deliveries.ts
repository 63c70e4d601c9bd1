import { partitionOf } from '@commitlog/api';
import { deliveryHeaders, headerTextOf, type RecordInput, records, scheduleHeaders } from '@commitlog/record';
import type { Random, TaskLimit } from '@commitlog/runtime';
import { tickAfter } from './cron.js';
import type { ScheduleLog, Target, TargetLog } from './logs.js';
import { type Note, noteRecord, type Round, type RoundEntry, type RoundPart } from './notes.js';
import { Producer } from './producer.js';
import { batchesFrom } from './replay.js';
import { type Entry, firstBatchOf, type Schedule } from './schedule.js';
import type { Value, ValueCache } from './values.js';

export interface DeliveriesComponents {
  readonly schedule: Schedule;
  readonly log: ScheduleLog;
  readonly values: ValueCache;
  /** Resolves when the schedule has applied all records that were acknowledged before the call. */
  readonly catchUp: () => Promise<void>;
  /** Resolves when it has applied the records before an offset. */
  readonly reach: (offset: number) => Promise<void>;
  readonly findTarget: () => Promise<Target>;
  /** Limits the memory of a node on which many schedules are behind. */
  readonly largeRounds: TaskLimit;
  readonly random: Random;
}

/** A log of the target in which this scheduler has fenced the earlier ones. */
interface Outlet {
  readonly producer: Producer;
  /** All deliveries so far are before this offset. */
  fromOffset: number;
  /** Whether the log was closed when the producer was opened. That is permanent. */
  readonly isClosed: boolean;
}

interface Delivery {
  readonly entry: RoundEntry;
  readonly record: RecordInput;
}

/** No round has begun, because all its batches would be refused. */
class ClosedTarget extends Error {}

const largeRoundBytes = 64 * 1024;

/**
 * Delivers due entries in rounds, one after the other. The schedule log and the target are
 * different Raft groups, so a note before a round says where its batches will go, and one after it
 * says which have arrived. Any scheduler can end a round that was interrupted.
 */
export class Deliveries {
  readonly #producerName: string;
  readonly #with: DeliveriesComponents;
  #notes: Producer | undefined;
  /** By the ids of the logs. */
  readonly #outlets: Map<string, Outlet> = new Map();

  /** @param producerName the same for all schedulers of one schedule log */
  constructor({ producerName }: { readonly producerName: string }, components: DeliveriesComponents) {
    this.#producerName = producerName;
    this.#with = components;
  }

  /**
   * Ends an interrupted round, or runs a new one. After an error, call it again.
   *
   * @param nowMs taken before the call, so that the round sees all changes up to that time
   * @returns whether no other entry was due then
   */
  async deliver(nowMs: number): Promise<boolean> {
    const { schedule, log, catchUp } = this.#with;
    try {
      this.#notes ??= await Producer.open('rounds', log);
      await catchUp();
      if (schedule.round === undefined) return await this.#deliverDue(nowMs);
      await this.#settle(schedule.round);
      return false;
    } catch (error) {
      if (error instanceof ClosedTarget) throw error;
      // A batch may still be on its way, and another scheduler may have run rounds.
      this.#notes = undefined;
      this.#outlets.clear();
      throw error;
    }
  }

  async #deliverDue(nowMs: number): Promise<boolean> {
    const { schedule, values, largeRounds } = this.#with;
    const { entries, bytes, isAll } = firstBatchOf(schedule.dueUntil(nowMs));
    if (entries.length === 0) return true;
    if (!isAll && !values.has(entries.at(-1)!)) await values.fill(nowMs);
    const run = (): Promise<void> => this.#run(entries, nowMs);
    await (bytes > largeRoundBytes ? largeRounds.run(run) : run());
    return isAll;
  }

  async #run(due: readonly Entry[], nowMs: number): Promise<void> {
    const { schedule, values, findTarget, random } = this.#with;
    const target = await findTarget();
    // The value of a cancelled entry may have been trimmed meanwhile.
    const entries = due.filter((entry) => schedule.has(entry));
    if (entries.length === 0) return;
    const found = await values.valuesOf(entries);
    const deliveries = entries.map((entry) => deliveryOf(entry, found.get(entry)!, nowMs));
    const { partitioning } = target;
    const byPartition = Map.groupBy(deliveries, ({ record }) =>
      partitioning ? partitionOf(record.key!, partitioning) : 0,
    );
    const batches = await allEnded(
      Array.from(byPartition, async ([partition, batch]) => {
        return { partition, batch, outlet: await this.#outletOf(await target.log(partition)) };
      }),
    );
    // Otherwise each attempt would write notes, and those would cause snapshots without end.
    if (batches.every(({ outlet }) => outlet.isClosed)) {
      throw new ClosedTarget('the log is closed, so it takes no deliveries: cancel the entries');
    }
    const id = random.bytes(12).toHex();
    const parts = batches.map(({ partition, batch, outlet }) => {
      return { partition, fromOffset: outlet.fromOffset, entries: batch.map(({ entry }) => entry) };
    });
    await this.#note({ kind: 'begin', round: { id, parts } });
    await allEnded(
      batches.map(async ({ partition, batch, outlet }) => {
        outlet.fromOffset = await outlet.producer.append(recordsOf(batch, markOf(id, partition)));
      }),
    );
    await this.#note({ kind: 'end', stored: parts.map(({ partition }) => partition) });
    for (const entry of entries) values.forget(entry);
  }

  /** Finds out which batches of a round are stored. The entries of the others stay due. */
  async #settle({ id, parts }: Round): Promise<void> {
    const target = await this.#with.findTarget();
    const isStored = await allEnded(
      parts.map(async (part) => this.#isStored(id, part, await target.log(part.partition))),
    );
    await this.#note({ kind: 'end', stored: parts.filter((_, at) => isStored[at]).map(({ partition }) => partition) });
  }

  async #isStored(roundId: string, { partition, fromOffset }: RoundPart, log: TargetLog): Promise<boolean> {
    // From now on, the batch cannot arrive any more.
    const { lastOffset } = await Producer.open(this.#producerName, log);
    const { startOffset, endOffset } = await log.bounds();
    if (lastOffset !== undefined) return lastOffset >= fromOffset;
    // This was the first delivery, or a restore has removed the producers.
    const firstOffset = Math.max(fromOffset, startOffset);
    if (firstOffset >= endOffset) return false;
    for await (const { bytes } of log.read(firstOffset)) {
      for (const batch of batchesFrom(firstOffset, bytes)) {
        for (const { headers } of records(batch)) {
          if (headerTextOf(headers, deliveryHeaders.round) === markOf(roundId, partition)) return true;
        }
      }
    }
    return false;
  }

  async #outletOf(log: TargetLog): Promise<Outlet> {
    const known = this.#outlets.get(log.id);
    if (known !== undefined) return known;
    const producer = await Producer.open(this.#producerName, log);
    const { endOffset, isClosed = false } = await log.bounds();
    const outlet = { producer, fromOffset: endOffset, isClosed };
    this.#outlets.set(log.id, outlet);
    return outlet;
  }

  async #note(note: Note): Promise<void> {
    const nextOffset = await this.#notes!.append([noteRecord(note)]);
    // Until then, the delivered entries look due.
    if (note.kind === 'end') await this.#with.reach(nextOffset);
  }
}

/** The key and the headers that the user has chosen. */
export function contentOf(
  id: string,
  { headers }: Value,
): { readonly key: Uint8Array; readonly headers: Value['headers'] } {
  const key = headers.findLast((header) => header.key === scheduleHeaders.key)?.value ?? Buffer.from(id);
  return { key, headers: headers.filter((header) => header.key !== scheduleHeaders.key) };
}

function deliveryOf({ id, origin, dueMs, recurrence }: Entry, stored: Value, nowMs: number): Delivery {
  const { key, headers } = contentOf(id, stored);
  const added = [
    { key: deliveryHeaders.id, value: Buffer.from(id) },
    { key: deliveryHeaders.due, value: Buffer.from(String(dueMs)) },
  ];
  // The ticks that were missed become one record.
  const nextDueMs = recurrence && tickAfter(nowMs, recurrence);
  return {
    entry: nextDueMs === undefined ? [id, origin] : [id, origin, nextDueMs],
    record: { key, value: stored.value, headers: [...headers, ...added], time: Math.max(dueMs, 0) },
  };
}

/** A handler may copy a delivery's headers to another partition, whose own batch can be missing. */
function markOf(roundId: string, partition: number): string {
  return `${roundId}/${partition}`;
}

function recordsOf(batch: readonly Delivery[], mark: string): RecordInput[] {
  const all = batch.map(({ record }) => record);
  const last = all.at(-1)!;
  const header = { key: deliveryHeaders.round, value: Buffer.from(mark) };
  return all.with(-1, { ...last, headers: [...last.headers!, header] });
}

/** As `Promise.all`, but no task of a failed round runs on during the next one. */
async function allEnded<Result>(tasks: readonly Promise<Result>[]): Promise<Result[]> {
  await Promise.allSettled(tasks);
  return await Promise.all(tasks);
}
