import type { Mutant } from '@commitlog/simulation/mutants';
import { archiveMutants } from './archive-mutants.js';
import { archiveReadMutants } from './archive-read-mutants.js';
import { compactionMutants } from './compaction-mutants.js';
import { expiryMutants } from './expiry-mutants.js';
import { kafkaMutants } from './kafka-mutants.js';
import { transactionMutants } from './transaction-mutants.js';

const uncompactedMutants: readonly Mutant[] = [
  {
    name: 'acknowledged-before-the-sync',
    trap: 'a batch counts as durable when it is written',
    patches: [
      {
        file: 'log/src/writer.ts',
        find: 'const durable = activeFile.commit(batches, bytes);',
        replace: 'const durable = Promise.resolve();',
      },
    ],
  },
  {
    name: 'directory-never-synced',
    trap: 'a new segment is synced, its name is not',
    patches: [
      {
        file: 'log/src/directory.ts',
        find: 'await this.files.syncDirectory(this.path).catch(',
        replace: 'await Promise.resolve().catch(',
      },
    ],
  },
  {
    name: 'failed-sync-tried-again',
    trap: 'after a sync that failed, the kernel takes the pages for clean, and the next one says yes (Rebello et al., ATC 2020)',
    isRare: true,
    patches: [
      {
        file: 'log/src/directory.ts',
        find: 'await file.sync().catch((error: unknown) => {\n      throw this.fail(error, name);\n    });',
        replace: 'await file.sync().catch(() => file.sync());',
      },
    ],
  },
  {
    name: 'old-batches-behind-the-newest',
    trap: 'a file has old batches in place of zeros, as a recycled one does, and recovery takes them for new ones',
    patches: [
      {
        file: 'log/src/active-file.ts',
        find: '[...batches, zeros.subarray(0, padding)]',
        replace: '[...batches, Buffer.concat(batches, padding)]',
      },
      {
        file: 'log/src/walk.ts',
        find: ' ?? sequenceProblem(before, bytes, at);',
        replace: ';',
      },
    ],
  },
  {
    name: 'refused-padding-cuts-the-group',
    trap: 'a full disk has no space for the zeros, and the file is cut back to where it ended before the group',
    isRare: true,
    patches: [{ file: 'log/src/active-file.ts', find: 'this.#cutAt = end;', replace: 'this.#cutAt = position;' }],
  },
  {
    name: 'padding-cut-at-the-next-sync',
    trap: 'the remains of refused zeros are cut off again after each later group',
    isRare: true,
    patches: [
      {
        file: 'log/src/active-file.ts',
        find: 'const end = this.#cutAt;\n    this.#cutAt = undefined;',
        replace: 'const end = this.#cutAt;',
      },
    ],
  },
  {
    name: 'padding-is-not-synced',
    trap: 'a group that overwrites zeros counts as durable without a sync, because the file has its length already',
    patches: [
      {
        file: 'log/src/active-file.ts',
        find: 'if (end > this.#paddingEnd &&',
        replace: 'this.isInPadding = end <= this.#paddingEnd;\n    if (end > this.#paddingEnd &&',
      },
      {
        file: 'log/src/active-file.ts',
        find: 'await (this.#journaled?.sync()',
        replace: 'if (!this.isInPadding) await (this.#journaled?.sync()',
      },
    ],
  },
  {
    name: 'direct-write-with-an-old-first-block',
    trap: 'a direct write repeats the end of the last direct group, although cached groups have followed it',
    patches: [
      {
        file: 'log/src/direct-writer.ts',
        find: 'this.#last?.end === position ?',
        replace: 'this.#last?.head.length ? ',
      },
      {
        file: 'log/src/direct-writer.ts',
        find: 'const parts = [head,',
        replace: 'const headBytes = position % directBlockBytes;\n    const parts = [Buffer.concat([head], headBytes),',
      },
      {
        file: 'log/src/direct-writer.ts',
        find: 'position - head.length).catch((error',
        replace: 'position - headBytes).catch((error',
      },
    ],
  },
  {
    name: 'refused-direct-write-counts-as-durable',
    trap: 'a full disk refuses a direct write, and the group is acknowledged',
    isRare: true,
    patches: [{ file: 'log/src/direct-writer.ts', find: 'return isWritten;', replace: 'return true;' }],
  },
  {
    name: 'direct-write-is-not-synced',
    trap: 'a direct write counts as durable while it is in the cache of the drive',
    patches: [
      {
        file: 'log/src/writer.ts',
        find: 'await writing;',
        replace: 'return await writing;',
      },
    ],
  },
  {
    name: 'wiped-disk-keeps-its-name',
    trap: 'a member that has forgotten its promises comes back under the same id, and votes',
    isRare: true,
    patches: [
      {
        file: 'replicated-log/src/replicated-log.ts',
        find: 'memberId(node, storage.storageId)',
        replace: "memberId(node, '0'.repeat(32))",
      },
    ],
  },
  {
    name: 'producers-not-saved',
    trap: 'the producers are dropped from checkpoints and snapshots',
    patches: [
      {
        file: 'replicated-log/src/state/state-tables.ts',
        find: 'producers: encodeProducers(this.producers),',
        replace: 'producers: Buffer.alloc(0),',
      },
    ],
  },
  {
    name: 'registration-not-applied',
    trap: 'an opened producer is in the log, and in no table',
    patches: [
      {
        file: 'replicated-log/src/state/log-state.ts',
        find: 'this.#producers.opened(record.registration, after.index, after.appendTime);',
        replace: ';',
      },
    ],
  },
  {
    name: 'carried-logs-not-saved',
    trap: 'the logs that share a group are dropped from checkpoints and snapshots',
    patches: [
      {
        file: 'replicated-log/src/state/log-state.ts',
        find: 'carried: this.#carried?.encode(),',
        replace: 'carried: undefined,',
      },
    ],
  },
  {
    name: 'needed-entries-trimmed',
    trap: 'a group trims its log regardless of the other logs that need it',
    patches: [
      {
        file: 'replicated-log/src/reclaimable.ts',
        find: 'Math.min(firstCarried - 1, state.stableEnd.index)',
        replace: 'state.applied.index',
      },
    ],
  },
  {
    name: 'copy-takes-a-new-place',
    trap: 'the copy of a batch is appended again',
    patches: [
      {
        file: 'replicated-log/src/carried/carried-logs.ts',
        find: "if (kind === 'append')",
        replace: "if (kind !== 'removal')",
      },
    ],
  },
  {
    name: 'leader-begins-at-once',
    trap: 'a new leader judges retries before it has applied what it found in its log',
    isRare: true,
    patches: [{ file: 'replicated-log/src/append/appender.ts', find: 'await group.read();', replace: '' }],
  },
  {
    name: 'retry-in-flight-is-new',
    trap: 'a batch that is proposed and not committed is not recognised when it comes again',
    isRare: true,
    patches: [
      {
        file: 'replicated-log/src/append/leader-state.ts',
        find: 'this.#producers.appended(id, producerEpochOf(batch), new PlacedBatch(baseSequenceOf(batch), count, position));',
        replace: '',
      },
    ],
  },
  {
    name: 'refused-proposal-stays-in-the-table',
    trap: 'what Raft refused counts as in the log',
    patches: [
      {
        file: 'replicated-log/src/append/leader-state.ts',
        find: 'this.#flight.remove(refused);\n    this.dropViews();',
        replace: 'this.#flight.remove(refused);',
      },
    ],
  },
  {
    name: 'gap-accepted',
    trap: 'a batch whose predecessors are missing is appended',
    patches: [
      {
        file: 'replicated-log/src/producers/producer.ts',
        find: 'if (sequence === expected)',
        replace: 'if (sequence >= expected)',
      },
    ],
  },
  {
    name: 'window-forgotten',
    trap: 'of the batches of a producer only the next number is remembered',
    patches: [
      {
        file: 'replicated-log/src/producers/producer.ts',
        find: 'if (of.sequence === sequence && of.count === count)',
        replace: 'if (false)',
      },
    ],
  },
  {
    name: 'former-epoch-not-fenced',
    trap: 'a producer whose name was opened again goes on',
    isRare: true,
    patches: [
      {
        file: 'replicated-log/src/producers/producer.ts',
        find: "if (epoch < producer.epoch) return { kind: 'fenced', epoch: producer.epoch };",
        replace: '',
      },
    ],
  },
  {
    name: 'requests-not-saved',
    trap: 'after a restart, a repeated HTTP request is a new one, or a closed log is open',
    isRare: true,
    patches: [
      {
        file: 'replicated-log/src/state/state-tables.ts',
        find: 'requests: this.requests.saved,',
        replace: 'requests: undefined,',
      },
    ],
  },
  {
    name: 'request-in-flight-is-new',
    trap: 'an HTTP request that arrives twice at once is appended twice',
    patches: [
      { file: 'replicated-log/src/append/leader-state.ts', find: 'this.#requests.apply(item.change);', replace: '' },
    ],
  },
  {
    name: 'closing-without-records-ignored',
    trap: 'only a batch with records closes the log',
    patches: [
      {
        file: 'replicated-log/src/state/log-state.ts',
        find: 'this.#requests.apply(record.change);',
        replace: ';',
      },
    ],
  },
  {
    name: 'condition-ignored',
    trap: 'a conditional append goes wherever the log ends',
    patches: [
      {
        file: 'replicated-log/src/append/leader-state.ts',
        find: 'this.#endsAt(expectedOffset))',
        replace: 'expectedOffset !== -1)',
      },
    ],
  },
  {
    name: 'condition-refused-too-early',
    trap: 'a condition is refused with an end that may still be cut',
    patches: [
      {
        file: 'replicated-log/src/append/appender.ts',
        find: 'if (after === undefined) throw error;',
        replace: 'throw error;',
      },
    ],
  },
  {
    name: 'serves-beyond-the-commit',
    trap: 'a reader is given what is on this disk, committed or not',
    isRare: true,
    patches: [
      {
        file: 'replicated-log/src/read/local-source.ts',
        find: 'const { index: throughIndex, nextOffset: endOffset } = endFor(read.options, state);',
        replace: 'const { nextOffset: endOffset } = state.applied; const throughIndex = log.durable.index;',
      },
      {
        file: 'replicated-log/src/read/local-source.ts',
        find: 'if (endFor(read.options, state).index < throughIndex)',
        replace: 'if (false)',
      },
    ],
  },
  {
    name: 'linearizable-read-not-confirmed',
    trap: 'a linearizable read gives what this member happens to have',
    patches: [
      {
        file: 'replicated-log/src/read/reader.ts',
        find: 'if (linearizable) await this.#confirm(signal);',
        replace: '',
      },
    ],
  },
  {
    name: 'out-of-range-not-confirmed',
    trap: 'a member that is behind says that an acknowledged offset does not exist',
    patches: [
      {
        file: 'replicated-log/src/read/reader.ts',
        find: 'if (isPast() || (offset === state.applied.nextOffset && !follow)) await this.#confirm(signal);',
        replace: '',
      },
    ],
  },
  {
    name: 'full-disk-cannot-lead',
    trap: 'when all disks are full, no member may campaign',
    patches: [
      {
        file: 'raft/src/core/raft.ts',
        find: 'this.holes.size === 0 && !this.isLogUnwritten && !this.isDiskStalled',
        replace: 'this.holes.size === 0 && !this.isStorageRefusing && !this.isDiskStalled',
      },
    ],
  },
  {
    name: 'trim-needs-room',
    trap: 'the entry that would free space finds none on a full disk',
    patches: [
      {
        file: 'replicated-log/src/storage/appends.ts',
        find: 'return batches.every(isEssential);',
        replace: 'return batches.length === 0;',
      },
    ],
  },
  {
    name: 'holes-never-mended',
    trap: 'what was fetched for a damaged segment stays next to it',
    patches: [
      {
        file: 'replicated-log/src/storage/repairs.ts',
        find: 'if (holes.length > 0 && holes.every((hole) => this.#covers(hole))) await this.#mend(segmentId);',
        replace: 'void segmentId;',
      },
    ],
  },
  {
    name: 'scrub-skips-the-newest-segment',
    trap: 'the search for damage ends one sealed segment early',
    isRare: true,
    patches: [
      {
        file: 'replicated-log/src/storage/scrub.ts',
        find: 'log.segments.at(-1)!.base.index',
        replace: '(log.segments.at(-2)?.base.index ?? 0)',
      },
    ],
  },
  {
    name: 'scrub-goes-round-once',
    trap: 'damage behind the current position is never found',
    isRare: true,
    patches: [
      {
        file: 'replicated-log/src/storage/scrub.ts',
        find: 'this.#with.clock.monotonicMs() + this.#everyMs;',
        replace: 'Number.POSITIVE_INFINITY;',
      },
    ],
  },
  {
    name: 'scrub-requests-nothing',
    trap: 'damage is counted, but not requested from other members',
    isRare: true,
    patches: [
      {
        file: 'replicated-log/src/storage/scrub.ts',
        find: 'const isAllNamed = reportDamage();',
        replace: 'const isAllNamed = typeof reportDamage === "function";',
      },
    ],
  },
  ...kafkaMutants,
  ...expiryMutants,
];

/** Gives every seed the kind of log that can show a bug, so that no time is spent on others. */
function withLogs(kind: 'plain' | 'compacted' | 'archived' | 'transactional', bugs: readonly Mutant[]): Mutant[] {
  const file = 'replicated-log/sim/plan.ts';
  const patches = [
    { file, find: 'if (hasTransactions)', replace: `if (${kind === 'transactional'})` },
    { file, find: 'if (!isCompacted)', replace: `if (${kind !== 'compacted'})` },
    { file, find: 'return isArchived', replace: `return ${kind === 'archived'}` },
  ];
  return bugs.map((bug) => ({ ...bug, patches: [...bug.patches, ...patches] }));
}

/** Planted bugs in a replicated log and its disk. Their patches name files below `packages`. */
export const mutants: readonly Mutant[] = [
  ...withLogs('plain', uncompactedMutants),
  ...withLogs('compacted', compactionMutants),
  ...withLogs('archived', [...archiveMutants, ...archiveReadMutants]),
  ...withLogs('transactional', transactionMutants),
];
