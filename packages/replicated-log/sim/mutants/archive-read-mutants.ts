import type { Mutant } from '@commitlog/simulation/mutants';

/** @param file below `packages` */
function planted(name: string, trap: string, [file, find, replace]: readonly [string, string, string]): Mutant {
  return { name: `archive-${name}`, trap, isRare: true, patches: [{ file, find, replace }] };
}

const [read, objects] = ['replicated-log/src/read', 'replicated-log/src/objects'];
const source = `${read}/archive-source.ts`;

/** Planted bugs in the reads and listings of archived objects. */
export const archiveReadMutants: readonly Mutant[] = [
  planted('outage-is-a-trim', 'a reader hears that records were trimmed while the bucket is down', [
    source,
    'signal?.throwIfAborted();',
    "if (error.code === 'unconfirmed') throw checks.outOfRange(read.wanted);",
  ]),
  planted('damage-skipped', 'a reader continues after a missing or damaged object', [
    source,
    'signal?.throwIfAborted();',
    "if (error.code === 'damaged') return read.continueAfter(start);",
  ]),
  planted('head-unchecked', 'an intact object with other records is served', [
    'bucket/src/objects/object-index.ts',
    'if (checksum !== object.checksum)',
    'if (false)',
  ]),
  planted('block-unchecked', 'a block with a wrong bit is served', [
    'bucket/src/objects/object-reader.ts',
    'for (const block of blocks) checkBlock(download, block);',
    '',
  ]),
  planted('overtaken-reader-fails', 'archiving looks like a trim to a slow reader', [
    `${read}/local-source.ts`,
    "placeOf(wanted, state) !== 'local'",
    "placeOf(wanted, state) === 'history'",
  ]),
  planted('time-stays-local', 'a read by time skips the archive', [
    `${read}/reader.ts`,
    'await this.#archive.offsetAt(time, signal)',
    'start.nextOffset',
  ]),
  planted('cut-records-served', 'a reader gets the trimmed records of an archived batch', [
    source,
    'checks.served({ bytes, firstOffset, nextOffset: endOffsetOf(bytes) }, read)',
    '{ bytes, firstOffset, nextOffset: endOffsetOf(bytes) }',
  ]),
  planted('lineage-needs-the-bucket', 'a reader of local records cannot resume while the bucket hangs', [
    `${read}/lineage.ts`,
    'if (offset === last?.nextOffset)',
    'if (false)',
  ]),
  planted('short-page-ends-the-sweep', 'garbage stays after a short page of the listing', [
    `${objects}/log-objects.ts`,
    'token = garbage.length < own.length',
    'token = garbage.length < 10',
  ]),
];
