import { ApiError, partitionName, requireLogName, type Security, scheduleTargetOf } from '@commitlog/api';
import { groupRuleName, subjectOf } from '@commitlog/auth/server';
import type { Catalog, CatalogLog } from '@commitlog/catalog';
import { partitionNames } from '@commitlog/catalog';
import type { Caller } from './call.js';
import { deadLetterSourceOf, isSourceDenied, requireSource } from './source-denials.js';

export type Action = 'produce' | 'consume' | 'admin';
/** `any` lets a caller know of a log, in lists, descriptions and hints. */
export type Need = Action | 'describe' | 'any';
/** `any` is `join` or `admin`, and allows changes. Every permission is enough for `describe`. */
export type GroupNeed = 'join' | 'admin' | 'any' | 'describe';

/** A log, or with `count` a partitioned log. That has the permissions of its partitions. */
export interface LogName {
  readonly name: string;
  readonly count?: number | undefined;
}

export const anyAction: readonly string[] = ['produce', 'consume', 'admin', 'describe'];
/** Each of these lets a caller ask which nodes store and lead a log. */
export const locatingActions: readonly string[] = ['produce', 'consume', 'describe'];

/** The actions that meet each need. A denial names the first. */
export const groupActions: Readonly<Record<GroupNeed, readonly string[]>> = {
  join: ['join'],
  admin: ['admin'],
  any: ['join', 'admin'],
  describe: ['join', 'admin', 'describe'],
};

/** The names of the partitions, or that of the log itself. */
export function namesIn({ name, count }: LogName): readonly string[] {
  return count === undefined ? [name] : partitionNames(name, count);
}

/** Ends a denial for a consumer group. */
export function groupPermissionsText(group: string): string {
  return `a rule of the policy names it as "${groupRuleName(group)}"`;
}

/** Ends a denial for a partitioned log. */
export function partitionPermissionsText(name: string): string {
  return `a partitioned log has the denials of its name and the permissions of its partitions, so a rule must name "${name}/*"`;
}

/**
 * The permissions of one caller. A denial does not tell whether a log exists. The checks throw
 * ApiError `PERMISSION_DENIED` or `INVALID_LOG_NAME`.
 */
export class Permissions {
  readonly #caller: Caller;
  readonly #security: Security;

  constructor(caller: Caller, security: Security = 'insecure') {
    this.#caller = caller;
    this.#security = security;
  }

  /** An action needs all partitions, and `any` one of them. Nothing is audited. */
  may(need: Need, log: string | LogName): boolean {
    const { mayUse } = this.#caller;
    if (typeof log === 'string') return mayUse(log, need === 'any' ? anyAction : [need]);
    if (need !== 'any') return namesIn(log).every((each) => this.may(need, each));
    // Usually the first partition decides, so that a request need not build all their names.
    if (log.count !== undefined && this.may(need, partitionName(log.name, 0))) return true;
    return namesIn(log).some((each) => this.may(need, each));
  }

  /** The part of a list that the caller may see. */
  filter<Log extends string | LogName>(need: Need, logs: readonly Log[]): Log[] {
    return logs.filter((log) => this.may(need, log));
  }

