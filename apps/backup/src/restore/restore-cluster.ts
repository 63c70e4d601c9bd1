import { join } from 'node:path';
import type { RecordsToRestore, RestoredDirectory, RestoreInit } from '@commitlog/agent';
import { BucketError } from '@commitlog/bucket';
import { isNoSpace } from '@commitlog/log';
import { baseOffsetOf, isStub, recordCountOf } from '@commitlog/record';
import { type Files, hasErrorCode } from '@commitlog/runtime';
import type { BackupPlace } from '../backup-place.js';
import type { BackupComponents } from '../components.js';
import { BackupError } from '../errors.js';
import { makeDirectory, unreadable } from '../files.js';
import type { SourceArchive } from './archived-copy.js';
import type { Selection } from './backup-source.js';
import { checkExpiry, type ExpiryOptions, withRetention } from './expiry.js';
import type { Side } from './intact-records.js';
import { lossesInWords, noRecordsError, requireIntact } from './losses.js';
import { type Loss, planRestore, type RestorePlan } from './restore-plan.js';
import { type RestoreSource, sourceIn } from './restore-source.js';

export interface RestoreOptions extends Selection, ExpiryOptions {
  /** At most one backup, and any data directories of stopped nodes of its cluster. */
  readonly sources: readonly BackupPlace[];
  /** The data directory to create for the first node. It must be empty, or not exist. */
  readonly dir: string;
  readonly nodeId: string;
  /** As in the certificates. Default: `commitlog`. */
  readonly clusterName?: string | undefined;
  /** Whether the new cluster may never write to the backup of another one. Default: false. */
  readonly isRehearsal?: boolean | undefined;
  /** Whether to restore the rest if records are damaged in all sources. Default: false. */
  readonly skipsDamaged?: boolean | undefined;
  /** The side of its damage that a log keeps then. Default: `oldest`. */
  readonly keep?: Side | undefined;
  /** Where the new cluster has its archive. Default: all records go to the disk. */
  readonly archive?: RestoreInit['archive'];
  /** Where stopped nodes have theirs. Default: `archive`. */
  readonly sourceArchive?: SourceArchive | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Gets no number while a log is only checked. */
  readonly onProgress?: (log: string, records?: number) => void;
  readonly onWarning?: (message: string) => void;
}

export interface RestoredRange {
  readonly log: string;
  readonly records: number;
  readonly firstOffset: number;
  readonly nextOffset: number;
  readonly lastTerm: number;
  /** 0 without records. */
  readonly lastAppendTimeMs: number;
}

export interface RestoreResult extends Pick<RestoreSource, 'nodes' | 'clusterId' | 'point'> {
  /** `default` first, and then by name. */
  readonly logs: readonly RestoredRange[];
  readonly groups: readonly string[];
  /** Logs whose records only other nodes have. */
  readonly missing: readonly string[];
  /** What `skipsDamaged` has left out. */
  readonly lost: readonly Loss[];
  /** Damage that hides the last changes of logs and cursors. */
  readonly catalogDamage: string | undefined;
  /** `lost` and `catalogDamage` in one line each. */
  readonly lossLines: readonly string[];
  /** Whether any log had an archive in the former cluster. */
  readonly hadArchive: boolean;
}

/** What a restore has written of a log so far. */
interface Copied {
  readonly firstOffset: number;
  records: number;
}

/** The source has failed during the only pass over its records. */
class SourceFailure extends Error {}

/**
 * Creates the data directory for the first node of a new cluster.
 *
 * @throws BackupError; LogError `damaged` if records would be lost, `locked` if a source is in use
 */
export async function restoreCluster(options: RestoreOptions, components: BackupComponents): Promise<RestoreResult> {
  const { sources, dir, archive, sourceArchive = archive, skipsDamaged = false, keep = 'oldest' } = options;
  const { signal = new AbortController().signal, onProgress = () => {}, onWarning = () => {} } = options;
  const existed = await requireNew(dir, components.files);
  const found = await sourceIn(sources, components, { ...options, archive: sourceArchive });
  const source = withRetention(found, options);
  (await checkExpiry(found.others, options, { nowMs: components.clock.wallMs(), signal })).forEach(onWarning);
  archiveWarnings(source, archive?.bucket.url).forEach(onWarning);
  // Downloads cost money. With a single source, damage can only end the restore anyway.
  const isOnePass = sources.every(({ isLocal }) => !isLocal) && !skipsDamaged;
  const check = (): Promise<RestorePlan> => planRestore(source, { keep, signal, onProgress });
  const plan = await (isOnePass ? planRestore(source, { keep, signal, onProgress, trustsCopies: true }) : check());
  if (!skipsDamaged && lossesInWords(source, plan).length > 0) requireIntact(source, isOnePass ? await check() : plan);
  plan.warnings.forEach(onWarning);
  await makeDirectory(dir, components);
  const counts = new Map<string, Copied>();
  const counted = async function* (name: string, { batches, compacted }: RecordsToRestore): AsyncGenerator<Buffer> {
    try {
      for await (const batch of batches) {
        signal.throwIfAborted();
        const copied = counts.get(name) ?? { firstOffset: baseOffsetOf(batch), records: 0 };
        copied.records += compacted && isStub(batch) ? 0 : recordCountOf(batch);
        counts.set(name, copied);
        onProgress(name, copied.records);
        yield batch;
      }
    } catch (cause) {
      throw isOnePass && !signal.aborted ? new SourceFailure('the source has failed', { cause }) : cause;
    }
  };
  const { nodeId, clusterName = 'commitlog', isRehearsal } = options;
  const init: RestoreInit = {
    ...{ dir, nodeId, clusterName, isRehearsal, archive, groups: source.groups, ...plan.first },
    batches: counted('default', plan.first),
    logs: plan.others.map((log) => ({ ...log, batches: counted(log.name, log) })),
  };
  // Loaded on demand, because it contains a whole server.
  const { restoreDataDirectory } = await import('@commitlog/agent');
  const restored = await restoreDataDirectory(init, components).catch(async (error: unknown) => {
    const failure = causesOf(error).find((each) => each instanceof SourceFailure);
    if (failure === undefined) throw incomplete(dir, error, signal);
    await removeTree(dir, { keepsRoot: existed }, components.files);
    // A gap in the records. Only a second pass can name all that is lost.
    if (hasErrorCode(failure.cause, 'locked', 'corrupt', 'damaged')) requireIntact(source, await check());
    throw failure.cause;
  });
  if (restored === undefined) {
    const names = sources.map(({ name }) => name);
    throw noRecordsError(names, source, plan);
  }
  restored.warnings.forEach(onWarning);
  return {
    ...{
      nodes: source.nodes,
      clusterId: source.clusterId,
      point: source.point,
      missing: plan.missing,
      lost: plan.lost,
    },
    logs: rangesOf(plan, restored, counts),
    groups: source.groups.map(({ name }) => name),
    catalogDamage: source.catalogDamage?.message,
    lossLines: lossesInWords(source, plan),
    hadArchive: source.others.some(({ log }) => log.settings.archive !== undefined),
  };
}

