import { ApiError } from '@commitlog/api';
import type { Group } from './group.js';

/**
 * The number of groups and cursors up to which each kind of growth is accepted. Abandoned groups
 * stop at the first two, so the rest is left to groups that are in use. The highest fits the share
 * of the store that groups have (`budgets.ts`).
 */
export const keysMax: Readonly<Record<Need, number>> = {
  newGroup: 200_000,
  // Groups that were created together just below the first limit have yet to add their cursors.
  firstCursors: 225_000,
  existingGroup: 250_000,
};

/** The progress of members stops well before, because a group also works without it. */
export const keysMaxForProgress = 175_000;

/** Above this, idle Kafka groups are deleted, before the status warns at 80 % of `newGroup`. */
export const keysMaxForIdle = 150_000;

/** A larger value counts as several groups or cursors. */
export const valueBytes = 448;

/** What the room in the store is needed for. */
export type Need = 'newGroup' | 'firstCursors' | 'existingGroup';

/** The values that a request adds to a group. */
export interface Growth {
  readonly group: string;
  readonly need: Need;
  /** In bytes. */
  readonly sizes: readonly number[];
}

/** The growth of a group by cursors or their metadata. */
export function cursorGrowth({ name, cursors }: Group, sizes: readonly number[]): Growth {
  return { group: name, need: cursors.size === 0 ? 'firstCursors' : 'existingGroup', sizes };
}

/** The growth of a group by Kafka's members or their shares. These leave again by themselves. */
export function memberGrowth({ name }: Group, bytes: number): Growth {
  return { group: name, need: 'existingGroup', sizes: [bytes] };
}

export function noRoom({ group, need }: Growth): ApiError {
  const refused = need === 'newGroup' ? 'cannot be created' : 'cannot store more cursors or members';
  const message = `group "${group}" ${refused}, because the cluster has reached ${keysMax[need]} groups and cursors: find unused groups with \`commitlog group list\`, and delete them with \`commitlog group delete GROUP\``;
  return new ApiError('RESOURCE_EXHAUSTED', message, { metadata: { group } });
}
