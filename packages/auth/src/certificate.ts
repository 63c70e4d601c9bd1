import { Buffer } from 'node:buffer';
import { createHash, X509Certificate as OpenSslCertificate } from 'node:crypto';
import { type DerElement, derElements, derTags } from './der.js';
import { AuthError, wordsOf } from './errors.js';
import { Recent } from './recent.js';
import {
  BasicConstraintsExtension,
  ExtendedKeyUsageExtension,
  SubjectAlternativeNameExtension,
  X509Certificate,
} from './x509.js';

/**
 * Identity in a certificate, read from DER. Its text form is ambiguous: a name can contain
 * separators.
 */
export interface Holder {
  readonly serialNumber: string;
  /** All common names, in their order. */
  readonly commonNames: readonly string[];
  /** All URIs among the subject alternative names. */
  readonly uris: readonly string[];
  /** Object identifiers; empty if the extension is missing. */
  readonly extendedKeyUsages: readonly string[];
  /** Whether it is a CA certificate. */
  readonly isAuthority: boolean;
}

/** Extended key usages (RFC 5280 §4.2.1.12) for TLS servers and TLS clients. */
export const serverAuth = '1.3.6.1.5.5.7.3.1';
export const clientAuth = '1.3.6.1.5.5.7.3.2';

/** The object identifier 2.5.4.3 in DER. */
const commonNameType = Buffer.from('0603550403', 'hex');
/** Tag of a certificate's version, which version 1 omits (RFC 5280 §4.1). */
const versionTag = 0xa0;

/**
 * Each connection of a peer shows the same certificate, and reading it takes over 10 ms in a
 * process that has just started.
 */
const holders = new Recent<Holder>(256);

/**
 * @param der the certificate in DER
 * @throws AuthError `certificates` for an invalid certificate, or a repeated extension (RFC 5280
 *   §4.2)
 */
export function readHolder(der: Uint8Array): Holder {
  const key = createHash('sha256').update(der).digest('base64');
  const holder = holders.get(key) ?? parseHolder(der);
  holders.set(key, holder);
  return holder;
}

function parseHolder(der: Uint8Array): Holder {
  let certificate: X509Certificate;
  try {
    // OpenSSL is stricter: it refuses invalid UTF-8 and names that are no text.
    new OpenSslCertificate(der);
    certificate = new X509Certificate(der);
    const twice = certificate.extensions.find(
      ({ type }, at, all) => all.findIndex((other) => other.type === type) !== at,
    );
    if (twice !== undefined) throw new AuthError('certificates', `the extension ${twice.type} is repeated`);
    return {
      serialNumber: certificate.serialNumber,
      commonNames: commonNamesOf(certificate, der),
      uris: (certificate.getExtension(SubjectAlternativeNameExtension)?.names.items ?? [])
        .filter(({ type }) => type === 'url')
        .map(({ value }) => value),
      extendedKeyUsages: (certificate.getExtension(ExtendedKeyUsageExtension)?.usages ?? []).map(String),
      isAuthority: certificate.getExtension(BasicConstraintsExtension)?.ca ?? false,
    };
  } catch (error) {
    if (error instanceof AuthError) throw error;
    throw new AuthError('certificates', `not a certificate: ${wordsOf(error)}`, { cause: error });
  }
}

/**
 * The library cuts the characters of a UniversalString to 16 bits, so these names are decoded here.
 * `toLegacyObject` of Node.js cannot replace this. If an attribute of the subject is not a string,
 * it returns no subject in Node.js 20, and aborts the process in Node.js 24.
 */
function commonNamesOf(certificate: X509Certificate, der: Uint8Array): readonly string[] {
  const childrenOf = ({ content }: DerElement): DerElement[] => [...derElements(content)];
  const [whole] = derElements(Buffer.from(der));
  const fields = childrenOf(childrenOf(whole!)[0]!);
  const subject = fields[fields[0]!.tag === versionTag ? 5 : 4]!;
  const names = certificate.subjectName.getField('CN');
  return childrenOf(subject)
    .flatMap(childrenOf)
    .map(childrenOf)
    .filter(([type]) => type!.whole.equals(commonNameType))
    .map(([, value], at) => (value!.tag === derTags.universalString ? decodeUtf32(value!.content) : names[at]!));
}

function decodeUtf32(bytes: Buffer): string {
  let text = '';
  for (let at = 0; at < bytes.length; at += 4) text += String.fromCodePoint(bytes.readUInt32BE(at));
  return text;
}
