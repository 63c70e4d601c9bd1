import { baseOffsetOf, encodeBatch, nullHeader, type RecordInput, records, scheduleHeaders } from '@commitlog/record';
import { TaskLimit } from '@commitlog/runtime';
import { ModelLog } from '../sim/model-log.js';
import { World } from '../sim/world.js';
import { requireChange } from '../src/changes.js';
import { Deliveries } from '../src/deliveries.js';
import type { ScheduleLog, TargetLog } from '../src/logs.js';
import { firstStateOf } from '../src/replay.js';
import { Schedule } from '../src/schedule.js';
import { type SnapshotRules, snapshotRules, writeSnapshot } from '../src/snapshots.js';
import { ValueCache } from '../src/values.js';

export const nowMs = Date.UTC(2030, 0, 1);

export function recordOf(id: string, headers: Record<string, string>, value = Buffer.from('value')): RecordInput {
  const encoded = Object.entries(headers).map(([key, text]) => ({ key, value: Buffer.from(text) }));
  return { key: Buffer.from(id), value, headers: encoded, time: nowMs };
}

export const due = (id: string, value?: Buffer<ArrayBuffer>): RecordInput =>
  recordOf(id, { [scheduleHeaders.at]: '0' }, value);
export const cron = (id: string, text: string): RecordInput => recordOf(id, { [scheduleHeaders.cron]: text });
export const cancellation = (id: string): RecordInput => recordOf(id, { [nullHeader]: '' }, Buffer.alloc(0));

/** A schedule whose steps a test runs one by one, on the logs of the simulation. */
export class TestSchedule {
  readonly #world = new World('test');
  readonly log = new ModelLog('schedule', this.#world);
  readonly partitions = [0, 1].map((index) => new ModelLog(`orders/${index}`, this.#world));
  readonly schedule = new Schedule();
  /** The partitions that take no more records. */
  readonly closed = new Set<ModelLog>();
  /** Called before each append of the scheduler. It may throw. */
  onAppend: (log: ModelLog) => void | Promise<void> = () => {};
  /** Called when a round looks up its target. */
  onLookup: () => void | Promise<void> = () => {};
  readonly #scheduleLog: ScheduleLog = {
    ...this.#connect(this.log),
    firstOffset: 0,
    isNeededByBackup: false,
    confirmEnd: async () => this.log.endOffset,
    trim: async () => {},
  };
  readonly #parts = {
    schedule: this.schedule,
    log: this.#scheduleLog,
    values: new ValueCache(this.schedule, this.#scheduleLog, { freeBytes: 0 }),
    catchUp: async () => this.#applyTo(this.schedule),
  };
  readonly #deliveries = new Deliveries(
    { producerName: 'schedule' },
    {
      ...this.#parts,
      reach: this.#parts.catchUp,
      findTarget: async () => {
        await this.onLookup();
        return { partitioning: { count: 2, hash: 'crc32' }, log: async (at) => this.#connect(this.partitions[at]!) };
      },
      largeRounds: new TaskLimit(1),
      random: this.#world.random,
    },
  );

  /** The keys in the target. */
  get delivered(): string[] {
    const all = this.partitions.flatMap(({ batches }) => batches.flatMap((batch) => [...records(batch)]));
    return all.flatMap(({ key }) => key?.toString() ?? []);
  }

  /** Appends each record as a user does. */
  append(...inputs: RecordInput[]): void {
    for (const input of inputs) {
      const batch = encodeBatch([input]);
      for (const record of records(batch)) requireChange(record, nowMs);
      this.log.append(batch);
    }
    this.#applyTo(this.schedule);
  }

  /** Runs or settles one round. @returns whether nothing else is due */
  deliver(timeMs: number = nowMs): Promise<boolean> {
    return this.#deliveries.deliver(timeMs);
  }

  /** Writes a snapshot, and trims the log. @returns the state that a successor loads */
  async snapshot(rules: SnapshotRules = snapshotRules): Promise<Schedule> {
    await writeSnapshot(rules, this.#parts);
    this.log.trim(this.schedule.snapshotOffset);
    const loaded = await firstStateOf({ ...this.#scheduleLog, firstOffset: this.log.firstOffset }, async () => {});
    this.#applyTo(loaded);
    return loaded;
  }

  #applyTo(schedule: Schedule): void {
    for (const batch of this.log.stableFrom(schedule.nextOffset)) schedule.apply(batch);
  }

  #connect(log: ModelLog): TargetLog {
    return {
      id: log.id,
      openProducer: async (name) => log.openProducer(name, 1),
      append: async (batch) => {
        await this.onAppend(log);
        if (this.closed.has(log)) throw new Error('the log is closed');
        return { baseOffset: baseOffsetOf(log.append(batch)) };
      },
      bounds: async () => ({ startOffset: log.firstOffset, endOffset: log.endOffset, isClosed: this.closed.has(log) }),
      async *read(offset) {
        if (offset < log.firstOffset) throw new Error(`the offset ${offset} is trimmed`);
        for (const bytes of log.stableFrom(offset)) yield { bytes };
      },
    };
  }
}
