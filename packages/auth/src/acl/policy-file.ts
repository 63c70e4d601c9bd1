import { AuthError, wordsOf } from '../errors.js';
import type { GiveWay } from '../give-way.js';
import {
  externalPrefix,
  externalSubjectProblem,
  isExternalPattern,
  parseNodeUri,
  subjectProblem,
} from '../principal.js';
import { requireComplete } from './ending.js';
import { isGroupPattern, isLogPattern } from './log-pattern.js';
import type { AccessModel } from './model-file.js';
import { parseRuleName } from './names.js';
import { isWithoutValues, valuesOf } from './policy-csv.js';

/** One rule (`p`) or role membership (`g`, `g2`, …) of a policy. */
export interface PolicyLine {
  /** From 1. */
  readonly number: number;
  /** The line as written, without surrounding spaces. */
  readonly text: string;
  /** Name of the definition in the model that the line belongs to. */
  readonly kind: string;
  /** Without the `group:` of a name. */
  readonly values: string[];
  /** Whether the line names consumer groups alone, as in `group:billing`. */
  readonly isGroupOnly: boolean;
}

/** Maximum number of rules and role memberships. Casbin walks all of them for a decision. */
export const linesMax = 10_000;
/** Maximum length of a line. Parsing a file of 1 MiB that is one line would take seconds. */
const lineCharactersMax = 10_000;
/** Maximum number of problems in one error message. */
const problemsMax = 20;

/**
 * Reads a policy file, and refuses lines that Casbin would ignore.
 *
 * @param actions that a rule may name
 * @throws AuthError `policy`, which names each problem with its line
 */
export async function readPolicy(
  text: string,
  path: string,
  model: AccessModel,
  actions: ReadonlySet<string>,
  giveWay: GiveWay,
): Promise<readonly PolicyLine[]> {
  requireComplete(text, path);
  const written = text
    .split('\n')
    .map((line, at) => ({ number: at + 1, text: line.trim() }))
    .filter((line) => !isWithoutValues(line.text));
  // Before anything is parsed, which would take seconds.
  if (written.length > linesMax) {
    const why = `${path} has ${written.length} rules and role memberships, expected at most ${linesMax}. Use roles and prefixes such as orders-*`;
    throw new AuthError('policy', why, { path });
  }
  const problems: string[] = [];
  const lines: PolicyLine[] = [];
  for (const line of written) {
    await giveWay();
    try {
      if (line.text.length > lineCharactersMax) throw new Error(`it is longer than ${lineCharactersMax} characters`);
      const [kind = '', ...values] = valuesOf(line.text);
      lines.push(checkLine({ ...line, kind, ...parsedValues(kind, values, model) }, model, actions));
    } catch (error) {
      problems.push(`line ${line.number}: ${wordsOf(error)}: ${line.text.slice(0, 80)}`);
    }
  }
  if (problems.length === 0) problems.push(...problemsOfWhole(lines, model));
  if (problems.length === 0 && !text.endsWith('\n')) problems.push(...problemsOfEnd(lines, model));
  if (problems.length === 0) return lines.map((line) => withEffect(line, model));
  const named = problems.slice(0, problemsMax);
  if (problems.length > named.length) named.push(`and ${problems.length - named.length} more`);
  throw new AuthError('policy', `${path}: ${named.join('; ')}`, { path });
}

function parsedValues(
  kind: string,
  values: string[],
  { objectAt, roles }: AccessModel,
): Pick<PolicyLine, 'values' | 'isGroupOnly'> {
  const at = kind === 'p' ? objectAt : roles.get(kind)?.field === 'object' ? 0 : undefined;
  if (at === undefined || at >= values.length) return { values, isGroupOnly: false };
  const { name, isGroupOnly } = parseRuleName(values[at]!);
  return { values: values.with(at, name), isGroupOnly };
}

function problemsOfWhole(lines: readonly PolicyLine[], model: AccessModel): string[] {
  const rules = lines.filter(({ kind }) => kind === 'p');
  if (rules.length === 0) return ['it has no rule, so all requests would be denied. A rule begins with "p,"'];
  return [...model.roles].flatMap(([kind, { field }]) => {
    const memberships = lines.filter((line) => line.kind === kind);
    const used = new Set([
      ...rules.map(({ values }) => values[field === 'object' ? model.objectAt : model.subjectAt]!),
      ...memberships.map(({ values }) => values[0]!),
    ]);
    return memberships
      .filter(({ values }) => !used.has(values[1]!))
      .map(({ number, values }) => `line ${number}: no rule uses "${values[1]}". Check its spelling`);
  });
}

/**
 * Many editors save no line feed at the end, so the last line is accepted without. If it lacks the
 * effect that all other rules have, the file was probably cut short, and the lost effect may be a
 * denial.
 */
function problemsOfEnd(lines: readonly PolicyLine[], { fields }: AccessModel): string[] {
  const last = lines.at(-1)!;
  const others = lines.slice(0, -1).filter(({ kind }) => kind === 'p');
  const isShorter = others.length > 0 && others.every(({ values }) => values.length === fields.length);
  const isCut = last.kind === 'p' && last.values.length < fields.length && (isShorter || /[,;]$/.test(last.text));
  if (!isCut) return [];
  return [`line ${last.number}: the file ends in the middle of this line. If it is complete, end it with a line feed`];
}