  /** Audits a denial. @returns the name of the log */
  require(action: Action, name: string): string {
    const log = requireLogName(name);
    if (this.#caller.mayUse(log, [action], true)) return log;
    // No rule names a schedule log, so its name would not tell what to allow.
    const target = scheduleTargetOf(log);
    const what = target === undefined ? `log "${log}"` : `log "${target}", whose permissions its schedule has`;
    throw this.denied(`not ${action} on ${what}`, { action, log });
  }

  /** As {@link require}, for a log or all its partitions. */
  requireAll(action: Action, { name, count }: LogName): void {
    if (count === undefined) return void this.require(action, name);
    const log = partitionNames(name, count).find((each) => !this.#caller.mayUse(each, [action], true));
    if (log === undefined) return;
    const what = `not ${action} on log "${log}": ${partitionPermissionsText(name)}`;
    throw this.denied(what, { action, log, partitions: String(count) });
  }

  /** Whether the caller may see the offsets of a log, and the cursors in it. Nothing is audited. */
  maySeeOffsets(log: string): boolean {
    return this.#caller.mayUse(log, ['consume', 'describe']);
  }

  /** As {@link maySeeOffsets}, but audits a denial. @returns the name of the log */
  requireOffsets(name: string): string {
    const log = requireLogName(name);
    return this.maySeeOffsets(log) ? log : this.require('consume', log);
  }

  /** For the description of a log. @returns its name */
  requireAny(name: string): string {
    const log = requireLogName(name);
    if (this.may('any', log)) return log;
    throw this.denied(`not use log "${log}"`, { log });
  }

  /** After a lookup. Only a permission for the name or a partition tells whether the log exists. */
  requireKnown(name: string, found: LogName | undefined): void {
    if (this.may('any', found ?? { name, count: 1 })) return;
    const mayAsk = this.may('any', name);
    if (!mayAsk || found !== undefined) throw this.unusable(name, mayAsk ? found?.count : undefined);
  }

  /** For records that were read before the policy may have changed. Audits a denial of the log. */
  requireReadable(log: string, deadLetterSource: string | undefined): void {
    this.require('consume', log);
    if (deadLetterSource === undefined || !isSourceDenied(this.#security, this.#caller.principal, deadLetterSource))
      return;
    throw this.denied(`not consume the dead letters in log "${log}"`, { action: 'consume', log });
  }

  /** Audits a denial. */
  requireClusterAdmin(): void {
    if (this.#caller.mayUse('*', ['admin'], true)) return;
    throw this.denied('not admin on this cluster: that needs the permission admin for *', {
      action: 'admin',
      log: '*',
    });
  }

  /** Nothing is audited. */
  mayUseGroup(need: GroupNeed, group: string): boolean {
    return this.#caller.mayUse(group, groupActions[need], false, 'group');
  }

  /** Audits a denial. */
  requireGroup(need: GroupNeed, group: string): void {
    if (this.mayUseGroup(need, group)) return;
    const action = groupActions[need][0]!;
    if (this.#caller.mayUse(group, [action], true, 'group')) return;
    const advice = `${groupPermissionsText(group)}, and a token with ${action === 'join' ? '--group' : '--admin-group'}`;
    throw this.denied(`not ${action} the consumer group "${group}": ${advice}`, { group }, groupActions[need]);
  }

  /**
   * For the location of a log.
   *
   * @param audited the action whose denial is audited, if the error does not end the client's call
   * @returns the name of the log
   */
  requireUser(name: string, audited?: Action): string {
    const log = requireLogName(name);
    if (this.#caller.mayUse(log, locatingActions)) return log;
    if (audited !== undefined) this.audit(audited, log);
    throw this.denied(`neither append to log "${log}" nor read it`, { log }, locatingActions);
  }

  /** Audits a denial. @returns whether the log has the dead letters of a source */
  async requireSourceOf(log: CatalogLog, catalog: Catalog): Promise<boolean> {
    const source = await deadLetterSourceOf(log, catalog);
    if (source !== undefined) requireSource(this.#security, this.#caller.principal, log.name, source);
    return source !== undefined;
  }

  /** Other rules apply to a new name, so only a reader may rename logs. Audits. */
  requireRenaming(logs: readonly string[]): void {
    const log = logs.find((each) => !this.#caller.mayUse(each, ['consume'], true));
    if (log === undefined) return;
    const what = `not consume on log "${log}", which a new name needs: undelete the log under its old name`;
    throw this.denied(what, { action: 'consume', log });
  }

  /** Writes a line to the audit log unless the caller may do this. */
  audit(action: Action, log: string): void {
    this.#caller.mayUse(log, [action], true);
  }

  /** The denial of a name that may be that of a partitioned log. */
  unusable(name: string, count?: number): ApiError {
    const log = partitionName(name, 0);
    const metadata = { log, ...(count !== undefined && { partitions: String(count) }) };
    return this.denied(`not use log "${log}": ${partitionPermissionsText(name)}`, metadata);
  }

  /**
   * Blames the caller's token if that lacks the permission, because its subject may well have it.
   *
   * @param what continues the sentence after `"subject" may`
   * @param actions each would have been enough for the `log` or `group` in the metadata
   */
  denied(
    what: string,
    metadata: Readonly<Record<string, string>>,
    actions: readonly string[] = metadata.action === undefined ? anyAction : [metadata.action],
  ): ApiError {
    const { principal, tokenLacks } = this.#caller;
    const { log, group } = metadata;
    const [name, kind] = [group ?? log, group === undefined ? 'log' : 'group'] as const;
    const isOfToken = name !== undefined && actions.every((action) => tokenLacks?.(action, name, kind));
    const denial = `"${subjectOf(principal)}" may ${what}`;
    const message = isOfToken ? `the token of ${denial}. Send a token that includes this` : denial;
    return new ApiError('PERMISSION_DENIED', message, { metadata });
  }
}
