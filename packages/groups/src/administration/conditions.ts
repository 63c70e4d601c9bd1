import { ApiError, type groupsV1 } from '@commitlog/api';
import type { IndexedLog } from '../logs/log-index.js';
import type { Group } from '../state/group.js';

/*
 * The conditions of a change. `unchanged_since` keeps a late request from undoing later ones, and
 * `only` keeps it to the logs that the caller has checked.
 */

export interface Reset {
  /** At least one. */
  readonly moves: readonly { readonly log: IndexedLog; readonly offset: number }[];
  /** The deleted logs with a cursor. A repetition of this request may have reset them. */
  readonly deleted: readonly string[];
  /** Whether the group did not exist when the request arrived. */
  readonly isNew: boolean;
}

/**
 * @returns false if other requests have made the same reset after the revision
 * @throws ApiError `ABORTED` if the reset could undo a change after the revision
 */
export function isResetNeeded(group: Group, since: bigint | undefined, { moves, deleted, isNew }: Reset): boolean {
  if (since === undefined) return true;
  if (moves.every(({ log, offset }) => group.resetTargetSince(log.id, since) === offset)) return false;
  const isOtherGroup = !isNew && group.createRevision > since;
  const wasReset = [...moves.map(({ log }) => log.id), ...deleted].some((log) => group.isResetSince(log, since));
  if (isOtherGroup || wasReset) throw conflict(group, since);
  return true;
}

/** @throws ApiError `ABORTED` if the group may have been created or reset after the revision */
export function requireUnchanged(group: Group, since: bigint | undefined): void {
  if (since === undefined) return;
  const wasReset = [...group.cursors.keys()].some((log) => group.isResetSince(log, since));
  if (group.createRevision > since || wasReset) throw conflict(group, since);
}

/** The cursors that the condition `only` allows to change. */
export function within<Cursor extends { readonly log: IndexedLog }>(
  only: groupsV1.LogIds | undefined,
  cursors: readonly Cursor[],
): readonly Cursor[] {
  const ids = new Set(only?.ids);
  return only === undefined ? cursors : cursors.filter(({ log }) => ids.has(log.id));
}

function conflict({ name }: Group, since: bigint): ApiError {
  const message = `group "${name}" has changed since revision ${since}, so the call had no effect: try again with the current revision`;
  return new ApiError('ABORTED', message);
}
