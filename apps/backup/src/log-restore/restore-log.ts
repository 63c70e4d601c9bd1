import { Buffer } from 'node:buffer';
import { defaultLog, isLogName, logNameProblem, type logsV1, type RestoreCalls } from '@commitlog/api';
import type { Commitlog, Logs } from '@commitlog/client';
import { nextOffsetOf } from '@commitlog/record';
import { mapAtOnce } from '@commitlog/runtime';
import type { BackupPlace } from '../backup-place.js';
import { BackupError } from '../errors.js';
import { groupsAtOnce } from '../groups-at-once.js';
import type { FoundBackup } from '../restore/backup-source.js';
import { checkExpiry, type ExpiryOptions, withRetention } from '../restore/expiry.js';
import { refuseSchedule } from '../schedule-logs.js';
import { timeText } from '../words.js';
import { type ChosenLog, chosenLog, logsOf, pointWith, withoutDeadLetters, withoutSchedule } from './chosen-log.js';
import { cursorRequests } from './cursor-requests.js';
import { contentOf, type PartContent } from './log-content.js';
import { describedLogs, partNames } from './restore-messages.js';

export interface LogRestoreOptions extends ExpiryOptions {
  /** The name of a log or a partitioned log in the backup. */
  readonly name: string;
  /** The name that it gets. Default: the same. */
  readonly as?: string | undefined;
  /**
   * Whether the groups get their cursors, progress and dead letters in the log. Default: true,
   * unless it becomes the copy of a log that exists.
   */
  readonly cursors?: boolean | undefined;
  /** Whether it gets its pending entries and crons. Default: true, unless it gets another name. */
  readonly schedule?: boolean | undefined;
  /** Takes the name even if the deletion of its former log waits for a quorum. Default: false. */
  readonly force?: boolean | undefined;
  /** Ends the restore. Another call continues it. */
  readonly signal?: AbortSignal | undefined;
  readonly onProgress?: ((progress: LogRestoreProgress) => void) | undefined;
  /** Gets what the restored log lacks, or is about to lose. */
  readonly onWarning?: ((warning: string) => void) | undefined;
}

/** The offsets count over all partitions, and include the gaps of a compacted log. */
export interface LogRestoreProgress {
  readonly doneOffsets: number;
  readonly totalOffsets: number;
}

/** A log that is back in its cluster. */
export interface RestoredLog {
  readonly name: string;
  /** Not that of the former log. */
  readonly id: string;
  /** The log, or each of its partitions. `endOffset` is the offset of the next record. */
  readonly logs: readonly { readonly name: string; readonly firstOffset: number; readonly endOffset: number }[];
  /** The groups whose cursors were restored. */
  readonly groups: readonly string[];
  /** Whether its schedule was restored. */
  readonly hasSchedule: boolean;
  /**
   * The time of the restore point, in ms since 1970. Backups stored by earlier releases have none.
   */
  readonly pointTimeMs: number | undefined;
}

interface FillOptions {
  readonly signal: AbortSignal;
  readonly onProgress: (progress: LogRestoreProgress) => void;
}

/** One log or partition that is being filled. */
interface Filling {
  readonly log: string;
  readonly logId: string;
  readonly signal: AbortSignal;
  readonly onReached: (offset: number) => void;
}

/** Size of the batches in one request, unless a single one is larger. */
const requestBytes = 1024 * 1024;
/** Number of partitions that are filled at the same time. */
const fillingMax = 8;

/**
 * Puts one log of a backup into a running cluster, with its offsets, append times and settings.
 * Clients see it only when it is complete. After a failure, the same call continues where this one
 * has ended. Needs `admin` and `produce` for the log, and a reset's permissions for each group.
 *
 * @throws BackupError, LogError if the backup lacks the log, or cannot be read; CommitlogError
 *   `LOG_EXISTS`, `PERMISSION_DENIED` and other errors of the cluster; the signal's reason
 */
