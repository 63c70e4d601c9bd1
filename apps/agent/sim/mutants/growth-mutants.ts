import type { Mutant } from '@commitlog/simulation/mutants';

const generationEnds = 'packages/catalog/src/replicas/generation-ends.ts';

/** Each breaks one rule of docs/internals/growth.md. */
export const growthMutants: readonly Mutant[] = [
  {
    name: 'key-checked-before-the-retry',
    trap: 'a stored batch is refused when it is sent again, and is appended to the new partition',
    patches: [
      {
        file: 'packages/replicated-log/src/append/append-rules.ts',
        find: 'sizeRefusalOf(log, batch)) : undefined;',
        replace: 'sizeRefusalOf(log, batch)) : wanted.refusalIfNew;',
      },
    ],
  },
  {
    name: 'growth-without-a-fence',
    trap: 'a partition accepts moved keys until its node reads the end in the catalog',
    patches: [{ file: generationEnds, find: 'withFence(metadata, log.partition!)', replace: 'metadata' }],
  },
  {
    name: 'end-read-at-the-fence',
    trap: 'a batch that was accepted before the fence was applied lands beyond the end',
    patches: [{ file: generationEnds, find: 'await replica.changeMetadata((metadata) => metadata);', replace: '' }],
  },
  {
    name: 'new-partition-does-not-wait',
    trap: 'a key gets records in its new partition, and then in the former one',
    patches: [
      {
        file: 'packages/broker/src/requests/moved-keys.ts',
        find: 'if (this.isWaiting(appender)) {',
        replace: 'if (false) {',
      },
    ],
  },
  {
    name: 'only-the-nearest-ancestor',
    trap: 'after a second growth, a partition does not wait for the first home of its keys',
    patches: [
      { file: 'packages/api/src/growth.ts', find: 'return ancestors;', replace: 'return ancestors.slice(0, 1);' },
    ],
  },
  {
    name: 'fence-stops-kafka',
    trap: "a batch of Kafka's producers is refused after another node has passed it on",
    patches: [
      {
        file: 'packages/broker/src/requests/append-wires.ts',
        find: '    allowsMovedKeys,\n',
        replace: '',
      },
    ],
  },
];
