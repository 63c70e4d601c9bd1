import { parseArgs } from 'node:util';

/** What a simulation supports besides seeds. */
export interface FlagsInit {
  /** Modes that can be requested instead of a run of seeds. */
  readonly modes: readonly string[];
  /** Names of its planted bugs. */
  readonly mutants: readonly string[];
  /** Whether a run can write a trace. */
  readonly isTraced: boolean;
  /** Whether a trace can be shown as a page. */
  readonly isDrawn: boolean;
}

export interface FlagsComponents {
  /**
   * Parses a flag's value as a whole number from `min` to `max`. Returns `undefined` for a missing
   * flag, and throws for other values.
   */
  readonly integerFlag: (flag: string, text: string | undefined, min: number, max: number) => number | undefined;
}

/** The parsed command line. */
export interface Flags {
  readonly mode: string | undefined;
  readonly seeds: number;
  /** A single seed to run. */
  readonly seed: string | undefined;
  /** File for its trace. */
  readonly trace: string | undefined;
  /** File for the page that shows the trace. */
  readonly timeline: string | undefined;
  /** Planted bug. */
  readonly mutant: string | undefined;
  /** Part of the names of the planted bugs to try. */
  readonly only: string | undefined;
  /** Whether to leave out planted bugs that take many seeds. */
  readonly isQuick: boolean;
  readonly cores: number | undefined;
  readonly isJson: boolean;
  readonly isHelp: boolean;
}

/** @throws Error that says which flag is wrong */
export function readFlags(args: readonly string[], init: FlagsInit, { integerFlag }: FlagsComponents): Flags {
  const { modes, mutants, isTraced, isDrawn } = init;
  const text = { type: 'string' } as const;
  const isSet = { type: 'boolean', default: false } as const;
  const { values, positionals } = parseArgs({
    args: [...args],
    allowPositionals: modes.length > 0,
    options: {
      seeds: text,
      seed: text,
      cores: text,
      json: isSet,
      help: isSet,
      ...(isTraced && { trace: text }),
      ...(isDrawn && { timeline: text }),
      ...(mutants.length > 0 && { mutant: text, only: text, quick: isSet }),
    },
  });
  const { trace, timeline, mutant, only } = values as Partial<Record<'trace' | 'timeline' | 'mutant' | 'only', string>>;
  const { quick: isQuick = false } = values as { readonly quick?: boolean };
  const [mode, ...more] = positionals;
  if (more.length > 0 || (mode !== undefined && !modes.includes(mode))) {
    throw new Error(`"${positionals.join(' ')}" is not ${modes.join(' or ')}`);
  }
  if (mutant !== undefined && !mutants.includes(mutant)) {
    throw new Error(`there is no mutant "${mutant}"; there are: ${mutants.join(', ')}`);
  }
  if ((trace ?? timeline) !== undefined && values.seed === undefined) {
    throw new Error(`${trace === undefined ? '--timeline' : '--trace'} needs a single run: select it with --seed 0x…`);
  }
  return {
    mode,
    seeds: integerFlag('--seeds', values.seeds, 1, 10_000_000) ?? 100,
    seed: values.seed,
    trace,
    timeline,
    mutant,
    only,
    isQuick,
    cores: integerFlag('--cores', values.cores, 1, 256),
    isJson: values.json,
    isHelp: values.help,
  };
}
