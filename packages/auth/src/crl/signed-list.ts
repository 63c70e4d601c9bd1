import { constants, verify, type X509Certificate } from 'node:crypto';
import { promisify } from 'node:util';
import { type DerElement, derElement, derElements, derOf, derTags, derUnsigned } from '../der.js';
import { X509Crl } from '../x509.js';
import { normalSerialNumber } from './certificate-name.js';

/** An entry of a revocation list. */
export interface ListEntry {
  /** See {@link normalSerialNumber}. */
  readonly serialNumber: string;
  /** The entry as it is in the list. */
  readonly der: Buffer;
}

/**
 * A parsed revocation list (RFC 5280 §5.1). This module parses the entries, and the library the
 * rest, from a copy without entries: it needs 50 µs per entry without a pause, which would block a
 * server.
 */
export interface SignedList {
  /** The list without entries. Its signature is therefore invalid. */
  readonly head: X509Crl;
  /** The encoded entries. */
  readonly entries: Buffer;
  /** The signed bytes, and their signature. */
  readonly signed: Buffer;
  readonly signature: Buffer;
}

/** Parses a revocation list. @throws errors of any type for invalid content */
export function takeApart(der: Buffer): SignedList {
  const [signed, algorithm, signature, other] = derElements(derElement(der, derTags.sequence).content);
  if (signed === undefined || algorithm === undefined || signature?.tag !== derTags.bitString || other !== undefined)
    throw new Error('expected a list, a signature algorithm and a signature');
  // The first byte is the number of unused bits: always 0 for a signature.
  if (signature.content[0] !== 0) throw new Error('its signature has an incomplete byte');
  const { before, entries, behind } = partsOf(derElement(signed.whole, derTags.sequence).content);
  const headOfSigned = derOf(derTags.sequence, ...before, ...behind);
  const head = new X509Crl(derOf(derTags.sequence, headOfSigned, algorithm.whole, signature.whole));
  const algorithmOfSigned = before.find(([tag]) => tag === derTags.sequence);
  if (!algorithmOfSigned?.equals(algorithm.whole))
    throw new Error('it names two signature algorithms (RFC 5280 §5.1.1.2)');
  return { head, entries, signed: signed.whole, signature: signature.content.subarray(1) };
}

/** Returns the bytes to sign for the same list with other entries. */
export function withEntries({ signed }: SignedList, entries: readonly ListEntry[]): Buffer {
  const { before, behind } = partsOf(derElement(signed, derTags.sequence).content);
  // Without entries, the sequence itself is omitted (RFC 5280 §5.1.2.6).
  const all = entries.length === 0 ? [] : [derOf(derTags.sequence, Buffer.concat(entries.map(({ der }) => der)))];
  return derOf(derTags.sequence, ...before, ...all, ...behind);
}

/** Combines signed bytes with their signature, in DER. */
export function joinSignature({ head }: SignedList, signed: Buffer, signature: Buffer): Buffer {
  const [, algorithm] = derElements(derElement(Buffer.from(head.rawData), derTags.sequence).content);
  return derOf(derTags.sequence, signed, algorithm!.whole, derOf(derTags.bitString, Buffer.of(0), signature));
}

/** Iterates over the entries. @throws Error for an invalid entry */
export function* entriesOf({ entries }: Pick<SignedList, 'entries'>): Generator<ListEntry, void> {
  for (const { tag, content, whole } of derElements(entries)) {
    const [serial] = derElements(content);
    if (tag !== derTags.sequence || serial?.tag !== derTags.integer || serial.content.length === 0)
      throw new Error('an entry of the list has no serial number');
    yield { serialNumber: normalSerialNumber(serial.content.toString('hex')), der: whole };
  }
}

/** Creates an entry for a certificate that is revoked now. */
export function entryOf(serialNumber: string, atMs: number): ListEntry {
  const bytes = Buffer.from(serialNumber.padStart(serialNumber.length + (serialNumber.length % 2), '0'), 'hex');
  return {
    serialNumber: normalSerialNumber(serialNumber),
    der: derOf(derTags.sequence, derUnsigned(bytes), timeOf(atMs)),
  };
}

