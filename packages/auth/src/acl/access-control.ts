import type { Clock, Files } from '@commitlog/runtime';
import type { Audit } from '../audit.js';
import { AuthError } from '../errors.js';
import { givingWay } from '../give-way.js';
import { type Principal, subjectOf } from '../principal.js';
import { Recent } from '../recent.js';
import { textOf } from '../small-file.js';
import { WatchedFiles } from '../watched-files.js';
import type { NameKind } from './names.js';
import { type Decision, isDeniedExpressly, Policy } from './policy.js';

/** Settings of {@link openAccessControl}. */
export interface AccessControlSettings {
  /** Path of the Casbin model, `defaultModelPath` for example. */
  readonly model: string;
  /** Path of the Casbin policy. */
  readonly policy: string;
  /**
   * Actions that requests and rules may name. Default: `produce`, `consume`, `join`, `admin` and
   * `describe`.
   */
  readonly actions?: readonly string[];
  /**
   * Interval at which the files are checked for changes, 10 to 60,000 ms; default 1,000. A
   * change applies after at most two intervals.
   */
  readonly pollMs?: number;
  /**
   * Minimum size of the cache of decisions, 1 to 10^6; default 50,000. It holds at most twice as
   * many.
   */
  readonly decisionsMax?: number;
}

export interface AccessControlComponents {
  readonly files: Files;
  readonly clock: Clock;
  readonly audit: Audit;
}

const defaultActions: readonly string[] = ['produce', 'consume', 'join', 'admin', 'describe'];
const fileBytesMax = 1024 * 1024;

/**
 * How long a changed file without a final line feed must stay unchanged: it may still be being
 * written.
 */
const unfinishedSettleMs = 2000;

/** Maximum length of a cached key, enough for the longest action, SPIFFE id and log name. */
const keyCharactersMax = 1024;

/** Actions that depend on the kind of principal, not on the policy. */
const builtIn: ReadonlySet<string> = new Set(['authenticated', 'node']);

/**
 * Opens an access-control list from a Casbin model and policy.
 *
 * @throws AuthError `settings`, `file` or `policy`
 */
export async function openAccessControl(
  settings: AccessControlSettings,
  components: AccessControlComponents,
): Promise<AccessControl> {
  const control = new AccessControl(settings, components);
  await control.load();
  return control;
}

/**
 * Decides which principal may do what to which log. Decisions are cached until the policy changes.
 * A change applies as a whole between two requests. Invalid files are reported and counted, and the
 * previous ones stay in use.
 */
export class AccessControl {
  readonly #settings: Required<AccessControlSettings>;
  readonly #clock: Clock;
  readonly #audit: Audit;
  readonly #actions: ReadonlySet<string>;
  readonly #watched: WatchedFiles;
  readonly #listeners: Set<() => void> = new Set();
  #policy: Policy | undefined;
  #decisions: Recent<Decision>;
  #changes = 0;
  #refusals = 0;

