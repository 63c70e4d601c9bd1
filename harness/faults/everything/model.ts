import { until } from '../../cluster/waiting.js';
import type { Checker } from '../../load/checker.js';
import { Ledger, type Numbered } from '../../load/ledger.js';

/**
 * How a rule of the model is broken:
 *
 * 1. An acknowledged record is readable, once and in order, unless a command has removed it. It is
 *    `lost` if it is missing or out of order. A second copy, an aborted record and a repeat that
 *    the manual does not allow are `duplicated`.
 * 2. No reader or group skips a record without being told: `skipped`.
 * 3. A command that succeeds has had its effect, and no handler of a paused group runs:
 *    `withoutEffect`.
 * 4. On a healthy cluster, every valid command succeeds in time (`failedCommands`), and all
 *    programs keep running and catch up (`stuck`).
 * 5. Each restore point that is called a cut is a state that the cluster had: `impossiblePoints`.
 *    See `point-rules.ts`.
 * 6. No scheduled record is delivered `early`. `schedule-rules.ts` applies the other rules to them.
 */
export const faults = [
  'lost',
  'duplicated',
  'skipped',
  'withoutEffect',
  'failedCommands',
  'stuck',
  'impossiblePoints',
  'early',
] as const;
export type Fault = (typeof faults)[number];

/** What "in time" means: an open transaction, a failover and a quota together take less. */
export const patienceMs = 120_000;
/** Of each kind of fault. */
const printedMax = 10;

/** A time in which calls may fail, such as while a node is down. */
export class Outage {
  #depth = 0;
  #endMs = Number.NEGATIVE_INFINITY;

  async during<T>(work: () => Promise<T>): Promise<T> {
    this.#depth += 1;
    try {
      return await work();
    } finally {
      this.#depth -= 1;
      this.#endMs = performance.now();
    }
  }

  /** Whether there was one at any time from `sinceMs` until now. */
  wasSince(sinceMs: number): boolean {
    return this.#depth > 0 || this.#endMs >= sinceMs;
  }
}

/** Runs one piece of work at a time, in the order of the calls. */
export class Turns {
  #last: Promise<unknown> = Promise.resolve();

  take<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#last.then(work);
    this.#last = result.catch(() => {
      // The caller gets the error.
    });
    return result;
  }
}

/** What the users of one log may expect of it. */
export class PromisedLog {
  readonly name: string;
  readonly ledger: Ledger = new Ledger();
  /** From its deletion until its restore. */
  readonly absence: Outage = new Outage();
  /** For commands, which are valid only while the log exists. */
  readonly turns: Turns = new Turns();
  /** By partition: the trimmed records that workers must either get or be told of. */
  readonly trimmed: Map<string, readonly Numbered[]> = new Map();
  /** While a trim runs, it may overtake a reader. */
  readonly trimming: Outage = new Outage();
  /** Called before a restore, with the time at which its backup began. */
  readonly onRestore: ((backupMs: number) => void)[] = [];
  #backup: { readonly beganMs: number; readonly records: ReadonlySet<string> } | undefined;

  constructor(name: string) {
    this.name = name;
  }

  /** Call this before a backup, and the function that it returns if the backup has succeeded. */
  beginBackup(): () => void {
    const backup = { beganMs: performance.now(), records: new Set(this.ledger.records('acknowledged').map(idOf)) };
    return () => {
      if (!this.absence.wasSince(backup.beganMs)) this.#backup = backup;
    };
  }

  /** Gives up all that was sent since the last backup began. A restore may have more, or not. */
  giveUpSinceBackup(): void {
    const { records } = this.#backup!;
    for (const record of this.ledger.records('sent', 'acknowledged')) {
      if (!records.has(idOf(record))) this.ledger.note(record, 'optional');
    }
    const isInBackup = (record: Numbered): boolean => records.has(idOf(record));
    for (const [partition, trimmed] of this.trimmed) this.trimmed.set(partition, trimmed.filter(isInBackup));
  }

