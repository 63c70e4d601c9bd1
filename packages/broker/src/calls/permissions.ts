import { ApiError, requireLogName } from '@commitlog/api';
import { groupRuleName, subjectOf } from '@commitlog/auth/server';
import type { Caller } from './call.js';

export type Action = 'produce' | 'consume' | 'admin';

export interface SessionOptions {
  /**
   * Whether the front end has checked the permission for each log that it appends to, reads or
   * changes, as the gRPC server does for messages that name a log. Default: false.
   */
  readonly isAuthorized?: boolean;
}

/** A caller may know of a log, in lists and hints, if it has one of these permissions. */
export const anyAction: readonly string[] = ['produce', 'consume', 'admin'];

/**
 * Whether a caller has one of these permissions for a consumer group.
 *
 * @param options `isRequired` audits a denial
 */
export function mayUseGroup(
  { mayUse }: Pick<Caller, 'mayUse'>,
  group: string,
  actions: readonly string[],
  { isRequired = false }: { readonly isRequired?: boolean } = {},
): boolean {
  return mayUse(group, actions, isRequired, 'group');
}

/** Ends a denial for a consumer group. */
export function groupPermissionsText(group: string): string {
  return `a rule of the policy names it as "${groupRuleName(group)}"`;
}

/**
 * The permission checks of one caller. They come before the lookup, so that a denial does not tell
 * whether a log exists. They throw ApiError `PERMISSION_DENIED` or `INVALID_LOG_NAME`.
 */
export class Permissions {
  readonly #caller: Caller;
  readonly #isAuthorized: boolean;

  constructor(caller: Caller, { isAuthorized = false }: SessionOptions = {}) {
    this.#caller = caller;
    this.#isAuthorized = isAuthorized;
  }

  /** Audits a denial. @returns the name of the log */
  require(action: Action, name: string): string {
    const log = requireLogName(name);
    if (this.#isAuthorized || this.#caller.mayUse(log, [action], true)) return log;
    throw this.denied(`not ${action} on log "${log}"`, { action, log });
  }

  /** For the description of a log. @returns its name */
  requireAny(name: string): string {
    const log = requireLogName(name);
    if (this.#isAuthorized || this.#caller.mayUse(log, anyAction)) return log;
    throw this.denied(`not use log "${log}"`, { log });
  }

  /**
   * For the location of a log.
   *
   * @param audited the action whose denial is audited, if the error does not end the client's call
   * @returns the name of the log
   */
  requireUser(name: string, audited?: Action): string {
    const log = requireLogName(name);
    if (this.#caller.mayUse(log)) return log;
    if (audited !== undefined) this.#caller.mayUse(log, [audited], true);
    throw this.denied(`neither append to log "${log}" nor read it`, { log });
  }

  /** Other rules apply to a new name, so only a reader may rename logs. Audits a denial. */
  requireRenaming(logs: readonly string[]): void {
    const log = logs.find((each) => !this.#caller.mayUse(each, ['consume'], true));
    if (log === undefined) return;
    const what = `not consume on log "${log}", which a new name needs: undelete the log under its old name`;
    throw this.denied(what, { action: 'consume', log });
  }

  /** For the producers of a consumer group. Audits a denial. */
  requireMember(group: string): void {
    if (mayUseGroup(this.#caller, group, ['join'], { isRequired: true })) return;
    throw this.denied(`not join the consumer group "${group}": ${groupPermissionsText(group)}`, { group });
  }

  /** @param what continues the sentence after `"subject" may` */
  denied(what: string, metadata: Readonly<Record<string, string>>): ApiError {
    return new ApiError('PERMISSION_DENIED', `"${subjectOf(this.#caller.principal)}" may ${what}`, { metadata });
  }
}
