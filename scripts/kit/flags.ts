/** The flags of a program, as a table. The key `roundMs` is the flag `--round-ms`. */
import { parseArgs } from 'node:util';
import { integerFlag } from './integer-flag.mjs';

export interface Flag<T> {
  /** A `toggle` has no value. `operands` are the arguments without a flag. */
  readonly kind: 'value' | 'toggle' | 'operands';
  /** Stands for the value in the usage line. */
  readonly placeholder: string;
  /**
   * @param given one text for each time that the flag occurs
   * @throws Error for an invalid value
   */
  read(given: readonly string[], name: string): T;
}

type Table = Readonly<Record<string, Flag<unknown>>>;

/** Every program has `--json`. */
export type FlagValues<T extends Table> = { readonly [Key in keyof T]: ReturnType<T[Key]['read']> } & {
  readonly json: boolean;
};

export const toggle: Flag<boolean> = { kind: 'toggle', placeholder: '', read: (given) => given.length > 0 };

/** @param parse gets `undefined` if the flag is missing */
export function parsed<T>(placeholder: string, parse: (text: string | undefined, name: string) => T): Flag<T> {
  return { kind: 'value', placeholder, read: (given, name) => parse(given.at(-1), name) };
}

export function anyText(placeholder: string): Flag<string | undefined> {
  return parsed(placeholder, (text) => text);
}

export function integer<Default extends number | undefined>(
  range: { readonly min: number; readonly max: number; readonly default: Default },
  placeholder = 'N',
): Flag<number | Default> {
  return parsed(placeholder, (text, name) => integerFlag(name, text, range.min, range.max) ?? range.default);
}

/** Names that are separated by commas. */
export function someOf<Name extends string>(known: readonly Name[]): Flag<Name[] | undefined> {
  return parsed('A,B', (list, flag) => {
    const names = list?.split(',').map((text) => {
      const name = known.find((candidate) => candidate === text.trim());
      if (name !== undefined) return name;
      throw new Error(`${flag} must list some of ${known.join(', ')}, separated by commas, got "${text}"`);
    });
    return names && [...new Set(names)];
  });
}

/** @param known default: any text is valid */
export function operands(placeholder: string, known?: readonly string[]): Flag<readonly string[]> {
  const read = (given: readonly string[]): readonly string[] => {
    const unknown = given.filter((name) => known !== undefined && !known.includes(name));
    if (unknown.length > 0) throw new Error(`expected names of ${known!.join(', ')}, got ${unknown.join(', ')}`);
    return given;
  };
  return { kind: 'operands', placeholder, read };
}

/** @throws Error for an invalid flag */
export function parseFlags<T extends Table>(table: T, args: readonly string[]): FlagValues<T> {
  const rows = rowsOf(table);
  const options = rows
    .filter(({ flag }) => flag.kind !== 'operands')
    .map(({ name, flag }) => [name, { type: flag.kind === 'toggle' ? 'boolean' : 'string', multiple: true }] as const);
  const allowPositionals = options.length < rows.length;
  const { values, positionals } = parseArgs({
    args: [...args],
    options: Object.fromEntries(options),
    allowPositionals,
  });
  const entries = rows.map(({ key, name, flag }) => {
    const given = flag.kind === 'operands' ? positionals : (values[name] ?? []).map(String);
    return [key, flag.read(given, `--${name}`)];
  });
  return Object.fromEntries(entries);
}

/**
 * Parses the flags of this process. An invalid flag ends it with the usage line and status 2.
 *
 * @param check throws an error if the flags do not fit together
 */
export function readFlags<T extends Table>(
  command: string,
  table: T,
  check?: (values: FlagValues<T>) => unknown,
): FlagValues<T> {
  try {
    const values = parseFlags(table, process.argv.slice(2));
    check?.(values);
    return values;
  } catch (error) {
    const usage = rowsOf(table).map(
      ({ name, flag: { kind, placeholder } }) =>
        ({ value: `[--${name} ${placeholder}]`, toggle: `[--${name}]`, operands: placeholder })[kind],
    );
    console.error(`${(error as Error).message}\nusage: ${command} ${usage.join(' ')}`);
    process.exit(2);
  }
}

function rowsOf(table: Table): { key: string; name: string; flag: Flag<unknown> }[] {
  const nameOf = (key: string): string => key.replace(/[A-Z]/g, '-$&').toLowerCase();
  return Object.entries({ ...table, json: toggle }).map(([key, flag]) => ({ key, name: nameOf(key), flag }));
}
