import { FunctionMap, type Model, newModelFromString } from 'casbin';
import { AuthError, wordsOf } from '../errors.js';
import { requireComplete } from './ending.js';

/** One role definition of a model, `g = _, _` for example. */
export interface RoleDefinition {
  /** Number of values in a line of this kind. */
  readonly valueCount: number;
  /**
   * The field of the request that the matcher looks up in these roles, if it is one of these two.
   */
  readonly field: 'subject' | 'object' | undefined;
}

/** A checked Casbin model, and the properties that checking a policy needs. */
export interface AccessModel {
  /** Returns a new copy without a policy. */
  makeModel(): Model;
  /**
   * Fields of a rule in their order: `sub`, `obj`, `act`, and optionally `eft`, `priority` and
   * others.
   */
  readonly fields: readonly string[];
  /**
   * Positions of the fields that are compared with the request: the first three, not counting
   * `priority`.
   */
  readonly subjectAt: number;
  readonly objectAt: number;
  readonly actionAt: number;
  /** Role definitions by their names: `g`, `g2` and so on. */
  readonly roles: ReadonlyMap<string, RoleDefinition>;
  /**
   * Whether subjects are compared by `==` or roles only, so that a rule must contain the exact
   * name.
   */
  readonly hasLiteralSubjects: boolean;
  /** Whether the subject of a rule may be a role. */
  readonly hasSubjectRoles: boolean;
  /** Whether a rule may have `*` as its subject. */
  readonly hasAnySubject: boolean;
  /**
   * Whether logs are compared by `==` or roles only, so that the matcher gives `*` no special
   * meaning.
   */
  readonly isLiteral: boolean;
  /** Whether logs are compared by `keyMatch`, where a rule may end in `*`. */
  readonly hasPrefixPatterns: boolean;
  /** Whether actions are compared by `==`, so that a rule must contain the exact name. */
  readonly hasLiteralActions: boolean;
  /** Whether a rule may have `*` as its action. */
  readonly hasAnyAction: boolean;
  /** Whether rules that deny have an effect. */
  readonly heedsDeny: boolean;
  /** Whether a request is allowed if no rule applies. */
  readonly allowsByDefault: boolean;
  /** Whether the first rule that applies decides, so that a denial can have exceptions. */
  readonly hasPriorities: boolean;
}

const sections = ['request_definition', 'policy_definition', 'role_definition', 'policy_effect', 'matchers'];

/** The same model, except that a request always needs a rule that allows it. */
export function denyingByDefault(model: AccessModel): AccessModel {
  if (!model.allowsByDefault) return model;
  const makeModel = (): Model => {
    const made = model.makeModel();
    made.model.get('e')!.get('e')!.value = effects[2]!;
    return made;
  };
  return { ...model, makeModel, allowsByDefault: false };
}

/**
 * Reads a model file. Casbin ignores what it does not know, and a matcher that was cut short allows
 * too much. So the matcher must use every field of request and policy, and nothing else.
 *
 * @throws AuthError `policy`
 */
export function readModel(text: string, path: string): AccessModel {
  const refuse = (why: string): AuthError => new AuthError('policy', `${path}: ${why}`, { path });
  requireComplete(text, path);
  requireKnownSections(text, refuse);
  let model: Model;
  try {
    model = newModelFromString(text);
  } catch (error) {
    throw refuse(`not a Casbin model: ${wordsOf(error)}`);
  }
  if (text.trimEnd().endsWith('\\')) throw refuse('the last line continues on a next line, which is missing');
  for (const section of ['r', 'p', 'e', 'm']) {
    if ((model.model.get(section)?.size ?? 0) > 1)
      throw refuse(`expected one definition of "${section}", found several`);
  }
  const request = model.model.get('r')!.get('r')?.tokens ?? [];
  const policy = model.model.get('p')!.get('p')?.tokens ?? [];
  const matcher = model.model.get('m')!.get('m')?.value ?? '';
  const effect = model.model.get('e')!.get('e')?.value ?? '';
  if (request.length !== 3) {
    throw refuse(
      `expected a request of subject, object and action (r = sub, obj, act), found ${request.length} fields`,
    );
  }
  const compared = policy.filter((token) => token !== 'p_priority');
  if (compared.length < 3) throw refuse(`expected p = sub, obj, act, found ${compared.length} fields`);
  if (/[&|=!<>~+*/%,-]$/.test(matcher.trimEnd())) throw refuse('the matcher ends in an operator: was it cut short?');
  requireEveryField(matcher, [...request, ...policy], refuse);
  const definitions = model.model.get('g') ?? new Map<string, { readonly value: string }>();
  requireKnownFunctions(matcher, [...definitions.keys()], refuse);
  requirePatternsOfPolicy(matcher, refuse);
  if (effect === subjectPriority) {
    throw refuse(
      'the policy effect subjectPriority is not supported, because Casbin can order the rules so that a denial is lost. Use the effect "priority(p.eft) || deny"',
    );
  }
  if (!effects.includes(effect)) throw refuse(`unknown policy effect "${effect}": was it cut short?`);
  const [subject, object, action] = request as [string, string, string];
  const [ofSubject, ofObject, ofAction] = compared as [string, string, string];
  const hasEffectField = policy.includes('p_eft');
  const withoutRoles = matcher.replace(/\bg\d*\([^)]*\)/g, '');
  const fieldOf = (role: string): RoleDefinition['field'] => {
    const field = new RegExp(`\\b${role}\\(\\s*(\\w+)`).exec(matcher)?.[1];
    return field === subject ? 'subject' : field === object ? 'object' : undefined;
  };
  return {
    makeModel: () => newModelFromString(text),
    fields: policy.map((token) => token.slice(2)),
    subjectAt: policy.indexOf(ofSubject),
    objectAt: policy.indexOf(ofObject),
    actionAt: policy.indexOf(ofAction),
    roles: new Map(
      [...definitions].map(([name, { value }]) => [
        name,
        { valueCount: value.split(',').length, field: fieldOf(name) },
      ]),
    ),
    hasLiteralSubjects: isComparedLiterally(withoutRoles, subject),
    hasSubjectRoles: new RegExp(`\\bg\\d*\\(\\s*${subject}\\s*,\\s*${ofSubject}\\b`).test(matcher),
    hasAnySubject: isComparedWithAny(matcher, ofSubject),
    isLiteral: isComparedLiterally(withoutRoles, object),
    hasPrefixPatterns: new RegExp(`keyMatch\\(\\s*${object}\\s*,\\s*p_\\w+\\s*\\)`).test(matcher),
    hasLiteralActions: isComparedLiterally(matcher, action),
    hasAnyAction: isComparedWithAny(matcher, ofAction),
    heedsDeny: hasEffectField && effect !== effects[0],
    allowsByDefault: effect === effects[1],
    hasPriorities: effect === effects[3],
  };
}

