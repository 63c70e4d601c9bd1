import { decodeText } from '@commitlog/runtime';
import { derSequenceBytes } from '../der.js';
import { AuthError } from '../errors.js';
import { wholePemParts } from '../pem.js';

/**
 * Maximum size of a file of revocation lists: about 350,000 certificates of a CA of this package.
 */
export const listFileBytesMax: number = 16 * 1024 * 1024;

/** Maximum number of lists in a file. Each CA needs one. */
const listsMax = 100;

/**
 * Maximum number of lines: twice as many as the largest file with 64 characters per line. More
 * lines would block the process for seconds.
 */
const linesMax = 500_000;

const label = 'X509 CRL';
const formats = `PEM ("-----BEGIN ${label}-----"), DER, or DER in base64`;

/**
 * Reads the revocation lists of a file, as DER. The file contains one list in DER, or several in
 * PEM or in plain base64, which cfssl writes. Other text is allowed, but nothing that may be a
 * damaged list.
 *
 * @throws AuthError `certificates`
 */
export function listsOf(content: Buffer, path: string): readonly Buffer[] {
  const refuse = (why: string): AuthError => new AuthError('certificates', `${path}: ${why}`, { path });
  const bytes = derSequenceBytes(content);
  if (bytes === content.length) return [content];
  if (bytes !== undefined)
    throw refuse(
      `its DER header announces ${bytes} bytes, found ${content.length}: it was cut short, or contains more than one list. Write the file again, and several lists in PEM`,
    );
  const text = decodeText(content);
  if (text.split('\n', linesMax + 1).length > linesMax)
    throw refuse(`it has more than ${linesMax} lines: is it the right file? Lists have lines of 64 characters or more`);
  const { blocks, besides } = wholePemParts(text, label, path);
  const lists: Buffer[] = [...blocks];
  for (const words of besides) for (const list of bareLists(words, refuse)) lists.push(list);
  if (lists.length === 0)
    throw refuse(
      `it has no revocation list: expected ${formats}, found ${beginningOf(content)}. Is it the right file?`,
    );
  if (lists.length <= listsMax) return lists;
  throw refuse(`it has ${lists.length} revocation lists, expected at most ${listsMax}: keep the newest of each CA`);
}

/** Finds lists in plain base64 between other text. */
function* bareLists(text: string, refuse: (why: string) => AuthError): Generator<Buffer, void> {
  const spoilt = (line: string): AuthError =>
    refuse(
      `unexpected text besides revocation lists in ${formats}: ${quoted(line)}. Write the list again, or begin a comment with "#"`,
    );
  let base64 = '';
  /** Expected number of characters, from the first line of a list. */
  let expected: number | undefined;
  for (const each of text.split('\n')) {
    const line = each.trim();
    if (expected === undefined) {
      if (/^-+ *(BEGIN|END) /.test(line.slice(0, quotedMax))) throw spoilt(line);
      if (!isLongBase64(line)) continue;
      expected = base64Characters(line);
      if (expected === undefined && isMixed(line)) throw spoilt(line);
      if (expected === undefined) continue;
    }
    base64 += line;
    if (base64.length > expected || notBase64.test(line)) throw spoilt(line);
    if (base64.length < expected) continue;
    yield Buffer.from(base64, 'base64');
    [base64, expected] = ['', undefined];
  }
  if (expected === undefined) return;
  throw refuse(
    `a revocation list in base64 was cut short: expected ${expected} characters, found ${base64.length}. Write the file again`,
  );
}

const notBase64 = /[^A-Za-z0-9+/=]/;

/** Tools wrap base64 after 64 or 76 characters, or not at all. */
const base64LineMin = 40;

function isLongBase64(line: string): boolean {
  return line.length >= base64LineMin && !notBase64.test(line);
}

/** Returns the length of the base64 text of a DER sequence that begins in this line. */
function base64Characters(line: string): number | undefined {
  const bytes = derSequenceBytes(Buffer.from(line.slice(0, 8), 'base64'));
  return bytes === undefined ? undefined : Math.ceil(bytes / 3) * 4;
}

/** Whether a line may be part of a list: neither a hexadecimal fingerprint nor a ruler. */
function isMixed(line: string): boolean {
  return [/[A-Z]/, /[a-z]/, /[0-9+/]/, /[G-Zg-z]/].every((kind) => kind.test(line));
}

const quotedMax = 80;

function quoted(line: string): string {
  return JSON.stringify(line.slice(0, quotedMax));
}

function beginningOf(content: Buffer): string {
  if (content.length === 0) return 'an empty file';
  return `${content.length} bytes that begin with ${quoted(content.toString('latin1', 0, 40))}`;
}
