import type { Mutant } from '@commitlog/simulation/mutants';

const format = 'journal/format.ts';
const rounds = 'journal/round-writer.ts';
const journal = 'journal/journal.ts';
const segment = 'journal/journaled-segment.ts';
const stored = 'journal/stored-journal.ts';

/** These take 10 seeds or more. */
const rare = new Set([
  'old-rounds-replayed',
  'half-erased-early',
  'sealed-unsynced',
  'log-not-released',
  'removed-segment-needed',
  'failed-round-repeated',
  'begins-after-failure',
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
    'if (sequence < newest.floor || parts.size',
    'if (parts.size',
  ),
  mutant(
    'torn-round-is-damage',
    'a power cut during a round is reported as damage',
    format,
    'let missing = newest.sequence - newest.floor;',
    'let missing = newest.sequence - newest.floor + blocksOf(newest.bytes) - newest.parts.size;',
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
    'log-not-released',
    'a replay writes the batches of a deleted log into its successor',
    format,
    "if (segment === '') logs.delete(key);",
    "if (segment === '') void 0;",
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
  mutant('gap-ignored', 'an unreadable round before a valid one passes for torn', format, 'missing > 0 ?', 'false ?'),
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
    'begins-unallowed',
    'the journal begins while an older release could still take over',
    journal,
    'if (isAllowed() && ',
    'if (',
  ),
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
