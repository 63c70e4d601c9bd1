import type { Clock, Random } from '@commitlog/runtime';
import type { KeyRouter } from '../append/key-router.js';
import type { PartitionWatch } from '../logs/partition-watch.js';

export interface RoundRobinComponents {
  readonly router: Pick<KeyRouter, 'partitioning' | 'grown'>;
  readonly watch: Pick<PartitionWatch, 'current' | 'tryRefresh'>;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly random: Pick<Random, 'uint32'>;
}

const askEveryMs = 5000;

/**
 * Chooses the partitions for records without a key. No partition refuses these after a growth, so
 * the function also asks for the number of partitions while it is in use.
 */
export function roundRobin({ router, watch, clock, random }: RoundRobinComponents): () => number {
  let last: number | undefined;
  let askedMs = clock.monotonicMs();
  return () => {
    if (clock.monotonicMs() - askedMs >= askEveryMs) {
      askedMs = clock.monotonicMs();
      watch.tryRefresh({ awaitsFences: false }).then(
        () => router.grown(watch.current.partitioning),
        // The known partitions take the records until the next attempt.
        () => {},
      );
    }
    // A random start spreads the records of processes that append only once.
    last = ((last ?? random.uint32()) + 1) % router.partitioning.count;
    return last;
  };
}
