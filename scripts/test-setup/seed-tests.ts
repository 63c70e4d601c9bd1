import * as fc from 'fast-check';
import { testSeed } from '../kit/seed.mjs';

/** Property tests always run the same cases, unless `--seed` or COMMITLOG_SEED asks for others. */
fc.configureGlobal({ seed: testSeed() });
// For the programs that the tests start.
process.env.COMMITLOG_SEED = `${testSeed()}`;
