import type { Mutant } from '@commitlog/simulation/mutants';

/** Planted bugs in the scheduler. `--quick` tries one for each main invariant, to save time. */
export const mutants: readonly Mutant[] = [
  {
    name: 'batch-before-begin',
    trap: 'a round sends its batches while its first note is still on its way',
    patches: [
      {
        file: 'deliveries.ts',
        find: "await this.#note({ kind: 'begin', round: { id, parts } });",
        replace: "const begun = this.#note({ kind: 'begin', round: { id, parts } });\nbegun.catch(() => {});",
      },
      {
        file: 'deliveries.ts',
        find: "await this.#note({ kind: 'end', stored: parts.map(",
        replace: "await begun;\nawait this.#note({ kind: 'end', stored: parts.map(",
      },
    ],
  },
  {
    name: 'open-round-ignored',
    trap: 'a successor begins a round without settling the interrupted one',
    isRare: true,
    patches: [{ file: 'deliveries.ts', find: 'if (schedule.round === undefined) return', replace: 'if (true) return' }],
  },
  {
    name: 'interrupted-round-counts',
    trap: 'an interrupted round counts as stored in all partitions',
    isRare: true,
    patches: [{ file: 'deliveries.ts', find: 'parts.filter((_, at) => isStored[at])', replace: 'parts' }],
  },
  {
    name: 'settled-without-fence',
    trap: 'a round is settled while its batch can still arrive',
    isRare: true,
    patches: [
      {
        file: 'deliveries.ts',
        find: 'const { lastOffset } = await Producer.open(this.#producerName, log);',
        replace: 'const lastOffset = undefined;',
      },
    ],
  },
  {
    name: 'fence-after-catch-up',
    trap: 'a former leader begins a round after its successor has read the log',
    isRare: true,
    patches: [
      {
        file: 'deliveries.ts',
        find: "this.#notes ??= await Producer.open('rounds', log);\n      await catchUp();",
        replace: "await catchUp();\nthis.#notes ??= await Producer.open('rounds', log);",
      },
    ],
  },
  {
    name: 'last-offset-off-by-one',
    trap: 'a batch of one record counts as missing',
    isRare: true,
    patches: [{ file: 'deliveries.ts', find: 'lastOffset >= fromOffset', replace: 'lastOffset > fromOffset' }],
  },
  {
    name: 'stale-from-offset',
    trap: "an earlier round's batch counts as that of the interrupted one",
    isRare: true,
    patches: [{ file: 'deliveries.ts', find: 'outlet.fromOffset = await', replace: 'await' }],
  },
  {
    name: 'producers-kept-after-error',
    trap: 'a scheduler goes on with producers whose last batch is in doubt',
    isRare: true,
    patches: [{ file: 'deliveries.ts', find: 'this.#outlets.clear();', replace: '' }],
  },
  {
    name: 'notes-kept-after-error',
    trap: 'a scheduler goes on with its notes although the last one is in doubt',
    isRare: true,
    patches: [{ file: 'deliveries.ts', find: 'this.#notes = undefined;', replace: '' }],
  },
  {
    name: 'failed-round-runs-on',
    trap: 'calls of a failed round overlap with the next one',
    isRare: true,
    patches: [{ file: 'deliveries.ts', find: 'await Promise.allSettled(tasks);', replace: '' }],
  },
  {
    name: 'no-search-after-restore',
    trap: 'a restore repeats the batches of the open round',
    patches: [{ file: 'deliveries.ts', find: 'if (firstOffset >= endOffset) return false;', replace: 'return false;' }],
  },
  {
    name: 'search-before-start',
    trap: 'the search begins at an offset that the target has trimmed',
    isRare: true,
    patches: [{ file: 'deliveries.ts', find: 'Math.max(fromOffset, startOffset)', replace: 'fromOffset' }],
  },
  {
    name: 'search-only',
    trap: 'the batch is searched although the target may have trimmed it',
    isRare: true,
    patches: [{ file: 'deliveries.ts', find: 'if (lastOffset !== undefined) return', replace: 'if (false) return' }],
  },
  {
    name: 'mark-without-partition',
    trap: "a handler's copy of a delivery counts as the batch of another partition",
    isRare: true,
    patches: [
      { file: 'deliveries.ts', find: 'partition: number): string {', replace: '_: number, partition = 0): string {' },
    ],
  },
  {
    name: 'round-without-catch-up',
    trap: 'a round misses changes that its replica has not applied',
    patches: [
      {
        file: 'deliveries.ts',
        find: "this.#notes ??= await Producer.open('rounds', log);\n      await catchUp();",
        replace:
          "if (this.#notes === undefined) {\nthis.#notes = await Producer.open('rounds', log);\nawait catchUp();\n}",
      },
    ],
  },
  {
    name: 'every-missed-tick',
    trap: 'a cron delivers each tick that it has missed',
    isRare: true,
    patches: [{ file: 'deliveries.ts', find: 'tickAfter(nowMs, recurrence)', replace: 'tickAfter(dueMs, recurrence)' }],
  },
  {
    name: 'key-ignored',
    trap: "a delivery has the id as its key instead of the user's",
    isRare: true,
    patches: [
      { file: 'deliveries.ts', find: 'record: { key, value', replace: 'record: { key: Buffer.from(id), value' },
    ],
  },
  {
    name: 'own-clock',
    trap: "a scheduler trusts its node's clock",
    patches: [
      {
        file: 'scheduler.ts',
        find: '= [confirmedMs(), timeMsOf()]',
        replace: '= [this.#with.clock.wallMs(), timeMsOf()]',
      },
    ],
  },
  {
    name: 'trim-during-backup',
    trap: 'a trim removes the snapshot that a cut needs',
    isRare: true,
    patches: [{ file: 'scheduler.ts', find: 'else if (log.isNeededByBackup)', replace: 'else if (false)' }],
  },
  {
    name: 'trim-to-end',
    trap: 'a trim removes the copies too',
    isRare: true,
    patches: [{ file: 'scheduler.ts', find: 'log.trim(snapshotOffset)', replace: 'log.trim(schedule.nextOffset)' }],
  },
  {
    name: 'busy-when-idle',
    trap: 'a scheduler runs rounds while nothing is due',
    isRare: true,
    patches: [
      {
        file: 'scheduler.ts',
        find: 'this.schedule.round ? 0 : this.schedule.first?.dueMs',
        replace:
          'this.schedule.round ? 0 : Math.min(this.schedule.first?.dueMs ?? Infinity, this.#caughtUpMs + 20_000)',
      },
    ],
  },
  {
    name: 'budget-kept-at-stop',
    trap: 'a stopped scheduler keeps its share of the budget',
    isRare: true,
    patches: [{ file: 'scheduler.ts', find: 'this.#values.close();', replace: '' }],
  },
  {
    name: 'fill-after-stop',
    trap: 'a read that ends after the stop takes from the budget',
    isRare: true,
    patches: [{ file: 'values.ts', find: ' && !this.#isClosed', replace: '' }],
  },
  {
    name: 'outdated-value-cached',
    trap: 'a value is cached although its cron was declared again during the read',
    isRare: true,
    patches: [{ file: 'values.ts', find: 'isCurrent && this.#schedule', replace: 'this.#schedule' }],
  },
  {
    name: 'ended-value-cached',
    trap: 'a value is cached although its entry has ended during the read',
    isRare: true,
    patches: [{ file: 'values.ts', find: ' && this.#schedule.has(entry)', replace: '' }],
  },
  {
    name: 'budget-ignored',
    trap: 'values are cached beyond the budget',
    isRare: true,
    patches: [
      { file: 'values.ts', find: 'if (leftBytes < 0) break;', replace: '' },
      { file: 'values.ts', find: ' || bytes > this.#budget.freeBytes', replace: '' },
    ],
  },
  {
    name: 'note-removes-replacement',
    trap: 'the end of a round removes entries by their ids',
    patches: [{ file: 'schedule.ts', find: 'entry?.origin !== origin', replace: 'entry === undefined' }],
  },
  {
    name: 'declaration-moves-tick',
    trap: 'a repeated declaration replaces a cron',
    isRare: true,
    patches: [{ file: 'schedule.ts', find: 'isSameRecurrence(change.recurrence, known.recurrence)', replace: 'false' }],
  },
  {
    name: 'declaration-keeps-cache',
    trap: 'a cron is delivered with the cached value of its earlier declaration',
    isRare: true,
    patches: [{ file: 'schedule.ts', find: 'this.onObsolete(known);', replace: '' }],
  },
  {
    name: 'outdated-copy-wins',
    trap: 'a copy replaces a value that has changed since its snapshot began',
    isRare: true,
    patches: [{ file: 'schedule.ts', find: ' && entry.offset < at', replace: '' }],
  },
  {
    name: 'copy-ignored',
    trap: 'an entry still points to the trimmed record after its copy',
    isRare: true,
    patches: [{ file: 'schedule.ts', find: 'entry.offset < at', replace: 'false' }],
  },
  {
    name: 'copies-counted-twice',
    trap: 'a successor counts the copies that it has loaded as garbage',
    isRare: true,
    patches: [
      {
        file: 'schedule.ts',
        find: "if (note?.kind === 'copy' && note.at === this.snapshotOffset) break;",
        replace: '',
      },
    ],
  },
  {
    name: 'ended-cron-stops-replay',
    trap: 'a cron whose last tick passes before its append stops the scheduler',
    isRare: true,
    patches: [
      { file: 'schedule.ts', find: 'if (!(error instanceof RangeError)) throw error;', replace: 'throw error;' },
    ],
  },
  {
    name: 'garbage-forgotten',
    trap: 'a value that ends during a snapshot is never erased',
    isRare: true,
    patches: [{ file: 'schedule.ts', find: '(this.#lastGarbage?.offset ?? -1) >= note.at', replace: 'false' }],
  },
  {
    name: 'garbage-stays',
    trap: 'snapshots follow each other without end',
    isRare: true,
    patches: [
      { file: 'schedule.ts', find: '(this.#lastGarbage?.offset ?? -1) >= note.at', replace: 'this.#lastGarbage' },
    ],
  },
  {
    name: 'batch-without-limit',
    trap: 'a batch takes all entries, regardless of their size',
    isRare: true,
    patches: [{ file: 'schedule.ts', find: 'bytes + needed > batchLimits.bytes', replace: 'false' }],
  },
  {
    name: 'page-repeats-entry',
    trap: 'a page begins with the last entry of the previous one',
    isRare: true,
    patches: [{ file: 'schedule.ts', find: 'compareDue(entry, after) > 0', replace: 'compareDue(entry, after) >= 0' }],
  },
  {
    name: 'snapshot-without-round',
    trap: 'a snapshot omits the round that is open at its offset',
    patches: [{ file: 'snapshots.ts', find: "{ kind: 'snapshot', at, round }", replace: "{ kind: 'snapshot', at }" }],
  },
  {
    name: 'snapshot-with-later-round',
    trap: 'a snapshot has the round that is open at its end',
    isRare: true,
    patches: [
      {
        file: 'snapshots.ts',
        find: "{ kind: 'snapshot', at, round }",
        replace: "{ kind: 'snapshot', at, round: schedule.round }",
      },
    ],
  },
  {
    name: 'snapshot-without-fence',
    trap: 'the copies of an earlier attempt get between those of a snapshot',
    isRare: true,
    patches: [
      {
        file: 'snapshots.ts',
        find: "Producer.open('snapshots', log)",
        replace: 'Producer.open(String(schedule.nextOffset), log)',
      },
    ],
  },
  {
    name: 'snapshot-skips-entry',
    trap: 'the entry that does not fit into a batch gets no copy',
    isRare: true,
    patches: [
      {
        file: 'snapshots.ts',
        find: 'for (; waiting.length > 0; waiting.pop()) if (needsCopy(waiting.at(-1)!, schedule)) yield waiting.at(-1)!;',
        replace: 'for (let entry; (entry = waiting.pop()); ) if (needsCopy(entry, schedule)) yield entry;',
      },
    ],
  },
  {
    name: 'ended-cron-not-copied',
    trap: 'a cron that is declared again and ends during a snapshot comes back',
    isRare: true,
    patches: [{ file: 'snapshots.ts', find: 'entry.recurrence !== undefined || ', replace: '' }],
  },
  {
    name: 'no-snapshot-by-size',
    trap: 'only the age of garbage causes a snapshot',
    isRare: true,
    patches: [
      {
        file: 'snapshots.ts',
        find: 'schedule.garbageBytes > Math.max(schedule.liveBytes, rules.garbageBytes)',
        replace: 'false',
      },
    ],
  },
  {
    name: 'interrupted-snapshot-loaded',
    trap: 'the copies of an interrupted snapshot are loaded with the next one',
    isRare: true,
    patches: [{ file: 'replay.ts', find: 'schedule?.nextOffset !== note.at', replace: 'schedule === undefined' }],
  },
  {
    name: 'trimmed-snapshot-loaded',
    trap: 'a snapshot is loaded although some of its records are trimmed',
    isRare: true,
    patches: [{ file: 'replay.ts', find: ' || note.at < firstOffset', replace: '' }],
  },
];
