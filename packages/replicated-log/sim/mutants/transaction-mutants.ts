import type { Mutant } from '@commitlog/simulation/mutants';
import type { TransactionPlan } from '../transactions/plan.js';

interface Hunting {
  /** The only kind of log that can show the bug. Default: all can. */
  readonly kind?: TransactionPlan['kind'];
  /** Default: false. */
  readonly isQuick?: boolean;
}

/** @param file below `src` */
function planted(
  name: string,
  trap: string,
  [file, find, replace]: readonly [string, string, string],
  { kind, isQuick = false }: Hunting = {},
): Mutant {
  const ofKind = { file: 'replicated-log/sim/transactions/plan.ts', find: 'pick(kinds)', replace: `pick(['${kind}'])` };
  const patches = [{ file: `replicated-log/src/${file}`, find, replace }, ...(kind ? [ofKind] : [])];
  return { name: `transaction-${name}`, trap, isRare: !isQuick, patches };
}

const leader = 'append/leader-state.ts';
const table = 'transactions/transaction-table.ts';
const overdue = 'retention/overdue-transactions.ts';
const source = 'read/local-source.ts';
const unlimited = ['reclaimable.ts', '? log.durable : state.stableEnd;', '? log.durable : state.applied;'] as const;

/** Planted bugs in the rules of "In a log" in `docs/internals/transactions.md`, in their order. */
export const transactionMutants: readonly Mutant[] = [
  planted(
    'late-batch-accepted',
    'a batch that arrives after its abort counts as a plain one (KIP-890)',
    [leader, 'open === undefined && !isTransactional', 'open === undefined'],
    { isQuick: true },
  ),
  planted('epoch-ignored', 'a batch of another epoch joins a transaction', [
    leader,
    'open?.epoch === epoch',
    'open !== undefined',
  ]),
  planted('subject-ignored', 'a batch of another subject joins a transaction', [
    leader,
    ' && open.subject === subject',
    '',
  ]),
  planted('plain-batch-joins', 'a batch that is not transactional joins a transaction', [
    leader,
    'isTransactional && open?.epoch',
    'open?.epoch',
  ]),
  planted('batch-follows-its-abort', 'a batch is judged without the marker in flight', [
    leader,
    'this.#flight.isMarking(id)',
    'false',
  ]),
  planted('late-begin-reopens', 'a late `begin` opens a transaction that has ended', [
    table,
    '(open ?? this.#ended.get(producerId))',
    'open',
  ]),
  planted('late-marker-ends-the-next', 'a late marker ends a later transaction (KAFKA-17754)', [
    table,
    'number <= last && !endsOpen',
    "number <= last && kind === 'begin'",
  ]),
  planted('overtaken-one-commits', 'a higher number does not abort an older transaction', [
    table,
    'if (open !== undefined) this.#end(',
    'if (endsOpen) this.#end(',
  ]),
  planted('closed-log-refuses-the-end', 'a closed log refuses a commit', [leader, "kind !== 'begin' || ", '']),
  planted('full-disk-refuses-the-end', 'a final marker cannot use the reserve', [
    'entries/entries.ts',
    "decodeMarker(batch).kind !== 'begin'",
    'false',
  ]),
  planted('blanked-after-a-trim', 'a slice is served after a trim has dropped its ranges (Redpanda 7819)', [
    source,
    'if (index > start.index) return',
    'if (true) return',
  ]),
  planted('trim-passes-it', 'a trim removes open records', [
    'serving/administration.ts',
    'requireStable(beforeOffset, state);',
    '',
  ]),
  planted('retention-passes-it', 'retention removes open records', unlimited, { kind: 'own' }),
  planted('compaction-passes-it', 'a compaction keeps open records', unlimited, { kind: 'compacted' }),
  planted('upload-passes-it', 'open records are archived', unlimited, { kind: 'archived' }),
  planted(
    'compacted-unblanked',
    'aborted records replace keys (Redpanda 4824)',
    ['compaction/passes.ts', 'await this.#blanking.blank(bytes)', 'bytes'],
    { kind: 'compacted' },
  ),
  planted(
    'archived-unblanked',
    'aborted records return from the bucket (Redpanda 3001)',
    ['archiving/uploader.ts', 'await blanking.blank(bytes)', 'bytes'],
    { kind: 'archived' },
  ),
  planted(
    'snapshot-not-required',
    'a member starts without its snapshot, and serves aborted records',
    ['storage/snapshots.ts', 'await this.#marks.purposeOfSnapshot()', 'undefined'],
    { kind: 'own' },
  ),
  planted('unknown-one-stays', 'a transaction that its coordinator has lost never ends', [
    overdue,
    'if (kind === undefined)',
    'if (true)',
  ]),
  planted('known-one-aborted', 'a leader aborts a transaction that its coordinator commits', [
    overdue,
    'await outcomeOf(transaction)',
    "'abort'",
  ]),
  planted('range-dropped-early', 'a trim inside an aborted range drops all of it', [
    'transactions/aborted-ranges.ts',
    'this.#ranges.filter(({ endOffset }) => endOffset > offset)',
    'this.#ranges.filter(({ firstOffset }) => firstOffset >= offset)',
  ]),
  planted(
    'pages-ignored',
    'a read knows only the ranges in memory',
    ['read/blanking.ts', 'if (pages.length === 0)', 'if (true)'],
    { isQuick: true },
  ),
  planted('range-covers-all-producers', 'an abort hides the records of other producers', [
    'read/blanking.ts',
    'range.producerId === id',
    'id !== 0',
  ]),
  planted(
    'read-passes-it',
    'a reader gets open records',
    ['read/read.ts', 'state.endFor(uncommitted)', 'state.applied'],
    { isQuick: true },
  ),
  planted('linearizable-read-ends-early', 'a linearizable read ends at the stable end', [
    'read/reader.ts',
    'if (linearizable) return endOffset;',
    '',
  ]),
  planted('closing-told-early', 'a reader takes the stable end for the end of a closed log', [
    source,
    'state.isClosed && !isDelayed',
    'state.isClosed',
  ]),
  planted('condition-passes-open-records', 'an expected offset treats open records as aborted', [
    table,
    'end = Math.max(end, endOffset);',
    ';',
  ]),
];
