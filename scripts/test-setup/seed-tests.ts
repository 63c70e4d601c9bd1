import fc from 'fast-check';
import { testSeed } from '../kit/seed.mjs';

/** Property tests always run the same cases, unless `--seed` or COMMITLOG_SEED asks for others. */
fc.configureGlobal({ seed: testSeed() });
// For the programs that the tests start.
process.env.COMMITLOG_SEED = `${testSeed()}`;

/** `pnpm test:node` chose a version of Node.js: the tests must run on it. */
const expectedVersion = process.env.TEST_NODE_VERSION;
if (expectedVersion !== undefined && expectedVersion !== process.version) {
  throw new Error(`expected tests to run on Node.js ${expectedVersion}, found ${process.version}`);
}
