import { upgradeAdvice } from '@commitlog/api/peer';
import type { CatalogLog, ChangeOptions } from './catalog-types.js';

/** Error codes of the catalog, for programs. The message explains the problem and the remedy. */
export type CatalogErrorCode =
  /** There is no such log, or it can no longer be undeleted. */
  | 'not-found'
  /** The name belongs to another log, or the log has other settings. */
  | 'exists'
  /** A deleted log with the name is not sealed yet. */
  | 'unsealed'
  /** The log has changed since the revision that the caller has given. */
  | 'changed'
  /** A name or setting is invalid: see `field`. */
  | 'invalid'
  /** `default` cannot be changed or deleted. */
  | 'default-log'
  /** There are too many logs, deleted ones included, or a quota allows no more. */
  | 'too-many-logs'
  /** Some nodes run a release that does not know what the call would store. */
  | 'needs-upgrade'
  /** The change of a partitioned log is recorded, and has not reached all partitions yet. */
  | 'unfinished'
  /** No node can take a replica, or others change the log at the same time: try again. */
  | 'unavailable';

export class CatalogError extends Error {
  override readonly name = 'CatalogError';
  readonly code: CatalogErrorCode;
  /** The invalid argument or setting, such as `retention.maxAgeMs`. */
  readonly field: string | undefined;

  constructor(code: CatalogErrorCode, message: string, { field }: { readonly field?: string } = {}) {
    super(message);
    this.code = code;
    this.field = field;
  }
}

/** @param what continues the sentence after "must be finished" */
export function needsUpgrade(what: string): CatalogError {
  return new CatalogError('needs-upgrade', `the cluster's upgrade must be finished ${what}: ${upgradeAdvice}`);
}

export function notFound(which: string): CatalogError {
  return new CatalogError('not-found', `there is no log ${which}: list the logs, or create it`);
}

/** Without the id, the command would also erase a deleted log with the same name. */
export function purgeCommand({ name, id }: Pick<CatalogLog, 'name' | 'id'>): string {
  return `\`commitlog log purge ${name} --id ${id}\``;
}

export function halfRestored(log: Pick<CatalogLog, 'name' | 'id'>): CatalogError {
  const message = `the restore of "${log.name}" is not finished, so the log cannot be undeleted: run the restore again, or erase it with ${purgeCommand(log)}`;
  return new CatalogError('invalid', message, { field: 'log' });
}

export function conflict(name: string, { unchangedSince }: ChangeOptions): CatalogError {
  const message = `the log "${name}" has changed since revision ${unchangedSince}, so the call had no effect: try again with the current revision`;
  return new CatalogError('changed', message);
}
