import { derOf, derTags, derUnsigned } from '../der.js';
import { pemOf, pemParts } from '../pem.js';
import { PublicKey } from '../x509.js';

/** The WebCrypto API, `globalThis.crypto` in Node.js and browsers. */
export type WebCrypto = import('node:crypto').webcrypto.Crypto;

const algorithm = { name: 'ECDSA', namedCurve: 'P-256' } as const;

/** Signature algorithm of the CA. */
export const signature = { name: 'ECDSA', hash: 'SHA-256' } as const;

/**
 * Signs data. WebCrypto concatenates the two numbers of a signature; X.509 needs them as a DER
 * sequence (RFC 3279 §2.2.3).
 */
export async function sign(key: PrivateKey, data: Uint8Array, crypto: WebCrypto): Promise<Buffer> {
  const both = Buffer.from(await crypto.subtle.sign(signature, key, new Uint8Array(data)));
  const half = both.length / 2;
  return derOf(derTags.sequence, derUnsigned(both.subarray(0, half)), derUnsigned(both.subarray(half)));
}

export type PrivateKey = import('node:crypto').webcrypto.CryptoKey;

export interface Keys {
  readonly pair: { readonly privateKey: PrivateKey; readonly publicKey: PrivateKey };
  readonly publicKey: PublicKey;
}

/** Creates a P-256 key pair. */
export async function makeKeys(crypto: WebCrypto): Promise<Keys> {
  const pair = await crypto.subtle.generateKey(algorithm, true, ['sign', 'verify']);
  return { pair, publicKey: await PublicKey.create(pair.publicKey, crypto) };
}

/** Encodes a private key as PKCS #8 in PEM. */
export async function exportKey(key: PrivateKey, crypto: WebCrypto): Promise<string> {
  return pemOf('PRIVATE KEY', await crypto.subtle.exportKey('pkcs8', key));
}

/** @throws Error for another kind of key */
export function importKey(pem: string, crypto: WebCrypto): Promise<PrivateKey> {
  const [der] = pemParts(pem, 'PRIVATE KEY').blocks;
  if (der === undefined) throw new Error('expected a key in PEM, "-----BEGIN PRIVATE KEY-----"');
  return crypto.subtle.importKey('pkcs8', der, algorithm, false, ['sign']);
}
