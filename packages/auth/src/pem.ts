import { X509Certificate } from 'node:crypto';
import { AuthError, wordsOf } from './errors.js';

/** The blocks of a text with one label (RFC 7468), and the text around them. */
export interface PemParts {
  readonly blocks: readonly Buffer<ArrayBuffer>[];
  readonly besides: readonly string[];
  /**
   * Number of blocks that begin. Greater than the number of blocks if one is incomplete or contains
   * invalid characters.
   */
  readonly begun: number;
}

export function pemParts(text: string, label: string): PemParts {
  const [begin, end] = [`-----BEGIN ${label}-----`, `-----END ${label}-----`];
  const blocks: Buffer<ArrayBuffer>[] = [];
  const besides: string[] = [];
  let begun = 0;
  let behind = 0;
  // A repeating pattern would need stack space for each character, of which there may be millions.
  for (let at = text.indexOf(begin); at !== -1; at = text.indexOf(begin, at + begin.length)) {
    begun += 1;
    const from = at + begin.length;
    const to = text.indexOf('-', from);
    const body = text.slice(from, to);
    if (to === -1 || !text.startsWith(end, to) || /[^A-Za-z0-9+/=\s]/.test(body)) continue;
    blocks.push(Buffer.from(body, 'base64'));
    besides.push(text.slice(behind, at));
    behind = to + end.length;
  }
  besides.push(text.slice(behind));
  return { blocks, besides, begun };
}

/** Refuses an incomplete block. @throws AuthError `certificates` */
export function wholePemParts(text: string, label: string, path: string): PemParts {
  const parts = pemParts(text, label);
  const { begun, blocks } = parts;
  if (begun === blocks.length) return parts;
  const why = `${path} was cut short or damaged: ${begun} blocks of "${label}" begin, ${blocks.length} are complete. Write the file again`;
  throw new AuthError('certificates', why, { path });
}

/** Encodes a PEM block. */
export function pemOf(label: string, der: ArrayBuffer | Uint8Array): string {
  const lines =
    Buffer.from(der as Uint8Array)
      .toString('base64')
      .match(/.{1,64}/g) ?? [];
  return `-----BEGIN ${label}-----\n${lines.join('\n')}\n-----END ${label}-----\n`;
}

/**
 * Reads the certificates of a PEM file, at least one.
 *
 * @throws AuthError `certificates` for an incomplete or invalid certificate
 */
export function certificatesOf(text: string, path: string): readonly [X509Certificate, ...X509Certificate[]] {
  const { blocks } = wholePemParts(text, 'CERTIFICATE', path);
  const certificates = blocks.map((der, at) => {
    try {
      return new X509Certificate(der);
    } catch (error) {
      throw new AuthError('certificates', `${path}: certificate ${at + 1} cannot be read: ${wordsOf(error)}`, { path });
    }
  });
  const [first, ...rest] = certificates;
  if (first === undefined) {
    throw new AuthError('certificates', `${path} has no certificate: expected PEM, "-----BEGIN CERTIFICATE-----"`, {
      path,
    });
  }
  return [first, ...rest];
}
