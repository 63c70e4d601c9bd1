import type { Alarm } from '@commitlog/cluster';
import type { Clock } from '@commitlog/runtime';
import type { StoredTransaction } from './transaction-records.js';
import type { TransactionTable } from './transaction-table.js';

/** `aborted`: by its producer, by the next producer of its id, or by an operator. */
export type Ending = 'committed' | 'aborted' | 'timed_out';

type Unfinished = StoredTransaction & { readonly id: string };

/** A transaction is overdue if it is unfinished this long after its deadline. */
const patienceMs = 60_000;
/** The alarm names this many transactions, and this many logs of each. It counts the others. */
const namedMax = 3;

/** What a coordinator tells monitoring about its transactions. */
export class TransactionHealth {
  readonly #table: Pick<TransactionTable, 'all' | 'unfinished'>;
  readonly #clock: Pick<Clock, 'wallMs'>;
  readonly #endings: Record<Ending, number> = { committed: 0, aborted: 0, timed_out: 0 };

  constructor({ table, clock }: { readonly table: TransactionTable; readonly clock: Pick<Clock, 'wallMs'> }) {
    this.#table = table;
    this.#clock = clock;
  }

  /** The numbers of transactions that this node has finished since its start. */
  get endings(): Readonly<Record<Ending, number>> {
    return this.#endings;
  }

  /** The age of the oldest unfinished transaction; 0 if there is none. */
  get oldestAgeMs(): number {
    const wallMs = this.#clock.wallMs();
    return this.#unfinished().reduce((ageMs, { startedMs }) => Math.max(ageMs, wallMs - startedMs), 0);
  }

  /** Counts a transaction whose final markers are all committed. */
  finished({ outcome, isTimedOut }: StoredTransaction): void {
    if (outcome === 'commit') this.#endings.committed += 1;
    else this.#endings[isTimedOut ? 'timed_out' : 'aborted'] += 1;
  }

  alarms(): Alarm[] {
    const wallMs = this.#clock.wallMs();
    const overdue = this.#unfinished()
      .filter(({ deadlineMs }) => wallMs - deadlineMs >= patienceMs)
      .sort((one, other) => one.deadlineMs - other.deadlineMs);
    if (overdue.length === 0) return [];
    const sentences = overdue.slice(0, namedMax).map((each) => overdueText(each, wallMs));
    if (overdue.length > namedMax) sentences.push(`Other overdue transactions: ${overdue.length - namedMax}.`);
    if (overdue.some(({ outcome }) => outcome !== undefined)) {
      sentences.push(
        'A log has not stored the outcome, so its readers wait. Start the nodes of the logs that have no quorum, or use `commitlog log recover NAME` if they are lost.',
      );
    }
    if (overdue.some(({ outcome }) => outcome === undefined)) {
      sentences.push(
        'Check the clocks of the nodes, and end an open transaction with `commitlog transaction abort ID`.',
      );
    }
    return [{ kind: 'transaction-overdue', message: sentences.join(' ') }];
  }

  #unfinished(): Unfinished[] {
    return this.#table.unfinished.map((id) => ({ ...this.#table.all.get(id)!.unfinished!, id }));
  }
}

function overdueText({ id, deadlineMs, outcome, logs }: Unfinished, wallMs: number): string {
  const state = outcome === undefined ? 'open' : { commit: 'committing', abort: 'aborting' }[outcome];
  const names = logs.slice(0, namedMax).map(({ name }) => `"${name}"`);
  const others = logs.length > namedMax ? ` and ${logs.length - namedMax} more` : '';
  const where = logs.length === 0 ? '' : `, in ${names.join(', ')}${others}`;
  const minutes = Math.floor((wallMs - deadlineMs) / 60_000);
  return `The transaction ${JSON.stringify(id)} is still ${state} ${minutes} min after its deadline${where}.`;
}
