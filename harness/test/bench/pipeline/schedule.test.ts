import { expect, it } from 'vitest';
import { parseFlags } from '../../../../scripts/kit/flags.js';
import { Turns } from '../../../bench/comparison/turns.js';
import { flagTable, type SystemName } from '../../../bench/pipeline/flags.js';
import { Schedule } from '../../../bench/pipeline/schedule.js';

const round = {
  ...{ recordsPerSecond: 1, p50Ms: 1, p99Ms: 1, repeated: 0, serverCores: 1, waitingCores: 0, peakRssMb: 1 },
  ...{ cpuUsPerRecord: { nodes: 1, client: 1 }, movedPartitions: 0 },
};

/** The step `fatal` breaks its system until that starts again. */
async function compare(args: string, fatal?: string) {
  const flags = parseFlags(flagTable, args.split(' '));
  const systems = ['commitlog', 'kafka'] as const;
  const steps: string[] = [];
  const start = async (name: SystemName) => {
    let isBroken = false;
    const step = async <T>(text: string, result: T): Promise<T> => {
      steps.push(text);
      isBroken ||= text === fatal;
      if (isBroken) throw new Error('broken');
      return result;
    };
    return {
      openLog: (count: number) => step(`${name} ${count}`, { seconds: 30, isLevel: true, recordsPerSecond: 1 }),
      measure: (rate: number) => step(`@${rate}`, round),
      deleteLog: () => step('delete', undefined),
      stop: async () => void steps.push('stop'),
    };
  };
  const turns = new Turns(start, () => undefined);
  const schedule = new Schedule(flags, turns);
  await schedule.run(systems);
  const rounds = systems.map((name) => flags.cases.map((load) => schedule.roundsOf(name, load).length));
  return { steps: steps.join(' '), rounds, failures: turns.failures };
}

it('alternates, and measures all rates on one warm log, full speed first', async () => {
  const { steps } = await compare('--cases 12@500,12,100');
  expect(steps).toBe('commitlog 12 @0 @500 delete kafka 12 @0 @500 delete commitlog 100 @0 stop kafka 100 @0 stop');
});

it('keeps the other cases when one breaks its system', async () => {
  const { rounds, failures } = await compare('--cases 1,12,100 --rounds 3', 'kafka 12');
  expect(rounds).toEqual([
    [3, 3, 3],
    [3, 0, 3],
  ]);
  expect(failures).toContain('round 1, 12 partitions, kafka: broken');
});
