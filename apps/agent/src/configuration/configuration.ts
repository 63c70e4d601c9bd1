import { inspect } from 'node:util';
import { byteUnits, clearerUnit, isWithoutUnit, parseQuantity, quantityText, timeUnits } from '@commitlog/runtime';
import type * as z from 'zod';
import { contradictions } from './contradictions.js';
import { invisibleCauses } from './invisible-characters.js';
import { type Form, formOf } from './kinds.js';
import { settingPaths } from './names.js';
import { type Configuration, type Setting, type SettingPath, settings } from './settings.js';
import {
  fromEnvironment,
  fromFlags,
  fromProgram,
  type Misplaced,
  Source,
  spellingOf,
  type Written,
} from './sources.js';
import { fromYaml } from './yaml-file.js';

/** Where values may come from. */
export interface ConfigurationSources {
  /** The arguments that follow the command. */
  readonly flags?: readonly string[];
  /** Settings are read from `COMMITLOG_…`, the home directory from `HOME`. */
  readonly environment?: Readonly<Record<string, string | undefined>>;
  /**
   * Settings of a program, by their paths, with values as in a YAML file. They override all other
   * sources.
   */
  readonly settings?: Readonly<Record<string, unknown>>;
  /** A YAML file's content, and its name for messages. */
  readonly file?: { readonly content: string; readonly name: string };
}

/** One mistake in a configuration. */
export type ConfigurationProblem = Misplaced;

/** All mistakes in a configuration. */
export class ConfigurationError extends Error {
  override readonly name = 'ConfigurationError';
  readonly problems: readonly ConfigurationProblem[];

  constructor(problems: readonly ConfigurationProblem[]) {
    super(`the configuration cannot be used:\n${problems.map((problem) => `  ${sentenceOf(problem)}`).join('\n')}`);
    this.problems = problems;
  }
}

/** A value that is in force, and where it came from. */
export interface ShownSetting {
  readonly path: string;
  /** As it was written. A number without a unit has its unit added. */
  readonly value: string;
  readonly origin: string;
}

/** A valid configuration. */
export interface ResolvedConfiguration {
  readonly configuration: Configuration;
  /** The settings that have a value, with its origin, in the order of the settings table. */
  readonly shown: readonly ShownSetting[];
  /** What is probably a mistake, one sentence each. */
  readonly warnings: readonly string[];
}

/**
 * Puts a configuration together: flags override the environment, which overrides the file, which
 * overrides the defaults.
 *
 * @throws ConfigurationError that lists all mistakes, each with its path, its value and its origin.
 *   A file that cannot be read is the only one listed
 */
export function resolveConfiguration(sources: ConfigurationSources): ResolvedConfiguration {
  const { flags = [], environment = {}, settings: given = {}, file } = sources;
  const fileSource = file ? fromYaml(file.content, file.name) : new Source('no file');
  if (!(fileSource instanceof Source)) {
    // The parser may notice a mistake only in another line.
    throw new ConfigurationError([...invisibleCauses(file!, () => true), { path: '', ...fileSource }]);
  }
  const overriding = [fromProgram(given), fromFlags(flags)];
  const overridden = new Set([...overriding.flatMap(({ values }) => [...values.keys()]), ...(file ? ['config'] : [])]);
  const found = [...overriding, fromEnvironment(environment, overridden), fileSource];
  const problems: ConfigurationProblem[] = found.flatMap(({ misplaced }) => misplaced);
  const written = merge(found);
  const values: Partial<Record<SettingPath, unknown>> = {};
  for (const [path, each] of written) {
    const { value, spelling, origin } = each;
    const { kind } = settings[path];
    const form = formOf(kind);
    const isText = form === 'text' || form === 'path';
    const parsed = kind.safeParse(isText ? (spelling ?? value) : value);
    const home = form === 'path' && parsed.success ? inHome(parsed.data as string, environment.HOME) : undefined;
    const clearer = clearerUnitOf(path, each);
    if (clearer !== undefined) problems.push({ path, value, origin, expected: clearer });
    else if (!parsed.success)
      problems.push({ path, value: withoutSecret(value, form), origin, expected: expectedBy(parsed.error) });
    else if (home === null) problems.push({ path, value, origin, expected: 'a whole path, because HOME is not set' });
    else values[path] = home ?? parsed.data;
  }
  const isBad = (path: string): boolean => problems.some((problem) => problem.path === path);
  for (const { path, expected } of contradictions(values as Partial<Configuration>)) {
    const { value, origin } = written.get(path) ?? { value: undefined, origin: 'not set' };
    if (!isBad(path)) problems.push({ path, value, origin, expected });
  }
  const causes = file ? invisibleCauses(file, (line) => problems.some(({ origin }) => origin === line)) : [];
  if (problems.length > 0) throw new ConfigurationError([...causes, ...problems]);
  return {
    configuration: values as Configuration,
    shown: [...written].map(([path, each]) => ({ path, value: shownValue(path, each), origin: each.origin })),
    warnings: [...missingUnits(written), ...causes.map(sentenceOf)],
  };
}

