import { quotasCluster, runQuotas } from '../quotas.js';
import type { OwnScenario } from '../stage.js';

/** No fault, but greedy clients of each protocol under a quota. */
export const quotas: OwnScenario = {
  name: 'quotas',
  settings: quotasCluster,
  run: ({ cluster, cleanups }) => runQuotas(cluster, cleanups),
};
