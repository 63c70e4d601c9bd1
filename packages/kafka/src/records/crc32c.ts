// @ts-expect-error @types/node does not declare it yet
import { crc32c as untyped } from 'node:zlib';

/** Computes CRC-32C (Castagnoli), as an unsigned integer. */
export const crc32c: (bytes: Uint8Array) => number = untyped;
