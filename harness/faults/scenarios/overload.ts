import type { OverloadScenario } from '../stage.js';

/** No fault, but more load than the nodes can take: see `../overload/overload.ts`. */
export const overload: OverloadScenario = {
  name: 'overload',
  needs: 'network',
  hasKafka: true,
  isOverload: true,
  // A slow client would not make its partitions busy enough to move.
  flags: ['--small-log-max-bytes', '8 MiB'],
};
