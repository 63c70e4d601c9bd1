import { anyText, type FlagValues, integer, parsed, someOf } from '../../../scripts/kit/flags.js';
import { integerFlag } from '../../../scripts/kit/integer-flag.mjs';

const systemNames = [
  'commitlog',
  'commitlogByWrite',
  'commitlogByKafka',
  'baseline',
  'kafka',
  'ownGroups',
  'ownGroupsByKafka',
] as const;
export type SystemName = (typeof systemNames)[number];

/** Records per second. 0 is as fast as the group follows, and `lone` is one append at a time. */
export type Rate = number | 'lone';

export interface Case {
  readonly partitions: number;
  readonly rate: Rate;
}

const defaultCases = '1,1@lone,12,12@1000,100,100@1000';

export const flagTable = {
  /** The last one is the reference, with which each of the others is compared. */
  systems: someOf(systemNames),
  /** The checkout whose build is the system `baseline`. */
  baseline: anyText('CHECKOUT'),
  cases: parsed('PARTITIONS[@RATE],…', (list = defaultCases) => list.split(',').map(parseCase)),
  rounds: integer({ min: 1, max: 100, default: 1 }),
  /** The longest wait for a level rate, on each new log. */
  warmUp: integer({ min: 0, max: 600, default: 120 }, 'SECONDS'),
  /** Load before each slice, which is not measured. */
  leadIn: integer({ min: 0, max: 600, default: 1 }, 'SECONDS'),
  /** Measured time of one system before the other one has its turn. */
  slice: integer({ min: 1, max: 3600, default: 4 }, 'SECONDS'),
  /** Measured time of each system in each case: the sum of its slices. */
  seconds: integer({ min: 1, max: 3600, default: 28 }),
  /** Replaces `seconds` in the cases that do not run at full speed. */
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

export function measuredMsOf({ seconds, fixedRateSeconds = seconds }: Flags, rate: Rate): number {
  return 1000 * (rate === 0 ? seconds : fixedRateSeconds);
}

function parseCase(text: string): Case {
  const [partitions, rate] = text.split(/@(.*)/);
  return {
    partitions: integerFlag('the partitions in --cases', partitions, 1, 1024)!,
    rate: rate === 'lone' ? rate : (integerFlag('a rate in --cases', rate, 0, 1_000_000) ?? 0),
  };
}
