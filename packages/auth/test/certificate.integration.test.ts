import { expect, it } from 'vitest';
import { type Holder, readHolder } from '../src/certificate.js';
import { derElement, derElements, derOf, derTags } from '../src/der.js';
import { AuthError } from '../src/errors.js';
import {
  BasicConstraintsExtension,
  ExtendedKeyUsageExtension,
  Extension,
  SubjectAlternativeNameExtension,
  X509Certificate,
} from '../src/x509.js';
import { clientAuth, forge } from './forge.js';

const childrenOf = (der: Buffer) =>
  [...derElements(derElement(der, derTags.sequence).content)].map(({ whole }) => whole);
const [signed, ...signature] = childrenOf(await forge({ commonNames: ['alice'] }));

const setTag = 0x31;
const commonNameType = Buffer.from('0603550403', 'hex');
/** Position of the subject among the signed fields (RFC 5280 §4.1). */
const subjectAt = 5;

const commonName = (name: Buffer) => derOf(derTags.sequence, commonNameType, name);
const certificateOf = (...names: readonly Buffer[]) => certificateWith(names.map(commonName));

/** A certificate with these encoded attributes as its subject, and an invalid signature. */
function certificateWith(attributes: readonly Buffer[]): Buffer {
  const parts = attributes.map((attribute) => derOf(setTag, attribute));
  const fields = childrenOf(signed!).with(subjectAt, derOf(derTags.sequence, ...parts));
  return derOf(derTags.sequence, derOf(derTags.sequence, ...fields), ...signature);
}

const utf32 = (text: string) => Array.from(text, (one) => one.codePointAt(0)!.toString(16).padStart(8, '0')).join('');
const encodings = {
  UTF8String: (text: string) => derOf(0x0c, Buffer.from(text)),
  PrintableString: (text: string) => derOf(0x13, Buffer.from(text, 'latin1')),
  IA5String: (text: string) => derOf(0x16, Buffer.from(text, 'latin1')),
  TeletexString: (text: string) => derOf(0x14, Buffer.from(text, 'latin1')),
  UniversalString: (text: string) => derOf(0x1c, Buffer.from(utf32(text), 'hex')),
  BMPString: (text: string) => derOf(0x1e, Buffer.from(text, 'utf16le').swap16()),
};

it.each(Object.entries(encodings))('reads common names of the type %s whole, and in order', (_type, encode) => {
  const names = ['root\0.x', 'a, CN=b+c', '"a\\"', '', 'Jürgen'];
  expect(readHolder(certificateOf(...names.map(encode))).commonNames).toEqual(names);
});

it.each(['UTF8String', 'UniversalString'] as const)('does not take another name of the type %s for "root"', (type) => {
  // The lower 16 bits of U+10072 are those of "r".
  for (const name of ['\u{10072}oot', '\ufeffroot']) {
    expect(readHolder(certificateOf(encodings[type](name))).commonNames).toEqual([name]);
  }
});

it('finds no common name in an empty subject', () => {
  expect(readHolder(certificateOf()).commonNames).toEqual([]);
});

it.each([
  ['x500UniqueIdentifier', '060355042d', derOf(derTags.bitString, Buffer.of(0, 1, 2))],
  ['postalAddress', '0603550410', derOf(derTags.sequence, encodings.UTF8String('1 Main Street'))],
])('reads the common name of a subject with a %s, which is not a string', (_name, type, value) => {
  const attributes = [
    derOf(derTags.sequence, Buffer.from(type, 'hex'), value),
    commonName(encodings.UTF8String('bob')),
  ];
  expect(readHolder(certificateWith(attributes)).commonNames).toEqual(['bob']);
});

it('reads a NumericString as hexadecimal DER', () => {
  expect(readHolder(certificateOf(derOf(0x12, Buffer.from('123')))).commonNames).toEqual(['1203313233']);
});

it('names a repeated extension by its object identifier', async () => {
  const type = '2.999.1.311.21.8.16777216';
  const extensions = [type, type].map((each) => new Extension(each, false, Buffer.of(5, 0)));
  const certificate = await forge({ extensions });
  expect(() => readHolder(certificate)).toThrow(`the extension ${type} is repeated`);
});

it('refuses a URI in the constructed encoding, which OpenSSL reads as a URI', async () => {
  const uri = derOf(0xa6, derOf(0x04, Buffer.from('spiffe://other/node/a')));
  const extensions = [new Extension('2.5.29.17', false, derOf(derTags.sequence, uri))];
  const certificate = await forge({ commonNames: ['alice'], usages: [clientAuth], extensions });
  expect(() => readHolder(certificate)).toThrow('a URI is not encoded as DER requires');
});

/** What the library for certificates reads, unless it fails. */
function libraryHolderOf(der: Buffer): Holder | undefined {
  try {
    const certificate = new X509Certificate(der);
    const names = certificate.getExtension(SubjectAlternativeNameExtension)?.names.items ?? [];
    return {
      commonNames: certificate.subjectName.getField('CN'),
      uris: names.filter(({ type }) => type === 'url').map(({ value }) => value),
      extendedKeyUsages: (certificate.getExtension(ExtendedKeyUsageExtension)?.usages ?? []).map(String),
      isAuthority: certificate.getExtension(BasicConstraintsExtension)?.ca ?? false,
    };
  } catch {
    return undefined;
  }
}

it('refuses a certificate, or reads the same as the library, after a change of any byte', async () => {
  const names = new SubjectAlternativeNameExtension([
    { type: 'dns', value: 'a.shop' },
    { type: 'url', value: 'spiffe://shop/node/a' },
    { type: 'ip', value: '127.0.0.1' },
  ]);
  const whole = await forge({ commonNames: ['a', 'ü'], usages: [clientAuth], isAuthority: true, extensions: [names] });
  let compared = 0;
  for (const [at, byte] of whole.entries()) {
    for (const bit of [0x01, 0x80]) {
      const changed = Buffer.from(whole).fill(byte ^ bit, at, at + 1);
      let holder: Holder;
      try {
        holder = readHolder(changed);
      } catch (error) {
        if (!(error instanceof AuthError)) throw error;
        continue;
      }
      const expected = libraryHolderOf(changed);
      if (expected === undefined) continue;
      expect(holder, `byte ${at}`).toEqual(expected);
      compared += 1;
    }
  }
  expect(compared).toBeGreaterThan(whole.length / 2);
});
