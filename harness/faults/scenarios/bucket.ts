import { runBucket } from '../bucket/bucket.js';
import type { OwnScenario } from '../stage.js';

/** An archived log outgrows the disks. */
export const bucket: OwnScenario = {
  name: 'bucket',
  needs: ['disks', 'bucket'],
  run: (site) => runBucket(site.cluster, site.bucket!, site.cleanups),
};
