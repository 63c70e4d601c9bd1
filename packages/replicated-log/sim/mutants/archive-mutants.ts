import type { Mutant } from '@commitlog/simulation/mutants';

/** A file below `replicated-log/src`, a text in it, and its replacement. */
type Edit = readonly [file: string, find: string, replace: string];

/** `--quick` has only these, which the first seed catches early. */
const quick = ['not-saved', 'failed-upload-trimmed', 'index-omits-a-child', 'never-indexed', 'sweeps-to-its-end'];

function planted(name: string, trap: string, ...edits: readonly Edit[]): Mutant {
  const patches = edits.map(([file, find, replace]) => ({ file: `replicated-log/src/${file}`, find, replace }));
  return { name: `archive-${name}`, trap, isRare: !quick.includes(name), patches };
}

const [changes, uploader, sweeper] = ['state/history-changes.ts', 'archiving/uploader.ts', 'archiving/sweeper.ts'];

const ofState: readonly Mutant[] = [
  planted('ignores-its-start', 'an upload counts although a trim has passed it', [
    changes,
    'before.start.index !== archiving.fromIndex || ',
    '',
  ]),
  planted('overtaken-trim-ignored', "a trim before Raft's start leaves the archive as it is", [
    changes,
    'archiveFrom(trim.nextOffset, archive)',
    'archiveFrom(isMoved || trim.index === 0 ? trim.nextOffset : 0, archive)',
  ]),
  planted('partly-trimmed-object-dropped', 'an object leaves the state with its first record', [
    'archive/archive-changes.ts',
    'object.nextOffset > firstOffset',
    'object.firstOffset >= firstOffset',
  ]),
  planted('not-saved', 'the archive is dropped from checkpoints and snapshots', [
    'state/log-state.ts',
    'archive: this.#archive,\n      times',
    'times',
  ]),
  planted('install-only-trims', "a snapshot moves a member's start, and leaves out the new objects", [
    'state/log-state.ts',
    'if (!isBoundToStart(snapshot))',
    'if (true)',
  ]),
  planted('start-joins-two-states', 'a member starts with the archive of a checkpoint and the start of a snapshot', [
    'storage/saved-state.ts',
    'if (isBoundToStart(base) &&',
    'if (false &&',
  ]),
  planted('leaves-no-mark', 'a member that has lost its snapshot takes archived records for trimmed', [
    'storage/state-marks.ts',
    'if (!(await this.has(mark)))',
    'if (false)',
  ]),
];

const ofUploads: readonly Mutant[] = [
  planted('failed-upload-trimmed', 'batches leave the disks although their upload has failed', [
    uploader,
    'const { object, end } = await',
    'upload.end = due.end;\nconst { object, end } = await',
  ]),
  {
    name: 'archive-not-read-back',
    trap: 'an object that was damaged on its way replaces the batches',
    isRare: true,
    patches: [{ file: 'bucket/src/access.ts', find: 'if (!stored.equals(content))', replace: 'if (false)' }],
  },
  planted('uploads-uncommitted', 'a leader uploads batches that its successor replaces', [
    'archiving/backlog.ts',
    'await this.#retained.find({ ageMsMax: afterMs }, nowMs, limit)',
    'this.#log.durable',
  ]),
  planted('index-omits-a-child', 'an index covers an object that it does not list', [
    uploader,
    'storeIndex(children,',
    'storeIndex(children.toSpliced(1, 1),',
  ]),
  planted('never-indexed', 'the state names every object', [uploader, 'if (children !== undefined)', 'if (false)']),
  planted('waits-for-a-full-object', 'the last records of a quiet log stay on the disks', [
    uploader,
    'return isOverdue || ',
    'return ',
  ]),
];

const ofRemoval: readonly Mutant[] = [
  planted('trim-does-nothing', 'a trim inside the archive succeeds without an effect', [
    'serving/administration.ts',
    'if (state.archive !== undefined) return',
    'if (false) return',
  ]),
  planted('retention-stays-local', 'archived records never expire', [
    'retention/retained-archive.ts',
    'if (objects.length === 0)',
    'if (true)',
  ]),
  planted('sweeps-to-its-end', "Raft's start is taken for the first offset", [
    sweeper,
    'const offset = state.firstOffset;',
    'const offset = state.start.nextOffset;',
  ]),
  planted('sweeps-new-garbage', 'objects that were trimmed during the wait are deleted with the older ones', [
    sweeper,
    'deleteThrough(offset,',
    'deleteThrough(state.firstOffset,',
  ]),
  planted('keeps-a-swept-note', 'a leader never notes later garbage', [
    sweeper,
    'stored.offset > this.#sweptOffset && ',
    '',
  ]),
  planted('sweeps-once', 'later garbage stays', [sweeper, '#sweptOffset = offset;', '#sweptOffset = Infinity;']),
  planted('sweeps-while-idle', 'an idle log lists its objects', [sweeper, 'this.#sweptOffset = offset;', '']),
];

/** Planted bugs in the state of an archive, and in the tasks of its leader. */
export const archiveMutants: readonly Mutant[] = [...ofState, ...ofUploads, ...ofRemoval];
