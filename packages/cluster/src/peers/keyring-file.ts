import { createHash } from 'node:crypto';
import { dirname } from 'node:path';
import { ApiError } from '@commitlog/api';
import { WatchedFiles } from '@commitlog/auth/server';
import { Keyring, keyBytes, MembershipError } from '@commitlog/membership';
import {
  type Clock,
  decodeText,
  exposureOf,
  type Files,
  hasErrorCode,
  isError,
  replaceFile,
  TaskLimit,
} from '@commitlog/runtime';
import { AgentError } from '../errors.js';

/** Maximum size of a keyring file, far more than a rotation needs. */
const fileBytesMax = 16 * 1024;
/** Interval at which the file is read again. */
const pollMs = 1000;

/** Ids of a node's gossip keys. The keys themselves are never returned. */
export interface NodeKeys {
  readonly ids: readonly string[];
  /** Id of the key that encrypts. */
  readonly encrypting: string;
}

/** A change of a node's keys. */
export type KeyChange =
  { readonly kind: 'install'; readonly key: Uint8Array } | { readonly kind: 'use' | 'remove'; readonly id: string };

/** A line of the file: a key, a comment, or blank. */
interface Line {
  readonly text: string;
  readonly key: Buffer | undefined;
}

/** Returns the id of a key: the first 8 bytes of its SHA-256, in hexadecimal. */
export function keyIdOf(key: Uint8Array): string {
  return createHash('sha256').update(key).digest('hex').slice(0, 16);
}

/**
 * The gossip keys of a node in a file: one per line with 64 hexadecimal digits, the first one
 * encrypts. `#` begins a comment. The file is authoritative: an RPC changes the file first, and a
 * manual change is noticed.
 */
export class KeyringFile {
  readonly keyring: Keyring;
  readonly #path: string;
  readonly #files: Files;
  #keys: readonly Buffer[];
  /** Runs changes one after the other, so that none is lost. */
  readonly #turns = new TaskLimit(1);

  private constructor(path: string, files: Files, keys: readonly Buffer[]) {
    this.#path = path;
    this.#files = files;
    this.#keys = keys;
    this.keyring = keyringOf(keys);
  }

  /**
   * @throws AgentError `settings` for a file without keys, or one that all users can access;
   *   MembershipError for too many keys
   */
  static async open(path: string, { files }: { readonly files: Files }): Promise<KeyringFile> {
    const absolute = files.absolute(path);
    return new KeyringFile(absolute, files, keysOf(await readLines(absolute, files)));
  }

