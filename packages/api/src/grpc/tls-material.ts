import { createPrivateKey, X509Certificate } from 'node:crypto';
import { type FileHandle, open } from 'node:fs/promises';
import { decodeText, exposureOf } from '@commitlog/runtime';

/** Certificates and key of a client, in PEM. */
export interface TlsMaterial {
  /** CA certificates used to verify servers. At least one must be a root. */
  readonly ca: string | Buffer;
  /**
   * The client's own certificate, followed by intermediate ones. Set both this and `key`, or
   * neither.
   */
  readonly cert?: string | Buffer;
  readonly key?: string | Buffer;
}

/** The certificates or the key cannot be used. The message says what to do. */
export class TlsMaterialError extends Error {
  /**
   * `key-exposed`: all users of the machine can access the key. `certificates`: a certificate or
   * the key is invalid.
   */
  readonly code: 'certificates' | 'key-exposed';

  constructor(code: 'certificates' | 'key-exposed', message: string, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause });
    this.name = 'TlsMaterialError';
    this.code = code;
  }
}

/**
 * Loads PEM files. Refuses a private key that all users of the machine can access (any bit of mode
 * 007).
 *
 * @returns the material for {@link ClientTls.open}
 * @throws TlsMaterialError `key-exposed`; errors of the file system
 */
export function pemFiles(paths: { readonly ca: string; readonly cert?: string; readonly key?: string }) {
  return async (): Promise<TlsMaterial> => {
    const { ca, cert, key } = paths;
    const [caPem, certPem, keyPem] = await Promise.all([
      readPem(ca),
      cert === undefined ? undefined : readPem(cert),
      key === undefined ? undefined : readPem(key, requireSecret),
    ]);
    return {
      ca: caPem,
      ...(certPem !== undefined && { cert: certPem }),
      ...(keyPem !== undefined && { key: keyPem }),
    };
  };
}

const fileBytesMax = 1024 * 1024;

async function readPem(path: string, check?: (file: FileHandle, path: string) => Promise<void>): Promise<string> {
  const file = await open(path);
  try {
    await check?.(file, path);
    const { size } = await file.stat();
    if (size > fileBytesMax) {
      throw new TlsMaterialError(
        'certificates',
        `${path} has ${size} bytes, expected ${fileBytesMax} at most: is it the right file?`,
      );
    }
    return decodeText(await file.readFile());
  } finally {
    await file.close();
  }
}

async function requireSecret(file: FileHandle, path: string): Promise<void> {
  // Windows has no permission bits: the ones that Node.js returns there do not tell who has access.
  if (process.platform === 'win32') return;
  const exposure = exposureOf(path, (await file.stat()).mode & 0o777);
  if (exposure !== undefined) throw new TlsMaterialError('key-exposed', exposure);
}

/**
 * Checks the material now, instead of failing at every handshake. OpenSSL silently accepts an empty
 * or truncated list of CA certificates, and then trusts no server.
 *
 * @returns only what was checked, because OpenSSL reads more kinds of blocks than this function
 * @throws TlsMaterialError `certificates`
 */
export function checkMaterial({ ca, cert, key }: TlsMaterial, nowMs: number): TlsMaterial {
  const authorities = certificatesOf(ca, 'the list of CA certificates (ca)');
  const nonAuthority = authorities.find((authority) => !authority.ca);
  if (nonAuthority !== undefined) {
    throw refused(`the certificate of ${nameOf(nonAuthority)} is not a CA certificate (basicConstraints CA:TRUE)`);
  }
  if (!authorities.some((authority) => authority.checkIssued(authority) && authority.verify(authority.publicKey))) {
    throw refused('the list of CA certificates (ca) has no root: add the self-signed certificate of the CA');
  }
  const trusted = { ca: authorities.join('') };
  if (cert === undefined && key === undefined) return trusted;
  if (cert === undefined || key === undefined) {
    throw refused(
      `expected both a certificate and its key, but the ${cert === undefined ? 'certificate' : 'key'} is missing`,
    );
  }
  const chain = certificatesOf(cert, "the client's certificate (cert)");
  requireKeyOf(chain[0]!, key);
  for (const certificate of chain) requireInDate(certificate, nowMs);
  return { ...trusted, cert: chain.join(''), key };
}

function certificatesOf(pem: string | Buffer, what: string): X509Certificate[] {
  const text = pem.toString('latin1');
  const blocks = text.match(/-----BEGIN CERTIFICATE-----[A-Za-z0-9+/=\s]*-----END CERTIFICATE-----/g) ?? [];
  const begun = text.split('-----BEGIN CERTIFICATE-----').length - 1;
  if (begun === 0) throw refused(`${what} has no certificate: expected PEM, "-----BEGIN CERTIFICATE-----"`);
  if (begun !== blocks.length) {
    throw refused(`${what} was cut short: ${begun} certificates begin, and ${blocks.length} end`);
  }
  return blocks.map((block, at) => {
    try {
      return new X509Certificate(block);
    } catch (error) {
      throw refused(`${what}: certificate ${at + 1} cannot be read`, error);
    }
  });
}

function requireKeyOf(leaf: X509Certificate, key: string | Buffer): void {
  let isItsKey: boolean;
  try {
    isItsKey = leaf.checkPrivateKey(createPrivateKey(key));
  } catch (error) {
    throw refused('cannot read the key (expected a private key in PEM, without a passphrase)', error);
  }
  if (!isItsKey) throw refused(`the key does not match the certificate of ${nameOf(leaf)}`);
}

function requireInDate(certificate: X509Certificate, nowMs: number): void {
  const { validFrom, validTo } = certificate;
  if (Date.parse(validTo) < nowMs) throw refused(`the certificate of ${nameOf(certificate)} has expired on ${validTo}`);
  if (Date.parse(validFrom) > nowMs) {
    throw refused(`the certificate of ${nameOf(certificate)} is not valid before ${validFrom}: is the clock right?`);
  }
}

function nameOf({ subject }: X509Certificate): string {
  return (subject ?? '').replaceAll('\n', ', ');
}

function refused(why: string, cause?: unknown): TlsMaterialError {
  const because = cause instanceof Error ? `: ${cause.message}` : '';
  return new TlsMaterialError('certificates', `${why}${because}`, cause);
}
