import type { Files } from '@commitlog/runtime';

/**
 * Writes a file that only its owner may read. It is not synced: a temporary cluster does not
 * survive a power failure.
 */
export async function writePrivateFile(
  path: string,
  text: string,
  { files }: { readonly files: Files },
): Promise<void> {
  const content = Buffer.from(text);
  const file = await files.open(path, 'create', 0o600).catch(() => files.open(path, 'write'));
  try {
    file.write([content], 0);
    await file.resize(content.length);
  } finally {
    await file.close();
  }
}