export async function restoreLog(
  place: BackupPlace,
  { logs }: Pick<Commitlog, 'logs'>,
  options: LogRestoreOptions,
): Promise<RestoredLog> {
  const { name, as: target = name, force = false, signal = new AbortController().signal } = options;
  const { retentionMs, onProgress = () => {}, onWarning = () => {} } = options;
  const calls = logs.restoreCalls as RestoreCalls | undefined;
  if (calls === undefined) throw new TypeError('client: expected one of a current @commitlog/client');
  refuseSchedule(name);
  requireTarget(target);
  if ((await place.kind()) === 'node') {
    throw new BackupError('usage', `expected a backup, but ${place.name} is the data directory of a node`);
  }
  const { source, note } = await sourceOf(place, logs, options);
  const found = withChosenSchedule(chosenLog(withRetention(source, options), name, target), options);
  // The groups of the original would lag in a copy, and would lose their Kafka members.
  const cursors = options.cursors ?? (target === name || !(await exists(name, logs)));
  // Without the cursors of replays, the letters that were replayed long ago would be pending again.
  const wanted = cursors ? found : withoutDeadLetters(found, 'without their cursors');
  const groups = cursors ? source.groups : [];
  const hasGroups = found.parts.some(({ log }) => source.groups.some((group) => group.cursors.has(log.id)));
  const copyNote = `"${name}" still exists, so its groups get no cursors in "${target}". If they are to read that log, add --cursors`;
  const notes = [note ?? [], !cursors && options.cursors === undefined && hasGroups ? copyNote : []].flat();
  const partitions = wanted.partitioned?.count;
  const names = partNames(wanted, target);
  const dryRun = { name: target, source: 'unknown', isDryRun: true, force, ...describedLogs(wanted) };
  await calls.begin(dryRun, signal, partitions);
  // The dead-letter logs have no names yet.
  const unknown = logsOf(wanted).map((_, at) => ({ log: names[at] ?? names[0]!, logId: '' }));
  const checks = cursorRequests(groups, wanted, unknown);
  await mapAtOnce(checks, groupsAtOnce, (each) => calls.addCursors({ ...each, isDryRun: true }, signal));
  const ids = new Set(logsOf(wanted).map(({ log }) => log.id));
  const asBackedUp = source.others.filter(({ log }) => ids.has(log.id));
  const expiry = await checkExpiry(asBackedUp, options, { nowMs: place.clock.wallMs(), signal });
  const { parts, digest, warnings } = await contentOf(source, wanted, { from: place.name, retentionMs, signal });
  const pointTimeMs = source.point?.timeMs;
  const point = { source: digest, pointTimeMs: pointTimeMs === undefined ? undefined : BigInt(pointTimeMs) };
  const request = { name: target, isDryRun: false, ...point, ...describedLogs(wanted, parts) };
  const { id, logIds, deadLetters, schedule } = await calls.begin(request, signal, partitions);
  const taken = schedule === undefined ? withoutSchedule(wanted, ' until all nodes are upgraded') : wanted;
  const chosen = deadLetters.length > 0 ? taken : withoutDeadLetters(taken, 'until all nodes are upgraded');
  for (const warning of [notes, chosen.warnings, warnings, expiry].flat()) onWarning(warning);
  const targets = names.map((log, at) => ({ log, logId: logIds[at]! })).concat(deadLetters, schedule ?? []);
  const filled = targets.map((each, at) => ({ ...each, ...parts[at]! }));
  await fillAll(filled, { signal, onProgress }, calls);
  const requests = cursorRequests(groups, chosen, targets);
  await mapAtOnce(requests, groupsAtOnce, (each) => calls.addCursors(each, signal));
  await calls.finish({ name: target, id, force }, signal, partitions);
  const restored = filled.slice(0, names.length).map(({ log, firstOffset, endOffset }) => {
    return { name: log, firstOffset, endOffset };
  });
  const readers = [...new Set(requests.map(({ group }) => group))];
  return { name: target, id, logs: restored, groups: readers, hasSchedule: schedule !== undefined, pointTimeMs };
}

function withChosenSchedule(chosen: ChosenLog, { name, as = name, schedule }: LogRestoreOptions): ChosenLog {
  if (schedule ?? as === name) return chosen;
  const reason = `, so that "${as}" repeats no deliveries and crons of "${name}". To restore it too, add --schedule`;
  return withoutSchedule(chosen, schedule === undefined ? reason : undefined);
}