function rangesOf(
  plan: RestorePlan,
  restored: RestoredDirectory,
  counts: ReadonlyMap<string, Copied>,
): RestoredRange[] {
  const others = plan.others.toSorted((one, other) => (one.name < other.name ? -1 : 1));
  return [undefined, ...others].map((other) => {
    const log = other?.name ?? 'default';
    // Nothing was appended to this log. A fork begins at an offset of its source.
    const unused = { nextOffset: other?.stream?.fork?.offset ?? 0, lastTerm: 0, lastAppendTimeMs: 0 };
    const { nextOffset, lastTerm, lastAppendTimeMs } = other ? (restored.others.get(log) ?? unused) : restored;
    const { records = 0, firstOffset: firstCopied = nextOffset } = counts.get(log) ?? {};
    const firstOffset = other?.compacted?.firstOffset ?? firstCopied;
    return { log, records, firstOffset, nextOffset, lastTerm, lastAppendTimeMs };
  });
}

/** Names the logs whose records will not be where they were. */
function archiveWarnings({ others }: RestoreSource, url: string | undefined): readonly string[] {
  const affected = others.flatMap(({ log: { name, settings, partitionOf } }) => {
    const isAffected = settings.archive !== undefined && (url === undefined || settings.archive.afterMs === undefined);
    return isAffected ? (partitionOf?.name ?? name) : [];
  });
  const [first, ...more] = new Set(affected.sort());
  if (first === undefined) return [];
  const logs = `"${first}"${more.length === 0 ? '' : ` and ${more.length} more`}`;
  return url === undefined
    ? [
        `${logs} will have no archive, so all records must fit on the disk. To keep it, add --archive s3://BUCKET/PREFIX`,
      ]
    : [`archiving is off for ${logs}, but all restored records go to ${url}. New ones will stay on the disks`];
}

/** The error for a restore that has left a part of its directory. */
function incomplete(dir: string, cause: unknown, signal: AbortSignal): unknown {
  const failure = (code: BackupError['code'], why: string, advice = 'Remove the directory'): BackupError =>
    new BackupError(code, `${dir} is incomplete: ${why}. ${advice}, then try again`, { path: dir, cause });
  const { message } = cause as Error;
  if (signal.aborted) return failure('interrupted', 'the command was interrupted');
  if (hasErrorCode(cause, 'LOCKED', 'not-this-node'))
    return new BackupError('file-exists', message, { path: dir, cause });
  if (cause instanceof BucketError || hasErrorCode(cause, 'unconfirmed')) return failure('unwritable-file', message);
  if (hasErrorCode(cause, 'unreadable-file')) return failure('unreadable-file', message);
  if (!causesOf(cause).some(isNoSpace)) return cause;
  const why = 'the disk, a quota or the file size limit is exhausted';
  return failure('unwritable-file', why, 'Remove the directory, free some space');
}

/** Raft's errors, and those of a failed sync or upload, have the first error as their cause. */
function causesOf(error: unknown): readonly Error[] {
  return error instanceof Error ? [error, ...causesOf(error.cause)] : [];
}

/**
 * @returns whether the directory exists
 * @throws BackupError `file-exists` unless it is missing or empty
 */
async function requireNew(dir: string, files: Files): Promise<boolean> {
  const names = await files.list(dir).catch((error: unknown): undefined => {
    if (!hasErrorCode(error, 'ENOENT')) throw unreadable(error, dir);
  });
  const found = names?.find((name) => name !== 'lost+found');
  if (found === undefined) return names !== undefined;
  const advice = 'name a new directory, or remove this one if an interrupted restore has left it behind';
  throw new BackupError('file-exists', `${join(dir, found)} already exists: ${advice}`, { path: dir });
}

/** @param options.keepsRoot for a directory that the user has created, perhaps as a mount point */
async function removeTree(path: string, { keepsRoot }: { readonly keepsRoot: boolean }, files: Files): Promise<void> {
  const names = await files.list(path).catch((error: unknown): undefined => {
    if (!hasErrorCode(error, 'ENOTDIR')) throw error;
  });
  if (names === undefined) return await files.remove(path);
  for (const name of names) if (name !== 'lost+found') await removeTree(join(path, name), { keepsRoot: false }, files);
  if (!keepsRoot) await files.removeDirectory?.(path);
}
