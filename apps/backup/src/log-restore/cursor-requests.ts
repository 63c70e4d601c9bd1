import { Buffer } from 'node:buffer';
import type { GroupToRestore, ListedLog } from '@commitlog/agent';
import { groupsV1, type logsV1, partitionsMax } from '@commitlog/api';
import { replayGroupOf } from '@commitlog/record';
import { type ChosenLog, letterLogsOf, logsOf } from './chosen-log.js';

/** Size of the cursors in one request, unless a single one is larger. */
const requestBytes = 512 * 1024;

/**
 * The requests for the groups that have a cursor in the log, or in its dead letters.
 *
 * @param targets the new names and ids, in the order of {@link logsOf}
 */
export function cursorRequests(
  groups: readonly GroupToRestore[],
  chosen: ChosenLog,
  targets: readonly logsV1.HiddenLog[],
): readonly groupsV1.RestoreCursorsRequest[] {
  const logs = logsOf(chosen).map(({ log }) => log);
  const targetOf = new Map(logs.map(({ id }, at) => [id, targets[at]!]));
  const byName = new Map(groups.map((group) => [group.name, group]));
  const ownerOf = new Map(groups.map((group) => [replayGroupOf(group.name), group]));
  const hasOwnCursor = (group: GroupToRestore, { id, deadLettersOf: source }: ListedLog): boolean => {
    if (!group.cursors.has(id)) return false;
    // The cursor of a replay comes with that of its group, and means nothing in an ordinary log.
    return source === undefined || (targetOf.has(source) && !ownerOf.get(group.name)?.cursors.has(source));
  };
  return groups.flatMap((group) => {
    const ofReplay = byName.get(replayGroupOf(group.name));
    const cursors = logs
      .filter((log) => hasOwnCursor(group, log))
      .map((log) => ({
        ...targetOf.get(log.id)!,
        ...cursorIn(log.id, group),
        replays: letterLogsOf(log, chosen).map(({ id }) => ({
          lettersId: targetOf.get(id)!.logId,
          ...replayIn(id, group, ofReplay),
        })),
      }));
    const { name, expires = false } = group;
    return inParts(cursors).map((part) => ({ group: name, cursors: part, expires, isDryRun: false }));
  });
}

function cursorIn(id: string, group: GroupToRestore): Omit<groupsV1.RestoredCursor, 'log' | 'logId' | 'replays'> {
  const progress = group.progress?.get(id);
  return {
    cursor: BigInt(group.cursors.get(id)!),
    metadata: group.metadata?.get(id) ?? '',
    progress: progress && { ...progress, data: Buffer.from(progress.data, 'base64'), counts: progress.counts ?? [] },
    takesReplays: group.takesReplays?.get(id),
    isRepeating: group.repeats?.get(id),
  };
}

function replayIn(
  id: string,
  { replayEnds, supersededLetters }: GroupToRestore,
  ofReplay: GroupToRestore | undefined,
): Omit<groupsV1.RestoredReplay, 'lettersId'> {
  const cursor = ofReplay?.cursors.get(id);
  const superseded = supersededLetters?.get(id) ?? [];
  return {
    cursor: cursor === undefined ? undefined : BigInt(cursor),
    // If the backup could not read `<group>.replay`, the replay would repeat all earlier ones.
    endOffset: BigInt((ofReplay && replayEnds?.get(id)) ?? 0),
    superseded: superseded.map(([first, next]) => ({ firstOffset: BigInt(first), nextOffset: BigInt(next) })),
  };
}

function inParts(cursors: readonly groupsV1.RestoredCursor[]): groupsV1.RestoredCursor[][] {
  const parts: groupsV1.RestoredCursor[][] = [];
  let bytes = 0;
  for (const cursor of cursors) {
    const { length } = groupsV1.RestoredCursor.encode(cursor).finish();
    const last = parts.at(-1);
    const fits = last !== undefined && last.length < partitionsMax && bytes + length <= requestBytes;
    if (fits) last.push(cursor);
    else parts.push([cursor]);
    bytes = length + (fits ? bytes : 0);
  }
  return parts;
}