/** Casbin takes a rule without effect for one that allows. */
function withEffect(line: PolicyLine, { fields }: AccessModel): PolicyLine {
  if (line.kind !== 'p' || line.values.length === fields.length) return line;
  return { ...line, values: [...line.values, 'allow'] };
}

/** @throws Error that says what is wrong with the line */
function checkLine(line: PolicyLine, model: AccessModel, actions: ReadonlySet<string>): PolicyLine {
  const { kind, values, isGroupOnly } = line;
  const role = model.roles.get(kind);
  if (role !== undefined) {
    requireCount(values, role.valueCount, role.valueCount);
    if (role.field === 'subject') {
      requireNameOrPattern(values[0]!);
      requirePossibleName(values[1]!);
    }
    if (role.field === 'object') requireKnownObject(values[0]!, isGroupOnly, model);
  } else if (kind === 'p') {
    const optional = model.fields.at(-1) === 'eft' ? 1 : 0;
    requireCount(values, model.fields.length - optional, model.fields.length);
    requireKnownSubject(values[model.subjectAt]!, model);
    requireKnownObject(values[model.objectAt]!, isGroupOnly, model);
    requireKnownAction(values[model.actionAt]!, model, actions);
    if (isGroupOnly) requireGroupAction(values[model.actionAt]!);
    requireKnownEffect(values[model.fields.indexOf('eft')], model);
    requirePriority(values[model.fields.indexOf('priority')]);
  } else {
    const kinds = ['p', ...model.roles.keys()].map((known) => `"${known},"`);
    throw new Error(`expected a line that begins with ${kinds.join(' or ')}`);
  }
  return line;
}

function requireCount(values: readonly string[], min: number, max: number): void {
  if (values.length < min || values.length > max) {
    const expected = min === max ? `${max}` : `${min} or ${max}`;
    throw new Error(`expected ${expected} values after the first comma, found ${values.length}`);
  }
  if (values.includes('')) throw new Error('a value is empty');
}

function requireKnownSubject(subject: string, model: AccessModel): void {
  if (!model.hasLiteralSubjects || (model.hasAnySubject && subject === '*')) return;
  if (isExternalPattern(subject) && !model.hasSubjectRoles) {
    throw new Error(`this model compares whole names, so "${subject}" matches no subject: use a model with roles`);
  }
  requireNameOrPattern(subject);
}

function requireNameOrPattern(name: string): void {
  requirePossibleName(isExternalPattern(name) ? name.slice(0, -1) : name);
}

/**
 * A rule for a name that no client can have would silently do nothing, even if it is a denial.
 */
function requirePossibleName(name: string): void {
  if (/^spiffe:/i.test(name)) {
    if (parseNodeUri(name) === undefined) throw new Error(`"${name}" is not of the form spiffe://<cluster>/node/<id>`);
    return;
  }
  const problem = name.startsWith(externalPrefix)
    ? externalSubjectProblem(name)
    : subjectProblem(name.replace(/^role:/i, ''));
  if (problem !== undefined) throw new Error(`"${name}" cannot be the name of a client or role: ${problem}`);
}

function requirePriority(priority: string | undefined): void {
  if (priority === undefined || /^-?\d{1,9}$/.test(priority)) return;
  throw new Error(`expected an integer for the priority, found "${priority}"`);
}

function requireKnownObject(object: string, isGroup: boolean, { isLiteral, hasPrefixPatterns }: AccessModel): void {
  if (!isLiteral && !hasPrefixPatterns) return;
  if (isLiteral && object.endsWith('*') && object !== '*') {
    throw new Error(
      `this model compares whole names, so "${object}" matches no ${isGroup ? 'group' : 'log'}: use a model with keyMatch`,
    );
  }
  if (isGroup) {
    // A denial for " billing" would silently do nothing.
    if (isGroupPattern(object) && !/^\s/.test(object)) return;
    throw new Error(`expected the name of a group or a prefix followed by "*" right after "group:", found "${object}"`);
  }
  if (isLogPattern(object)) return;
  throw new Error(`"${object}" is neither the name of a log nor a prefix followed by "*", nor "group:" with a name`);
}

function requireGroupAction(action: string): void {
  if (action !== 'produce' && action !== 'consume') return;
  throw new Error(`expected join, admin or describe for a group, found "${action}": a rule for its logs allows that`);
}

function requireKnownAction(
  action: string,
  { hasLiteralActions, hasAnyAction }: AccessModel,
  actions: ReadonlySet<string>,
): void {
  if (actions.has(action) || (action === '*' && hasAnyAction)) return;
  if (!hasLiteralActions) return;
  const any = hasAnyAction ? ', or * for all of them' : '';
  throw new Error(`unknown action "${action}": expected one of ${[...actions].join(', ')}${any}`);
}

function requireKnownEffect(effect: string | undefined, { heedsDeny }: AccessModel): void {
  if (effect === undefined || effect === 'allow') return;
  if (effect !== 'deny') throw new Error(`expected "allow" or "deny" at the end, found "${effect}"`);
  if (!heedsDeny) throw new Error("the model's policy effect ignores denials, so this line would do nothing");
}
