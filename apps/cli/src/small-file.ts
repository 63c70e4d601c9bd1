import {
  createFile,
  decodeText,
  type Files,
  fileProblemOf,
  hasErrorCode,
  isFileError,
  type OpenFile,
} from '@commitlog/runtime';
import { CommandError } from './errors.js';
import type { World } from './world.js';

const chunkBytes = 64 * 1024;

/**
 * Reads a file that holds no records: a configuration, a certificate, a keyring. It may be a pipe.
 *
 * @throws CommandError `unreadable-file`; `wrong-file` if it is longer than `bytesMax`
 */
export async function readText(
  path: string,
  { bytesMax }: { readonly bytesMax: number },
  { files }: { readonly files: Files },
): Promise<string> {
  return decodeText(await readBytes(path, { bytesMax }, { files }));
}

/**
 * Reads what an argument names: a file, a pipe, or standard input (`-`).
 *
 * @throws as {@link readText} does
 */
export async function readArgument(
  name: string,
  { bytesMax }: { readonly bytesMax: number },
  { world, pathOf }: { readonly world: World; readonly pathOf: (path: string) => string },
): Promise<Buffer> {
  if (name !== '-') return readBytes(pathOf(name), { bytesMax }, world);
  const chunks: Uint8Array[] = [];
  let size = 0;
  try {
    for await (const chunk of world.in.chunks()) {
      chunks.push(chunk);
      size += chunk.length;
      if (size > bytesMax) throw tooLong('standard input', bytesMax);
    }
  } catch (error) {
    throw unreadable(error, 'standard input');
  }
  return Buffer.concat(chunks);
}

/** @throws as {@link readText} does */
export async function readBytes(
  path: string,
  { bytesMax }: { readonly bytesMax: number },
  { files }: { readonly files: Files },
): Promise<Buffer> {
  try {
    const file = await files.open(path, 'read');
    try {
      const size = await file.size();
      if (size > bytesMax) throw tooLong(path, bytesMax);
      if (size === 0) return await readUnsized(file, path, bytesMax);
      const content = Buffer.alloc(size);
      return content.subarray(0, await file.read(content, 0));
    } finally {
      await file.close();
    }
  } catch (error) {
    throw unreadable(error, path);
  }
}

/** Reads a file whose size is 0: an empty one, or a pipe or device, whose size is not known. */
async function readUnsized(file: OpenFile, path: string, bytesMax: number): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for (let size = 0; ;) {
    const chunk = Buffer.alloc(chunkBytes);
    const bytes = await file.read(chunk, size);
    size += bytes;
    if (size > bytesMax) throw tooLong(path, bytesMax);
    chunks.push(chunk.subarray(0, bytes));
    if (bytes < chunkBytes) break;
  }
  // A regular file that was empty at first is being written: what follows is for the next reader.
  return (await file.size()) > 0 ? Buffer.alloc(0) : Buffer.concat(chunks);
}

function tooLong(name: string, bytesMax: number): CommandError {
  return new CommandError('wrong-file', `${name} has more than ${bytesMax} bytes`, { path: name });
}

/**
 * Writes a file that must not exist yet.
 *
 * @param permissions 0o600 for secrets
 * @throws CommandError `file-exists`, `unwritable-file`
 */
export async function writeNew(
  path: string,
  { text, permissions }: { readonly text: string; readonly permissions: number },
  world: Pick<World, 'files' | 'interruption'>,
): Promise<void> {
  // Finish despite a signal: an incomplete file blocks the next attempt.
  world.interruption();
  try {
    await createFile(world.files, { path, text, permissions });
  } catch (error) {
    throw hasErrorCode(error, 'EEXIST') ? fileExists(path) : unwritable(error, path);
  }
}

/**
 * Creates a directory and its parents, unless they exist.
 *
 * @param permissions default: 0o700
 * @throws CommandError `unwritable-file`
 */
export async function makeDirectory(
  path: string,
  { files }: { readonly files: Files },
  permissions?: number,
): Promise<void> {
  try {
    await files.makeDirectory(path, undefined, permissions);
  } catch (error) {
    throw unwritable(error, path);
  }
}

/** Turns an error of the file system into a sentence. */
export function unwritable(error: unknown, path: string): CommandError {
  return new CommandError('unwritable-file', `${path} cannot be written: ${fileProblemOf(error)}`, {
    path,
    cause: error,
  });
}

/** @throws CommandError `file-exists` */
export async function requireAbsent(path: string, { files }: { readonly files: Files }): Promise<void> {
  try {
    await (await files.open(path, 'read')).close();
  } catch (error) {
    if (hasErrorCode(error, 'ENOENT')) return;
    throw unreadable(error, path);
  }
  throw fileExists(path);
}

/** @throws CommandError `unreadable-file` */
export async function requireDirectory(path: string, { files }: { readonly files: Files }): Promise<void> {
  try {
    await files.list(path);
  } catch (error) {
    throw unreadable(error, path);
  }
}

function fileExists(path: string): CommandError {
  return new CommandError('file-exists', `${path} already exists, and was not replaced`, { path });
}

/** Turns an error of the file system into a sentence. Returns other errors unchanged. */
export function unreadable(error: unknown, path: string): unknown {
  if (!isFileError(error)) return error;
  return new CommandError('unreadable-file', `${path} cannot be read: ${fileProblemOf(error)}`, { path, cause: error });
}
