import type { X509Certificate } from 'node:crypto';
import type { GiveWay } from '../give-way.js';
import type { X509Crl } from '../x509.js';
import { keyDigest } from './certificate-name.js';
import { scopeOf } from './list-scope.js';
import type { Revoked } from './revoked.js';
import { entriesOf, signerOf, takeApart } from './signed-list.js';

/** Options for reading lists. */
export interface ReadingLists {
  /** Called between entries, of which a list may have hundreds of thousands. */
  readonly giveWay: GiveWay;
  /** Whether to ignore lists of unknown CAs instead of throwing an error. */
  readonly passesOverOthers: boolean;
}

/** Object identifier of the extension with the number of a revocation list. */
export const revocationListNumber = '2.5.29.20';

/**
 * Returns the number of a list: non-negative, at most 20 bytes (RFC 5280 §5.2.3).
 *
 * @returns `undefined` if it has none
 * @throws Error for an invalid number
 */
export function numberOfList(list: X509Crl): bigint | undefined {
  const extension = list.getExtension(revocationListNumber);
  if (extension === null) return undefined;
  const der = Buffer.from(extension.value);
  const value = der.subarray(2);
  if (der[0] !== 2 || value.length !== der[1] || value.length < 1 || value.length > 20 || value[0]! >= 0x80)
    throw new Error('the number of the list must be an integer of at most 20 bytes');
  return BigInt(`0x${value.toString('hex')}`);
}

/**
 * Reads one revocation list, and checks its signature.
 *
 * @returns `undefined` for a list that is ignored
 * @throws errors of any type for invalid content
 */
export async function readList(
  der: Buffer,
  authorities: readonly X509Certificate[],
  { giveWay, passesOverOthers }: ReadingLists,
): Promise<Revoked | undefined> {
  const list = takeApart(der);
  const { head } = list;
  const issuer = await signerOf(list, authorities);
  if (issuer === undefined && passesOverOthers) return undefined;
  if (issuer === undefined)
    throw new Error(
      `the revocation list of ${head.issuer} is signed by an unknown CA: add its certificate, or remove the list`,
    );
  const scope = scopeOf(head);
  // Without this date it would go unnoticed that no new lists arrive.
  if (head.nextUpdate === undefined)
    throw new Error(`the revocation list of ${head.issuer} has no date for the next one (RFC 5280 §5.1.2.5)`);
  const serialNumbers = new Set<string>();
  for (const { serialNumber } of entriesOf(list)) {
    await giveWay();
    serialNumbers.add(serialNumber);
  }
  return {
    issuer: head.issuer,
    issuerKey: keyDigest(issuer),
    scope,
    number: numberOfList(head),
    thisUpdateMs: head.thisUpdate.getTime(),
    nextUpdateMs: head.nextUpdate.getTime(),
    serialNumbers,
  };
}
