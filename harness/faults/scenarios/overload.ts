import { installOverloadClients, runOverload } from '../overload/overload.js';
import type { OwnScenario } from '../stage.js';

/** No fault, but more load than the nodes can take. */
export const overload: OwnScenario = {
  name: 'overload',
  needs: 'network',
  // A slow client would not make its partitions busy enough to move.
  settings: { hasKafka: true, hasDefaultTiming: true, flags: ['--small-log-max-bytes', '8 MiB'] },
  install: installOverloadClients,
  run: ({ cluster, options: { seconds = 120 }, cleanups }) => runOverload(cluster, 1000 * seconds, cleanups),
};
