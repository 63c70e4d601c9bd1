import { hkdfSync } from 'node:crypto';

const keyBytes = 32;

/**
 * HKDF with SHA-256 (RFC 5869).
 *
 * @param info at most 1,024 bytes in UTF-8, which is enough for the longest name of a cluster
 */
export function deriveKey(secret: Uint8Array, salt: Uint8Array, info: string): Uint8Array {
  return new Uint8Array(hkdfSync('sha256', secret, salt, info, keyBytes));
}
