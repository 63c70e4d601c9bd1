import { type Adapter, Enforcer, FunctionMap, type Model, newEnforcerWithClass } from 'casbin';
import { AuthError, wordsOf } from '../errors.js';
import type { GiveWay } from '../give-way.js';
import { anonymous } from '../principal.js';
import { Recent } from '../recent.js';
import { type AccessModel, denyingByDefault, readModel } from './model-file.js';
import { type NameKind, partitionedLogOf, scheduleTargetsOf } from './names.js';
import { linesMax, type PolicyLine, readPolicy } from './policy-file.js';
import { Roles } from './roles.js';

/** The answer of a policy to a request. */
export interface Decision {
  readonly isAllowed: boolean;
  /**
   * The line that decided. Missing if no line applies, which the usual models treat as a denial.
   */
  readonly line?: { readonly number: number; readonly text: string };
  /** Explanation for people. */
  readonly reason: string;
}

/** Text and path of a file. */
export interface PolicySource {
  readonly text: string;
  readonly path: string;
}

/** The rules for one kind of name. */
interface Rules {
  readonly ofAll: Enforcer;
  /** Decides about requests without an identity. */
  readonly ofAnonymous: Enforcer;
}

type RulesByKind = Readonly<Record<NameKind, Rules>>;

interface Request {
  readonly subject: string;
  readonly action: string;
  readonly kind: NameKind;
}

/** A checked model with its policy. Immutable. */
export class Policy {
  readonly lineCount: number;
  readonly #rules: RulesByKind;
  readonly #describeRules: RulesByKind;
  /** Lines by the identity of their values: Casbin returns the array that it was given. */
  readonly #lines: ReadonlyMap<readonly string[], PolicyLine>;
  /** The place of each rule in the order of priorities, by the number of its line. */
  readonly #ranks: ReadonlyMap<number, number>;
  readonly #path: string;
  readonly #model: AccessModel;

  private constructor(
    rules: RulesByKind,
    describeRules: RulesByKind,
    lines: readonly PolicyLine[],
    path: string,
    model: AccessModel,
  ) {
    this.#rules = rules;
    this.#describeRules = describeRules;
    this.#lines = new Map(lines.map((line) => [line.values, line]));
    this.#ranks = new Map(rulesIn(rules.group.ofAll).policy.map((values, at) => [this.#lines.get(values)!.number, at]));
    this.#path = path;
    this.#model = model;
    this.lineCount = lines.length;
  }

  /**
   * @param giveWay called between lines, of which there may be 10,000
   * @throws AuthError `policy` for the first invalid file
   */
  static async read(
    model: PolicySource,
    policy: PolicySource,
    actions: ReadonlySet<string>,
    giveWay: GiveWay = () => undefined,
  ): Promise<Policy> {
    const checked = readModel(model.text, model.path);
    const lines = await readPolicy(policy.text, policy.path, checked, actions, giveWay);
    let rules: RulesByKind;
    let describeRules: RulesByKind;
    try {
      rules = await rulesByKind(lines, checked);
      await giveWay();
      describeRules = await rulesByKind(linesForDescribe(lines, checked), denyingByDefault(checked));
    } catch (error) {
      throw new AuthError('policy', `${model.path}: Casbin cannot use it: ${wordsOf(error)}`, { path: model.path });
    }
    await tryEach(rules.group.ofAll, lines, checked, { model: model.path, policy: policy.path }, giveWay);
    return new Policy(rules, describeRules, lines, policy.path, checked);
  }

  /** `join` is always about a group. */
  decide(subject: string, action: string, name: string, kind: NameKind = 'log'): Decision {
    const request: Request = { subject, action, kind: action === 'join' ? 'group' : kind };
    const targets = request.kind === 'log' ? scheduleTargetsOf(name) : undefined;
    if (targets !== undefined) {
      const decisions = targets.map((target) => this.decide(subject, action, target));
      return decisions.find(({ isAllowed }) => isAllowed) ?? decisions[0]!;
    }
    const decision = this.#decideByRules(request, name);
    return action === 'describe' && decision.line === undefined ? this.#impliedDescribe(request, name) : decision;
  }