  announceRestore(): void {
    for (const listener of this.onRestore) listener(this.#backup!.beganMs);
  }

  trim(partition: string, records: readonly Numbered[]): void {
    for (const record of records) this.ledger.note(record, 'optional');
    this.trimmed.set(partition, [...(this.trimmed.get(partition) ?? []), ...records]);
  }
}

/** A call that sets or cancels an entry. Times are in ms since 1970. */
export interface ScheduleChange {
  /** The id of the entry, and the number of earlier changes to it. A delivery has this value. */
  readonly value: Numbered;
  /** Absent for a cancellation. */
  readonly dueMs?: number | undefined;
  readonly sentMs: number;
  /** Absent while the outcome is unknown, and if it was refused. */
  acknowledgedMs?: number | undefined;
  isRefused?: boolean;
}

/** Knows what the manual has promised each user, and counts the promises that were broken. */
export class Model {
  readonly counts: Record<Fault, number> = {
    lost: 0,
    duplicated: 0,
    skipped: 0,
    withoutEffect: 0,
    failedCommands: 0,
    stuck: 0,
    impossiblePoints: 0,
    early: 0,
  };
  /** Number of restore points that were judged by rule 5. */
  checkedPoints = 0;
  /** Partitioned. Nearly all features meet here. */
  readonly orders: PromisedLog = new PromisedLog('orders');
  /** Compacted. */
  readonly customers: PromisedLog = new PromisedLog('customers');
  /** Partitioned, and busy during faults. No command removes its records. */
  readonly payments: PromisedLog = new PromisedLog('payments');
  /** Plain. Other logs and a cursor depend on its records. */
  readonly tickets: PromisedLog = new PromisedLog('tickets');
  /** In the order in which they were sent. */
  readonly scheduleChanges: ScheduleChange[] = [];
  /** From the return of `group pause` until `group resume` is started. */
  readonly pausedGroups: Set<string> = new Set();
  readonly #note: (line: string) => void;
  readonly #reported: Fault[] = [];
  #isOver = false;

  /** @param note gets every finding. The first ones are also printed */
  constructor(note: (line: string) => void) {
    this.#note = note;
  }

  report(fault: Fault, text: string, count = 1): void {
    if (this.#isOver) return;
    this.counts[fault] += count;
    this.#note(`${fault}: ${text}`);
    this.#reported.push(fault);
    if (this.#reported.filter((each) => each === fault).length <= printedMax) console.log(`${fault}: ${text}`);
  }

  /** Call this while a handler of a group runs. */
  noteHandler(group: string, record: Numbered): void {
    if (this.pausedGroups.has(group)) this.report('withoutEffect', `${group} is paused, but handles ${idOf(record)}`);
  }

  /** Ignores all later findings. */
  stop(): void {
    this.#isOver = true;
  }

  /** Counts the records, if there are any, and names the first ones. */
  reportRecords(fault: Fault, text: string, records: readonly Numbered[]): void {
    if (records.length === 0) return;
    this.report(
      fault,
      `${text}: ${records.length}, such as ${records.slice(0, 5).map(idOf).join(', ')}`,
      records.length,
    );
  }

  /**
   * Counts the error of a call that began at `sinceMs`, unless its log was purged. The fault of one
   * node is no excuse, because the programs wait longer than a failover takes.
   */
  reportError(who: string, log: PromisedLog | undefined, sinceMs: number, error: unknown): void {
    if (!log?.absence.wasSince(sinceMs)) this.report('stuck', `${who} has failed: ${error}`);
  }

  /** Waits for a condition, and counts a fault unless it holds in time. */
  async expect(fault: Fault, what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
    await until(what, holds, { timeoutMs: patienceMs, pauseMs: 250 }).catch(({ message, cause }: Error) =>
      this.report(fault, cause instanceof Error ? `${message}: ${cause.message}` : message),
    );
  }

  /** Waits until a reader has all records. Those that it has passed over count as skipped. */
  async catchUp(who: string, checker: Checker, missing = (): Numbered[] => checker.missing()): Promise<void> {
    await until('', () => missing().length === 0, { timeoutMs: patienceMs, pauseMs: 250 }).catch(() => {
      const passed = missing().filter((record) => checker.hasReached(record));
      this.reportRecords('skipped', `records that ${who} has passed over`, passed);
      const ahead = missing().filter((record) => !checker.hasReached(record));
      this.reportRecords('stuck', `records that ${who} has not reached`, ahead);
    });
  }
}

export function idOf({ key, number }: Numbered): string {
  return `${key}#${number}`;
}
