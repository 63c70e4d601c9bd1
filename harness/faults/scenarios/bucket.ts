import type { BucketScenario } from '../stage.js';

/** An archived log outgrows the disks: see `../bucket/bucket.ts`. */
export const bucket: BucketScenario = { name: 'bucket', isBucket: true, needs: ['disks', 'bucket'] };
