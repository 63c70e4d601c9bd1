import type { X509Certificate } from 'node:crypto';
import { readHolder, serverAuth } from '../certificate.js';
import { keyDigest, normalSerialNumber } from '../crl/certificate-name.js';
import { AuthError } from '../errors.js';
import type { Credentials } from './credential-files.js';
import { isInDate, type Validity, validityOf } from './validity.js';

/**
 * A certificate linked to those of its issuers, as `checkServerIdentity` of `node:tls` receives it.
 */
export interface PresentedChain {
  /** The certificate in DER. */
  readonly raw: Uint8Array;
  /** For a root, the certificate itself. */
  readonly issuerCertificate?: PresentedChain;
}

/** Returns a certificate and those of its issuers. */
export function chainOf(certificate: PresentedChain): readonly PresentedChain[] {
  const chain = new Set<PresentedChain>();
  let next: PresentedChain | undefined = certificate;
  for (; next !== undefined && !chain.has(next); next = next.issuerCertificate) chain.add(next);
  return [...chain];
}

/** A certificate between a peer and its CA. */
interface Link {
  readonly serialNumber: string;
  readonly key: string;
  readonly validity: Validity;
  /** Whether its extended key usage permits servers. */
  readonly isForServers: boolean;
  /**
   * Certificates with a key that has signed this one, including itself for a root. Several can
   * contain the same key.
   */
  readonly issuers: Link[];
}

/** Maximum number of certificates from a peer. Usual chains have three. */
const presentedMax = 10;

/** The peer of a connection, with its certificates. */
export class Peer {
  /** Subject of the certificate, for the audit trail only. */
  readonly name: string;
  readonly serialNumber: string;
  readonly #links: readonly Link[];
  readonly #isNode: boolean;

  /**
   * @param presented certificates from the peer, its own first. The peer may have added unrelated
   *   ones, so only signatures count, not names
   * @param authorities CA certificates with which TLS has verified the first one
   * @throws AuthError `certificates` for more than ten certificates, or a negative serial number
   *   (RFC 5280 §4.1.2.2)
   */
  constructor(presented: readonly X509Certificate[], authorities: readonly X509Certificate[]) {
    const [leaf] = presented as [X509Certificate];
    if (presented.length > presentedMax) {
      throw new AuthError(
        'certificates',
        `the peer presented ${presented.length} certificates, expected at most ${presentedMax}`,
      );
    }
    this.name = leaf.subject?.replaceAll('\n', ', ') ?? '';
    this.serialNumber = normalSerialNumber(leaf.serialNumber);
    this.#links = linksOf(leaf, vouchedFor(presented, authorities));
    this.#isNode = readHolder(leaf.raw).uris.some((uri) => /^spiffe:/i.test(uri));
  }

  /**
   * Returns why this peer must be disconnected, or `undefined`. TLS checks only at the handshake.
   */
  problem(
    { authorityValidities, revocations }: Pick<Credentials, 'authorityValidities' | 'revocations'>,
    nowMs: number,
  ): string | undefined {
    // One revoked certificate is enough, even if another chain leads to a CA.
    const isRevoked = ({ serialNumber, issuers }: Link): boolean =>
      issuers.some(({ key }) => revocations.has({ serialNumber, issuerKey: key }));
    if (this.#links.some(isRevoked)) return 'its certificate was revoked';
    const [leaf] = this.#links as [Link];
    const isAccepted = ({ key }: Link): boolean => authorityValidities.has(key);
    if (!leadsToRoot(leaf, isAccepted)) return 'its CA is not trusted';
    // For a client, TLS only checks that intermediate CAs may issue client certificates. A node is
    // also a server.
    const mayVouch = (link: Link): boolean =>
      !this.#isNode || link === leaf || link.isForServers || link.issuers.includes(link);
    if (!leadsToRoot(leaf, isAccepted, mayVouch))
      return 'it is a node, but an intermediate CA may only issue client certificates (extended key usage)';
    const isSome = ({ key, validity }: Link, isSo: (validity: Validity) => boolean): boolean =>
      [validity, ...(authorityValidities.get(key) ?? [])].some(isSo);
    const isGood = (link: Link): boolean => isSome(link, (validity) => isInDate(validity, nowMs));
    if (leadsToRoot(leaf, isAccepted, (link) => mayVouch(link) && isGood(link))) return undefined;
    const isNotOver = (link: Link): boolean => isSome(link, ({ untilMs }) => nowMs <= untilMs);
    return leadsToRoot(leaf, isAccepted, (link) => mayVouch(link) && isNotOver(link))
      ? 'its certificate is not valid yet: is the clock right?'
      : 'its certificate has expired';
  }
}

/** Whether a chain of accepted certificates leads to an accepted root. */
function leadsToRoot(
  leaf: Link,
  isAccepted: (link: Link) => boolean,
  isGood: (link: Link) => boolean = () => true,
): boolean {
  // A Set also iterates over the values that are added meanwhile.
  const reached = new Set([leaf].filter(isGood));
  for (const link of reached) {
    if (link.issuers.includes(link) && isAccepted(link)) return true;
    for (const issuer of link.issuers) if (isGood(issuer)) reached.add(issuer);
  }
  return false;
}

/**
 * Returns the CA certificates, and the presented certificates that these have signed, directly or
 * not. A peer can create any other certificates itself: with its CA's key in another encoding, with
 * another key for which the same signature is valid (possible for ECDSA and RSA), or with one that
 * is slow to check.
 */
function vouchedFor(
  presented: readonly X509Certificate[],
  authorities: readonly X509Certificate[],
): ReadonlySet<X509Certificate> {
  // A Set also iterates over the values that are added meanwhile.
  const vouched = new Set(authorities);
  for (const issuer of vouched)
    for (const each of presented) if (!vouched.has(each) && hasSigned(issuer, each)) vouched.add(each);
  return vouched;
}

function hasSigned(issuer: X509Certificate, certificate: X509Certificate): boolean {
  return issuer.ca && certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey);
}

/** Returns a certificate and its direct and indirect issuers. */
function linksOf(leaf: X509Certificate, candidates: Iterable<X509Certificate>): Link[] {
  // A Set also iterates over the values that are added meanwhile.
  const links = new Map([[leaf, linkOf(leaf)]]);
  for (const [certificate, { issuers }] of links) {
    // All issuers: another certificate with the same key must not hide a revoked one.
    for (const other of candidates) {
      if (!hasSigned(other, certificate)) continue;
      const issuer = links.getOrInsertComputed(other, () => linkOf(other));
      issuers.push(issuer);
    }
  }
  return [...links.values()];
}

/** @throws AuthError `certificates` */
function linkOf(certificate: X509Certificate): Link {
  const serialNumber = normalSerialNumber(certificate.serialNumber);
  // Tools write negative numbers differently, so it might not be found in a revocation list.
  if (serialNumber.startsWith('-'))
    throw new AuthError('certificates', `the serial number ${serialNumber} is negative`);
  // Node.js calls the extended key usages `keyUsage`.
  const { keyUsage: usages } = certificate as { readonly keyUsage: readonly string[] | undefined };
  const isForServers = usages === undefined || usages.includes(serverAuth);
  return { serialNumber, key: keyDigest(certificate), validity: validityOf(certificate), isForServers, issuers: [] };
}
