import { integerFlag } from '../../../scripts/flags.mjs';
import { anyText, type FlagValues, integer, parsed, someOf } from '../../../scripts/kit/flags.js';

const systemNames = ['commitlog', 'commitlogByKafka', 'baseline', 'kafka'] as const;
export type SystemName = (typeof systemNames)[number];

export interface Case {
  readonly partitions: number;
  /** Records per second. 0 is as fast as the group follows. */
  readonly rate: number;
}

const defaultCases = '1,1@10000,12,12@10000,100,100@10000,100@1000,1000';

export const flagTable = {
  systems: someOf(systemNames),
  /** The checkout whose build is the system `baseline`. */
  baseline: anyText('CHECKOUT'),
  cases: parsed('PARTITIONS[@RATE],…', (list = defaultCases) => list.split(',').map(parseCase)),
  rounds: integer({ min: 1, max: 100, default: 3 }),
  /** Load on a system after its start. */
  warmUp: integer({ min: 0, max: 600, default: 75 }, 'SECONDS'),
  /** Load of a case before each measurement. */
  leadIn: integer({ min: 0, max: 600, default: 3 }, 'SECONDS'),
  seconds: integer({ min: 1, max: 600, default: 6 }),
};

export type Flags = FlagValues<typeof flagTable>;

/** @throws Error if the flags contradict each other */
export function chosenSystems({ systems, baseline }: Flags): readonly SystemName[] {
  const hasBaseline = baseline !== undefined;
  if (systems === undefined)
    return hasBaseline ? ['commitlog', 'baseline'] : ['commitlog', 'commitlogByKafka', 'kafka'];
  if (systems.includes('baseline') === hasBaseline) return systems;
  throw new Error('the system "baseline" and --baseline CHECKOUT need each other');
}

function parseCase(text: string): Case {
  const [partitions, rate] = text.split(/@(.*)/);
  return {
    partitions: integerFlag('the partitions in --cases', partitions, 1, 1024)!,
    rate: integerFlag('a rate in --cases', rate, 0, 1_000_000) ?? 0,
  };
}
