/** Checks the options of a call against its table. `options.ts` has the rows. */
import { inspect } from 'node:util';
import { invalidCall } from '../failures.js';
import type { DurationKind, Kind } from './option-kinds.js';

/** One option. */
export type Option<Value = unknown> = {
  readonly default?: Value;
  /**
   * Ignoring the option would lose data or skip a safety check. So a name that differs from it only
   * by case, `_` or `-` is refused. For an option with a former name, this protects that name.
   */
  readonly isGuard?: true;
  /** Warnings do not offer the option. */
  readonly isHidden?: true;
  /** The table for the fields of a value that is an object. */
  readonly parts?: OptionTable;
} & (PlainOption<Value> | RenamedOption<Value>);

interface PlainOption<Value> {
  /** Absent if any value is accepted, or if the code that converts the value checks it. */
  readonly kind?: Kind<Value>;
  readonly isRequired?: true;
  readonly formerName?: undefined;
}

/**
 * Programs for releases without the new name may have a field of their own with that name. So the
 * former name wins, and a value that is not meant for the new one only causes a warning.
 */
interface RenamedOption<Value> {
  readonly kind: DurationKind<Value>;
  readonly formerName: string;
}

export interface OptionTableSettings {
  /** Begins the message for options that are not an object. Without it, only `null` is refused. */
  readonly expected?: string;
  /** Programs pass a record, with or without its value, to copy its key and its other fields. */
  readonly takesRecord?: true;
}

type Given = Readonly<Record<string, unknown>>;

/** A program sets these to keep a call from taking effect, so ignoring one is never safe. */
const conditions = [
  {
    name: 'expectedOffset',
    spellings: /^expected[-_]?offset$/i,
    advice: 'use `log.append`, `log.appendBatch` or `log.delete`, or put it into a part of a transaction',
  },
  { name: 'logId', spellings: /^log[-_]?id$/i, advice: 'only `read` and `get` check it' },
  { name: 'dryRun', spellings: /^dry[-_]?run$/i, advice: 'only `groups.reset` has a dry run' },
] as const;

export class OptionTable {
  readonly #settings: OptionTableSettings;
  readonly #rows: readonly { readonly name: string; readonly option: Option }[];
  /** The options by their present and former names. */
  readonly #byName = new Map<string, Option>();
  /** The names of the guards by their {@link plainName}. */
  readonly #guards = new Map<string, string>();

  constructor(rows: Readonly<Record<string, Option>>, settings: OptionTableSettings = {}) {
    this.#settings = settings;
    this.#rows = Object.entries(rows).map(([name, option]) => ({ name, option }));
    for (const { name, option } of this.#rows) {
      const firstName = option.formerName ?? name;
      this.#byName.set(firstName, option).set(name, option);
      if (option.isGuard) this.#guards.set(plainName(firstName), firstName);
    }
  }

  /**
   * Runs for every append, so it allocates nothing for known options.
   *
   * @param call name of the call, for messages
   * @throws CommitlogError `INVALID_ARGUMENT`
   */
  check(call: string, options: unknown, warnings: OptionWarnings | undefined): void {
    const { expected } = this.#settings;
    if (expected !== undefined && (!isObject(options) || Array.isArray(options))) {
      throw invalidCall(`${expected}, got ${inspect(options, { depth: 0 })}`);
    }
    if (options === null) throw invalidCall('options: expected an object or undefined, got null');
    if (!isObject(options)) return;
    for (const key in options) {
      if (options[key] === undefined) continue;
      const option = this.#byName.get(key);
      if (option === undefined) this.#checkUnknown(call, key, options, warnings);
      else if (isIgnored(key, option, options)) warnings?.ignored(call, key, option, options);
      else if (isObject(options[key])) option.parts?.check(key, options[key], warnings);
    }
    // By row, because `for…in` misses the getters of a class.
    for (let index = 0; index < this.#rows.length; index++) {
      const { name, option } = this.#rows[index]!;
      if (option.kind !== undefined) optionValue(name, option, options);
    }
  }

