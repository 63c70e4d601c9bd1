import { createPrivateKey, X509Certificate as OpenSslCertificate } from 'node:crypto';
import { join } from 'node:path';
import type { Clock, Files, Random } from '@commitlog/runtime';
import { normalSerialNumber } from '../crl/certificate-name.js';
import type { ListedCertificates } from '../crl/listed-certificates.js';
import { entryOf, type ListEntry } from '../crl/signed-list.js';
import { AuthError, fileError, wordsOf } from '../errors.js';
import { pemOf } from '../pem.js';
import { isVisible } from '../principal.js';
import { readSmallFile } from '../small-file.js';
import {
  ExtendedKeyUsageExtension,
  Name,
  SubjectAlternativeNameExtension,
  X509Certificate,
  X509CertificateGenerator,
} from '../x509.js';
import { createKey, locked, names, removeUnusedKey, requireNone, requireNoneIssued } from './directory.js';
import { publicPermissions, secretPermissions, writeDurably } from './durable-file.js';
import { exportKey, importKey, makeKeys, type PrivateKey, signature, type WebCrypto } from './keys.js';
import {
  authorityExtensions,
  backdatedMs,
  type CertificateIdentity,
  dayMs,
  holderExtensions,
  type Profile,
  profileOf,
} from './profile.js';
import { Register, type Registered } from './register.js';
import { listGoodForDays, RevocationList } from './revocation-list.js';

export interface AuthorityComponents {
  readonly files: Files;
  readonly clock: Clock;
  /** Draws serial numbers. */
  readonly random: Random;
  /** `globalThis.crypto`: creates keys, and signs. */
  readonly crypto: WebCrypto;
}

/** A new certificate and its private key, which is stored nowhere else. */
export interface Issued {
  /** Hexadecimal, in capital letters. */
  readonly serialNumber: string;
  readonly certificatePem: string;
  readonly keyPem: string;
  /** In ms since 1970. */
  readonly expiresMs: number;
}

/** A certificate in the register of the CA. */
export interface IssuedBefore {
  readonly serialNumber: string;
  readonly commonName: string;
  readonly uris: readonly string[];
  /** In ms since 1970. */
  readonly expiresMs: number;
  readonly isRevoked: boolean;
}

const fileBytesMax = 1024 * 1024;

/**
 * Creates a certificate authority (CA) in an empty directory: `ca.crt`, `ca.key` (mode 0600), the
 * empty revocation list `ca.crl`, and `issued/`.
 *
 * @param name common name of the CA
 * @param days validity, 1 to 36,500 days; default 3,650
 * @throws AuthError `authority-exists`, `settings`, `file`
 */
export async function createAuthority(
  { dir, name, days = 3650 }: { readonly dir: string; readonly name: string; readonly days?: number },
  components: AuthorityComponents,
): Promise<Authority> {
  const { files, clock, random, crypto } = components;
  requireDays(days, 36_500);
  if (name.trim() === '' || Array.from(name).length > 64 || !isVisible(name)) {
    throw new AuthError(
      'settings',
      `the name of a CA must have 1 to 64 visible characters, got ${JSON.stringify(name)}`,
    );
  }
  try {
    // Other users may read the certificate and the revocation list. The key has its own mode.
    await files.makeDirectory(join(dir, names.issued), undefined, 0o755);
  } catch (error) {
    throw fileError(error, 'make', dir);
  }
  return locked(files, dir, async () => {
    requireNone(await files.list(dir), dir);
    requireNoneIssued(await files.list(join(dir, names.issued)), dir);
    const keys = await makeKeys(crypto);
    const nowMs = clock.wallMs();
    const certificate = await X509CertificateGenerator.createSelfSigned(
      {
        serialNumber: drawSerialNumber(random),
        name: nameOf(name),
        notBefore: new Date(nowMs - backdatedMs),
        notAfter: new Date(nowMs + days * dayMs),
        keys: keys.pair,
        signingAlgorithm: signature,
        extensions: await authorityExtensions(keys.publicKey),
      },
      crypto,
    );
    const keyPem = await exportKey(keys.pair.privateKey, crypto);
    await createKey(files, { path: join(dir, names.key), text: keyPem, permissions: secretPermissions });
    const list = { path: join(dir, names.revocations), issuer: certificate, key: keys.pair.privateKey };
    try {
      await new RevocationList(list, components).write({ entries: [], number: 1n });
      // Written last, so that a directory with a certificate is complete.
      const certificatePath = join(dir, names.certificate);
      await writeDurably(files, { path: certificatePath, text: pem(certificate), permissions: publicPermissions });
    } catch (error) {
      // The caller must see the first error.
      await removeUnusedKey(files, dir).catch(() => {});
      throw error;
    }
    return new Authority(dir, certificate, keys.pair.privateKey, components);
  });
}

