/** The seeds of random tests and simulations. COMMITLOG_SEED overrides both. */
import { execFileSync } from 'node:child_process';

const fixedSeed = 0x5eed;

/**
 * The seed of the tests. It is the same for every commit, so that a failure comes from a change.
 *
 * @returns {number} an unsigned 32-bit integer
 */
export function testSeed() {
  return chosenSeed() ?? fixedSeed;
}

/**
 * The seed of simulations and fuzzers: the first 32 bits of the commit's hash, so that each commit
 * tries other runs, and a failure repeats on the same commit.
 *
 * @returns {number} an unsigned 32-bit integer
 */
export function commitSeed() {
  const chosen = chosenSeed();
  if (chosen !== undefined) return chosen;
  try {
    const head = execFileSync('git', ['rev-parse', 'HEAD'], { encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] });
    return Number.parseInt(head.slice(0, 8), 16);
  } catch {
    // This is no git checkout.
    return fixedSeed;
  }
}

function chosenSeed() {
  const chosen = process.env.COMMITLOG_SEED;
  if (chosen === undefined) return undefined;
  const seed = chosen.trim() === '' ? Number.NaN : Number(chosen);
  if (!Number.isInteger(seed) || seed < 0 || seed > 0xffffffff) {
    throw new Error(`COMMITLOG_SEED must be an integer from 0 to 4294967295 (0x… is fine), got "${chosen}"`);
  }
  return seed;
}
