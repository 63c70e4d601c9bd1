import { includesLog, isGroupPattern, isLogPattern } from '../acl/log-pattern.js';
import { type NameKind, scheduleTargetsOf } from '../acl/names.js';

/**
 * What a token allows at most. The policy must allow it to the token's subject, too. So a token
 * never grants more than its creator has.
 */
export interface TokenRights {
  /** Names of logs, and prefixes followed by `*`. Absent: all logs. */
  readonly logs?: readonly string[] | undefined;
  /**
   * Actions of the policy, such as `consume`. Absent: all actions. `describe` also covers the
   * groups that `logs` names.
   */
  readonly allow?: readonly string[] | undefined;
  /**
   * The consumer groups that its holder may join, as names and prefixes. Absent: those that `logs`
   * names, unless `allow` is present. Issuers use the claim `groups` for groups of users.
   */
  readonly join?: readonly string[] | undefined;
  /**
   * The consumer groups that its holder may administer, as names and prefixes, without any right to
   * the logs with these names. `admin` in `allow` also covers the groups that `logs` names.
   */
  readonly adminGroups?: readonly string[] | undefined;
}

/** Maximum number of values in a claim: a token is sent with every request. */
const valuesMax = 32;

/** Whether a token's rights include an action on a log or group. */
export function hasRight(rights: TokenRights, action: string, log: string, kind: NameKind = 'log'): boolean {
  const { logs, allow, join, adminGroups } = rights;
  const targets = kind === 'log' && action !== 'join' ? scheduleTargetsOf(log) : undefined;
  if (targets !== undefined) return targets.some((target) => hasRight(rights, action, target));
  if (kind === 'group' && action === 'admin' && adminGroups?.some((pattern) => includesLog(pattern, log))) return true;
  // The policy derives `describe` from either action, so the token's limits on both apply to it.
  if (kind === 'group' && action === 'describe' && allow === undefined) {
    return hasRight(rights, 'join', log, kind) && hasRight(rights, 'admin', log, kind);
  }
  if (action === 'join' && join !== undefined) return join.some((pattern) => includesLog(pattern, log));
  return (allow?.includes(action) ?? true) && (logs?.some((pattern) => includesLog(pattern, log)) ?? true);
}

/** Returns why a token cannot have these rights, or `undefined` if it can. */
export function rightsProblem(rights: TokenRights, actions: readonly string[]): string | undefined {
  const { logs, allow, join, adminGroups } = rights;
  for (const [what, values] of [
    ['logs', logs],
    ['actions', allow],
    ['groups', join],
    ['groups to administer', adminGroups],
  ] as const) {
    if (values === undefined || (values.length > 0 && values.length <= valuesMax)) continue;
    return `expected 1 to ${valuesMax} ${what}, got ${values.length}`;
  }
  const pattern = logs?.find((each) => !isLogPattern(each));
  if (pattern !== undefined) {
    return `"${pattern}" is neither the name of a log nor a prefix followed by "*", such as chat/*`;
  }
  const group = [...(join ?? []), ...(adminGroups ?? [])].find((each) => !isGroupPattern(each));
  if (group !== undefined) {
    return `"${group.slice(0, 64)}" is neither the name of a group nor a prefix followed by "*", such as billing-*`;
  }
  const action = allow?.find((each) => !actions.includes(each));
  return action === undefined ? undefined : `unknown action "${action}": expected one of ${actions.join(', ')}`;
}
