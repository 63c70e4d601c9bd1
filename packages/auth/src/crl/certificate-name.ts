import { createHash, type X509Certificate } from 'node:crypto';

/** Identifies a certificate by the key that signed it and its serial number. */
export interface CertificateName {
  /** See {@link keyDigest}. */
  readonly issuerKey: string;
  /** Hexadecimal, in capital letters, without leading zeros. */
  readonly serialNumber: string;
}

/**
 * SHA-256 of a public key. CAs are compared by key, because a name can be encoded in several ways.
 */
export function keyDigest(certificate: X509Certificate): string {
  const key = certificate.publicKey.export({ type: 'spki', format: 'der' });
  return createHash('sha256').update(key).digest('base64');
}

export function normalSerialNumber(hexadecimal: string): string {
  return hexadecimal.toUpperCase().replace(/^0+(?=.)/, '');
}
