import { anyText, type FlagValues, integer, parsed, someOf } from '../../../scripts/kit/flags.js';
import { integerFlag } from '../../../scripts/kit/integer-flag.mjs';
import { type SystemName, systemNames } from './systems.js';

/** Records per second. 0 is as fast as the group follows, and `lone` is one append at a time. */
export type Rate = number | 'lone';

export interface ChosenCase {
  readonly partitions: number;
  /** Clients that each await one record at a time. Default: one client with many in flight. */
  readonly clients?: number;
  /** With `clients`, it is 0 or `lone`. */
  readonly rate: Rate;
  /** The case measures the first seconds of new clients on a new cluster. */
  readonly isCold?: boolean;
}

const defaultCases = '12x64,12x64@lone,1,1@lone,12,12@1000,100,100@1000';

/** The first comment of main.ts explains them. */
export const flagTable = {
  systems: someOf(systemNames),
  baseline: anyText('CHECKOUT'),
  cases: parsed('PARTITIONS[xCLIENTS][@RATE],…', (list = defaultCases) => list.split(',').map(parseCase)),
  rounds: integer({ min: 1, max: 100, default: 1 }),
  warmUp: integer({ min: 0, max: 600, default: 120 }, 'SECONDS'),
  leadIn: integer({ min: 0, max: 600, default: 1 }, 'SECONDS'),
  slice: integer({ min: 1, max: 3600, default: 4 }, 'SECONDS'),
  seconds: integer({ min: 1, max: 3600, default: 28 }),
  fixedRateSeconds: integer({ min: 1, max: 600, default: undefined }),
};

export type Flags = FlagValues<typeof flagTable>;

/** @throws Error if the flags contradict each other */
export function chosenSystems({ systems, baseline }: Flags): readonly SystemName[] {
  const hasBaseline = baseline !== undefined;
  if (systems === undefined)
    return hasBaseline ? ['commitlog', 'baseline'] : ['commitlog', 'commitlogByKafka', 'kafka'];
  if (systems.some((name) => name.startsWith('baseline')) === hasBaseline) return systems;
  throw new Error('the systems "baseline…" and --baseline CHECKOUT need each other');
}

function parseCase(text: string): ChosenCase {
  const [setup, rate] = text.split(/@(.*)/);
  const [partitionsText, clientsText] = setup!.split(/x(.*)/);
  const partitions = integerFlag('the partitions in --cases', partitionsText, 1, 1024)!;
  const clients = integerFlag('the clients in --cases', clientsText, 1, 1024);
  if (clients === undefined) {
    return { partitions, rate: rate === 'lone' ? rate : (integerFlag('a rate in --cases', rate, 0, 1_000_000) ?? 0) };
  }
  if (rate === 'cold') return { partitions, clients, rate: 0, isCold: true };
  if (rate === undefined || rate === 'lone') return { partitions, clients, rate: rate ?? 0 };
  throw new Error(`expected ${setup}, ${setup}@lone or ${setup}@cold in --cases, got "${text}"`);
}
