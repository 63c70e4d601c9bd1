import { parseArgs } from 'node:util';
import { integerFlag } from '../../../scripts/flags.mjs';
import { type SystemName, systemNames } from './system.js';

export interface Flags {
  readonly systems: readonly SystemName[];
  readonly rounds: number;
  readonly seconds: number;
  /** Replaces each system's own limit. */
  readonly warmUpSecondsMax: number | undefined;
  readonly json: boolean;
}

/** @throws Error for an invalid flag */
export function parseFlags(args: readonly string[]): Flags {
  const text = { type: 'string' } as const;
  const { values } = parseArgs({
    args: [...args],
    options: {
      systems: text,
      rounds: text,
      seconds: text,
      'max-warm-up': text,
      json: { type: 'boolean', default: false },
    },
  });
  return {
    systems: values.systems === undefined ? systemNames : systemsFlag(values.systems, systemNames),
    rounds: integerFlag('--rounds', values.rounds, 1, 100) ?? 3,
    seconds: integerFlag('--seconds', values.seconds, 1, 600) ?? 3,
    warmUpSecondsMax: integerFlag('--max-warm-up', values['max-warm-up'], 0, 3600),
    json: values.json,
  };
}

/** @throws Error for an unknown name */
export function systemsFlag<Name extends string>(list: string, known: readonly Name[]): Name[] {
  const names = list.split(',').map((text) => {
    const name = known.find((candidate) => candidate === text.trim());
    if (name !== undefined) return name;
    throw new Error(`--systems must list some of ${known.join(', ')}, separated by commas, got "${text}"`);
  });
  return [...new Set(names)];
}

/** Parses the flags of this process. An invalid flag ends it. */
export function readFlags<T>(parse: (args: readonly string[]) => T, usage: string): T {
  try {
    return parse(process.argv.slice(2));
  } catch (error) {
    console.error(`${(error as Error).message}\nusage: ${usage}`);
    process.exit(2);
  }
}