/** The value of each setting from the first source that has one. */
function merge(sources: readonly Source[]): Map<SettingPath, Written> {
  const merged = new Map<SettingPath, Written>();
  for (const path of settingPaths) {
    const { default: value }: Setting<unknown> = settings[path];
    const written = sources.map(({ values }) => values.get(path)).find((each) => each !== undefined);
    if (written !== undefined) merged.set(path, written);
    else if (value !== undefined) merged.set(path, { value, origin: 'default' });
  }
  return merged;
}

/** In a program, a number is clear if the name of the setting has its unit: `max-bytes`. */
function clearerUnitOf(path: SettingPath, written: Written): string | undefined {
  const { kind, removesRecords }: Setting<unknown> = settings[path];
  if (!removesRecords) return undefined;
  if (formOf(kind) === 'duration') return clearerUnit(String(written.value), timeUnits);
  const isComputed = written.origin === 'the program' && typeof written.value === 'number';
  return isComputed ? undefined : clearerUnit(String(written.value), byteUnits);
}

function withoutSecret(value: unknown, form: Form | undefined): unknown {
  return form === 'secret' || (form === 'url' && /[@?]/.test(inspect(value))) ? '(hidden)' : value;
}

function expectedBy({ issues }: z.ZodError): string {
  return issues[0]!.message.replace(/^expected /, '');
}

/**
 * A shell leaves `--data-dir=~/log` as it is, and no shell reads environment files and YAML.
 *
 * @returns `undefined` for a path that does not begin with the home directory, `null` if that
 *   directory is not known
 */
function inHome(path: string, home: string | undefined): string | null | undefined {
  const [prefix] = /^(~|\$HOME|\$\{HOME\})(?=\/|$)/.exec(path) ?? [];
  if (prefix === undefined) return undefined;
  return home ? `${home.replace(/\/+$/, '')}${path.slice(prefix.length)}` || '/' : null;
}

function shownValue(path: SettingPath, written: Written): string {
  const spelling = spellingOf(written);
  const form = formOf(settings[path].kind);
  if (form === 'duration' && isWithoutUnit(spelling)) return `${spelling} ms`;
  return form === 'size' && isWithoutUnit(spelling) ? `${spelling} B` : spelling;
}

/** Many programs count times in seconds. In a program's own settings milliseconds are usual. */
function missingUnits(written: ReadonlyMap<SettingPath, Written>): string[] {
  return [...written].flatMap(([path, each]) => {
    const spelling = spellingOf(each);
    if (formOf(settings[path].kind) !== 'duration' || each.origin === 'the program' || !isWithoutUnit(spelling))
      return [];
    const meant = quantityText(parseQuantity(spelling, timeUnits)!, timeUnits);
    return [
      `${path} (${each.origin}) has no unit: ${spelling} is taken as milliseconds, which is ${meant}. Write the unit`,
    ];
  });
}

function sentenceOf({ path, value, origin, expected }: ConfigurationProblem): string {
  const isMissing = value === undefined || value === '';
  const found = isMissing
    ? 'nothing'
    : inspect(value, { depth: 1, breakLength: Number.POSITIVE_INFINITY }).slice(0, 200);
  return `${path === '' ? origin : `${path} (${origin})`}: expected ${expected}, got ${found}`;
}
