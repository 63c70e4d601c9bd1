import { formOf, listed } from './kinds.js';
import { flagOf, isSettingPath, type Suggestion, settingPaths, suggestionFor, variableOf } from './names.js';
import { type SettingPath, settings } from './settings.js';

/** A value as it was written, and where. */
export interface Written {
  readonly value: unknown;
  /** How the value was spelled, if that differs from `String(value)`: `007` in YAML. */
  readonly spelling?: string;
  /** Such as `--join`, `COMMITLOG_JOIN`, `agent.yaml:3` or `default`. */
  readonly origin: string;
}

/** A value that cannot be used, or a name that is not a setting's. */
export interface Misplaced {
  readonly path: string;
  readonly value: unknown;
  readonly origin: string;
  readonly expected: string;
}

/** What one source says. */
export class Source {
  /** Which source this is, such as "the command line". */
  readonly name: string;
  readonly values: Map<SettingPath, Written> = new Map();
  readonly misplaced: Misplaced[] = [];

  constructor(name: string) {
    this.name = name;
  }

  /** Adds a value. Lists add up; any other setting may be repeated only with the same value. */
  set(path: SettingPath, written: Written): void {
    const before = this.values.get(path);
    if (before === undefined) {
      this.values.set(path, written);
      return;
    }
    const { value, origin } = written;
    if (formOf(settings[path].kind) === 'list') {
      const origins = before.origin === origin ? origin : `${before.origin}, ${origin}`;
      this.values.set(path, { value: [before.value, value].flatMap(listed), origin: origins });
    } else if (spellingOf(before) !== spellingOf(written)) {
      const expected = `one value: ${before.origin} has already set ${spellingOf(before)}`;
      this.misplaced.push({ path, value, origin, expected });
    }
  }

  /**
   * Refuses a name that is not a setting's.
   *
   * @param form writes the name of a setting as this source has it
   */
  refuse(unknown: Omit<Misplaced, 'expected'>, expected: string, form: (path: string) => string): void {
    const suggestion = suggestionFor(unknown.path);
    this.misplaced.push({ ...unknown, expected: suggestion ? suggested(suggestion, expected, form) : expected });
  }
}

function suggested({ path, isOlder }: Suggestion, expected: string, form: (path: string) => string): string {
  return isOlder ? `${form(path)}, the name of this setting in Commitlog` : `${expected} (did you mean ${form(path)}?)`;
}

export function spellingOf({ value, spelling }: Written): string {
  return spelling ?? (Array.isArray(value) ? value.join(',') : String(value));
}

const pathsByFlag = new Map(settingPaths.map((path) => [flagOf(path), path]));
const pathsByVariable = new Map(settingPaths.map((path) => [variableOf(path), path]));

/** A flag is followed by its value, or joined to it by `=`. A flag without a value means true. */
export function fromFlags(args: readonly string[]): Source {
  const source = new Source('the command line');
  for (let at = 0; at < args.length; at += 1) {
    const argument = args[at]!;
    const [flag, joined] = split(argument);
    const path = pathsByFlag.get(flag);
    if (path === undefined) {
      source.refuse({ path: flag, value: argument, origin: source.name }, 'a flag that --help lists', flagOf);
      // The value of an unknown flag is not a mistake of its own.
      if (flag.startsWith('-') && joined === undefined && args[at + 1]?.startsWith('-') === false) at += 1;
      continue;
    }
    const next = args[at + 1];
    const isAlone = joined === undefined && (next === undefined || next.startsWith('--'));
    const isSwitch = formOf(settings[path].kind) === 'boolean';
    source.set(path, { value: joined ?? (isAlone ? isSwitch || '' : next), origin: flag });
    if (joined === undefined && !isAlone) at += 1;
  }
  return source;
}

/**
 * Variables that begin with `COMMITLOG_`. An empty one sets nothing. Unknown ones are ignored,
 * because other programs use the same prefix: Kubernetes sets `COMMITLOG_ADMIN_SERVICE_HOST` for a
 * Service named `commitlog-admin`, Docker sets `COMMITLOG_PORT_7654_TCP` for a linked container,
 * and build servers set names like `COMMITLOG_VERSION`. Values of unknown variables are never
 * shown.
 *
 * A name that is nearly a setting's is refused: with `COMMITLOG_DATADIR`, the records would miss
 * their volume. A script may pass such a variable on as the flag, or as the right variable.
 *
 * @param given the paths of the settings that override the environment, and `config` with a file
 */
export function fromEnvironment(
  environment: Readonly<Record<string, string | undefined>>,
  given: ReadonlySet<string>,
): Source {
  const source = new Source('the environment');
  for (const [name, written] of Object.entries(environment)) {
    if (!/^commit_?log_/i.test(name) || written === undefined) continue;
    const value = withoutQuotes(written.trim());
    if (value === '') continue;
    const path = pathsByVariable.get(name);
    if (path !== undefined) source.set(path, { value, origin: name });
    else if (!isOfLinkedService(value)) {
      const meant = suggestionFor(name)?.path;
      if (meant === undefined || given.has(meant) || environment[variableOf(meant)]) continue;
      source.refuse({ path: name, value: name, origin: source.name }, 'the variable of a setting', variableOf);
    }
  }
  return source;
}

/** Docker keeps the quotes of a line `COMMITLOG_NODE_ID="n1"` in an `--env-file`. */
function withoutQuotes(value: string): string {
  return /^(["'])(.*)\1$/s.exec(value)?.[2] ?? value;
}

/** `COMMITLOG_RPC_PORT=tcp://10.0.0.5:8400` comes from Kubernetes or Docker. */
function isOfLinkedService(value: string): boolean {
  return /^(tcp|udp|sctp):\/\//.test(value);
}

/** Settings of a program. `undefined` sets nothing. */
export function fromProgram(given: Readonly<Record<string, unknown>>): Source {
  const source = new Source('the program');
  for (const [path, value] of Object.entries(given)) {
    if (value === undefined) continue;
    if (isSettingPath(path)) source.set(path, { value, origin: source.name });
    else source.refuse({ path, value, origin: source.name }, 'the path of a setting', String);
  }
  return source;
}

function split(argument: string): [flag: string, value: string | undefined] {
  const at = argument.indexOf('=');
  return at === -1 ? [argument, undefined] : [argument.slice(0, at), argument.slice(at + 1)];
}
