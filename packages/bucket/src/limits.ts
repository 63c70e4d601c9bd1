import { Buffer } from 'node:buffer';
import type { ByteRange } from './bucket.js';

/** 16 MiB: the maximum size of an object of batches. The largest batch needs about half of it. */
export const objectBytesMax = 16_777_216;

/** 256 MiB: the maximum size of any other object, because a request holds it in memory. */
export const contentBytesMax = 268_435_456;

export const pageSizeMax = 1000;

/** S3 allows 1,024 bytes. The other half is for the prefix of the address. */
export const keyBytesMax = 512;

/** Servers and proxies normalize paths, so `a//b` or `../b` could reach another object. */
export function isKey(key: string): boolean {
  const hasPlainParts = key.split('/').every((part) => !['', '.', '..'].includes(part));
  return hasPlainParts && Buffer.byteLength(key) <= keyBytesMax && !/[\p{Cc}\p{Cs}\\]/u.test(key);
}

export function requireKey(key: string): void {
  if (isKey(key)) return;
  throw new RangeError(`expected a relative path of up to ${keyBytesMax} bytes as a key, found ${JSON.stringify(key)}`);
}

export function requireContent(content: Uint8Array): void {
  requireInteger('the size of an object', content.length, 0, contentBytesMax);
}

/** S3 answers an invalid range with the whole object. */
export function requireRange({ at, bytes }: ByteRange): void {
  requireInteger('at', at, 0, Number.MAX_SAFE_INTEGER);
  requireInteger('bytes', bytes, 1, contentBytesMax);
}

export function requirePageSize(limit: number): void {
  requireInteger('limit', limit, 1, pageSizeMax);
}

function requireInteger(name: string, value: number, min: number, max: number): void {
  if (Number.isInteger(value) && value >= min && value <= max) return;
  throw new RangeError(`expected an integer from ${min} to ${max} for ${name}, found ${value}`);
}
