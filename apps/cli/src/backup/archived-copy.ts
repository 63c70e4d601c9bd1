import type { ReplicaCopy } from '@commitlog/agent';
import type { Bucket, BucketError } from '@commitlog/bucket';
import { nextOffsetOf } from '@commitlog/record';
import { commandError } from './bucket-error.js';
import type { LogCopy } from './log-copy.js';

/** The bucket in the settings of stopped nodes. */
export interface SourceArchive {
  readonly bucket: Bucket;
  readonly signal: AbortSignal;
}

type ReplicaArchive = NonNullable<ReplicaCopy['archive']> & { readonly clusterId: string; readonly logId: string };

/**
 * Puts the archived batches of a replica before those on its disk. Without a bucket they are a gap,
 * which a backup may fill. An outage fails with CommandError `unreadable-file`.
 */
export function withArchive(local: LogCopy, archive: ReplicaArchive, source: SourceArchive | undefined): LogCopy {
  const { endOffset, objects } = archive;
  let problem = source ? undefined : "they are archived, so pass the nodes' archive.url as --source-archive";
  const onDamage = ({ message }: BucketError): void => {
    problem ??= message;
  };
  const batches = async function* (): AsyncGenerator<Buffer, void, undefined> {
    const { archivedBatches } = await import('@commitlog/agent');
    try {
      if (source) yield* archivedBatches(source.bucket, archive, { signal: source.signal, onDamage });
    } catch (error) {
      throw commandError(error, 'unreadable-file');
    }
    // The files may still have archived batches.
    for await (const batch of local.batches) if (nextOffsetOf(batch) > endOffset) yield batch;
  };
  return {
    ...local,
    batches: { [Symbol.asyncIterator]: batches },
    archive: { endOffset, objects, problem: () => problem },
  };
}
