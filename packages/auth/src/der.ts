/** One DER element (X.690 §8 and §10). Its buffers are views of the input, not copies. */
export interface DerElement {
  readonly tag: number;
  readonly content: Buffer;
  /** The element with its tag and length. */
  readonly whole: Buffer;
}

export const derTags = {
  boolean: 0x01,
  integer: 0x02,
  bitString: 0x03,
  objectIdentifier: 0x06,
  utf8String: 0x0c,
  printableString: 0x13,
  teletexString: 0x14,
  ia5String: 0x16,
  utcTime: 0x17,
  generalizedTime: 0x18,
  universalString: 0x1c,
  bmpString: 0x1e,
  sequence: 0x30,
} as const;

/** Maximum size of an element's length field, for elements up to 4 GiB. */
const lengthBytesMax = 4;

/**
 * Iterates over consecutive elements.
 *
 * @throws Error for an element that is cut short, or whose length is not encoded as DER requires
 */
export function* derElements(der: Buffer): Generator<DerElement, void> {
  for (let at = 0; at < der.length;) {
    const element = elementAt(der, at);
    yield element;
    at += element.whole.length;
  }
}

/**
 * Returns the total size of a sequence from its first bytes. Text never looks like a sequence of
 * 128 bytes or more, because the second byte cannot start a character in UTF-8.
 *
 * @returns `undefined` if no such sequence begins here
 */
export function derSequenceBytes(head: Buffer): number | undefined {
  const bytes = (head[1] ?? 0) - 0x80;
  if (head[0] !== derTags.sequence || bytes < 1 || bytes > lengthBytesMax || head.length < 2 + bytes) return undefined;
  return 2 + bytes + head.readUIntBE(2, bytes);
}

/** Reads the only element of `der`. @throws Error for another tag, or bytes after the element */
export function derElement(der: Buffer, tag: number): DerElement {
  if (der.length === 0) throw new Error('it is empty');
  const element = elementAt(der, 0);
  if (element.tag !== tag) throw new Error(`expected the DER tag ${tag}, found ${element.tag}`);
  const rest = der.length - element.whole.length;
  if (rest > 0) throw new Error(`${rest} bytes follow the end`);
  return element;
}

/** An object identifier with dots (X.690 §8.19). @throws Error for any other element */
export function objectIdentifierOf({ tag, content }: DerElement): string {
  if (tag !== derTags.objectIdentifier || (content.at(-1) ?? 0x80) >= 0x80)
    throw new Error('expected an object identifier');
  const numbers: bigint[] = [];
  let number = 0n;
  for (const byte of content) {
    number = (number << 7n) | BigInt(byte & 0x7f);
    if (byte >= 0x80) continue;
    numbers.push(number);
    number = 0n;
  }
  // The first number holds two.
  const both = numbers.shift()!;
  const first = both < 80n ? both / 40n : 2n;
  return [first, both - first * 40n, ...numbers].join('.');
}

function elementAt(der: Buffer, at: number): DerElement {
  const cut = (): Error => new Error('it was cut short');
  const tag = der[at]!;
  if ((tag & 0x1f) === 0x1f) throw new Error('it has a DER tag of more than one byte');
  let length = der[at + 1];
  let begin = at + 2;
  if (length === undefined) throw cut();
  if (length >= 0x80) {
    const bytes = length - 0x80;
    if (bytes === 0 || bytes > lengthBytesMax) throw new Error('it has an invalid DER length');
    if (begin + bytes > der.length) throw cut();
    length = der.readUIntBE(begin, bytes);
    if (length < 0x80 || der[begin] === 0) throw new Error('it has an invalid DER length');
    begin += bytes;
  }
  const end = begin + length;
  if (end > der.length) throw cut();
  return { tag, content: der.subarray(begin, end), whole: der.subarray(at, end) };
}

/** Encodes an element with the given contents. */
export function derOf(tag: number, ...contents: readonly Uint8Array[]): Buffer {
  const length = contents.reduce((sum, { byteLength }) => sum + byteLength, 0);
  if (length < 0x80) return Buffer.concat([Buffer.of(tag, length), ...contents]);
  const digits = length.toString(16);
  const bytes = Buffer.from(digits.padStart(digits.length + (digits.length % 2), '0'), 'hex');
  return Buffer.concat([Buffer.of(tag, 0x80 + bytes.length), bytes, ...contents]);
}

/** Encodes a non-negative integer, given in big-endian order. */
export function derUnsigned(bytes: Uint8Array): Buffer {
  const first = bytes.findIndex((byte) => byte !== 0);
  const digits = bytes.subarray(first === -1 ? bytes.length : first);
  // An integer must have at least one byte, and its first bit is the sign.
  return derOf(derTags.integer, ...(digits.length > 0 && digits[0]! < 0x80 ? [] : [Buffer.of(0)]), digits);
}
