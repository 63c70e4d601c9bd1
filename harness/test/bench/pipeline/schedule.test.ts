import { expect, it } from 'vitest';
import { parseFlags } from '../../../../scripts/kit/flags.js';
import { Turns } from '../../../bench/comparison/turns.js';
import { type Case, flagTable, type SystemName } from '../../../bench/pipeline/flags.js';
import { Schedule } from '../../../bench/pipeline/schedule.js';

const round = { recordsPerSecond: 1, p50Ms: 1, p99Ms: 1, repeated: 0, serverCores: 1, waitingCores: 0, peakRssMb: 1 };

/** The step `fatal` breaks its system until that starts again. */
async function compare(args: string, fatal?: string) {
  const flags = parseFlags(flagTable, args.split(' '));
  const systems = ['commitlog', 'kafka'] as const;
  const steps: string[] = [];
  const start = async (name: SystemName) => {
    let isBroken = false;
    return {
      async run({ partitions }: Case) {
        steps.push(`${name} ${partitions}`);
        isBroken ||= steps.at(-1) === fatal;
        if (isBroken) throw new Error('broken');
        return round;
      },
      async deleteLog() {
        if (isBroken) throw new Error('broken');
      },
      stop: async () => undefined,
    };
  };
  const turns = new Turns(start, () => undefined);
  const schedule = new Schedule(flags, turns);
  await schedule.run(systems);
  const rounds = systems.map((name) => flags.cases.map((load) => schedule.roundsOf(name, load).length));
  return { steps: steps.join(', '), rounds, failures: turns.failures };
}

it('warms each system once, alternates, and measures large logs last', async () => {
  const { steps } = await compare('--cases 1000,1 --rounds 2');
  expect(steps).toBe(`${'commitlog 1, kafka 1, '.repeat(3)}commitlog 1000, commitlog 1000, kafka 1000, kafka 1000`);
});

it('keeps the other cases when one breaks its system', async () => {
  const { rounds, failures } = await compare('--cases 1,12,100', 'kafka 12');
  expect(rounds).toEqual([
    [3, 3, 3],
    [3, 0, 3],
  ]);
  expect(failures).toContain('round 1, 12 partitions at full speed, kafka: broken');
});
