import { Buffer } from 'node:buffer';
import { X509Certificate } from 'node:crypto';
import { type DerElement, derElement, derElements, derTags, objectIdentifierOf } from './der.js';
import { AuthError, wordsOf } from './errors.js';

/**
 * Identity in a certificate, read from DER. Its text form is ambiguous: a name can contain
 * separators.
 */
export interface Holder {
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

const commonNameType = '2.5.4.3';
const extensionTypes = { alternativeNames: '2.5.29.17', basicConstraints: '2.5.29.19', usages: '2.5.29.37' } as const;
/** Tags of the optional fields of a certificate, and of a URI among names (RFC 5280 §4.1). */
const tags = { version: 0xa0, extensions: 0xa3, uri: 0x86, constructedUri: 0xa6 } as const;

/**
 * Reads the identity in a certificate. It parses the DER itself, because the library for
 * certificates would take a tenth of a node's start, and `toLegacyObject` of Node.js fails if an
 * attribute of the subject is not a string.
 *
 * @param der the certificate in DER
 * @throws AuthError `certificates` for an invalid certificate, or a repeated extension (RFC 5280
 *   §4.2)
 */
export function readHolder(der: Uint8Array): Holder {
  try {
    // OpenSSL checks the structure, and that names are valid text.
    const { raw } = new X509Certificate(der);
    const fields = childrenOf(childrenOf(derElement(raw, derTags.sequence))[0]!);
    const subject = fields[fields[0]!.tag === tags.version ? 5 : 4]!;
    const extensions = extensionsOf(fields.find(({ tag }) => tag === tags.extensions));
    const itemsOf = (type: string): DerElement[] =>
      extensions.has(type) ? childrenOf(derElement(extensions.get(type)!, derTags.sequence)) : [];
    const [isAuthority] = itemsOf(extensionTypes.basicConstraints);
    const names = itemsOf(extensionTypes.alternativeNames);
    // OpenSSL accepts this form. Ignoring the URI would turn a node's certificate into a client's.
    if (names.some(({ tag }) => tag === tags.constructedUri)) throw new Error('a URI is not encoded as DER requires');
    return {
      commonNames: childrenOf(subject)
        .flatMap(childrenOf)
        .map(childrenOf)
        .filter(([type]) => objectIdentifierOf(type!) === commonNameType)
        .map(([, value]) => textOf(value!)),
      uris: names.filter(({ tag }) => tag === tags.uri).map(({ content }) => content.toString('latin1')),
      extendedKeyUsages: itemsOf(extensionTypes.usages).map(objectIdentifierOf),
      isAuthority: isAuthority?.tag === derTags.boolean && isAuthority.content[0] !== 0,
    };
  } catch (error) {
    if (error instanceof AuthError) throw error;
    throw new AuthError('certificates', `not a certificate: ${wordsOf(error)}`, { cause: error });
  }
}

function childrenOf({ content }: DerElement): DerElement[] {
  return [...derElements(content)];
}

/** The encoded values of a certificate's extensions, by their object identifiers. */
function extensionsOf(field: DerElement | undefined): ReadonlyMap<string, Buffer> {
  const values = new Map<string, Buffer>();
  for (const extension of field === undefined ? [] : childrenOf(childrenOf(field)[0]!)) {
    const parts = childrenOf(extension);
    const type = objectIdentifierOf(parts[0]!);
    if (values.has(type)) throw new AuthError('certificates', `the extension ${type} is repeated`);
    values.set(type, parts.at(-1)!.content);
  }
  return values;
}

/** A value of another type than those of names is given as hexadecimal DER. */
function textOf({ tag, content, whole }: DerElement): string {
  switch (tag) {
    case derTags.utf8String:
      return content.toString('utf8');
    case derTags.printableString:
    case derTags.teletexString:
    case derTags.ia5String:
      return content.toString('latin1');
    case derTags.bmpString:
      return Buffer.from(content).swap16().toString('utf16le');
    case derTags.universalString:
      return decodeUtf32(content);
    default:
      return whole.toString('hex');
  }
}

function decodeUtf32(bytes: Buffer): string {
  let text = '';
  for (let at = 0; at < bytes.length; at += 4) text += String.fromCodePoint(bytes.readUInt32BE(at));
  return text;
}
