import type { RestoreInit } from '@commitlog/agent';
import type { RestoreSource, SourceArchive } from '@commitlog/backup/internal';
import { backupError } from '@commitlog/backup/internal';
import { checkAccess } from '@commitlog/bucket';
import type { Invocation } from '../invocation.js';
import { count } from '../presentation/quantity.js';
import { interruptionOf, openBucket, type PlaceOptions } from './place-options.js';

export interface ArchiveOptions extends PlaceOptions {
  readonly archive?: string;
  readonly sourceArchive?: string;
}

/** The buckets with the archives of the former cluster, and of the new one. */
interface RestoreArchives {
  readonly source: SourceArchive | undefined;
  readonly target: RestoreInit['archive'];
}

/** @throws CommandError `usage`, `unreadable-file`, `unwritable-file` for a wrong setting */
export async function openArchives(options: ArchiveOptions, invocation: Invocation): Promise<RestoreArchives> {
  const { world } = invocation;
  const open = async (url: string | undefined, access: 'read' | 'write'): Promise<RestoreInit['archive']> => {
    if (url === undefined) return undefined;
    const bucket = await openBucket(url, options, invocation);
    const signal = interruptionOf(world);
    await checkAccess(bucket, { access, signal }, world).catch((error: unknown) => {
      throw backupError(error, access === 'read' ? 'unreadable-file' : 'unwritable-file');
    });
    return { bucket, signal };
  };
  const source = options.sourceArchive === 'none' ? 'none' : await open(options.sourceArchive, 'read');
  const target = await open(options.archive, 'write');
  return { source: source ?? target, target };
}

/** Names the logs whose records will not be where they were. */
export function archiveWarnings({ others }: RestoreSource, { archive: url }: ArchiveOptions): readonly string[] {
  const affected = others.flatMap(({ log: { name, settings, partitionOf } }) => {
    const isAffected = settings.archive !== undefined && (url === undefined || settings.archive.afterMs === undefined);
    return isAffected ? (partitionOf?.name ?? name) : [];
  });
  const [first, ...more] = new Set(affected.sort());
  if (first === undefined) return [];
  const logs = `"${first}"${more.length === 0 ? '' : ` and ${count(more.length)} more`}`;
  return url === undefined
    ? [
        `${logs} will have no archive, so all records must fit on the disk. To keep it, add --archive s3://BUCKET/PREFIX`,
      ]
    : [`archiving is off for ${logs}, but all restored records go to ${url}. New ones will stay on the disks`];
}