/**
 * Encodes a time to the second: with a two-digit year until 2049, then with four digits (RFC 5280
 * §5.1.2.6).
 */
function timeOf(atMs: number): Buffer {
  const digits = new Date(atMs).toISOString().replace(/\.\d+|[-:T]/g, '');
  return digits < '2050'
    ? derOf(derTags.utcTime, Buffer.from(digits.slice(2)))
    : derOf(derTags.generalizedTime, Buffer.from(digits));
}

const verifySignature = promisify(verify);

/**
 * Returns the CA that signed a list, if it is one of these. OpenSSL checks the signature on another
 * thread.
 *
 * @throws Error for an unsupported signature algorithm
 */
export async function signerOf(
  { head, signed, signature }: SignedList,
  authorities: readonly X509Certificate[],
): Promise<X509Certificate | undefined> {
  const { name, hash, saltLength } = head.signatureAlgorithm as SignatureAlgorithm;
  const keyTypes = keyTypesOf[name];
  // Edwards curves have a built-in hash function.
  const digest = keyTypes === edwards ? null : digestOf[hash?.name ?? ''];
  if (keyTypes === undefined || digest === undefined) {
    const found = [name, hash?.name].join(' ').trim();
    throw new Error(`it is signed by ${found}: expected ECDSA or RSA with SHA-256 or longer, or Ed25519`);
  }
  for (const authority of authorities) {
    const key = authority.publicKey;
    if (!keyTypes.includes(key.asymmetricKeyType!)) continue;
    const options = name === 'RSA-PSS' ? { key, padding: constants.RSA_PKCS1_PSS_PADDING, saltLength } : { key };
    // An error means that the signature is not of this CA.
    if (await verifySignature(digest, signed, options, signature).catch(() => false)) return authority;
  }
  return undefined;
}

/** Signature algorithm in the terms of WebCrypto, as the library returns it. */
interface SignatureAlgorithm {
  readonly name: string;
  readonly hash?: { readonly name: string };
  readonly saltLength?: number;
}

type KeyTypes = readonly NonNullable<X509Certificate['publicKey']['asymmetricKeyType']>[];

const edwards: KeyTypes = ['ed25519', 'ed448'];
const keyTypesOf: Readonly<Record<string, KeyTypes>> = {
  ECDSA: ['ec'],
  'RSASSA-PKCS1-v1_5': ['rsa'],
  'RSA-PSS': ['rsa', 'rsa-pss'],
  Ed25519: edwards,
  EdDSA: edwards,
};

/** Excludes SHA-1, which TLS does not accept for certificates either. */
const digestOf: Readonly<Record<string, string>> = { 'SHA-256': 'sha256', 'SHA-384': 'sha384', 'SHA-512': 'sha512' };

interface Parts {
  /** Elements before and after the entries. */
  readonly before: readonly Buffer[];
  readonly entries: Buffer;
  readonly behind: readonly Buffer[];
}

/** Version, algorithm, issuer, two dates, entries, extensions. */
const partsMax = 7;

/** The entries, if any, follow the last date, and precede the extensions. */
function partsOf(signedContent: Buffer): Parts {
  const all: DerElement[] = [];
  for (const element of derElements(signedContent)) {
    if (all.push(element) > partsMax) throw new Error(`it has more than ${partsMax} parts`);
  }
  const at = all.findLastIndex(({ tag }) => tag === derTags.utcTime || tag === derTags.generalizedTime) + 1;
  const entries = all[at]?.tag === derTags.sequence ? all[at] : undefined;
  const wholes = all.map(({ whole }) => whole);
  return {
    before: wholes.slice(0, at),
    entries: entries?.content ?? Buffer.alloc(0),
    behind: wholes.slice(entries === undefined ? at : at + 1),
  };
}
