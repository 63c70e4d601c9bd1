import { expect, it } from 'vitest';
import { parseFlags } from '../../../../scripts/kit/flags.js';
import type { Case, Setup } from '../../../bench/comparison/plan.js';
import { Schedule } from '../../../bench/comparison/schedule.js';
import { flagTable } from '../../../bench/pipeline/flags.js';
import { planOf } from '../../../bench/pipeline/plan.js';
import { ratiosOf, type Slice } from '../../../bench/pipeline/report.js';
import type { SystemName } from '../../../bench/pipeline/systems.js';

const slice: Slice = {
  recordsPerSecond: 1,
  p50Ms: 1,
  p99Ms: 1,
  repeated: 0,
  serverCores: 1,
  waitingCores: 0,
  peakRssMb: 1,
  cpuUsPerRecord: { nodes: 1, client: 1 },
  movedPartitions: 0,
  warmUp: { seconds: 30, isLevel: true, recordsPerSecond: 1 },
};

/** Kafka is the reference. The step `fatal` breaks its system until that starts again. */
async function compare(args: string, fatal?: string) {
  const flags = parseFlags(flagTable, args.split(' '));
  const { systems = ['commitlog', 'kafka'] } = flags;
  const steps: string[] = [];
  const busy = new Set<SystemName>();
  const start = async (name: SystemName) => {
    let isBroken = false;
    const load = async <T>(text: string, result: T): Promise<T> => {
      steps.push(text);
      isBroken ||= text === fatal;
      if (isBroken) throw new Error('broken');
      if (busy.add(name).size > 1) throw new Error('the other system has not come to rest');
      return result;
    };
    return {
      openLog: ({ open }: Setup) => load(`${name} ${open.replace(' 0', '').replace(' ', 'x')}`, undefined),
      warmUp: slice.warmUp,
      warmUpMsMin: 0,
      pass: async () => ({ recordsPerSecond: 1, groups: 0, diskLastsMs: Infinity }),
      measure: ({ load: rate, sliceMs, isCold }: Case) =>
        load(isCold ? `${name} cold` : `${name}@${rate} ${sliceMs}`, slice),
      rest: async () => void busy.delete(name),
      deleteLog: async () => void steps.push('delete'),
      stop: async () => void steps.push(`stop ${name}`),
    };
  };
  const schedule = new Schedule(planOf(flags, systems), { start, sliceText: () => '', say: () => undefined });
  await schedule.run();
  const pairs = flags.cases.map((_, at) => schedule.pairsOf('commitlog', 'kafka', at).length);
  return { steps: steps.join(', '), pairs, failures: schedule.failures };
}

it('warms up both systems, and then alternates them in slices', async () => {
  const { steps } = await compare('--cases 12,12@lone --seconds 8 --fixed-rate-seconds 3');
  expect(steps).toBe(
    'kafka 12, commitlog 12, commitlog@0 4000, kafka@0 4000, kafka@0 4000, commitlog@0 4000, ' +
      'commitlog@lone 3000, kafka@lone 3000, delete, delete, stop commitlog, stop kafka',
  );
});

it('stops a system before it compares the next one with the reference', async () => {
  const { steps, pairs } = await compare('--systems commitlog,commitlogByKafka,kafka --cases 1 --seconds 4');
  expect(steps).toContain('stop commitlog, kafka 1, commitlogByKafka 1');
  expect(pairs).toEqual([1]);
});

it('measures a single system without a pause', async () => {
  const { steps } = await compare('--systems commitlog --cases 1 --seconds 120');
  expect(steps).toBe('commitlog 1, commitlog@0 120000, delete, stop commitlog');
});

it('gives many clients a log of their own, on which one of them also runs alone', async () => {
  const { steps } = await compare('--systems commitlog --cases 12x64,12,12x64@lone --seconds 1');
  expect(steps).toBe(
    'commitlog 12x64, commitlog@0 1000, commitlog@lone 1000, delete, ' +
      'commitlog 12, commitlog@0 1000, delete, stop commitlog',
  );
});

it('starts each system again for each round of a cold case, in alternating order', async () => {
  const { steps, pairs } = await compare('--cases 12x64@cold --rounds 2');
  const [ours, theirs] = ['commitlog', 'kafka'].map((name) => `${name} 12x64, ${name} cold, stop ${name}`);
  expect(steps).toBe([ours, theirs, theirs, ours].join(', '));
  expect(pairs).toEqual([2]);
});

it('stops a reference that is warm from an earlier pair before a cold case', async () => {
  const { steps } = await compare('--systems commitlog,ownGroups,kafka --cases 1,1x2@cold --seconds 4');
  expect(steps).toContain('stop commitlog, stop kafka, ownGroups 1x2, ownGroups cold');
});

it('rejects a fixed rate for many clients', () => {
  expect(() => parseFlags(flagTable, ['--cases', '12x64@1000'])).toThrow('expected 12x64, 12x64@lone or 12x64@cold');
});

it('keeps the other cases when one breaks its system', async () => {
  const { pairs, failures } = await compare('--cases 1,12,100 --rounds 3 --seconds 4', 'kafka 12');
  expect(pairs).toEqual([3, 0, 3]);
  expect(failures).toContain('round 1, 12 partitions, commitlog and kafka: broken');
});

it('reports the median and the range of the ratios of adjacent slices', () => {
  const at = (recordsPerSecond: number): Slice => ({ ...slice, recordsPerSecond });
  const ratios = ratiosOf([
    [at(200), at(100)],
    [at(5), at(10)],
  ]);
  expect(ratios?.recordsPerSecond).toEqual({ median: 1, min: 0.5, max: 2 });
});