/**
 * Opens an existing CA.
 *
 * @throws AuthError `file` when it is missing, `key-exposed` when all users can access its private
 *   key, `certificates` when a file is damaged
 */
export async function openAuthority(
  { dir }: { readonly dir: string },
  components: AuthorityComponents,
): Promise<Authority> {
  const { files, crypto } = components;
  const certificatePath = join(dir, names.certificate);
  const keyPath = join(dir, names.key);
  const certificatePem = await readSmallFile(files, { path: certificatePath, bytesMax: fileBytesMax });
  const keyPem = await readSmallFile(files, { path: keyPath, bytesMax: fileBytesMax, isSecret: true });
  try {
    const key = await importKey(`${keyPem}`, crypto);
    if (!new OpenSslCertificate(certificatePem).checkPrivateKey(createPrivateKey(keyPem)))
      throw new Error(`${names.key} does not belong to ${names.certificate}`);
    return new Authority(dir, new X509Certificate(`${certificatePem}`), key, components);
  } catch (error) {
    const why = `the CA in ${dir} cannot be used: ${wordsOf(error)}`;
    throw new AuthError('certificates', why, { path: dir, cause: error });
  }
}

/**
 * A certificate authority (CA) in a directory, for clusters without one: no intermediate CAs, P-256
 * keys in files.
 */
export class Authority {
  readonly #dir: string;
  readonly #certificate: X509Certificate;
  readonly #key: PrivateKey;
  readonly #files: Files;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #crypto: WebCrypto;
  readonly #revocations: RevocationList;
  readonly #register: Register;

  /** Use {@link createAuthority} or {@link openAuthority}. */
  constructor(
    dir: string,
    certificate: X509Certificate,
    key: PrivateKey,
    { files, clock, random, crypto }: AuthorityComponents,
  ) {
    this.#dir = dir;
    this.#certificate = certificate;
    this.#key = key;
    this.#files = files;
    this.#clock = clock;
    this.#random = random;
    this.#crypto = crypto;
    const path = join(dir, names.revocations);
    this.#revocations = new RevocationList({ path, issuer: certificate, key }, { files, clock, crypto });
    this.#register = new Register(join(dir, names.issued), files);
  }

