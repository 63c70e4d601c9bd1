import { useCrc32 } from '@commitlog/record';
import { crc32 } from '@node-rs/crc32';

/** It uses the processor's instructions for checksums, unlike the zlib of Node.js on x64. */
export function useNativeCrc32(): void {
  useCrc32(crc32);
}
