import type { Mutant } from '@commitlog/simulation/mutants';

/** A file below `replicated-log/src`, a text in it, and its replacement. */
type Edit = readonly [file: string, find: string, replace: string];

/** `--quick` leaves all of them out: together they take minutes. */
function planted(name: string, trap: string, ...edits: readonly Edit[]): Mutant {
  const patches = edits.map(([file, find, replace]) => ({ file: `replicated-log/src/${file}`, find, replace }));
  return { name: `compaction-${name}`, trap, isRare: true, patches };
}

const [history, reader] = ['state/history-changes.ts', 'read/reader.ts'];
const [localSource, historySource] = ['read/local-source.ts', 'read/history-source.ts'];
const [run, survivors] = ['compaction/run.ts', 'compaction/survivors.ts'];

const ofState: readonly Mutant[] = [
  planted(
    'switch-ignores-its-count',
    'a run goes on after a refused entry, and its incomplete copy becomes the history',
    [history, 'parts.length === fields.parts', 'true'],
    [
      run,
      "if (outcome.kind === 'committed') return outcome.index;",
      "if (outcome.kind !== 'unknown') return outcome.index ?? 0;",
    ],
  ),
  planted('switch-lowers-the-first-offset', 'a trim during a run is undone', [
    history,
    'Math.max(history?.firstOffset ?? start.nextOffset, fields.copiedFrom)',
    'fields.copiedFrom',
  ]),
  planted(
    'switch-after-a-later-trim',
    'a switch moves the start back, to entries that a trim has removed',
    [history, 'start.index < boundary.index &&', ''],
    [run, ' || state.start.index !== this.#start.index', ''],
  ),
  planted('late-trim-ignored', 'a trim that was decided before a switch has no effect after it', [
    history,
    'Math.max(history.firstOffset, trim.nextOffset)',
    'isMoved || trim.index === 0 ? Math.max(history.firstOffset, trim.nextOffset) : history.firstOffset',
  ]),
  planted('history-not-saved', 'the history is dropped from checkpoints and snapshots', [
    'state/log-state.ts',
    'history: this.#history,\n      copies',
    'copies',
  ]),
  planted('install-only-trims', "a snapshot moves a member's start, and leaves its old history", [
    'state/log-state.ts',
    'if (!isBoundToStart(snapshot))',
    'if (true)',
  ]),
  planted('start-joins-two-states', 'a member starts with the history of a checkpoint and the start of a snapshot', [
    'storage/saved-state.ts',
    'if (isBoundToStart(base) &&',
    'if (false &&',
  ]),
  planted('lost-history-forgotten', 'a member whose snapshot is damaged starts without its history', [
    'storage/snapshots.ts',
    'if (state === undefined) await this.#requireForgettable();',
    '',
  ]),
];

