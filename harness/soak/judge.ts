import { rounded, sum } from '../../scripts/kit/statistics.js';
import type { NodeUse } from './calendar.js';

export interface Counts {
  /** Acknowledged records that a log must still have, and that are not in their place. */
  readonly lost: number;
  /** Further copies, and records that were never sent. */
  readonly duplicated: number;
  /** Records. */
  readonly acknowledged: number;
  /** Calls of any kind. */
  readonly failed: number;
}

/** The end of one round. */
export interface Sample {
  /** Acknowledged in this round. */
  readonly records: number;
  readonly nodes: readonly NodeUse[];
}

export type Figures = Readonly<Record<'cpuPerRecord' | 'heap' | 'disk', number>>;

const driftMax = 1.2;
/**
 * With fewer samples, a quarter lasts under two minutes. Retention runs every 30 s of real time,
 * which is then too rare to keep the disks level.
 */
const levelSamplesMin = 68;
/** How much a node's disk may grow for each record in such a short run. */
const recordBytesMax = 1000;

/** The means of all nodes together: CPU time in µs, and sizes in MB. */
export function meansOf(samples: readonly Sample[]): Figures {
  const total = (name: keyof NodeUse): number => sum(samples.flatMap(({ nodes }) => nodes.map((use) => use[name])));
  return {
    cpuPerRecord: (1000 * total('cpuMs')) / sum(samples.map(({ records }) => records)),
    heap: total('heapBytes') / samples.length / 1e6,
    disk: total('diskBytes') / samples.length / 1e6,
  };
}

/** @param quarter from 1 to 4 */
export function quarterOf(samples: readonly Sample[], quarter: number): readonly Sample[] {
  return samples.slice(((quarter - 1) * samples.length) / 4, (quarter * samples.length) / 4);
}

/** The last quarter divided by the second. */
export function driftOf(samples: readonly Sample[]): Figures {
  const [second, last] = [meansOf(quarterOf(samples, 2)), meansOf(quarterOf(samples, 4))];
  const ratio = (name: keyof Figures): number => rounded(last[name] / second[name], 3);
  return { cpuPerRecord: ratio('cpuPerRecord'), heap: ratio('heap'), disk: ratio('disk') };
}

/** Why a run has failed. CPU time is not judged, because other work on the machine changes it. */
export function problemsOf(counts: Counts, samples: readonly Sample[]): readonly string[] {
  const problems = counts.acknowledged === 0 ? ['no record was acknowledged'] : [];
  const limit = (what: string, found: number, max: number): void => {
    if (!(found <= max)) problems.push(`${what}: expected at most ${max}, got ${found}`);
  };
  for (const name of ['lost', 'duplicated', 'failed'] as const) limit(name, counts[name], 0);
  const { heap, disk } = driftOf(samples);
  limit('drift of the heap', heap, driftMax);
  if (samples.length >= levelSamplesMin) limit('drift of the disk', disk, driftMax);
  else limit('bytes on disk per record', diskGrowthPerRecord(samples), recordBytesMax);
  return problems;
}

/** In bytes on each node, from the second quarter to the last. */
function diskGrowthPerRecord(samples: readonly Sample[]): number {
  const megabytes = meansOf(quarterOf(samples, 4)).disk - meansOf(quarterOf(samples, 2)).disk;
  const copies = sum(samples.slice(samples.length / 2).map(({ records, nodes }) => records * nodes.length));
  return Math.round((1e6 * megabytes) / copies);
}
