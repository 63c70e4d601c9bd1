import type { Mutant } from '@commitlog/simulation/mutants';

const accepted = 'packages/catalog/src/replicas/accepted-replicas.ts';
const shortened = 'packages/catalog/src/replicas/shortened-logs.ts';
const entries = 'packages/replicated-log/src/entries/entries.ts';

/** Each breaks a rule that limits what a damaged journal costs, and that needs whole nodes. */
export const damageMutants: readonly Mutant[] = [
  {
    name: 'snapshot-before-its-segment',
    trap: 'a snapshot replaces records whose copies are durable only in the journal',
    patches: [
      {
        file: 'packages/replicated-log/src/storage/snapshots.ts',
        find: 'await this.#log.syncSegments();',
        replace: '',
      },
    ],
  },
  {
    name: 'configuration-only-in-the-journal',
    trap: 'a replica is deleted while its successor has the records only in the journal',
    patches: [{ file: entries, find: 'type === batchTypes.configuration || ', replace: '' }],
  },
  {
    name: 'freezing-only-in-the-journal',
    trap: 'a carrier forgets that a log has left it',
    patches: [{ file: entries, find: "record.kind === 'freezing' ?", replace: 'false ?' }],
  },
  {
    name: 'system-in-the-journal',
    trap: 'a damaged journal takes changes of the catalog, cursors and records of `default`',
    patches: [{ file: 'apps/agent/src/assembly/cluster-node.ts', find: '...ofOwnGroups,', replace: '...components,' }],
  },
  {
    name: 'damaged-journal-emptied',
    trap: 'the intact batches behind the damage are gone before the operator decides',
    patches: [
      {
        file: 'packages/cluster/src/quarantine/quarantine.ts',
        find: 'await setJournalAside(this.#directory, this.#with);',
        replace: '',
      },
    ],
  },
  {
    name: 'accepted-without-a-rewind',
    trap: 'a cursor stays beyond the end of its log, and the group skips new records',
    patches: [
      {
        file: accepted,
        find: 'await rewindCursors(mark.ends);',
        replace: 'await rewindCursors(new Map([...mark.ends.keys()].map((id) => [id, 2 ** 40])));',
      },
    ],
  },
  {
    name: 'rewound-despite-a-leader',
    trap: 'groups repeat records, although the other replicas have all of them',
    patches: [{ file: shortened, find: 'answers.some((answer) => answer?.hasLeader)', replace: 'false' }],
  },
  {
    name: 'accepted-with-old-producers',
    trap: 'a producer continues without noticing that its log has lost records',
    patches: [{ file: shortened, find: 'await continueAlone(settings, this.#with);', replace: '' }],
  },
  {
    name: 'accepted-with-open-transactions',
    trap: 'a transaction commits without the batches that its log has lost',
    patches: [
      {
        file: 'packages/groups/src/restore/cursor-rewind.ts',
        find: 'await abortBeforeRecovery([...ends.keys()], components);',
        replace: '',
      },
    ],
  },
  {
    name: 'acceptance-forgotten-in-a-crash',
    trap: 'the mark is cleared before the cursors are moved back, and the node loses power again',
    patches: [
      {
        file: accepted,
        find: 'await rewindCursors(mark.ends);',
        replace: 'const { ends } = mark;\nawait mark.clear();\nawait rewindCursors(ends);',
      },
    ],
  },
];
