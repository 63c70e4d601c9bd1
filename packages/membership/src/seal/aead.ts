import { Buffer } from 'node:buffer';
import { createCipheriv, createDecipheriv } from 'node:crypto';

const algorithm = 'aes-256-gcm';
export const tagBytes = 16;

/** The largest number in a nonce. No process reaches it. */
export const nonceMax: number = 2 ** 48 - 1;

/**
 * Encrypts with AES-256-GCM and returns the ciphertext with its tag. A key must never be used with
 * the same number twice.
 */
export function encrypt(key: Uint8Array, number: number, clear: Uint8Array, secret: Uint8Array): Uint8Array {
  const cipher = createCipheriv(algorithm, key, nonce(number), { authTagLength: tagBytes });
  cipher.setAAD(clear);
  return Buffer.concat([cipher.update(secret), cipher.final(), cipher.getAuthTag()]);
}

/** Decrypts. Returns undefined if the key, the number or any bit is wrong. */
export function decrypt(
  key: Uint8Array,
  number: number,
  clear: Uint8Array,
  encrypted: Uint8Array,
): Uint8Array | undefined {
  if (encrypted.length < tagBytes) return undefined;
  const decipher = createDecipheriv(algorithm, key, nonce(number), { authTagLength: tagBytes });
  decipher.setAAD(clear);
  decipher.setAuthTag(encrypted.subarray(encrypted.length - tagBytes));
  const secret = decipher.update(encrypted.subarray(0, encrypted.length - tagBytes));
  try {
    decipher.final();
  } catch {
    return undefined;
  }
  return secret;
}

function nonce(number: number): Uint8Array {
  const bytes = Buffer.alloc(12);
  bytes.writeUIntBE(number, 6, 6);
  return bytes;
}
