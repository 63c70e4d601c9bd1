import type { Mutant } from '@commitlog/simulation/mutants';

const backup = 'apps/backup/src/bucket';

/** Planted bugs in backups to a bucket. The rare ones need a fault at each request of a run. */
export const mutants: readonly Mutant[] = [
  {
    name: 'no-condition',
    trap: 'a run overwrites the list of a run that began from the same one',
    isRare: true,
    patches: [{ file: `${backup}/publication.ts`, find: 'ifAbsent: hasConditionalWrites', replace: 'ifAbsent: false' }],
  },
  {
    name: 'no-check-for-newest',
    trap: 'a late run takes the key of a deleted list, and reports success',
    isRare: true,
    patches: [
      { file: `${backup}/publication.ts`, find: 'rivals.some(({ number }) => number > list.number)', replace: 'false' },
    ],
  },
  {
    name: 'shared-claim',
    trap: 'without conditions, a run overwrites the list of a run that has claimed the same number',
    isRare: true,
    patches: [{ file: `${backup}/publication.ts`, find: 'object.number >= number || ', replace: '' }],
  },
  {
    name: 'later-claim-ignored',
    trap: 'without conditions, a run deletes what a run with a later claim is about to publish',
    isRare: true,
    patches: [
      { file: `${backup}/publication.ts`, find: 'rivals = hasConditionalWrites ?', replace: 'rivals = true ?' },
    ],
  },
  {
    name: 'lost-answer-is-conflict',
    trap: 'the retry of a list takes its own first attempt for another run',
    isRare: true,
    patches: [{ file: 'packages/bucket/src/retries.ts', find: 'attempts > 1 &&', replace: 'false &&' }],
  },
  {
    name: 'sweep-after-progress',
    trap: 'a run deletes its own uploads in flight',
    patches: [
      {
        file: `${backup}/bucket-change.ts`,
        find: 'this.#newest = publication.list;',
        replace: 'this.#newest = publication.list; await sweep(publication, this.#backup);',
      },
    ],
  },
  {
    name: 'sweep-above-own-number',
    trap: 'a late sweep deletes the objects of later runs',
    isRare: true,
    patches: [{ file: `${backup}/sweep.ts`, find: 'number <= list.number && ', replace: '' }],
  },
  {
    name: 'sweep-by-contents',
    trap: 'the records of deleted logs leave the backup',
    patches: [
      {
        file: `${backup}/bucket-change.ts`,
        find: 'const { url } = this.#backup.bucket;',
        replace:
          'const { url } = this.#backup.bucket; for (const name of this.#copies.keys()) if (!contents.logs.some((log) => name.endsWith(log.directory))) this.#copies.delete(name);',
      },
    ],
  },
  {
    name: 'set-aside-ignored',
    trap: 'the repair of a lost list deletes the objects that it cannot use',
    patches: [{ file: `${backup}/bucket-list.ts`, find: '...Object.values(setAside).flat(),', replace: '' }],
  },
  {
    name: 'sweep-skips-pages',
    trap: 'a run deletes the objects that only a page names',
    patches: [
      { file: `${backup}/named-objects.ts`, find: 'else for (const { key } of objects) named.#add(key);', replace: '' },
    ],
  },
  {
    name: 'lost-page-is-empty',
    trap: 'a run deletes the objects of a page that it cannot read',
    patches: [{ file: `${backup}/named-objects.ts`, find: 'page.owner === object.owner', replace: 'false' }],
  },
  {
    name: 'restore-uses-progress',
    trap: 'half a run is restored',
    patches: [
      {
        file: `${backup}/newest-list.ts`,
        find: 'return { list: main };',
        replace: 'return { list: { ...main, copies: { ...main.copies, ...main.progress } } };',
      },
    ],
  },
  {
    name: 'progress-past-upload',
    trap: 'the next run continues after a gap',
    patches: [
      {
        file: `${backup}/bucket-copy-writer.ts`,
        find: 'Promise.all([upload, this.#uploaded])',
        replace: 'Promise.all([upload])',
      },
    ],
  },
  {
    name: 'merge-across-seal',
    trap: 'the old and the new copy of a compacted log share an object',
    patches: [
      {
        file: `${backup}/bucket-copy-writer.ts`,
        find: 'if (object.end.index <= this.#sealed.index) break;',
        replace: '',
      },
    ],
  },
  {
    name: 'short-page-ends-listing',
    trap: 'a run misses the newest list, or objects with erased values',
    patches: [
      {
        file: 'packages/bucket/src/bucket.ts',
        find: 'token = page.token;',
        replace: 'token = page.objects.length < 1000 ? undefined : page.token;',
      },
    ],
  },
  {
    name: 'outage-is-gap',
    trap: '`restore --skip-damaged` leaves out intact records',
    patches: [
      {
        file: 'packages/bucket/src/objects/scan.ts',
        find: "'damaged', 'missing')",
        replace: "'damaged', 'missing', 'temporary')",
      },
    ],
  },
  {
    name: 'no-read-back',
    trap: 'a list names an object that was stored with damage',
    isRare: true,
    patches: [
      {
        file: 'packages/bucket/src/objects/object-writer.ts',
        find: 'await putAndCompare(bucket, key, content, options);',
        replace: 'await bucket.put(key, content, options);',
      },
    ],
  },
  {
    name: 'replaced-object-is-gap',
    trap: 'a restore takes the work of a concurrent run for damage',
    isRare: true,
    patches: [
      { file: `${backup}/bucket-place.ts`, find: 'await this.#isReplaced(object.key, list)', replace: 'false' },
    ],
  },
];