  /** The CA certificate, which servers and clients trust. */
  get certificatePem(): string {
    return pem(this.#certificate);
  }

  /** Path of the revocation list, which servers watch. */
  get revocationsPath(): string {
    return this.#revocations.path;
  }

  /**
   * Issues a certificate with a new private key.
   *
   * @param days validity, 1 to 3,650 days; default 90
   * @throws AuthError `identity` for an invalid name, `settings`, `file`
   */
  issue(identity: CertificateIdentity, { days = 90 }: { readonly days?: number } = {}): Promise<Issued> {
    return this.#issue(profileOf(identity), days);
  }

  /**
   * Issues a new certificate, with a new private key, for the identity in an earlier one. The
   * earlier certificate stays valid until it expires.
   *
   * @throws AuthError `unknown-certificate`, `already-revoked`
   */
  async renew(serialNumber: string, { days = 90 }: { readonly days?: number } = {}): Promise<Issued> {
    // Read the list first: a certificate is marked as retired before it leaves the list.
    const revoked = await this.#revocations.serials();
    const { certificate: earlier, isRetired } = await this.#register.find(serialNumber);
    if (isRetired || revoked.has(normalSerialNumber(serialNumber))) {
      throw new AuthError(
        'already-revoked',
        `${serialNumber} was revoked, so it cannot be renewed: issue a new certificate`,
      );
    }
    const alternativeNames = earlier.getExtension(SubjectAlternativeNameExtension)?.names.toJSON() ?? [];
    const extendedKeyUsages = (earlier.getExtension(ExtendedKeyUsageExtension)?.usages ?? []).map(String);
    return this.#issue({ commonName: commonNameOf(earlier), alternativeNames, extendedKeyUsages }, days);
  }

  /**
   * Revokes a certificate: when this returns, it is on the revocation list. Servers that watch the
   * list close its connections. A certificate that a clock set ahead removed from the list too
   * early is added again.
   *
   * @throws AuthError `unknown-certificate`; `already-revoked` when it is on the list, or expired
   *   too long ago to be listed
   */
  async revoke(serialNumber: string): Promise<void> {
    await locked(this.#files, this.#dir, async () => {
      const { certificate, isRetired } = await this.#register.find(serialNumber);
      const { entries, number, thisUpdateMs } = await this.#revocations.read();
      const nowMs = this.#clock.wallMs();
      const revoked = entryOf(normalSerialNumber(serialNumber), nowMs);
      if (entries.some((entry) => entry.serialNumber === revoked.serialNumber))
        throw new AuthError('already-revoked', `${serialNumber} was revoked before, and is on the list`);
      if (isRetired && isLongOver(certificate, thisUpdateMs, nowMs)) {
        const [expired, now] = [certificate.notAfter, new Date(nowMs)].map((date) => date.toISOString());
        throw new AuthError(
          'already-revoked',
          `${serialNumber} was revoked before, and has left the list because it expired on ${expired}. If the clock (${now}) is ahead, correct it and revoke again`,
        );
      }
      await this.#revocations.write({ entries: [...entries, revoked], number: number + 1n });
    });
  }

