import { statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';

const { type, bsize } = statfsSync(tmpdir());

/**
 * Whether tests can expect direct writes in the temporary directory: on ext4 or XFS, with blocks
 * and pages of 4 KiB.
 */
export const hasDirectIo =
  process.platform === 'linux' && process.arch === 'x64' && [0xef53, 0x58465342].includes(type) && bsize === 4096;
