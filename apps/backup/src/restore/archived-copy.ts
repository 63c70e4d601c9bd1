import type { ReplicaCopy } from '@commitlog/agent';
import type { Bucket, BucketError } from '@commitlog/bucket';
import { nextOffsetOf } from '@commitlog/record';
import { BackupError, backupError } from '../errors.js';
import type { LogCopy } from '../log-copy.js';

/** The bucket in the settings of stopped nodes. With `none`, the user has given it up. */
export type SourceArchive = { readonly bucket: Bucket; readonly signal: AbortSignal } | 'none';

type ReplicaArchive = NonNullable<ReplicaCopy['archive']> & { readonly clusterId: string; readonly logId: string };

/**
 * Puts the archived batches of a replica before those on its disk. Without a bucket they are a gap,
 * which a backup may fill. An outage fails with BackupError `unreadable-file`.
 */
export function withArchive(local: LogCopy, archive: ReplicaArchive, source: SourceArchive | undefined): LogCopy {
  const { endOffset, objects } = archive;
  let problem = source === 'none' ? 'they are archived, and --source-archive is none' : undefined;
  const onDamage = ({ message }: BucketError): void => {
    problem ??= message;
  };
  const batches = async function* (): AsyncGenerator<Buffer, void, undefined> {
    const { archivedBatches } = await import('@commitlog/agent');
    try {
      if (typeof source === 'object') {
        yield* archivedBatches(source.bucket, archive, { signal: source.signal, onDamage });
      }
    } catch (error) {
      throw backupError(error, 'unreadable-file');
    }
    // The files may still have archived batches.
    for await (const batch of local.batches) if (nextOffsetOf(batch) > endOffset) yield batch;
  };
  return {
    ...local,
    batches: { [Symbol.asyncIterator]: batches },
    archive: {
      endOffset,
      objects,
      problem: () => problem,
      requireBucket: (log) => requireBucket(log, archive, source),
    },
  };
}

async function requireBucket(
  log: string,
  { clusterId }: ReplicaArchive,
  source: SourceArchive | undefined,
): Promise<void> {
  if (source === 'none') return;
  const { isArchiveOf } = await import('@commitlog/agent');
  try {
    if (source && (await isArchiveOf(source.bucket, clusterId, source.signal))) return;
  } catch (error) {
    throw backupError(error, 'unreadable-file');
  }
  const found = source ? `, and ${source.bucket.url} is not the archive of the cluster ${clusterId}` : '';
  throw new BackupError(
    'usage',
    `nothing was restored, because "${log}" has archived records${found}: pass the nodes' archive.url as --source-archive. If that bucket is lost, also name a backup, or restore only the records on disk with --source-archive none --skip-damaged --keep newest`,
  );
}