  constructor(settings: AccessControlSettings, { files, clock, audit }: AccessControlComponents) {
    this.#settings = resolve(settings);
    const { model, policy, actions, pollMs, decisionsMax } = this.#settings;
    this.#clock = clock;
    this.#audit = audit;
    this.#actions = new Set(actions);
    this.#decisions = new Recent(decisionsMax);
    this.#watched = new WatchedFiles(
      { watched: [model, policy].map((path) => ({ path, bytesMax: fileBytesMax })), pollMs },
      {
        files,
        clock,
        apply: (contents) => this.#apply(contents),
        settleMs: (contents) => (contents.every(endsWithLineFeed) ? 0 : unfinishedSettleMs),
        onRefused: (reason) => {
          this.#refusals += 1;
          audit.record({ kind: 'policy-refused', reason });
        },
      },
    );
  }

  /** Reads the files for the first time. {@link openAccessControl} calls this. */
  async load(): Promise<void> {
    await this.#watched.load();
  }

  /** Starts to watch the files. */
  start(): void {
    this.#watched.start();
  }

  async stop(): Promise<void> {
    await this.#watched.stop();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  /** Reads the files now, for example on SIGHUP. @returns whether they are in use */
  reload(): Promise<boolean> {
    return this.#watched.reload();
  }

  /** Counts since the start, for metrics. */
  get counts(): { readonly changes: number; readonly refusals: number } {
    return { changes: this.#changes, refusals: this.#refusals };
  }

  /**
   * Whether a principal may do this now. A cached decision takes less than a microsecond. Denials
   * are audited.
   *
   * @param action one of the settings' actions; `node` for nodes only, `authenticated` for all
   *   principals
   * @param log name of a log or consumer group, or `*` for the whole cluster
   * @param kind `group` if that is the name of a group, which `join` implies
   */
  isAllowed(principal: Principal, action: string, log: string, kind: NameKind = 'log'): boolean {
    const decision = this.#decide(principal, action, log, kind);
    if (decision.isAllowed) return true;
    const subject = subjectOf(principal);
    this.#audit.record({ kind: 'access-denied', subject, action, log, reason: decision.reason });
    return false;
  }

  /** Whether a principal may do at least one of these now. Denials are not audited. */
  isAnyAllowed(principal: Principal, actions: readonly string[], log: string, kind: NameKind = 'log'): boolean {
    return actions.some((action) => this.#decide(principal, action, log, kind).isAllowed);
  }

  /** Whether a line of the policy denies this, as opposed to no line allowing it. Not audited. */
  isDenied(principal: Principal, action: string, log: string): boolean {
    return isDeniedExpressly(this.#decide(principal, action, log, 'log'));
  }

  /**
   * Explains a decision: the line of the policy that decides, if there is one. Nothing is audited.
   *
   * @param subject a client's common name, or a node's SPIFFE id
   */
  explain(subject: string, action: string, log: string, kind: NameKind = 'log'): Decision {
    return this.#ask(subject, action, log, kind);
  }

  /**
   * Calls `listener` after each change of the policy. It must not throw.
   *
   * @returns a function that removes the listener
   */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  #decide(principal: Principal, action: string, log: string, kind: NameKind): Decision {
    if (action === 'authenticated') return { isAllowed: true, reason: 'every authenticated principal may' };
    if (action === 'node') {
      return principal.kind === 'node'
        ? { isAllowed: true, reason: 'nodes may' }
        : { isAllowed: false, reason: 'only nodes may, and this is a client' };
    }
    const subject = subjectOf(principal);
    // Actions and subjects contain no NUL, so different requests have different keys.
    const key = `${kind}\0${action}\0${subject}\0${log}`;
    const remembered = this.#decisions.get(key);
    if (remembered !== undefined) return remembered;
    const decision = this.#ask(subject, action, log, kind);
    if (key.length <= keyCharactersMax && !`${subject}${log}`.includes('\0')) this.#decisions.set(key, decision);
    return decision;
  }

  #ask(subject: string, action: string, log: string, kind: NameKind): Decision {
    if (!this.#actions.has(action)) return { isAllowed: false, reason: `there is no action "${action}"` };
    if (/^role:/i.test(subject)) return { isAllowed: false, reason: 'a role cannot make requests' };
    return this.#policy!.decide(subject, action, log, kind);
  }

  async #apply([model, policy]: readonly Buffer[]): Promise<void> {
    const { model: modelPath, policy: policyPath } = this.#settings;
    const isChange = this.#policy !== undefined;
    const next = await Policy.read(
      { path: modelPath, text: textOf(model!, modelPath, 'policy') },
      { path: policyPath, text: textOf(policy!, policyPath, 'policy') },
      this.#actions,
      // While the process starts, there is no other work to wait for.
      isChange ? givingWay(this.#clock) : undefined,
    );
    this.#policy = next;
    this.#decisions = new Recent(this.#settings.decisionsMax);
    if (!isChange) return;
    this.#changes += 1;
    this.#audit.record({ kind: 'policy-changed', what: `${policyPath} has ${next.lineCount} lines` });
    for (const listener of [...this.#listeners]) listener();
  }
}

function endsWithLineFeed(content: Buffer): boolean {
  return content.at(-1) === 0x0a;
}

function resolve(settings: AccessControlSettings): Required<AccessControlSettings> {
  const { actions = defaultActions, pollMs = 1000, decisionsMax = 50_000 } = settings;
  for (const [name, value, min, max] of [
    ['pollMs', pollMs, 10, 60_000],
    ['decisionsMax', decisionsMax, 1, 1_000_000],
  ] as const) {
    if (Number.isInteger(value) && value >= min && value <= max) continue;
    throw new AuthError('settings', `${name} must be an integer from ${min} to ${max}, got ${value}`);
  }
  const odd = actions.find((action) => !/^[a-z][a-z-]{0,63}$/.test(action) || builtIn.has(action));
  if (odd !== undefined)
    throw new AuthError('settings', `"${odd}" cannot be an action: expected lower-case letters and dashes`);
  return { ...settings, actions, pollMs, decisionsMax };
}
