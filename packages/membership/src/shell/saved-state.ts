import { type Address, type Files, readIfThere, replaceFile } from '@commitlog/runtime';
import { type Incarnation, incarnationMax, isName, MembershipError } from '../core/index.js';

/** State that a member saves to find the others after a restart. */
export interface SavedState {
  readonly cluster: string;
  readonly name: string;
  readonly incarnation: Incarnation;
  /** Addresses of the other members. */
  readonly contacts: readonly Address[];
}

/** Storage for the saved state. */
export interface Store {
  /** Returns the last saved state, or undefined if there is none. */
  load(): Promise<SavedState | undefined>;
  /** Replaces the saved state atomically. Never called concurrently. */
  save(state: SavedState): Promise<void>;
}

const version = 1;
/** Far more than the longest list of addresses needs. */
const fileBytesMax = 4 * 2 ** 20;

/** A JSON file in an existing directory, replaced atomically. */
export class FileStore implements Store {
  readonly #path: string;
  readonly #files: Files;

  constructor({ directory }: { readonly directory: string }, { files }: { readonly files: Files }) {
    this.#path = `${directory}/MEMBERSHIP`;
    this.#files = files;
  }

  async load(): Promise<SavedState | undefined> {
    const bytes = await this.#read();
    if (bytes === undefined) return undefined;
    try {
      return checked(JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(bytes)));
    } catch (cause) {
      const message = `${this.#path} is damaged: remove it, and give this member the address of another member to join`;
      throw new MembershipError('ERR_MEMBERSHIP_SAVED', message, { cause });
    }
  }

  async save(state: SavedState): Promise<void> {
    const text = `${JSON.stringify({ version, ...state })}\n`;
    await replaceFile(this.#files, { path: this.#path, text });
  }

  async #read(): Promise<Uint8Array | undefined> {
    return await readIfThere(this.#files, this.#path, async (file) => {
      const bytes = new Uint8Array(Math.min(await file.size(), fileBytesMax));
      await file.read(bytes, 0);
      return bytes;
    });
  }
}

function checked(found: unknown): SavedState {
  const { version: written, cluster, name, incarnation, contacts } = found as Record<string, unknown>;
  const isState =
    written === version &&
    typeof cluster === 'string' &&
    typeof name === 'string' &&
    isName(name) &&
    Number.isInteger(incarnation) &&
    (incarnation as number) >= 0 &&
    // There must be a higher incarnation left.
    (incarnation as number) < incarnationMax &&
    Array.isArray(contacts) &&
    contacts.every(isAddress);
  if (!isState)
    throw new TypeError(
      `expected a saved state in the format of this version, got ${JSON.stringify(found).slice(0, 200)}`,
    );
  return { cluster, name, incarnation: incarnation as number, contacts };
}

function isAddress(found: unknown): found is Address {
  const { host, port } = (found ?? {}) as Record<string, unknown>;
  return typeof host === 'string' && Number.isInteger(port) && (port as number) >= 1 && (port as number) <= 65_535;
}