  get keys(): NodeKeys {
    const [encrypting] = this.#keys;
    return { ids: [...new Set(this.#keys.map(keyIdOf))], encrypting: keyIdOf(encrypting!) };
  }

  /**
   * Reads the file again.
   *
   * @throws AgentError, MembershipError as `open` does, and keeps the previous keys
   */
  reload(): Promise<void> {
    return this.#turns.run(async () => this.#take(keysOf(await readLines(this.#path, this.#files))));
  }

  /**
   * Reads the file again whenever it changes.
   *
   * @param onRefused called when new content cannot be used; the previous keys stay in use
   * @returns a function that stops this
   */
  watch(clock: Clock, onRefused: (reason: string) => void): () => Promise<void> {
    const watched = new WatchedFiles(
      { watched: [{ path: this.#path, bytesMax: fileBytesMax, isSecret: true }], pollMs },
      { files: this.#files, clock, apply: () => this.reload(), onRefused },
    );
    watched.start();
    return () => watched.stop();
  }

  /**
   * Changes the file, and then the keys in use. A change that was already made succeeds.
   *
   * @throws ApiError `INVALID_REQUEST` for an invalid key; `GOSSIP_KEY_NOT_FOUND`;
   *   `GOSSIP_KEY_IN_USE` when removing the key that encrypts; `FAILED_PRECONDITION` when the file
   *   cannot be read or written. Then nothing has changed
   */
  change(change: KeyChange): Promise<void> {
    return this.#turns.run(async () => {
      try {
        const before = await readLines(this.#path, this.#files);
        const lines = changed(before, change);
        const keys = keysOf(lines);
        keyringOf(keys);
        const text = textOf(lines);
        const path = (await this.#files.followLinks?.(this.#path)) ?? this.#path;
        // Nodes may share the file. The first one changes it, and concurrent writes of the others
        // would collide. Sync anyway: an earlier attempt may have failed after its rename.
        if (text === textOf(before)) await this.#files.syncDirectory(dirname(path));
        else await replaceFile(this.#files, { path, text, permissions: 0o600 });
        this.#take(keys);
      } catch (error) {
        throw asRefusal(error, this.#path);
      }
    });
  }

  #take(keys: readonly Buffer[]): void {
    // Refuses an invalid keyring before anything is changed.
    keyringOf(keys);
    const [before, primary] = [this.#keys, keys[0]!];
    const gone = before.filter((key) => !keys.some((kept) => kept.equals(key)));
    // Remove unused keys first to make room. The previous primary key goes after its replacement.
    for (const key of gone.filter((key) => !key.equals(before[0]!))) this.keyring.remove(key);
    this.keyring.install(primary);
    this.keyring.use(primary);
    for (const key of gone) this.keyring.remove(key);
    for (const key of keys) this.keyring.install(key);
    this.#keys = keys;
  }
}

/** @throws MembershipError for too many keys, or two with the same id */
function keyringOf([primary, ...others]: readonly Buffer[]): Keyring {
  return new Keyring(primary!, others);
}

function keysOf(lines: readonly Line[]): Buffer[] {
  return lines.flatMap(({ key }) => (key === undefined ? [] : [key]));
}

function textOf(lines: readonly Line[]): string {
  return lines.map(({ text }) => `${text}\n`).join('');
}

/** Returns the changed lines. Comments stay. */
function changed(lines: readonly Line[], change: KeyChange): readonly Line[] {
  const isMeant = ({ key }: Line): boolean => key !== undefined && keyIdOf(key) === idIn(change);
  const meant = lines.find(isMeant);
  const others = lines.filter((line) => !isMeant(line));
  switch (change.kind) {
    case 'install': {
      if (meant !== undefined) return lines;
      const key = Buffer.from(change.key);
      return [...lines, { text: key.toString('hex'), key }];
    }
    case 'use': {
      if (meant === undefined) throw keyNotFound(change.id);
      const first = lines.findIndex(({ key }) => key !== undefined);
      return [...lines.slice(0, first), meant, ...others.slice(first)];
    }
    case 'remove':
      if (meant !== undefined && meant === lines.find(({ key }) => key !== undefined)) {
        throw keyInUse(change.id, 'it encrypts gossip: use another key first');
      }
      return others;
  }
}

function idIn(change: KeyChange): string {
  if (change.kind !== 'install') return change.id;
  if (change.key.length === keyBytes) return keyIdOf(change.key);
  const message = `expected a key of ${keyBytes} bytes, got ${change.key.length}`;
  throw new ApiError('INVALID_REQUEST', message, { metadata: { field: 'key' } });
}

export function keyNotFound(id: string): ApiError {
  return new ApiError('GOSSIP_KEY_NOT_FOUND', `there is no gossip key "${id}": install it first`, {
    metadata: { key: id },
  });
}

export function keyInUse(id: string, why: string): ApiError {
  return new ApiError('GOSSIP_KEY_IN_USE', `gossip key "${id}": ${why}`, { metadata: { key: id } });
}

/** Converts errors of the file or its contents, which the caller can correct. */
function asRefusal(error: unknown, path: string): unknown {
  if (hasErrorCode(error, 'EROFS', 'EACCES', 'EPERM')) {
    const message = `this node cannot write its keyring file ${path}. Change the file at its source, such as a Kubernetes Secret: nodes notice the new content. Make one change at a time, and wait until \`commitlog keyring list\` shows it on every node: add the new key as the last line, then make it the first line, then remove the old key`;
    return new ApiError('FAILED_PRECONDITION', message, { cause: error });
  }
  const isFile = isError(error) && 'code' in error && typeof error.code === 'string' && /^E[A-Z]+$/.test(error.code);
  const isOurs = error instanceof AgentError || error instanceof MembershipError;
  if (!isFile && !isOurs) return error;
  const message = `the keyring file was not changed: ${error.message}`;
  return new ApiError('FAILED_PRECONDITION', message, { cause: error });
}

async function readLines(path: string, files: Files): Promise<Line[]> {
  const text = await readSecret(path, files);
  const lines = text
    .replace(/\r?\n$/, '')
    .split(/\r?\n/)
    .map((line): Line => {
      const written = line.replace(/#.*$/, '').trim();
      if (written === '') return { text: line, key: undefined };
      if (!/^[0-9a-fA-F]{64}$/.test(written)) throw noKeys(path);
      return { text: line, key: Buffer.from(written, 'hex') };
    });
  if (lines.every(({ key }) => key === undefined)) throw noKeys(path);
  return lines;
}

function noKeys(path: string): AgentError {
  const message = `${path}: expected keys of ${keyBytes * 2} hexadecimal digits, one per line. Create one with: openssl rand -hex 32`;
  return new AgentError('settings', message);
}

async function readSecret(path: string, files: Files): Promise<string> {
  const file = await files.open(path, 'read').catch((cause: unknown) => {
    throw new AgentError('settings', `the gossip keyring ${path} cannot be read: ${reasonOf(cause)}`, { cause });
  });
  try {
    const exposure = exposureOf(path, await file.permissions());
    if (exposure !== undefined) throw new AgentError('settings', exposure);
    const bytes = Buffer.alloc(fileBytesMax);
    const length = await file.read(bytes, 0);
    if (length < fileBytesMax) return decodeText(bytes.subarray(0, length));
    throw new AgentError('settings', `${path} is too large for a keyring: expected less than ${fileBytesMax} bytes`);
  } finally {
    await file.close();
  }
}

function reasonOf(error: unknown): string {
  if (hasErrorCode(error, 'ENOENT')) return 'no such file';
  if (hasErrorCode(error, 'EACCES')) return 'permission denied';
  return error instanceof Error ? error.message : String(error);
}
