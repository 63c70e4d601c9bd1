import { Buffer } from 'node:buffer';

/** Size of a text in JSON, with its quotes and escapes. */
export function jsonBytesOf(text: string): number {
  return Buffer.byteLength(JSON.stringify(text));
}
