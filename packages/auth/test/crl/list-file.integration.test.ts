import { X509Certificate } from 'node:crypto';
import { beforeEach, describe, expect, it } from 'vitest';
import { listFileBytesMax, listsOf } from '../../src/crl/list-file.js';
import { Revocations } from '../../src/crl/revocations.js';
import { AuthError } from '../../src/index.js';
import { pemOf } from '../../src/pem.js';
import { forgeAuthority, forgeList } from '../forge.js';

let ours: Buffer;
let theirs: Buffer;
let authorities: X509Certificate[];
beforeEach(async () => {
  const [root, other] = [await forgeAuthority('root'), await forgeAuthority('other')];
  [ours, theirs] = [await forgeList(root, ['0a']), await forgeList(other, ['0b'])];
  authorities = [root, other].map(({ certificatePem }) => new X509Certificate(certificatePem));
});

const pem = (der: Buffer): string => pemOf('X509 CRL', der);
const bare = (der: Buffer, width = der.length * 2): string =>
  `${der.toString('base64').replaceAll(new RegExp(`.{${width}}`, 'g'), '$&\n')}\n`;
const read = (content: Buffer | string) => Revocations.read(Buffer.from(content), 'the.crl', authorities);
const errorOf = (content: Buffer | string): unknown => {
  try {
    return listsOf(Buffer.from(content), 'the.crl');
  } catch (error) {
    return error;
  }
};

describe('a file of revocation lists', () => {
  it('is read in PEM, in DER, and in plain base64 from cfssl', async () => {
    expect((await read(ours)).size).toBe(1);
    for (const text of [bare(ours), bare(ours).trimEnd(), bare(ours, 64), bare(ours, 76).replaceAll('\n', '\r\n')])
      expect((await read(text)).size).toBe(1);
    const [one, other] = [
      [pem(ours), bare(ours), bare(ours, 64)],
      [pem(theirs), bare(theirs), bare(theirs, 64)],
    ];
    for (const first of one) for (const second of other) expect((await read(first + second)).size).toBe(2);
  });

  it.each([
    ['a line that begins with 0', '0. the list of our root\n'],
    ['an underlined title', `Example Intermediate Certificate Authority\n${'='.repeat(45)}\n`],
    ['fingerprints', `${'a0'.repeat(20)}\n${'A0'.repeat(32)}\n`],
    ['words that contain END', '# lists of the front-END servers\n'],
    [
      'the output of openssl crl -text',
      'Certificate Revocation List (CRL):\n    Last Update: Jan  1 00:00:00 2026 GMT\n',
    ],
    ['empty lines', '\n\r\n'],
  ])('may contain other text: %s', async (_, words) => {
    expect((await read(words + pem(ours) + words + bare(theirs) + words)).size).toBe(2);
  });

  it('is refused with anything that may be a damaged list', async () => {
    for (const spoilt of [
      pem(theirs).replaceAll('X509 CRL', 'CRL'),
      pem(theirs).replaceAll('X509 CRL', 'CERTIFICATE'),
      pem(theirs).replaceAll('-----', '----'),
      pem(theirs).replace('-----BEGIN', '----BEGIN'),
      pem(theirs).replace('-----BEGIN X509 CRL', ''),
      pem(theirs).replace('X509 CRL-----\n', 'X509 CRL----\n'),
      bare(theirs, 64).split('\n').slice(1).join('\n'),
      bare(theirs, 64).replace('\n', '\n#\n'),
      `${bare(theirs).trimEnd()}AAAA\n`,
    ])
      for (const text of [pem(ours) + spoilt, spoilt + pem(ours)])
        expect(errorOf(text)).toMatchObject({
          code: 'certificates',
          message: expect.stringMatching(/^the\.crl.*(besides revocation lists|cut short)/),
        });
    expect(errorOf(bare(theirs, 64).slice(0, 150))).toMatchObject({
      message: expect.stringMatching(/cut short: .* Write the file again/),
    });
  });

  it.each([
    ['nothing', '', /an empty file/],
    ['words', '0 lists\n', /expected PEM .*, DER, .*base64, found 8 bytes that begin with "0 lists/],
    ['a digit', '0', /it has no revocation list/],
    ['a short DER element', Buffer.of(0x30, 3, 2, 1, 1), /it has no revocation list/],
    ['the beginning of DER', Buffer.of(0x30, 0x82, 1, 0, 1), /announces 260 bytes, found 5: it was cut short/],
    [
      'more lines than any list',
      `${Buffer.alloc(100, '0A').toString('base64')}\n${'A\n'.repeat(500_000)}`,
      /more than 500000 lines/,
    ],
    ['UTF-16', Buffer.from('-----BEGIN X509 CRL-----', 'utf16le'), /it has no revocation list/],
  ])('that contains %s is refused', (_, content, why) => {
    expect(errorOf(content)).toMatchObject({ code: 'certificates', message: expect.stringMatching(why) });
  });

  it.each([
    ['A', ''],
    ['=', ''],
    ['-', ''],
    ['Ab1z', ''],
    ['MIIB', ''],
    ['A', '-----BEGIN X509 CRL-----\n'],
    ['A', '-----BEGIN X509 CRL-----'],
    [' ', '-----BEGIN X509 CRL-----\n'],
    ['-', '-----BEGIN X509 CRL-----\n'],
  ])('that is one line of the maximum size is refused: %j after %j', (character, before) => {
    const text = before + character.repeat((listFileBytesMax - before.length) / character.length);
    const error = errorOf(text);
    expect(error).toBeInstanceOf(AuthError);
    expect((error as AuthError).message.length).toBeLessThan(500);
  });

  it('may contain a list of the maximum size on one line', () => {
    const der = Buffer.alloc((listFileBytesMax / 4) * 3 - 96);
    der.writeUInt16BE(0x3084);
    der.writeUInt32BE(der.length - 6, 2);
    const base64 = der.toString('base64');
    const inPem = `-----BEGIN X509 CRL-----\n${base64}\n-----END X509 CRL-----\n`;
    for (const text of [base64, inPem]) {
      const lists = listsOf(Buffer.from(text), 'the.crl');
      // Compared without a matcher, which would take minutes.
      expect(lists.map((list) => list.equals(der))).toEqual([true]);
    }
  });
});
