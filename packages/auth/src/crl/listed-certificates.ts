import { AuthError, wordsOf } from '../errors.js';
import { X509Certificate } from '../x509.js';
import { normalSerialNumber } from './certificate-name.js';
import { listsOf } from './list-file.js';
import { entriesOf, takeApart } from './signed-list.js';

/** The certificates on the revocation lists of a file. */
export interface ListedCertificates {
  /** @param certificate in DER */
  has(certificate: Uint8Array): boolean;
}

/**
 * Reads revocation lists, to show which certificates are revoked. Signatures are not checked, so do
 * not use it to admit peers.
 *
 * @throws AuthError `certificates` for an invalid list
 */
export function readListedCertificates(content: Buffer, path: string): ListedCertificates {
  const listed = new Set<string>();
  const nameOf = (issuer: string, serialNumber: string): string => `${normalSerialNumber(serialNumber)} ${issuer}`;
  try {
    for (const der of listsOf(content, path)) {
      const list = takeApart(der);
      for (const { serialNumber } of entriesOf(list)) listed.add(nameOf(list.head.issuer, serialNumber));
    }
  } catch (error) {
    if (error instanceof AuthError) throw error;
    throw new AuthError('certificates', `${path}: ${wordsOf(error)}`, { path, cause: error });
  }
  return {
    has: (der) => {
      const { issuer, serialNumber } = new X509Certificate(der);
      return listed.has(nameOf(issuer, serialNumber));
    },
  };
}