  /**
   * Signs a new revocation list, valid for another 30 days, and removes expired certificates. An
   * entry must be on at least one list that was signed after its certificate expired (RFC 5280
   * §3.3). Here that is 30 days after, to tolerate wrong clocks. Entries that a clock set ahead
   * removed too early are added again. Certificates that this CA does not know stay on the list.
   */
  async refreshRevocations(): Promise<void> {
    await locked(this.#files, this.#dir, async () => {
      const { entries, number, thisUpdateMs } = await this.#revocations.read();
      const nowMs = this.#clock.wallMs();
      const listed = new Set(entries.map(({ serialNumber }) => serialNumber));
      const needless = new Map<string, Registered>();
      const missing: ListEntry[] = [];
      for await (const each of this.#register.all()) {
        const { serialNumber, certificate, isRetired } = each;
        const isOver = isLongOver(certificate, thisUpdateMs, nowMs);
        if (isOver && listed.has(serialNumber)) needless.set(serialNumber, each);
        if (!isOver && isRetired && !listed.has(serialNumber)) missing.push(entryOf(serialNumber, nowMs));
      }
      // Mark them first: a certificate that is neither marked nor listed could be renewed.
      await this.#register.retire(needless.values());
      const needed = entries.filter(({ serialNumber }) => !needless.has(serialNumber));
      await this.#revocations.write({ entries: [...needed, ...missing], number: number + 1n });
    });
  }

  /**
   * Returns all issued certificates, ordered by serial number.
   *
   * @param listed the revocation list that decides `isRevoked`. Default: the CA's own
   */
  async list(listed?: ListedCertificates): Promise<IssuedBefore[]> {
    const revoked = await this.#revocations.serials();
    const found: IssuedBefore[] = [];
    for await (const { serialNumber, certificate, isRetired } of this.#register.all()) {
      const uris = certificate.getExtension(SubjectAlternativeNameExtension)?.names.items ?? [];
      found.push({
        serialNumber,
        commonName: commonNameOf(certificate),
        uris: uris.filter(({ type }) => type === 'url').map(({ value }) => value),
        expiresMs: certificate.notAfter.getTime(),
        isRevoked: isRetired || (listed?.has(new Uint8Array(certificate.rawData)) ?? revoked.has(serialNumber)),
      });
    }
    return found;
  }

  async #issue(profile: Profile, days: number): Promise<Issued> {
    requireDays(days, 3650);
    const nowMs = this.#clock.wallMs();
    const expiresMs = nowMs + days * dayMs;
    if (expiresMs > this.#certificate.notAfter.getTime()) {
      const until = this.#certificate.notAfter.toISOString();
      throw new AuthError(
        'settings',
        `the CA certificate expires on ${until}: issue for fewer days than ${days}, or create a new CA`,
      );
    }
    const keys = await makeKeys(this.#crypto);
    const serialNumber = drawSerialNumber(this.#random);
    const certificate = await X509CertificateGenerator.create(
      {
        serialNumber,
        subject: nameOf(profile.commonName),
        issuer: this.#certificate.subjectName,
        notBefore: new Date(nowMs - backdatedMs),
        notAfter: new Date(expiresMs),
        publicKey: keys.publicKey,
        signingKey: this.#key,
        signingAlgorithm: signature,
        extensions: await holderExtensions(profile, keys.publicKey, this.#certificate.publicKey),
      },
      this.#crypto,
    );
    // Register first: a certificate that is not registered could never be revoked.
    await this.#register.add(certificate);
    return {
      serialNumber: normalSerialNumber(serialNumber),
      certificatePem: pem(certificate),
      keyPem: await exportKey(keys.pair.privateKey, this.#crypto),
      expiresMs: certificate.notAfter.getTime(),
    };
  }
}

/**
 * Saves an issued certificate and its private key. Files that exist keep their owner and
 * permissions, without access for all users; a new key has mode 0600. Both files are durable before
 * the first is replaced, so a server that watches them sees a mismatch only for a moment, and
 * waits. After a power cut at that moment the new certificate is in `<certificate>.new`, and a
 * server refuses to start: rename the file, or save again.
 *
 * @throws AuthError `file`
 */
export async function saveIssued(
  { certificatePem, keyPem }: Issued,
  paths: { readonly certificate: string; readonly key: string },
  { files }: { readonly files: Files },
): Promise<void> {
  await writeDurably(
    files,
    { path: paths.key, text: keyPem, permissions: secretPermissions },
    { path: paths.certificate, text: certificatePem, permissions: publicPermissions },
  );
}

/**
 * Whether a certificate expired at least 30 days before the last list was signed, so that it can
 * leave the list.
 */
function isLongOver({ notAfter }: X509Certificate, thisUpdateMs: number, nowMs: number): boolean {
  // The earlier time, because a clock set ahead may have signed the last list.
  return notAfter.getTime() < Math.min(thisUpdateMs, nowMs) - listGoodForDays * dayMs;
}

/** 127 random bits, positive and unique (the CA/Browser Forum requires at least 64). */
function drawSerialNumber(random: Random): string {
  const bytes = Buffer.from(random.bytes(16));
  bytes[0] = (bytes[0]! & 0x7f) | 0x40;
  return bytes.toString('hex');
}

function commonNameOf(certificate: X509Certificate): string {
  return certificate.subjectName.getField('CN')[0] ?? '';
}

function pem(certificate: X509Certificate): string {
  return pemOf('CERTIFICATE', certificate.rawData);
}

/**
 * A name with one common name. With an explicit string type the library does not interpret quotes.
 */
function nameOf(commonName: string): Name {
  return new Name([{ CN: [{ utf8String: commonName }] }]);
}

function requireDays(days: number, max: number): void {
  if (Number.isInteger(days) && days >= 1 && days <= max) return;
  throw new AuthError('settings', `days must be an integer from 1 to ${max}, got ${days}`);
}
