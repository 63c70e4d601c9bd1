import type { Mutant } from '@commitlog/simulation/mutants';

const format = 'journal/format.ts';
const rounds = 'journal/round-writer.ts';
const journal = 'journal/journal.ts';
const segment = 'journal/journaled-segment.ts';
const stored = 'journal/stored-journal.ts';

/** These take 10 seeds or more. */
const rare = new Set([
  'half-erased-early',
  'sealed-unsynced',
  'mark-not-needed',
  'blank-file-ignored',
  'emptied-to-zero',
  'segment-id-reused',
  'failed-segment-forgotten',
  'begins-after-failure',
  'emptied-unsynced',
  'earlier-use-not-erased',
]);

function mutant(name: string, trap: string, file: string, find: string, replace: string): Mutant {
  return { name, trap, isRare: rare.has(name), patches: [{ file, find, replace }] };
}

/** One or more planted bugs for each rule of docs/internals/journal.md. */
export const mutants: readonly Mutant[] = [
  mutant(
    'round-not-awaited',
    'a round is acknowledged before its fsync',
    rounds,
    'this.#waiting!.settle(synced);',
    'this.#waiting!.settle(Promise.resolve());',
  ),
  mutant(
    'blocks-unchecked',
    'a block counts without its checksum',
    format,
    ' || block.readUInt32LE(0) !== crc32(block.subarray(4))',
    '',
  ),
  mutant(
    'old-rounds-replayed',
    'rounds below the floor look new',
    format,
    'if (sequence < floor || parts.size',
    'if (parts.size',
  ),
  mutant(
    'torn-round-is-damage',
    'a power cut during a round is reported as damage',
    format,
    '(newest?.sequence ?? 0) - 1,',
    'newest?.sequence ?? 0,',
  ),
  mutant(
    'half-reused-unsynced',
    'a half is overwritten before its segments are synced',
    rounds,
    '    await this.#flush(half);\n',
    '',
  ),
  mutant(
    'half-erased-early',
    'a half is overwritten before a durable round says that it is not needed',
    rounds,
    '    await this.#nextSync();\n    this.#floor.durable = floor;',
    '    this.#floor.durable = floor;',
  ),
  {
    name: 'closed-unsynced',
    trap: 'a segment is closed with batches that only the journal has',
    patches: [
      { file: 'segment-set.ts', find: '    await this.#activeFile?.flush();', replace: '' },
      { file: segment, find: '    await this.flush();', replace: '    this.#synced = this.#journaled;' },
    ],
  },
  mutant(
    'mark-counts-on-journal',
    'SYNCED is ahead of the segment, so a log without its journal has holes',
    'segment-set.ts',
    'this.#activeFile?.syncedEnd ?? this.active.durableEnd',
    'this.active.durableEnd',
  ),
  mutant(
    'sealed-unsynced',
    'the manifest seals batches that only the journal has',
    'segment-set.ts',
    ', this.flush()]);',
    ']);',
  ),
  mutant(
    'replay-unsynced',
    'the journal is emptied before the replayed segments are synced',
    stored,
    '        await directory.sync(file, name);\n',
    '',
  ),
  mutant(
    'padding-journaled',
    'a replay writes the zeros behind a group over a later large one',
    'active-file.ts',
    'this.#journaled.commit(batches, bytes, this.#segment.bytes)',
    'this.#journaled.commit([...batches, zeros.subarray(0, 100)], bytes + 100, this.#segment.bytes)',
  ),
  mutant(
    'storage-unchecked',
    'a replay writes into another replica at the same path',
    stored,
    'found === undefined || storageId === found',
    'true',
  ),
  mutant(
    'removed-segment-needed',
    'a replay fails at a segment that a truncation has removed',
    stored,
    "directory.open(name, 'write').catch(undefinedIfMissing)",
    "directory.open(name, 'write')",
  ),
  mutant(
    'gap-ignored',
    'an unreadable round before a valid one passes for torn',
    format,
    'if (missing > 0)',
    'if (false)',
  ),
  mutant(
    'mark-ignored',
    'a journal that has lost its end passes for a shorter one',
    format,
    '- 1, mark?.sequence ?? 0)',
    '- 1, 0)',
  ),
  mutant(
    'mark-late',
    'the mark lags by more than a second',
    rounds,
    'const markAfterMs = 500;',
    'const markAfterMs = 5000;',
  ),
  mutant(
    'mark-ahead',
    'the mark names a round that is not durable yet',
    rounds,
    'sequence: this.#sequence - 1, floor: this.#floor.written',
    'sequence: this.#sequence, floor: this.#floor.written',
  ),
  mutant(
    'mark-not-needed',
    'a journal that has lost its mark and its end passes for sound',
    format,
    'isEndUnknown ?',
    'false ?',
  ),
  mutant(
    'blank-file-ignored',
    'an empty or zeroed journal passes for an emptied one',
    format,
    'isDamaged ?',
    'false ?',
  ),
  mutant(
    'emptied-to-zero',
    'a crash while the journal is emptied looks like damage',
    journal,
    'resize(emptiedBytes)',
    'resize(0)',
  ),
  mutant(
    'no-space-kept',
    'the journal has no space for its replay',
    journal,
    'markBlocks + 2 * blocks',
    'markBlocks + blocks',
  ),
  mutant('space-not-freed', 'a replay on a full disk fails', stored, '      await this.#freeUnusedPart();\n', ''),
  mutant(
    'segment-id-reused',
    'when damage hides a release, a replay writes the batches of a deleted log into its successor',
    journal,
    '(this.#lastRounds?.segmentIdMax ?? 0) + 1',
    '1',
  ),
  mutant(
    'trim-counts-on-journal',
    'a trim deletes originals whose copies only the journal has',
    'segment-set.ts',
    'must not depend on the journal.\n    await this.flush();',
    'must not depend on the journal.',
  ),
  mutant(
    'missing-file-ignored',
    'a deleted journal passes for an empty one',
    stored,
    'return isExpected ?',
    'return false ?',
  ),
  mutant(
    'tools-ignore-journal',
    'a tool that only reads misses the last batches',
    stored,
    'return writes === undefined ? file : withWrites(file, writes);',
    'return file;',
  ),
  mutant('stop-keeps-journal', 'a clean stop leaves the journal in use', rounds, '      await empty();\n', ''),
  mutant(
    'begins-without-space',
    'the journal takes the last space of a disk',
    journal,
    'if (freeBytes >= neededBytes) return;',
    'return;',
  ),
  mutant(
    'failed-round-repeated',
    'a failed fsync of the journal is repeated, and succeeds without the data',
    rounds,
    'const synced = directory.sync(file, journalName);',
    'const synced = file.sync().catch(() => file.sync());',
  ),
  mutant(
    'failed-segment-forgotten',
    'the journal goes on after a failed fsync of a segment whose batches it has',
    segment,
    'if (this.#needsJournal) log.journal.fence.close(error);',
    'this.#synced = journaled;',
  ),
  mutant(
    'begins-after-failure',
    'a journal that has failed is created again, over the batches that it must replay',
    journal,
    'this.#rounds !== undefined || this.#directory.fence.error !== undefined',
    'this.#rounds !== undefined',
  ),
  mutant(
    'emptied-unsynced',
    'after a failed write, the journal is emptied before its segments are synced',
    rounds,
    'await Promise.all([this.#flush(this.#current), this.#flush(this.#other)]);',
    '',
  ),
  mutant(
    'idle-not-erased',
    'the last records of an idle node stay in the journal',
    rounds,
    "this.#timer = this.#with.clock.after(retireAfterMs, () => this.#changeHalves('old'));",
    '',
  ),
  mutant(
    'earlier-use-not-erased',
    'records of an earlier use of a half stay behind those of the last one',
    rounds,
    'Math.max(half.recordBlocks, half.blocks)',
    'half.blocks',
  ),
];
