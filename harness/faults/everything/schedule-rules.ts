/** What a schedule promises. The same rules judge the cluster and its restored points. */

import type { Commitlog } from '@commitlog/client';
import { until } from '../../cluster/waiting.js';
import type { Numbered } from '../../load/ledger.js';
import { type Fault, idOf, patienceMs, type ScheduleChange } from './model.js';

export const scheduledLog = 'reminders';
/** The entries that stay pending. Only the cron is ever due. */
export const lastingIds = { cron: 'tick', ballast: 'ballast' } as const;

export interface Delivery {
  readonly value: Numbered;
  /** The nodes and the programs share the clock of this machine. */
  readonly appendedMs: number;
  /** As the record states it. */
  readonly dueMs: number;
}

export interface BrokenPromise {
  readonly fault: Fault;
  readonly rule: string;
  readonly records: readonly Numbered[];
}

/** @param deliveries all of them, after the last entry was due */
export function brokenPromisesOf(changes: readonly ScheduleChange[], deliveries: readonly Delivery[]): BrokenPromise[] {
  const made = new Map(changes.filter(({ isRefused }) => !isRefused).map((change) => [idOf(change.value), change]));
  const nextOf = ({ key, number }: Numbered) => made.get(idOf({ key, number: number + 1 }));
  const isTick = ({ value }: Delivery): boolean => value.key === lastingIds.cron;
  const dueMsOf = (each: Delivery) => (isTick(each) ? each.dueMs : made.get(idOf(each.value))?.dueMs);
  const copies = Map.groupBy(deliveries, (each) => (isTick(each) ? each.dueMs : idOf(each.value)));
  const isOvertaken = (each: Delivery): boolean =>
    (nextOf(each.value)?.acknowledgedMs ?? Number.POSITIVE_INFINITY) < (dueMsOf(each) ?? 0);
  const isOwed = ({ value, dueMs, acknowledgedMs }: ScheduleChange): boolean =>
    dueMs !== undefined && acknowledgedMs !== undefined && nextOf(value) === undefined;

  const rules: readonly { fault: Fault; rule: string; found: readonly { readonly value: Numbered }[] }[] = [
    { fault: 'duplicated', rule: 'were delivered twice', found: [...copies.values()].flatMap((all) => all.slice(1)) },
    { fault: 'duplicated', rule: 'were never scheduled', found: deliveries.filter((each) => !dueMsOf(each)) },
    {
      fault: 'lost',
      rule: 'were never delivered',
      found: changes.filter((change) => isOwed(change) && !copies.has(idOf(change.value))),
    },
    {
      fault: 'early',
      rule: 'were delivered before their time',
      found: deliveries.filter((each) => each.appendedMs < (dueMsOf(each) ?? 0)),
    },
    { fault: 'withoutEffect', rule: 'were cancelled or replaced in time', found: deliveries.filter(isOvertaken) },
  ];
  return rules
    .filter(({ found }) => found.length > 0)
    .map(({ fault, rule, found }) => ({ fault, rule: `records ${rule}`, records: found.map(({ value }) => value) }));
}

/** The changes as a restore point knows them, whose cut was between two times. */
export function changesAt(changes: readonly ScheduleChange[], fromMs: number, toMs: number): ScheduleChange[] {
  return changes
    .filter(({ sentMs }) => sentMs <= toMs)
    .map((change) => ((change.acknowledgedMs ?? 0) < fromMs ? change : { ...change, acknowledgedMs: undefined }));
}

/** Waits until only the lasting entries are pending and the cron has ticked, and then judges. */
export async function judgeSchedule(
  client: Commitlog<Numbered>,
  changes: readonly ScheduleChange[],
): Promise<{ readonly broken: readonly BrokenPromise[]; readonly delivered: number }> {
  const log = client.log(scheduledLog);
  const beganMs = Date.now();
  const lasting: readonly string[] = Object.values(lastingIds);
  let waiting: Numbered[] = [{ key: lastingIds.cron, number: 0 }];
  const isDone = async (): Promise<boolean> => {
    const entries = await Array.fromAsync(log.schedules());
    const hasTicked = entries.some(({ id, due }) => id === lastingIds.cron && due.getTime() > beganMs);
    waiting = entries.filter(({ id }) => !lasting.includes(id)).map(({ value }) => value);
    if (!hasTicked) waiting.push({ key: lastingIds.cron, number: 0 });
    return waiting.length === 0;
  };
  await until('', isDone, { timeoutMs: patienceMs, pauseMs: 250 }).catch(() => {
    // `waiting` has the result.
  });
  const deliveries = await Array.fromAsync(log.read({ consistency: 'linearizable' }), (record) => {
    return { value: record.value, appendedMs: record.timeMs, dueMs: record.scheduled!.due.getTime() };
  });
  const stuck =
    waiting.length === 0 ? [] : [{ fault: 'stuck', rule: 'entries stay pending', records: waiting } as const];
  return { broken: [...stuck, ...brokenPromisesOf(changes, deliveries)], delivered: deliveries.length };
}