  /**
   * Without a rule for `describe`, a subject has it if its other permissions show as much. It gains
   * no knowledge, but can create tokens for monitors.
   */
  #impliedDescribe({ subject, kind }: Request, name: string): Decision {
    const may = (action: string): boolean => this.decide(subject, action, name, kind).isAllowed;
    const isAllowed = kind === 'group' ? may('join') || may('admin') : may('consume') && may('admin');
    const others = kind === 'group' ? 'join or admin' : 'both consume and admin';
    const reason = isAllowed
      ? `the subject has ${others}, which includes it`
      : `no line allows describe by name, and the subject does not have ${others}`;
    return { isAllowed, reason };
  }

  /**
   * A denial of a partitioned log's name covers its partitions and their dead letters. A rule that
   * allows the name does not.
   */
  #decideByRules(request: Request, name: string): Decision {
    const own = this.#decideByName(request, name);
    const partitioned = request.kind === 'log' && !isDeniedExpressly(own) ? partitionedLogOf(name) : undefined;
    if (partitioned === undefined) return own;
    const whole = this.#decideByName(request, partitioned);
    return isDeniedExpressly(whole) && !this.#isException(request, name, whole) ? whole : own;
  }

  /** Whether a rule with a higher priority overrides a denial. A literal `*` never does. */
  #isException(request: Request, name: string, denial: Decision): boolean {
    if (!this.#model.hasPriorities) return false;
    const { line } = this.#ask(request, name);
    return line !== undefined && this.#ranks.get(line.number)! < this.#ranks.get(denial.line!.number)!;
  }

  /**
   * A model that compares whole names gives `*` no meaning. Its policies use `*` for all logs, so
   * this also asks for the log `*`. A denial of either wins.
   */
  #decideByName(request: Request, name: string): Decision {
    const named = this.#ask(request, name);
    if (!this.#model.isLiteral || name === '*' || isDeniedExpressly(named)) return named;
    const any = this.#ask(request, '*');
    return isDeniedExpressly(any) || any.isAllowed ? any : named;
  }

  #ask({ subject, action, kind }: Request, object: string): Decision {
    const isAnonymous = subject === anonymous;
    const rules = action === 'describe' ? this.#describeRules : this.#rules;
    const enforcer = rules[kind][isAnonymous ? 'ofAnonymous' : 'ofAll'];
    let answer: [boolean, string[]] = [this.#model.allowsByDefault, []];
    try {
      // Without rules, Casbin runs the matcher with empty values, which as patterns match all.
      if (rulesIn(enforcer).policy.length > 0) answer = enforcer.enforceExSync(subject, object, action);
    } catch (error) {
      return { isAllowed: false, reason: `the policy could not be evaluated: ${wordsOf(error)}` };
    }
    const [isAllowed, values] = answer;
    const line = this.#lines.get(values);
    // Some models allow everything that no line denies.
    if (line === undefined && isAnonymous) {
      return { isAllowed: false, reason: `no line that names "${anonymous}" allows it` };
    }
    if (line === undefined) return { isAllowed, reason: isAllowed ? 'no line denies it' : 'no line allows it' };
    const verb = isAllowed ? 'allows' : 'denies';
    const { number, text } = line;
    return { isAllowed, line: { number, text }, reason: `line ${number} of ${this.#path} ${verb} it: ${text}` };
  }
}

/** A name without `group:` stands for both the log and the group, so groups have all lines. */
async function rulesByKind(lines: readonly PolicyLine[], model: AccessModel): Promise<RulesByKind> {
  const ofLogs = lines.filter(({ isGroupOnly }) => !isGroupOnly);
  const group = await rulesOf(lines, model);
  return { group, log: ofLogs.length === lines.length ? group : await rulesOf(ofLogs, model) };
}

/**
 * Returns all denials, and the permissions that name `describe`. A policy that is older than this
 * action may allow `*` and then deny each action for one log. That log must stay hidden.
 */
function linesForDescribe(lines: readonly PolicyLine[], { fields, actionAt }: AccessModel): readonly PolicyLine[] {
  const effectAt = fields.indexOf('eft');
  return lines.filter(
    ({ kind, values }) => kind !== 'p' || values[effectAt] === 'deny' || values[actionAt]!.includes('describe'),
  );
}

