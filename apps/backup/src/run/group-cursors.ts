import { partitionName } from '@commitlog/api';
import type { Commitlog, CommitlogError, GroupDetails, LogDescription } from '@commitlog/client';
import { replayGroupOf } from '@commitlog/record';
import { mapAtOnce } from '@commitlog/runtime';
import type { BackedUpGroup, BackedUpLog } from '../backup-contents.js';
import { groupsAtOnce } from '../groups-at-once.js';
import type { Outcome } from './outcome.js';

/* The consumer groups of a restore point, whose cursors must fit the records that it has. */

/** The fields of a group that have one value for each log, by its id. */
const perLogFields = [
  'cursors',
  'laterCursors',
  'resetEpochs',
  'outputs',
  'takesReplays',
  'replayEnds',
  'repeats',
  'supersededLetters',
  'restoredResults',
  'metadata',
  'progress',
] as const satisfies readonly (keyof BackedUpGroup)[];

/** Reads one group after another, in a cluster that takes no cuts yet. */
export async function groupsOf({ groups }: Commitlog): Promise<readonly BackedUpGroup[]> {
  const names = await Array.fromAsync(groups.list(), ({ name }) => name);
  const describe = (name: string): Promise<BackedUpGroup | []> =>
    groups.describeForBackup(name).then(backedUpGroup, (error: CommitlogError) => {
      // It was deleted a moment ago.
      if (error.code === 'GROUP_NOT_FOUND') return [];
      throw error;
    });
  const read = async (isReplay: boolean): Promise<BackedUpGroup[]> => {
    const some = names.filter((name) => name.endsWith(replayGroupOf('')) === isReplay);
    return (await mapAtOnce(some, groupsAtOnce, describe)).flat();
  };
  // The cursor of a replay must not be older than what its group says about that replay.
  return [...(await read(false)), ...(await read(true))].sort((one, other) => (one.name < other.name ? -1 : 1));
}

export function backedUpGroup({ name, createTimeMs, ...described }: GroupDetails): BackedUpGroup {
  const cursors = Object.fromEntries(described.logs.map(({ logId, cursor }) => [logId, cursor]));
  const epochs = described.logs.flatMap(({ logId, resetEpoch }) =>
    resetEpoch === undefined ? [] : [[logId, resetEpoch]],
  );
  const outputs = described.logs.flatMap(({ logId, outputLog }) =>
    outputLog === undefined ? [] : [[logId, outputLog]],
  );
  const replays = described.logs.flatMap(({ logId, takesReplays }) => (takesReplays ? [[logId, true]] : []));
  const ends = described.logs.flatMap(({ replayEnds = {} }) => Object.entries(replayEnds));
  const repeats = described.logs.flatMap(({ logId, isRepeating }) => (isRepeating ? [[logId, true]] : []));
  const superseded = described.logs.flatMap(({ supersededLetters = {} }) => Object.entries(supersededLetters));
  const restored = described.logs.flatMap(({ logId, restoredResults, restoredShares }) => {
    const shares = restoredShares?.map(({ partition, count, nextOffset }) => [
      count === undefined ? partition : `${partition}/${count}`,
      nextOffset,
    ]);
    return restoredResults === undefined ? [] : [[logId, shares ? Object.fromEntries(shares) : restoredResults]];
  });
  const metadata = described.logs.flatMap((log) => (log.metadata === undefined ? [] : [[log.logId, log.metadata]]));
  const progress = described.logs.flatMap((log) => (log.progress === undefined ? [] : [[log.logId, log.progress]]));
  return {
    name,
    createTimeMs,
    ...('subscriptions' in described && { subscriptions: described.subscriptions }),
    cursors,
    resetEpochs: Object.fromEntries(epochs),
    outputs: Object.fromEntries(outputs),
    ...(replays.length > 0 && { takesReplays: Object.fromEntries(replays) }),
    ...(ends.length > 0 && { replayEnds: Object.fromEntries(ends) }),
    ...(repeats.length > 0 && { repeats: Object.fromEntries(repeats) }),
    ...(superseded.length > 0 && { supersededLetters: Object.fromEntries(superseded) }),
    ...(restored.length > 0 && { restoredResults: Object.fromEntries(restored) }),
    ...(metadata.length > 0 && { metadata: Object.fromEntries(metadata) }),
    ...(progress.length > 0 && { progress: Object.fromEntries(progress) }),
    ...(described.paused && { paused: described.paused }),
    ...('expires' in described && { expires: described.expires }),
  };
}

