import { randomBytes, randomInt } from 'node:crypto';
import type { Random } from '../random.js';

/** Cryptographically secure random numbers of the operating system. */
export const nodeRandom: Random = {
  // Unlike `randomBytes`, this draws from a buffer.
  uint32: () => randomInt(2 ** 32),
  bytes: (count) => new Uint8Array(randomBytes(count)),
};