async function rulesOf(lines: readonly PolicyLine[], model: AccessModel): Promise<Rules> {
  const ofAll = await enforcerOf(lines, model);
  return { ofAll, ofAnonymous: await enforcerOf(await linesForAnonymous(lines, model), model) };
}

/** The values of the rules, in the order in which Casbin tries them. */
function rulesIn(enforcer: Enforcer): { policy: string[][] } {
  return enforcer.getModel().model.get('p')!.get('p')!;
}

async function enforcerOf(lines: readonly PolicyLine[], model: AccessModel): Promise<Enforcer> {
  const enforcer = await newEnforcerWithClass(CompilingEnforcer, model.makeModel(), adapterOf(lines));
  for (const kind of model.roles.keys()) enforcer.setNamedRoleManager(kind, new Roles());
  await enforcer.buildRoleLinks();
  return enforcer;
}

/**
 * Returns the lines that apply to requests without an identity: all denials, and permissions that
 * name `anonymous` or a role of it. So a permission for the subject `*` does not open a log to
 * everyone.
 */
async function linesForAnonymous(lines: readonly PolicyLine[], model: AccessModel): Promise<readonly PolicyLine[]> {
  const roles = new Roles();
  for (const { kind, values } of lines) {
    if (model.roles.get(kind)?.field === 'subject') await roles.addLink(values[0]!, values[1]!);
  }
  const effectAt = model.fields.indexOf('eft');
  return lines.filter(
    ({ kind, values }) =>
      kind !== 'p' || values[effectAt] === 'deny' || roles.syncedHasLink(anonymous, values[model.subjectAt]!),
  );
}

/**
 * Runs the matcher with each rule. An invalid pattern or expression is only found by running it,
 * and would otherwise make the matcher deny later requests.
 *
 * @throws AuthError `policy`
 */
async function tryEach(
  enforcer: Enforcer,
  lines: readonly PolicyLine[],
  { subjectAt, objectAt, actionAt }: AccessModel,
  paths: { readonly model: string; readonly policy: string },
  giveWay: GiveWay,
): Promise<void> {
  const rules = rulesIn(enforcer);
  const all = rules.policy;
  for (const { number, values } of lines.filter(({ kind }) => kind === 'p')) {
    await giveWay();
    rules.policy = [values];
    try {
      enforcer.enforceSync(...[subjectAt, objectAt, actionAt].map((field) => values[field]));
    } catch (error) {
      const why = `${paths.policy}: line ${number}: the matcher of ${paths.model} cannot be run with it: ${wordsOf(error)}`;
      throw new AuthError('policy', why, { path: paths.policy });
    }
  }
  rules.policy = all;
}

/** Caches the patterns of `regexMatch`, which Casbin compiles for each comparison. */
class CompilingEnforcer extends Enforcer {
  protected override fm: FunctionMap = withCompiledPatterns(FunctionMap.loadFunctionMap());
}

function withCompiledPatterns(functions: FunctionMap): FunctionMap {
  // Patterns come from the policy, so there are at most as many as lines.
  const compiled = new Recent<RegExp>(linesMax);
  functions.getFunctions().set('regexMatch', (text: unknown, pattern: unknown): boolean => {
    const source = String(pattern);
    let regExp = compiled.get(source);
    if (regExp === undefined) {
      regExp = new RegExp(source);
      compiled.set(source, regExp);
    }
    return regExp.test(String(text));
  });
  return functions;
}

/** Whether a line has denied a request. */
export function isDeniedExpressly({ isAllowed, line }: Decision): boolean {
  return !isAllowed && line !== undefined;
}

/** Passes checked lines to Casbin. */
function adapterOf(lines: readonly PolicyLine[]): Adapter {
  const refuse = (): Promise<never> => Promise.reject(new Error('a policy can only be changed in its file'));
  return {
    async loadPolicy(model: Model) {
      for (const { kind, values } of lines) model.model.get(kind[0]!)!.get(kind)!.policy.push(values);
    },
    savePolicy: refuse,
    addPolicy: refuse,
    removePolicy: refuse,
    removeFilteredPolicy: refuse,
  };
}