async function fillAll(
  parts: readonly (PartContent & logsV1.HiddenLog)[],
  { signal, onProgress }: FillOptions,
  calls: RestoreCalls,
): Promise<void> {
  const totalOffsets = parts.reduce((sum, { firstOffset, endOffset }) => sum + endOffset - firstOffset, 0);
  let doneOffsets = 0;
  await mapAtOnce(parts, fillingMax, (part) => {
    let reached = part.firstOffset;
    const onReached = (offset: number): void => {
      doneOffsets += offset - reached;
      reached = offset;
      onProgress({ doneOffsets, totalOffsets });
    };
    return fill(part, { log: part.log, logId: part.logId, signal, onReached }, calls);
  });
}

/** An unfinished restore keeps its restore point, although later runs have added others. */
async function sourceOf(
  place: BackupPlace,
  logs: Logs,
  { name, as: target = name, atMs, allRecords }: LogRestoreOptions,
): Promise<{ readonly source: FoundBackup; readonly note?: string }> {
  const source = await pointWith(name, { atMs, allRecords }, place);
  const begunMs = atMs === undefined ? await unfinishedPointOf(target, logs) : undefined;
  if (begunMs === undefined || begunMs >= (source.point?.timeMs ?? 0)) return { source };
  try {
    const note = `the unfinished restore continues with its restore point of ${timeText(begunMs)}, although the backup has a later one`;
    return { source: await pointWith(name, { atMs: begunMs, allRecords }, place), note };
  } catch (error) {
    // It has begun with another backup. The cluster refuses this one, and says what to do.
    if (error instanceof BackupError && error.code === 'usage') return { source };
    throw error;
  }
}

async function unfinishedPointOf(name: string, logs: Logs): Promise<number | undefined> {
  for (const partitioned of [false, true]) {
    for await (const log of logs.list({ prefix: name, deleted: true, partitioned })) {
      // Logs with exactly this name come first.
      if (log.name !== name) break;
      if (log.restore !== undefined) return log.restore.pointTimeMs;
    }
  }
  return undefined;
}

async function exists(name: string, logs: Logs): Promise<boolean> {
  for (const partitioned of [false, true]) {
    // A log with exactly this name comes first.
    for await (const log of logs.list({ prefix: name, partitioned })) {
      if (log.name === name) return true;
      break;
    }
  }
  return false;
}

function requireTarget(name: string): void {
  if (!isLogName(name)) throw new BackupError('usage', logNameProblem(name));
  if (name === defaultLog) {
    throw new BackupError('usage', `every cluster has its own log "${defaultLog}": choose another name with --as`);
  }
}

/** Sends the batches that the log lacks. Another caller may send the same ones meanwhile. */
async function fill({ batches, endOffset }: PartContent, filling: Filling, calls: RestoreCalls): Promise<void> {
  const { log, logId, signal, onReached } = filling;
  let reached = 0;
  let pending: Buffer[] = [];
  let pendingBytes = 0;
  /** @returns whether the log is complete */
  const send = async (): Promise<boolean> => {
    const request = { log, logId, fromOffset: BigInt(reached), batches: Buffer.concat(pending) };
    const { nextOffset, isComplete } = await calls.addRecords(request, signal);
    if (!isComplete && nextOffset < reached) throw unfinished(log, nextOffset);
    [reached, pending, pendingBytes] = [isComplete ? endOffset : Number(nextOffset), [], 0];
    onReached(reached);
    return isComplete;
  };
  if (await send()) return;
  for await (const batch of batches) {
    signal.throwIfAborted();
    if (pendingBytes > 0 && pendingBytes + batch.length > requestBytes && (await send())) return;
    if (nextOffsetOf(batch) <= reached) continue;
    // The reader of the backup may use its buffer again.
    pending.push(Buffer.from(batch));
    pendingBytes += batch.length;
  }
  if (!(await send())) throw unfinished(log, reached);
}

/** For example after the recovery of a log that has lost its quorum. */
function unfinished(log: string, nextOffset: number | bigint): BackupError {
  return new BackupError(
    'wrong-input',
    `the restored log "${log}" ends at offset ${nextOffset}: run the command again`,
  );
}
