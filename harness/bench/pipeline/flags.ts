import { parseArgs } from 'node:util';
import { integerFlag } from '../../../scripts/flags.mjs';
import { systemsFlag } from '../peers/flags.js';

const systemNames = ['commitlog', 'commitlogByKafka', 'baseline', 'kafka'] as const;
export type SystemName = (typeof systemNames)[number];

export interface Case {
  readonly partitions: number;
  /** Records per second. 0 is as fast as the group follows. */
  readonly rate: number;
}

export interface Flags {
  readonly systems: readonly SystemName[];
  /** The checkout whose build is the system `baseline`. */
  readonly baseline: string | undefined;
  readonly cases: readonly Case[];
  readonly rounds: number;
  /** Load on a system after its start. */
  readonly warmUpMs: number;
  /** Load of a case before each measurement. */
  readonly leadInMs: number;
  readonly measuredMs: number;
  readonly json: boolean;
}

export const usage = `pnpm bench pipeline [--systems A,B] [--baseline CHECKOUT] [--cases PARTITIONS[@RATE],…]
  [--rounds N] [--warm-up SECONDS] [--lead-in SECONDS] [--seconds N] [--json]`;

const defaultCases = '1,1@10000,12,12@10000,100,100@10000,100@1000,1000';

/** @throws Error for an invalid flag */
export function parseFlags(args: readonly string[]): Flags {
  const text = { type: 'string' } as const;
  const { values } = parseArgs({
    args: [...args],
    options: {
      systems: text,
      baseline: text,
      cases: text,
      rounds: text,
      'warm-up': text,
      'lead-in': text,
      seconds: text,
      json: { type: 'boolean', default: false },
    },
  });
  const { baseline, json } = values;
  const defaultSystems = baseline === undefined ? 'commitlog,commitlogByKafka,kafka' : 'commitlog,baseline';
  const systems = systemsFlag(values.systems ?? defaultSystems, systemNames);
  if (systems.includes('baseline') !== (baseline !== undefined)) {
    throw new Error('the system "baseline" and --baseline CHECKOUT need each other');
  }
  return {
    systems,
    baseline,
    cases: (values.cases ?? defaultCases).split(',').map(parseCase),
    rounds: integerFlag('--rounds', values.rounds, 1, 100) ?? 3,
    warmUpMs: 1000 * (integerFlag('--warm-up', values['warm-up'], 0, 600) ?? 75),
    leadInMs: 1000 * (integerFlag('--lead-in', values['lead-in'], 0, 600) ?? 3),
    measuredMs: 1000 * (integerFlag('--seconds', values.seconds, 1, 600) ?? 6),
    json,
  };
}

function parseCase(text: string): Case {
  const [partitions, rate] = text.split(/@(.*)/);
  return {
    partitions: integerFlag('the partitions in --cases', partitions, 1, 1024)!,
    rate: integerFlag('a rate in --cases', rate, 0, 1_000_000) ?? 0,
  };
}
