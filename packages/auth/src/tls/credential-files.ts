import { createPrivateKey, type X509Certificate } from 'node:crypto';
import { readHolder, serverAuth } from '../certificate.js';
import { Revocations } from '../crl/revocations.js';
import { AuthError, wordsOf } from '../errors.js';
import type { GiveWay } from '../give-way.js';
import { certificatesOf } from '../pem.js';
import { textOf } from '../small-file.js';
import { firstToEnd, isInDate, type Validity, validitiesOf, validityOf } from './validity.js';

/** Paths of a server's credentials, in PEM. */
export interface CredentialPaths {
  /** The server's certificate, followed by intermediate certificates, if any. */
  readonly certificate: string;
  /** Its private key, unencrypted, and not accessible to all users. */
  readonly key: string;
  /** Trusted CA certificates. */
  readonly authorities: string;
  /** Revocation lists, in PEM; or one in DER. */
  readonly revocations?: string;
}

/** Credentials of a server, after all checks. */
export interface Credentials {
  readonly certificatePem: string;
  readonly keyPem: string;
  readonly authoritiesPem: string;
  readonly authorities: readonly X509Certificate[];
  /** Validity periods of each CA, by its key. */
  readonly authorityValidities: ReadonlyMap<string, readonly Validity[]>;
  readonly revocations: Revocations;
  /**
   * The file of revocation lists as read. Missing if some lists were ignored, or there is no file.
   */
  readonly lists: Buffer | undefined;
  /**
   * The validity of the certificate of the chain that expires first, and of the first CA. For a
   * renewed CA its last certificate counts.
   */
  readonly certificateValidity: Validity;
  readonly authorityValidity: Validity;
}

/** Conditions for reading credentials. */
export interface Reading {
  readonly nowMs: number;
  /**
   * Credentials to be replaced. Their certificate may have expired: if it stays, new CA
   * certificates are still accepted.
   */
  readonly inUse?: Credentials | undefined;
  readonly giveWay?: GiveWay;
}

/**
 * Reads credentials, and finds errors that would otherwise only appear in a handshake: a private
 * key of another certificate, an expired certificate or one that is not for servers, a CA
 * certificate that is none, a revocation list of an unknown CA.
 *
 * @param contents of the files, in the order of {@link CredentialPaths}; the last one is optional
 * @throws AuthError `certificates`
 */
export async function readCredentials(
  paths: CredentialPaths,
  contents: readonly Buffer[],
  { nowMs, inUse, giveWay }: Reading,
): Promise<Credentials> {
  const [certificatePem, keyPem, authoritiesPem] = [paths.certificate, paths.key, paths.authorities].map((path, at) =>
    textOf(contents[at]!, path, 'certificates'),
  ) as [string, string, string];
  const chain = certificatesOf(certificatePem, paths.certificate);
  const authorities = certificatesOf(authoritiesPem, paths.authorities);
  const [leaf] = chain;
  requireKeyOf(leaf, keyPem, paths);
  requireServer(leaf, paths.certificate);
  // Only what was checked: OpenSSL also reads other kinds of PEM blocks.
  const checkedPem = chain.join('');
  if (checkedPem !== inUse?.certificatePem)
    for (const certificate of chain) requireInDate(certificate, nowMs, paths.certificate);
  for (const authority of authorities) requireAuthority(authority, paths.authorities);
  requireRoot(authorities, paths.authorities);
  const checkedAuthorities = authorities.join('');
  const lists = paths.revocations === undefined ? undefined : contents[3]!;
  const isListed = checkedAuthorities === inUse?.authoritiesPem && lists !== undefined && inUse.lists?.equals(lists);
  const revocations = isListed ? inUse.revocations : await revocationsOf(lists, paths, authorities, giveWay);
  const authorityValidities = validitiesOf(authorities);
  const lastOf = (all: readonly Validity[]): Validity =>
    all.reduce((last, each) => (each.untilMs > last.untilMs ? each : last));
  return {
    certificatePem: checkedPem,
    keyPem,
    authoritiesPem: checkedAuthorities,
    authorities,
    authorityValidities,
    revocations,
    lists,
    certificateValidity: firstToEnd(chain.map(validityOf))!,
    authorityValidity: firstToEnd([...authorityValidities.values()].map(lastOf))!,
  };
}

async function revocationsOf(
  lists: Buffer | undefined,
  { revocations: path }: CredentialPaths,
  authorities: readonly X509Certificate[],
  giveWay: GiveWay | undefined,
): Promise<Revocations> {
  if (lists === undefined || path === undefined) return Revocations.none;
  return Revocations.read(lists, path, authorities, giveWay && { giveWay });
}

/** @throws AuthError `certificates` unless the key belongs to the certificate */
export function requireKeyOf(
  leaf: X509Certificate,
  keyPem: string,
  { certificate, key }: Pick<CredentialPaths, 'certificate' | 'key'>,
): void {
  let isItsKey: boolean;
  try {
    isItsKey = leaf.checkPrivateKey(createPrivateKey(keyPem));
  } catch (error) {
    const why = `${key} is not a usable private key (expected PEM without a passphrase): ${wordsOf(error)}`;
    throw new AuthError('certificates', why, { path: key, cause: error });
  }
  if (isItsKey) return;
  const why = `${key} does not belong to the certificate in ${certificate}. If there is a ${certificate}.new, saving was interrupted: rename it to ${certificate}. For a symbolic link, this applies to its target`;
  throw new AuthError('certificates', why, { path: key });
}

function requireServer({ raw }: X509Certificate, path: string): void {
  if (readHolder(raw).extendedKeyUsages.includes(serverAuth)) return;
  throw new AuthError('certificates', `${path}: its extended key usage lacks serverAuth, so clients would refuse it`, {
    path,
  });
}

/** @throws AuthError `certificates` if the certificate has expired or is not valid yet */
export function requireInDate(certificate: X509Certificate, nowMs: number, path: string): void {
  const validity = validityOf(certificate);
  if (isInDate(validity, nowMs)) return;
  const { subject, validFrom, validTo } = certificate;
  const isOver = validity.untilMs < nowMs;
  const problem = isOver ? `expired on ${validTo}` : `is not valid before ${validFrom}: is the clock right?`;
  throw new AuthError('certificates', `${path}: the certificate of ${subject.replaceAll('\n', ', ')} ${problem}`, {
    path,
    ...(isOver ? { againUntilMs: validity.untilMs } : { againAtMs: validity.fromMs }),
  });
}

function requireAuthority({ ca, subject }: X509Certificate, path: string): void {
  if (ca) return;
  const name = subject.replaceAll('\n', ', ');
  throw new AuthError(
    'certificates',
    `${path}: the certificate of ${name} is not a CA certificate (basicConstraints CA:TRUE)`,
    {
      path,
    },
  );
}

/** TLS follows a chain to a self-signed certificate, and without one refuses every peer. */
function requireRoot(authorities: readonly X509Certificate[], path: string): void {
  if (authorities.some((each) => each.checkIssued(each) && each.verify(each.publicKey))) return;
  throw new AuthError('certificates', `${path} has no root, a self-signed CA certificate: add it`, { path });
}
