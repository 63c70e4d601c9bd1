import { join } from 'node:path';
import { createFile, type FileReplacement, type Files, hasErrorCode, type Lock } from '@commitlog/runtime';
import { AuthError, fileError } from '../errors.js';

/** Files in the directory of a CA. */
export const names = { certificate: 'ca.crt', key: 'ca.key', revocations: 'ca.crl', issued: 'issued' } as const;

/**
 * Refuses a directory with a CA, or with its private key alone, which is never replaced.
 *
 * @throws AuthError `authority-exists`
 */
export function requireNone(found: readonly string[], dir: string): void {
  const [hasCertificate, hasKey] = [names.certificate, names.key].map((name) => found.includes(name));
  if (!hasCertificate && !hasKey) return;
  const why = hasCertificate
    ? `${dir} has a ${names.certificate} already: use it, or choose another directory`
    : `${dir} has a ${names.key} but no ${names.certificate}: the certificate was lost, or creating the CA was interrupted. Move the key away, or choose another directory`;
  throw new AuthError('authority-exists', why, { path: dir });
}

/**
 * Refuses certificates of another CA, because the new CA would list, revoke and renew them as its
 * own.
 *
 * @throws AuthError `authority-exists`
 */
export function requireNoneIssued(found: readonly string[], dir: string): void {
  if (found.length === 0) return;
  const path = join(dir, names.issued);
  const why = `${path} has certificates of another CA: move it away, or choose another directory`;
  throw new AuthError('authority-exists', why, { path });
}

/**
 * Creates the private key.
 *
 * @throws AuthError `authority-exists` when another process has created it meanwhile, without the
 *   lock
 */
export async function createKey(files: Files, key: FileReplacement): Promise<void> {
  try {
    await createFile(files, key);
  } catch (cause) {
    const { path } = key;
    if (!hasErrorCode(cause, 'EEXIST')) throw fileError(cause, 'write', path);
    throw new AuthError('authority-exists', `${path} exists already: choose another directory`, { path, cause });
  }
}

/** Removes the key of a CA that could not be created, because it would block the next attempt. */
export async function removeUnusedKey(files: Files, dir: string): Promise<void> {
  // The certificate is there if only the last sync failed.
  if (!(await files.list(dir)).includes(names.certificate)) await files.remove(join(dir, names.key));
}

/** Runs a change while holding the lock of the directory, which all processes share. */
export async function locked<Result>(files: Files, dir: string, change: () => Promise<Result>): Promise<Result> {
  let lock: Lock;
  try {
    lock = await files.lock(dir);
  } catch (error) {
    throw fileError(error, 'lock', dir);
  }
  try {
    return await change();
  } finally {
    await lock.release();
  }
}