const ofRuns: readonly Mutant[] = [
  planted('run-skips-damage', 'the keys of a damaged kept entry vanish on all members', [
    'compaction/passes.ts',
    'const { bytes } = await this.#read({ from: { index }, maxBytes: 1, throughIndex: index });',
    `const { bytes } = await this.#read({ from: { index }, maxBytes: 1, throughIndex: index }).catch((error) => {
      if (error.damage === undefined) throw error;
      return {};
    });
    if (bytes === undefined) return;`,
  ]),
  planted(
    'keys-compared-by-hash',
    'a key replaces another one with the same hash, here of 8 bits',
    ['compaction/key-table.ts', ' && this.#hasKey(slots[slot + 1]!, bytes, keyAt, keyLength)', ''],
    ['compaction/key-table.ts', 'return hash ^ (hash >>> 16);', 'return hash & 0xff000000;'],
  ),
  planted('full-table-ends-the-scan', 'keys that do not fit into memory keep their old values', [
    run,
    'firstShard = keys.endShard;',
    'firstShard = shardCount;',
  ]),
  planted('minimum-age-ignored', 'a young record is removed', [run, 'minAgeMs > 0 ?', 'false ?']),
  planted(
    'tombstone-expires-by-its-append',
    'a tombstone goes together with the values of its key',
    [
      survivors,
      'if (isOld && this.#isExpired(walk.offset)) {',
      'if (isOld && walk.offset < this.#rules.endOffset - 1 && appendTimeOf(plain) <= this.#rules.expiredMs) {',
    ],
    [run, 'pins: pinsOf(state),', 'pins: pinsOf(state), expiredMs: this.#expiredMs,'],
  ),
  planted('young-tombstone-marked', "a tombstone's time begins while the minimum age holds a value back", [
    run,
    'markOffset: youngOffset,',
    'markOffset: this.#boundary.nextOffset,',
  ]),
  planted('tombstones-never-expire', 'deleted keys stay', [run, 'markOffset: youngOffset,', 'markOffset: 0,']),
  planted('expiry-forgotten', 'the next run forgets which tombstones have expired', [
    run,
    'Math.max(purgedOffset, this.#history?.purgedOffset ?? 0)',
    'purgedOffset',
  ]),
  planted('last-record-goes', 'readers never reach the end after an expired tombstone', [
    survivors,
    ' && offset < this.#rules.endOffset - 1',
    '',
  ]),
  planted('no-stubs', "a producer's last record loses its source header", [survivors, 'if (stub) yield stub;', '']),
  planted('stubs-stay', 'a stub stays after its producer has appended again', [
    survivors,
    'return isPinned || nextOffsetOf(batch)',
    'return true || nextOffsetOf(batch)',
  ]),
  planted('request-done-too-early', 'any earlier run answers a request', [
    'compaction/compactor.ts',
    'this.#with.state.compactedIndex >= index ||',
    'this.#with.state.history !== undefined || index === 0 ||',
  ]),
  planted('no-run-for-age', 'a log with few appends keeps its replaced values', [
    'compaction/schedule.ts',
    'return nowMs() - sinceMs >= this.#settings.everyMs;',
    'return false;',
  ]),
  planted('entry-spans-steps', 'a kept entry has records from both sides of a part that another step copies', [
    run,
    'await keep(writer.finish());\n        this.#survivors.seek(at);',
    'this.#survivors.seek(at);',
  ]),
];

const ofReads: readonly Mutant[] = [
  planted('incomplete-history-served', 'a member takes a history that has not arrived for a gap', [
    'read/history-reader.ts',
    'if (beforeOffset >= end)',
    'if (beforeOffset >= end || history.generation > this.#with.state.applied.index)',
  ]),
  planted(
    'overtaken-reader-jumps',
    'a reader that a switch overtakes continues after the history',
    [localSource, "!== 'local') return cursor;", "!== 'local') return { index: state.start.index + 1, isLate: true };"],
    [reader, 'switch (placeOf(', "switch (read.cursor.isLate ? 'local' : placeOf("],
  ),
  planted('overtaken-reader-out-of-range', 'a switch looks like a trim to a reader', [
    localSource,
    "if (isBehind && placeOf(wanted, state) !== 'local') return cursor;",
    '',
  ]),
  planted('trim-unnoticed', 'a reader takes a trim of the history for a gap', [
    historySource,
    'checks.requireUntrimmed(read);',
    '',
  ]),
  planted(
    'old-records-with-the-new-view',
    'records of the previous history are served with the state of the present one',
    [historySource, 'if (state.history !== history) break;', ''],
    [historySource, '{ ...slice, compaction }', '{ ...slice, compaction: viewOf(state) }'],
  ),
  planted('cut-records-served', 'a reader gets the trimmed records of the first batch', [
    'read/read-checks.ts',
    'return isUncut ? slice : sliceFrom(firstOffset, slice);',
    'return slice;',
  ]),
  planted('stubs-served', 'an ordinary read returns stubs', [
    historySource,
    'skipsStubs: !withStubs',
    'skipsStubs: false',
  ]),
];

const ofSpace: readonly Mutant[] = [
  planted('retention-sees-an-empty-log', 'a log that has only its history loses it', [
    'retention/retention.ts',
    'state.applied.nextOffset > state.firstOffset',
    'state.applied.nextOffset > state.start.nextOffset',
  ]),
  planted('history-never-expires', 'retention removes no record of the history', [
    'retention/retention.ts',
    ' ?? (await earlier.find(policy, nowMs()))',
    '',
  ]),
  planted('partial-segment-stays', 'replaced values stay in the segment that has the boundary', [
    'retention/first-segment.ts',
    'return state.history !== undefined &&',
    'return false &&',
  ]),
];

/** Planted bugs in the rules of compaction by key. */
export const compactionMutants: readonly Mutant[] = [...ofState, ...ofRuns, ...ofReads, ...ofSpace];
