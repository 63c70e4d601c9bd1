import { runShares } from '../shares/shares.js';
import type { OwnScenario } from '../stage.js';

/** Workers share the keys of one log through kills. */
export const shares: OwnScenario = {
  name: 'shares',
  run: ({ cluster, cleanups }) => runShares(cluster, cluster.dir, cleanups),
};
