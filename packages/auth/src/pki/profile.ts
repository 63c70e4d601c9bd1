import { clientAuth, serverAuth } from '../certificate.js';
import { revocationListNumber } from '../crl/read-list.js';
import { derUnsigned } from '../der.js';
import { AuthError } from '../errors.js';
import { nodeUri, parseNodeUri, subjectProblem } from '../principal.js';
import {
  AuthorityKeyIdentifierExtension,
  BasicConstraintsExtension,
  ExtendedKeyUsageExtension,
  Extension,
  type JsonGeneralName,
  KeyUsageFlags,
  KeyUsagesExtension,
  type PublicKey,
  SubjectAlternativeNameExtension,
  SubjectKeyIdentifierExtension,
} from '../x509.js';

export const dayMs: number = 24 * 60 * 60 * 1000;
/**
 * How long before now a certificate becomes valid, because clocks of other machines may be behind.
 */
export const backdatedMs: number = 5 * 60 * 1000;

/** The node or client that a certificate is issued for. */
export type CertificateIdentity =
  /** `hosts` are the DNS names and IP addresses at which the node is reached, at least one. */
  | { readonly kind: 'node'; readonly cluster: string; readonly nodeId: string; readonly hosts: readonly string[] }
  | { readonly kind: 'client'; readonly subject: string };

/** Contents of a certificate: common name, subject alternative names, and permitted uses. */
export interface Profile {
  readonly commonName: string;
  readonly alternativeNames: readonly JsonGeneralName[];
  readonly extendedKeyUsages: readonly string[];
}

/**
 * Returns the profile for an identity.
 *
 * @throws AuthError `identity` for a name that nodes would refuse
 */
export function profileOf(identity: CertificateIdentity): Profile {
  if (identity.kind === 'client') {
    const problem = subjectProblem(identity.subject);
    if (problem !== undefined) throw new AuthError('identity', `"${identity.subject}" cannot be a subject: ${problem}`);
    return { commonName: identity.subject, alternativeNames: [], extendedKeyUsages: [clientAuth] };
  }
  const { cluster, nodeId, hosts } = identity;
  const uri = nodeUri(cluster, nodeId);
  if (parseNodeUri(uri) === undefined) {
    throw new AuthError(
      'identity',
      `${uri} is not a valid node id: a cluster's name has lower-case letters, digits, dots, dashes and underscores; a node's id has up to 128 of these and capital letters`,
    );
  }
  if (hosts.length === 0) throw new AuthError('identity', 'a node needs at least one DNS name or IP address');
  return {
    // Only for people: the identity is the URI. RFC 5280 limits common names to 64 characters.
    commonName: nodeId.slice(0, 64),
    alternativeNames: [{ type: 'url', value: uri }, ...hosts.map(hostName)],
    extendedKeyUsages: [serverAuth, clientAuth],
  };
}

const domainName = /^(?=.{1,253}$)(?!-)[A-Za-z0-9_-]{1,63}(?<!-)(\.(?!-)[A-Za-z0-9_-]{1,63}(?<!-))*$/;
const addressV4 = /^(25[0-5]|2[0-4]\d|1?\d?\d)(\.(25[0-5]|2[0-4]\d|1?\d?\d)){3}$/;
/**
 * Characters of an IPv6 address. Zones such as `%eth0` are refused: they differ between machines.
 */
const addressV6 = /^[0-9A-Fa-f:.]{2,45}$/;

function hostName(host: string): JsonGeneralName {
  if (addressV4.test(host) || (addressV6.test(host) && URL.canParse(`http://[${host}]/`)))
    return { type: 'ip', value: host };
  if (domainName.test(host) && !/^[\d.]+$/.test(host)) return { type: 'dns', value: host };
  throw new AuthError('identity', `"${host}" is neither a name nor an IP address`);
}

/** Extensions of a CA certificate that signs certificates and revocation lists. */
export async function authorityExtensions(publicKey: PublicKey): Promise<Extension[]> {
  return [
    new BasicConstraintsExtension(true, 0, true),
    new KeyUsagesExtension(KeyUsageFlags.keyCertSign | KeyUsageFlags.cRLSign, true),
    await SubjectKeyIdentifierExtension.create(publicKey),
  ];
}

/** Extensions of an issued certificate. */
export async function holderExtensions(
  { alternativeNames, extendedKeyUsages }: Profile,
  publicKey: PublicKey,
  authorityKey: PublicKey,
): Promise<Extension[]> {
  const names = alternativeNames.length === 0 ? [] : [new SubjectAlternativeNameExtension([...alternativeNames])];
  return [
    new BasicConstraintsExtension(false, undefined, true),
    new KeyUsagesExtension(KeyUsageFlags.digitalSignature, true),
    new ExtendedKeyUsageExtension([...extendedKeyUsages]),
    await SubjectKeyIdentifierExtension.create(publicKey),
    await AuthorityKeyIdentifierExtension.create(authorityKey),
    ...names,
  ];
}

/** Extensions of a revocation list. Its number increases with each list (RFC 5280 §5.2.3). */
export async function revocationExtensions(authorityKey: PublicKey, number: bigint): Promise<Extension[]> {
  const digits = number.toString(16);
  const integer = derUnsigned(Buffer.from(digits.padStart(digits.length + (digits.length % 2), '0'), 'hex'));
  return [
    await AuthorityKeyIdentifierExtension.create(authorityKey),
    new Extension(revocationListNumber, false, integer),
  ];
}
