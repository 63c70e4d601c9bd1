import { integerFlag } from '../../../scripts/flags.mjs';
import { anyText, type FlagValues, integer, parsed, someOf } from '../../../scripts/kit/flags.js';

const systemNames = ['commitlog', 'commitlogByKafka', 'baseline', 'kafka', 'ownGroups', 'ownGroupsByKafka'] as const;
export type SystemName = (typeof systemNames)[number];

export interface Case {
  readonly partitions: number;
  /** Records per second. 0 is as fast as the group follows. */
  readonly rate: number;
}

const defaultCases = '1,12,12@10000,100,100@10000,100@1000,1000,1000@10000';

export const flagTable = {
  systems: someOf(systemNames),
  /** The checkout whose build is the system `baseline`. */
  baseline: anyText('CHECKOUT'),
  cases: parsed('PARTITIONS[@RATE],…', (list = defaultCases) => list.split(',').map(parseCase)),
  rounds: integer({ min: 1, max: 100, default: 1 }),
  /** The longest wait for a level rate, on each new log. */
  warmUp: integer({ min: 0, max: 600, default: 120 }, 'SECONDS'),
  /** Load at a fixed rate before its measurement. */
  leadIn: integer({ min: 0, max: 600, default: 5 }, 'SECONDS'),
  seconds: integer({ min: 1, max: 3600, default: 60 }),
  /** Replaces `seconds` in the cases with a fixed rate. */
  fixedRateSeconds: integer({ min: 1, max: 600, default: undefined }),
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

export function measuredMsOf({ seconds, fixedRateSeconds = seconds }: Flags, rate: number): number {
  return 1000 * (rate === 0 ? seconds : fixedRateSeconds);
}

function parseCase(text: string): Case {
  const [partitions, rate] = text.split(/@(.*)/);
  return {
    partitions: integerFlag('the partitions in --cases', partitions, 1, 1024)!,
    rate: integerFlag('a rate in --cases', rate, 0, 1_000_000) ?? 0,
  };
}
