import { isError, type OpenFile } from '@commitlog/runtime';

/**
 * Frees space that the log no longer uses. A failure is harmless, because the next start tries
 * again.
 */
export async function reclaim(space: () => Promise<void>): Promise<void> {
  await space().catch((error: unknown) => {
    if (!(isError(error) && 'code' in error)) throw error;
  });
}

/**
 * Closes a file that is no longer needed. Its data is already synced or read, so an error is
 * harmless.
 */
export async function letGo(file: OpenFile | undefined): Promise<void> {
  await reclaim(async () => await file?.close());
}
