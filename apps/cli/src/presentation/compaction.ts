import type { CompactionRun, CompactionStatus } from '@commitlog/client';
import { sizeText } from '@commitlog/runtime/internal';
import { count, moment, some } from './quantity.js';

/** The figures of one run, or their sums over partitions. */
export type Gain = Omit<CompactionRun, 'timeMs' | 'durationMs'>;

export function gainOf(runs: readonly CompactionRun[]): Gain {
  const sum = (field: keyof Gain): number => runs.reduce((total, run) => total + run[field], 0);
  return {
    recordsBefore: sum('recordsBefore'),
    recordsAfter: sum('recordsAfter'),
    bytesBefore: sum('bytesBefore'),
    bytesAfter: sum('bytesAfter'),
    heldBack: sum('heldBack'),
    tombstones: sum('tombstones'),
  };
}

/** Such as `kept 2 of 5 records, 180 B of 412 B`. Copies have headers, so a size may grow. */
export function gainText({ recordsBefore, recordsAfter, bytesBefore, bytesAfter }: Gain): string {
  const bytes =
    bytesAfter < bytesBefore ? `${sizeText(bytesAfter)} of ${sizeText(bytesBefore)}` : `in ${sizeText(bytesAfter)}`;
  return `kept ${count(recordsAfter)} of ${some(recordsBefore, 'record')}, ${bytes}`;
}

/** Such as `copying, 3.0 MB of 4.0 MB`. */
export function runningText({ phase, doneBytes, totalBytes }: NonNullable<CompactionStatus['running']>): string {
  return phase === 'waiting' ? 'waiting for its turn' : `${phase}, ${sizeText(doneBytes)} of ${sizeText(totalBytes)}`;
}

/** The state of a compacted log or partition. It is missing if the leader has not answered. */
export interface CompactionOfLog {
  readonly name: string;
  readonly compactionStatus?: CompactionStatus;
}

/** @param logs a log, or all of its partitions */
export function compactionFacts(logs: readonly CompactionOfLog[]): readonly (readonly [string, string])[] {
  const facts = logs.flatMap(({ name, compactionStatus: { running, problem } = {} }) => {
    const where = logs.length === 1 ? '' : `${name}: `;
    return [
      ...(running === undefined ? [] : [['compacting', `${where}${runningText(running)}`] as const]),
      ...(problem === undefined ? [] : [['failed run', `${where}${problem}`] as const]),
    ];
  });
  return [['last run', lastRunText(logs)], ...facts];
}

function lastRunText(logs: readonly CompactionOfLog[]): string {
  const runs = logs.flatMap(({ compactionStatus }) => compactionStatus?.last ?? []);
  const silent = logs.find(({ compactionStatus }) => compactionStatus === undefined);
  if (silent !== undefined) return `unknown: the leader of "${silent.name}" does not answer`;
  if (runs.length === 0) return 'none yet';
  const gain = gainOf(runs);
  const time = moment(Math.min(...runs.map(({ timeMs }) => timeMs)));
  const when = logs.length === 1 ? time : `${time} or later, in ${some(runs.length, 'partition')}`;
  const held = gain.heldBack === 0 ? '' : `; ${some(gain.heldBack, 'replaced record')} held back by the minimum age`;
  return `${when}: ${gainText(gain)}${held}`;
}
