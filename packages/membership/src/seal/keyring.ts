import { createHmac, timingSafeEqual } from 'node:crypto';
import { types } from 'node:util';
import { MembershipError } from '../core/index.js';

/** Length of a key in bytes (AES-256). */
export const keyBytes = 32;

/** Maximum number of keys. A rotation needs two. */
const keysMax = 8;

export interface Key {
  /** Identifies the key on the wire, and reveals nothing about it. */
  readonly id: number;
  readonly secret: Uint8Array;
}

/**
 * The keys of a cluster. Incoming packets may be encrypted with any of them; outgoing packets are
 * encrypted with the primary one. To rotate keys while running, `install` the new key on all
 * members, then `use` it on all, then `remove` the old one on all.
 */
export class Keyring {
  readonly #keys: Map<number, Key> = new Map();
  #primary: Key;

  /**
   * @param primary 32 bytes; the keyring copies all keys
   * @throws MembershipError `ERR_MEMBERSHIP_KEY` if a key is not a Uint8Array of this length
   */
  constructor(primary: Uint8Array, others: readonly Uint8Array[] = []) {
    this.#primary = this.install(primary);
    for (const other of others) this.install(other);
  }

  get primary(): Key {
    return this.#primary;
  }

  get size(): number {
    return this.#keys.size;
  }

  find(id: number): Key | undefined {
    return this.#keys.get(id);
  }

  /** Accepts packets that are encrypted with this key. Installing a key again has no effect. */
  install(secret: Uint8Array): Key {
    const id = idOf(secret);
    if (secret.length !== keyBytes) {
      throw refused(`must have ${keyBytes} bytes, got ${secret.length}`);
    }
    const known = this.#keys.get(id);
    if (known !== undefined) {
      if (timingSafeEqual(known.secret, secret)) return known;
      throw refused('has the same id as another one of this keyring: generate a new key');
    }
    if (this.#keys.size >= keysMax) throw refused(`exceeds the limit of ${keysMax} keys: remove old ones first`);
    const key: Key = { id, secret: Uint8Array.from(secret) };
    this.#keys.set(id, key);
    return key;
  }

  /** Makes this the primary key, with which packets are encrypted. */
  use(secret: Uint8Array): void {
    const key = this.#keys.get(idOf(secret));
    if (key === undefined) throw refused('is not in the keyring: install it first, on every member');
    this.#primary = key;
  }

  /**
   * Stops accepting packets that are encrypted with this key. Removing an unknown key has no
   * effect.
   */
  remove(secret: Uint8Array): void {
    const id = idOf(secret);
    if (id === this.#primary.id) throw refused('is the primary one: use another first');
    this.#keys.delete(id);
  }
}

/** @throws MembershipError `ERR_MEMBERSHIP_KEY` if the key is not a Uint8Array */
function idOf(secret: Uint8Array): number {
  // A copy of a string has a zero for each letter. The message must not reveal the key.
  if (!types.isUint8Array(secret)) {
    throw refused(`must be a Uint8Array, got ${typeof secret}: decode text with Buffer.from(text, encoding)`);
  }
  return createHmac('sha256', secret).update('commitlog membership key id').digest().readUInt32BE(0);
}

function refused(why: string): MembershipError {
  return new MembershipError('ERR_MEMBERSHIP_KEY', `this key ${why}`);
}
