import type { RestoreOptions } from '@commitlog/backup';
import { backupError } from '@commitlog/backup/internal';
import { checkAccess } from '@commitlog/bucket';
import type { Invocation } from '../invocation.js';
import { interruptionOf, openBucket, type PlaceOptions } from './place-options.js';

export interface ArchiveOptions extends PlaceOptions {
  readonly archive?: string;
  readonly sourceArchive?: string;
}

/**
 * The buckets with the archives of the new cluster, and of the former one.
 *
 * @throws CommandError `usage`; BackupError `unreadable-file`, `unwritable-file` for a wrong setting
 */
export async function openArchives(
  options: ArchiveOptions,
  invocation: Invocation,
): Promise<Pick<RestoreOptions, 'archive' | 'sourceArchive'>> {
  const { world } = invocation;
  const open = async (url: string | undefined, access: 'read' | 'write'): Promise<RestoreOptions['archive']> => {
    if (url === undefined) return undefined;
    const bucket = await openBucket(url, options, invocation);
    const signal = interruptionOf(world);
    await checkAccess(bucket, { access, signal }, world).catch((error: unknown) => {
      throw backupError(error, access === 'read' ? 'unreadable-file' : 'unwritable-file');
    });
    return { bucket, signal };
  };
  const sourceArchive = options.sourceArchive === 'none' ? 'none' : await open(options.sourceArchive, 'read');
  return { sourceArchive, archive: await open(options.archive, 'write') };
}