/**
 * Keeps a restore from moving a cursor past records whose dead letters were not copied.
 *
 * @param lost the dead-letter logs that may have more records than their copies
 */
export function withoutLostDeadLetters(
  groups: readonly BackedUpGroup[],
  lost: readonly LogDescription[],
): readonly BackedUpGroup[] {
  const inputs = new Set(lost.flatMap((log) => [log.deadLettersOf, log.id]));
  return groups.map(({ resetEpochs = {}, ...group }) => {
    return { ...group, resetEpochs: Object.fromEntries(Object.entries(resetEpochs).filter(([id]) => !inputs.has(id))) };
  });
}

/**
 * A log that was not copied may have results or dead letters of a group. After a restore, the group
 * must process their records again. A transform whose own logs are complete keeps its cursor. For a
 * restore without the missing log, the true cursors in the complete logs become `laterCursors`.
 */
export function withEarlierCursors(
  groups: readonly BackedUpGroup[],
  earlier: readonly BackedUpGroup[],
  complete: readonly BackedUpLog[],
  partitioned: readonly LogDescription[] = [],
): BackedUpGroup[] {
  const cursorsOf = new Map(earlier.map(({ name, cursors }) => [name, cursors]));
  const ids = new Set(complete.map(({ id }) => id));
  const names = new Set(complete.map(({ name }) => name));
  for (const { name, partitions: length = 0 } of partitioned) {
    if (Array.from({ length }, (_, index) => partitionName(name, index)).every((each) => names.has(each)))
      names.add(name);
  }
  return groups.map((current) => {
    // Progress would skip the same records as a later cursor.
    const { progress: _, ...group } = current;
    const before = cursorsOf.get(group.name);
    const cursors = Object.entries(group.cursors).map(([log, cursor]) => {
      const isComplete = ids.has(log) && names.has(group.outputs?.[log] ?? '');
      return [log, isComplete ? cursor : Math.min(cursor, before?.[log] ?? 0)];
    });
    const kept = Object.fromEntries(cursors);
    // Metadata belongs to the offset that it was committed with.
    const metadata = Object.entries(group.metadata ?? {}).filter(([log]) => kept[log] === group.cursors[log]);
    const later = Object.entries(group.cursors).filter(([log, cursor]) => ids.has(log) && cursor !== kept[log]);
    return {
      ...group,
      cursors: kept,
      ...(later.length > 0 && { laterCursors: Object.fromEntries(later) }),
      ...(group.metadata && { metadata: Object.fromEntries(metadata) }),
    };
  });
}

/** The logs that a run has copied to their ends, together with their dead letters. */
export function completeLogs(outcomes: readonly Outcome[], contents: readonly BackedUpLog[]): readonly BackedUpLog[] {
  const copied = new Set(outcomes.filter(({ error }) => error === undefined).map(({ log }) => log.id));
  const failed = [...outcomes.map(({ log }) => log), ...contents].filter(({ id }) => !copied.has(id));
  const withoutDeadLetters = new Set(failed.map(({ deadLettersOf }) => deadLettersOf));
  return contents.filter(({ id }) => copied.has(id) && !withoutDeadLetters.has(id));
}

/** Makes the cursors of a group refer to the entries of their logs. */
export function withCursorIds(group: BackedUpGroup, idOf: (id: string) => string): BackedUpGroup {
  const fields = perLogFields.flatMap((field) => {
    const values = Object.entries(group[field] ?? {}).map(([id, value]) => [idOf(id), value]);
    return group[field] === undefined ? [] : [[field, Object.fromEntries(values)]];
  });
  return { resetEpochs: {}, outputs: {}, ...group, ...Object.fromEntries(fields) };
}

/**
 * Adds what the groups had in the logs that the client may no longer read. The point keeps those
 * logs, but the cluster no longer lists their cursors.
 */
export function withDeniedCursors(
  groups: readonly BackedUpGroup[],
  earlier: readonly BackedUpGroup[],
  deniedIds: ReadonlySet<string>,
): readonly BackedUpGroup[] {
  const byName = new Map(earlier.map((group) => [group.name, group]));
  return groups.map((group) => {
    const isMissing = (id: string): boolean => deniedIds.has(id) && group.cursors[id] === undefined;
    const fields = perLogFields.flatMap((field) => {
      const kept = Object.entries(byName.get(group.name)?.[field] ?? {}).filter(([id]) => isMissing(id));
      return kept.length === 0 ? [] : [[field, { ...group[field], ...Object.fromEntries(kept) }]];
    });
    return { ...group, ...Object.fromEntries(fields) };
  });
}