/** The supported policy effects, as Casbin writes them. The first one ignores denials. */
const effects = [
  'some(where (p_eft == allow))',
  '!some(where (p_eft == deny))',
  'some(where (p_eft == allow)) && !some(where (p_eft == deny))',
  'priority(p_eft) || deny',
];
/**
 * Casbin compares two subjects only if one inherits from the other, which does not define an order
 * for all rules.
 */
const subjectPriority = 'subjectPriority(p_eft) || deny';

function requireKnownSections(text: string, refuse: (why: string) => AuthError): void {
  for (const [at, line] of text.split('\n').entries()) {
    const name = /^\s*\[(.*)\]\s*$/.exec(line)?.[1];
    if (name !== undefined && !sections.includes(name)) {
      throw refuse(`line ${at + 1}: expected one of the sections ${sections.join(', ')}, found "${name}"`);
    }
  }
}

/** Fields that Casbin evaluates itself: the matcher need not use them. */
const decideAlone = ['p_eft', 'p_priority'];

function requireEveryField(matcher: string, fields: readonly string[], refuse: (why: string) => AuthError): void {
  const named: readonly string[] = withoutStrings(matcher).match(/\b[rp]_\w+/g) ?? [];
  const dotted = (field: string): string => field.replace('_', '.');
  const unknown = named.find((name) => !fields.includes(name));
  if (unknown !== undefined) throw refuse(`the matcher uses ${dotted(unknown)}, which is not defined`);
  const unused = fields.find((field) => !decideAlone.includes(field) && !named.includes(field));
  if (unused === undefined) return;
  throw refuse(`the matcher does not use ${dotted(unused)}, so it would allow too much: was it cut short?`);
}

function requireKnownFunctions(matcher: string, roles: readonly string[], refuse: (why: string) => AuthError): void {
  const known = new Set([...FunctionMap.loadFunctionMap().getFunctions().keys(), 'eval', ...roles]);
  for (const [, name] of withoutStrings(matcher).matchAll(/\b(?!in\b)(\w+)\s*\(/g)) {
    if (!known.has(name!)) throw refuse(`the matcher calls "${name}", expected one of ${[...known].join(', ')}`);
  }
}

/**
 * Refuses patterns taken from the request: a client could then choose the pattern that decides
 * about its own request.
 */
function requirePatternsOfPolicy(matcher: string, refuse: (why: string) => AuthError): void {
  const calls = withoutStrings(matcher).matchAll(/\b(keyMatch\d?|regexMatch|globMatch|ipMatch)\(([^()]*)\)/g);
  for (const [call, name, values] of calls) {
    const pattern = values!.split(',')[1]?.trim() ?? '';
    if (/^(p_\w+|"")$/.test(pattern)) continue;
    throw refuse(`"${call}" does not take its pattern (the second value) from the policy. Expected ${name}(r.x, p.x)`);
  }
}

function withoutStrings(matcher: string): string {
  return matcher.replace(/"[^"]*"|'[^']*'/g, '""');
}

/** Whether the matcher only compares a field of the request by `==`. */
function isComparedLiterally(matcher: string, field: string): boolean {
  const comparison = new RegExp(`\\b${field}\\s*==\\s*[\\w"'*]+|[\\w"'*]+\\s*==\\s*${field}\\b`, 'g');
  return !matcher.replaceAll(comparison, '').includes(field);
}

/** Whether the matcher accepts `*` in a field of the policy. */
function isComparedWithAny(matcher: string, field: string): boolean {
  return new RegExp(`\\b${field}\\s*==\\s*["']\\*["']`).test(matcher);
}
