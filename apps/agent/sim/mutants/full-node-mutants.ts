import type { Mutant } from '@commitlog/simulation/mutants';

const replicas = 'packages/catalog/src/replicas';

/** Each breaks one rule of docs/internals/logs.md about full nodes and purged replicas. */
export const fullNodeMutants: readonly Mutant[] = [
  {
    name: 'full-node-asks-nothing',
    trap: 'a full node never learns of the limit or the purge that is meant to free its disk',
    patches: [{ file: `${replicas}/node-logs.ts`, find: 'void this.replicas.pollLeader();', replace: ';' }],
  },
  {
    name: 'unlisted-replica-deleted',
    trap: "a full node deletes a replica because the catalog's leader does not know it",
    patches: [
      {
        file: `${replicas}/leader-poll.ts`,
        find: '(await readReplica(this.#with.store, replica))?.replica',
        replace: "((await readReplica(this.#with.store, replica))?.replica ?? { ...replica, state: 'left' })",
      },
    ],
  },
  {
    name: 'small-logs-not-asked-about',
    trap: 'a full node that leads a carrier asks only about the carrier itself',
    patches: [{ file: `${replicas}/leader-poll.ts`, find: 'of log.carriedLogs())', replace: 'of [])' }],
  },
  {
    name: 'erasure-waits-for-the-copy',
    trap: 'a full node erases a purged small log only when its own copy of the catalog is current',
    patches: [
      {
        file: `${replicas}/departures.ts`,
        find: 'await readCurrentLog(store, id)',
        replace: 'await readEntry(store, id, { isCurrent: true })',
      },
    ],
  },
  {
    name: 'trim-waits-for-the-copy',
    trap: 'a full node trims a log only when its own copy of the catalog is current',
    patches: [{ file: 'packages/broker/src/routing/log-router.ts', find: '= freesSpace &&', replace: '= false &&' }],
  },
  {
    name: 'full-node-trims-an-earlier-log',
    trap: 'a full node trims the deleted log that has the name in its old copy of the catalog',
    patches: [
      {
        file: 'packages/catalog/src/logs/lookup.ts',
        find: '? await this.#askLeader(name)',
        replace: '? ((await this.#read(name, false)) ?? (await this.#askLeader(name)))',
      },
    ],
  },
  {
    name: 'purge-reported-as-a-loss',
    trap: 'a node starts with an old copy of the catalog, and misses a replica that it has deleted',
    patches: [
      {
        file: `${replicas}/hosted-log.ts`,
        find: "if (current === undefined || current.state === 'left') return;",
        replace: '',
      },
    ],
  },
  {
    name: 'full-node-forgets-its-catalog',
    trap: 'after a restart, a full node never applies the entries of the catalog that it has stored',
    patches: [
      {
        file: 'packages/raft/src/core/acceptance.ts',
        find: "raft.commitTo(Math.min(message.commit, message.prevIndex), 'append');",
        replace: '',
      },
    ],
  },
];
