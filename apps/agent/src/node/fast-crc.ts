import { type Crc32, useCrc32 } from '@commitlog/record';
import type { Logger } from '@commitlog/runtime';

/**
 * Loads the optional package `@node-rs/crc32`. It uses the processor's instructions for checksums,
 * which the zlib of Node.js does not on x64.
 *
 * @throws Error if it is not installed, or cannot run here
 */
export function fastChecksums(): { readonly crc32: Crc32; readonly crc32c: (bytes: Uint8Array) => number } {
  // An import of `createRequire` would collide with the one that bundles often begin with.
  const require = process.getBuiltinModule('node:module').createRequire(import.meta.url);
  return require('@node-rs/crc32') as ReturnType<typeof fastChecksums>;
}

/** Makes this process check batches with {@link fastChecksums}, if they are available. */
export function useFastCrc32(logger: Logger): void {
  try {
    useCrc32(fastChecksums().crc32);
  } catch (error) {
    const [reason] = String(error).split('\n');
    logger.info({ reason }, 'using slower checksums: the optional package @node-rs/crc32 is not available');
  }
}