  /** The value or the default of each option. Call {@link check} first. */
  values(options: object): Given {
    return Object.fromEntries(
      this.#rows.map(({ name, option }) => [name, optionValue(name, option, options as Given)]),
    );
  }

  /** Refuses an unknown key that is not safe to ignore, and warns of any other. */
  #checkUnknown(call: string, key: string, options: Given, warnings: OptionWarnings | undefined): void {
    const guard = this.#guards.get(plainName(key));
    // Parsers of command lines return both `dry-run` and `dryRun`. The option takes effect then.
    if (guard !== undefined && options[guard] === undefined) throw misspelled(key, guard);
    const isRecord = this.#settings.takesRecord === true && ('value' in options || 'term' in options);
    // Programs pass a record or the context of a handler. Its `logId` says where it came from.
    const isInput = isRecord || 'attempt' in options;
    for (const { name, spellings, advice } of conditions) {
      if (!spellings.test(key) || options[key] === false || (name === 'logId' && isInput)) continue;
      if (!this.#byName.has(name)) throw invalidCall(`${call} would ignore the option ${key}: ${advice}`);
      if (options[name] === undefined) throw misspelled(key, name);
    }
    if (!isRecord) warnings?.unknown(call, key.slice(0, 64), this.#byName);
  }
}

function optionValue(name: string, option: Option, options: Given): unknown {
  const value = options[name];
  if (option.formerName !== undefined) {
    const { kind, formerName } = option;
    if (options[formerName] !== undefined) return kind.former.read(formerName, options[formerName]);
    return kind.isMeant(value) ? kind.read(name, value) : option.default;
  }
  if (value === undefined && !option.isRequired) return option.default;
  return option.kind === undefined ? value : option.kind.read(name, value);
}

/** Whether {@link optionValue} ignores the value that a renamed option has under `key`. */
function isIgnored(key: string, option: Option, options: Given): option is Option & RenamedOption<unknown> {
  if (option.formerName === undefined || key === option.formerName) return false;
  return options[option.formerName] !== undefined || !option.kind.isMeant(options[key]);
}

function isObject(value: unknown): value is Given {
  return typeof value === 'object' && value !== null;
}

function plainName(key: string): string {
  return key.replace(/[-_]/g, '').toLowerCase();
}

function misspelled(key: string, meant: string): Error {
  return invalidCall(`unknown option "${key}": did you mean "${meant}"?`);
}

const warningsMax = 100;

/** Warns of the options that calls ignore, once for each. */
export class OptionWarnings {
  readonly #warn: (message: string) => void;
  readonly #reported = new Set<string>();

  constructor(warn: (message: string) => void) {
    this.#warn = warn;
  }

  unknown(call: string, key: string, known: ReadonlyMap<string, Option>): void {
    if (!this.#isNew(call, key)) return;
    const names = [...known].flatMap(([name, { isHidden }]) => (isHidden ? [] : name)).join(', ');
    this.#warn(`${call} has no option ${inspect(key)}: expected ${names === '' ? 'none' : `one of ${names}`}`);
  }

  ignored(call: string, name: string, { kind, formerName }: RenamedOption<unknown>, options: Given): void {
    if (!this.#isNew(call, name)) return;
    if (options[formerName] !== undefined) {
      this.#warn(`${call} ignores ${name}, because ${formerName} is set too: remove one of them`);
    } else {
      const problem = `expected a value such as ${kind.example}, got ${inspect(options[name], { depth: 0 })}`;
      this.#warn(`${call} ignores ${name}: ${problem}`);
    }
  }

  #isNew(call: string, name: string): boolean {
    const key = `${call} ${name}`;
    if (this.#reported.has(key) || this.#reported.size === warningsMax) return false;
    this.#reported.add(key);
    return true;
  }
}
