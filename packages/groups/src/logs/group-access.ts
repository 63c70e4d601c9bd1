import { ApiError, lettersNameOf, type Principal, partitionName, type Security, sourceNameOf } from '@commitlog/api';
import { type NameKind, subjectOf } from '@commitlog/auth/server';
import { groupPermissionsText, isSourceDenied, partitionPermissionsText } from '@commitlog/broker';
import type { LogIndex } from './log-index.js';

/** Decides who may do what with groups and their logs. */
export class GroupAccess {
  readonly #security: Security;

  constructor(security: Security) {
    this.#security = security;
  }

  /**
   * Calls `listener` after each change of the policy.
   *
   * @returns a function that removes the listener
   */
  onChange(listener: () => void): () => void {
    return this.#security === 'insecure' ? () => {} : this.#security.authorizer.onChange(listener);
  }

  /** Whether a caller has at least one of these permissions on a group or log. */
  has(principal: Principal, actions: readonly string[], name: string, kind: NameKind = 'log'): boolean {
    if (this.#security === 'insecure') return true;
    const { authorizer } = this.#security;
    if (authorizer.isAnyAllowed !== undefined) return authorizer.isAnyAllowed(principal, actions, name, kind);
    return actions.some((action) => authorizer.isAllowed(principal, action, name, kind));
  }

  /** Whether a caller may not read the dead letters of a log, because a rule denies that log. */
  isDenied(principal: Principal, source: string): boolean {
    return isSourceDenied(this.#security, principal, source);
  }

  /** @throws ApiError `PERMISSION_DENIED`, which is audited */
  requireOnGroup(principal: Principal, actions: readonly string[], group: string): void {
    this.#require(principal, actions, group, 'group', `: ${groupPermissionsText(group)}`);
  }

  /** @throws ApiError `PERMISSION_DENIED`, which is audited */
  requireOnLog(principal: Principal, action: string, log: string): void {
    this.#require(principal, [action], log, 'log');
  }

  /**
   * For a member that asks for a log by its name. A partitioned log needs all its partitions, and
   * the name of its dead letters needs those of all partitions.
   *
   * @throws ApiError `PERMISSION_DENIED`, which is audited
   */
  requireConsumer(principal: Principal, name: string, index: Pick<LogIndex, 'named'>): void {
    if (this.#security === 'insecure') return;
    const logs = index.named(name);
    const first = partitionName(name, 0);
    const mayConsume = (log: string): boolean => this.has(principal, ['consume'], log);
    const letters = logs.length === 0 ? partitionLettersOf(name, index) : [];
    if (letters.some(mayConsume)) {
      for (const log of letters) this.requireOnLog(principal, 'consume', log);
      return;
    }
    // The member may wait for a partitioned log that is created later.
    if (logs.length === 0 && index.named(first).length === 0 && mayConsume(first)) return;
    // A caller without any of the permissions does not learn that the log exists.
    if (logs[0]?.partitioned === name && (mayConsume(name) || logs.some((log) => mayConsume(log.name)))) {
      for (const log of logs)
        this.#require(principal, ['consume'], log.name, 'log', `: ${partitionPermissionsText(name)}`);
    } else this.requireOnLog(principal, 'consume', name);
  }

  #require(principal: Principal, actions: readonly string[], name: string, kind: NameKind, advice = ''): void {
    if (!this.has(principal, actions, name, kind)) throw this.denial(principal, actions, name, kind, advice);
  }

  /** Audits a denial, and returns its error. @param advice ends the message */
  denial(principal: Principal, actions: readonly string[], name: string, kind: NameKind, advice: string): ApiError {
    const [action] = actions as [string];
    // Only this method audits.
    if (this.#security !== 'insecure') this.#security.authorizer.isAllowed(principal, action, name, kind);
    const message = `"${subjectOf(principal)}" may not ${actions.join(' or ')} on ${kind} "${name}"${advice}`;
    return new ApiError('PERMISSION_DENIED', message, { metadata: { action, [kind]: name } });
  }
}

/** `orders/0.dead` and so on for `orders.dead`, whether those logs exist or not. */
function partitionLettersOf(name: string, index: Pick<LogIndex, 'named'>): readonly string[] {
  const source = sourceNameOf(name);
  if (source === undefined) return [];
  const logs = index.named(source);
  const first = partitionName(source, 0);
  // The source may be created later, with partitions.
  if (logs.length === 0 && index.named(first).length === 0) return [lettersNameOf(first)];
  return logs.filter(({ partitioned }) => partitioned === source).map((log) => lettersNameOf(log.name));
}
