import type { Mutant } from '@commitlog/simulation/mutants';

const claims = 'packages/catalog/src/archive/claims.ts';
const holds = 'packages/catalog/src/archive/holds.ts';
const notes = 'packages/catalog/src/archive/garbage-notes.ts';

/** Each breaks one of the cluster's rules in docs/internals/archive.md. */
export const archiveMutants: readonly Mutant[] = [
  {
    name: 'archive-ignores-foreign-claims',
    trap: 'a cluster deletes objects that its copy still serves',
    patches: [{ file: claims, find: 'Math.max(notedRound, cleanSince)', replace: 'notedRound' }],
  },
  {
    name: 'archive-deletes-without-waiting',
    trap: 'a copy deletes objects before the original has shown itself',
    patches: [{ file: claims, find: 'Math.max(notedRound, cleanSince)', replace: 'cleanSince' }],
  },
  {
    name: 'archive-keeps-its-token',
    trap: 'a copy makes the same claim as the original, so neither sees the other',
    patches: [
      {
        file: claims,
        find: 'if (!stored.record.isStored) return stored;',
        replace: 'if (stored.record.round > 0) return stored;',
      },
    ],
  },
  {
    name: 'archive-counts-failed-rounds',
    trap: 'the wait ends during an outage, in which no cluster sees the other',
    patches: [
      {
        file: claims,
        find: 'listAll(bucket,',
        replace: 'listAll({ list: (page) => bucket.list(page).catch(() => ({ objects: [] })) },',
      },
      { file: claims, find: 'if (absent !== undefined)', replace: 'if (false)' },
    ],
  },
  {
    name: 'archive-claims-before-the-commit',
    trap: 'after a crash, a cluster takes its own claim for that of a copy',
    patches: [
      {
        file: claims,
        find: 'await this.#write({ ...stored.record, tokens, isStored: false }, stored.revision)',
        replace: '{ ...stored, record: { ...stored.record, tokens } }',
      },
    ],
  },
  {
    name: 'archive-rounds-without-a-pause',
    trap: 'the wait ends before a restarted original has made its claim',
    patches: [{ file: 'packages/catalog/src/archive/rounds.ts', find: '>= this.#roundMs', replace: '>= 0' }],
  },
  {
    name: 'archive-ignores-the-group',
    trap: 'a leader that a recovery has fenced deletes the objects of the new group',
    patches: [
      { file: 'packages/catalog/src/archive/cluster-archive.ts', find: 'log?.group === group', replace: 'log' },
    ],
  },
  {
    name: 'archive-ignores-the-marker',
    trap: 'a node with another bucket uploads records that the others cannot read',
    patches: [
      {
        file: 'packages/catalog/src/archive/marked-bucket.ts',
        find: '!(await hasObject(bucket, key, this.#with.signal))',
        replace: 'false',
      },
    ],
  },
  {
    name: 'archive-ignores-the-probe',
    trap: 'the archive is turned on although the nodes have different buckets',
    patches: [
      { file: 'packages/catalog/src/archive/access-check.ts', find: "if (problem !== '')", replace: 'if (false)' },
    ],
  },
  {
    name: 'archive-forgotten-when-off',
    trap: 'a purge leaves the objects of a log whose archive was turned off',
    patches: [
      {
        file: 'packages/catalog/src/logs/log-settings.ts',
        find: '(archive.afterMs ?? settings.archive)',
        replace: 'archive.afterMs',
      },
      {
        file: 'packages/catalog/src/logs/log-settings.ts',
        find: ': { ...settings, ...others };',
        replace: ': { ...settings, ...others, archive: undefined };',
      },
    ],
  },
  {
    name: 'archive-purge-leaves-no-key',
    trap: 'the objects of a purged log stay in the bucket',
    patches: [
      {
        file: 'packages/catalog/src/logs/purges.ts',
        find: 'if (settings.archive === undefined) return [];',
        replace: 'return [];',
      },
    ],
  },
  {
    name: 'archive-purge-does-not-wait',
    trap: "a purge on a copy deletes the original's objects",
    patches: [
      {
        file: 'packages/catalog/src/archive/purged-archives.ts',
        find: 'claims.mayDelete(Number(textOf(value)))',
        replace: 'Promise.resolve(true)',
      },
    ],
  },
  {
    name: 'archive-forgets-a-stored-claim',
    trap: 'a cluster that cannot delete its old claims takes them for foreign ones',
    patches: [{ file: claims, find: 'stored.record.tokens.length === tokensMax', replace: 'false' }],
  },
  {
    name: 'archive-waits-for-a-deleted-claim',
    trap: 'a cluster that cannot delete never shows itself to a copy that can',
    patches: [{ file: claims, find: 'await hasObject(bucket, claim, signal)', replace: 'true' }],
  },
  {
    name: 'archive-claims-without-logs',
    trap: 'a cluster needs its bucket after the last archived log is gone',
    patches: [{ file: 'packages/catalog/src/archive/archive-use.ts', find: 'this.#logId === known', replace: 'false' }],
  },
  {
    name: 'archive-note-is-not-stored',
    trap: 'each new leader begins the wait again',
    patches: [{ file: notes, find: 'stored?.log.group !== group', replace: 'true' }],
  },
  {
    name: 'archive-note-of-a-fenced-group',
    trap: 'a fenced leader replaces the note of the new group',
    patches: [{ file: notes, find: 'stored?.log.group !== group', replace: 'false' }],
  },
  {
    name: 'archive-note-outlasts-a-recovery',
    trap: 'the new group deletes its objects without a wait',
    patches: [{ file: notes, find: 'note?.group === group', replace: 'true' }],
  },
  {
    name: 'archive-note-outlasts-a-purge',
    trap: 'each purged log leaves a key in the system store',
    patches: [
      {
        file: 'packages/catalog/src/archive/purged-archives.ts',
        find: '[key, keys.garbageNote(id)]',
        replace: '[key]',
      },
    ],
  },
  {
    name: 'archive-ignores-holds',
    trap: 'a trim deletes the objects of a replica that is set aside',
    patches: [{ file: claims, find: 'await this.#with.holds.areReleased({ isCurrent })', replace: 'true' }],
  },
  {
    name: 'archive-hold-ended-by-others',
    trap: 'objects are deleted while a node is stopped for a rescue',
    patches: [{ file: holds, find: ': isRemoved(node)', replace: ': isOwnOver' }],
  },
  {
    name: 'archive-hold-never-ends',
    trap: 'deletions do not resume after a rescue',
    patches: [{ file: holds, find: '? isOwnOver', replace: '? false' }],
  },
];
