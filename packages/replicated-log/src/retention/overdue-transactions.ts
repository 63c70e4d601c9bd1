import type { RaftGroup } from '@commitlog/raft';
import type { Clock } from '@commitlog/runtime';
import type { CarriedLogs } from '../carried/carried-logs.js';
import type { Jobs } from '../housekeeping/housekeeper.js';
import type { Step } from '../housekeeping/job.js';
import type { LogState } from '../state/log-state.js';
import { type Marker, type Transaction, transactionOf } from '../transactions/marker.js';

export interface OverdueTransactionsComponents {
  readonly state: LogState;
  readonly carried: CarriedLogs;
  readonly group: Pick<RaftGroup, 'isLeader'>;
  readonly clock: Pick<Clock, 'wallMs'>;
  readonly jobs: Pick<Jobs, 'add'>;
  readonly isKnown: (transaction: Transaction) => Promise<boolean>;
  /** @param carriedId absent for the group's own log */
  readonly mark: (marker: Marker, carriedId: string | undefined) => Promise<void>;
}

interface Overdue {
  readonly transaction: Transaction;
  readonly carriedId: string | undefined;
}

/** The coordinator has this long after a deadline to end the transaction itself. */
const patienceMs = 60_000;

/**
 * Aborts the transactions that no coordinator will end, for example after a recovery of its store.
 * The clock only decides when to ask, so a wrong one aborts nothing.
 */
export class OverdueTransactions {
  readonly #with: OverdueTransactionsComponents;
  /** The carried logs that know transactions. A check visits no others. */
  readonly #watched: Set<string> = new Set();

  constructor(components: OverdueTransactionsComponents) {
    this.#with = components;
    components.jobs.add({ kind: 'aborting', next: () => this.#next() });
  }

  /** Call this when a carried log has changed, or was removed. */
  onChanged(id: string): void {
    const { carried } = this.#with;
    if (carried.has(id) && carried.of(id).state.transactions !== undefined) this.#watched.add(id);
    else this.#watched.delete(id);
  }

  #next(): Step | undefined {
    const { state, carried, group } = this.#with;
    if (!group.isLeader) return undefined;
    // A frozen log takes its transactions to another group.
    const open = [...this.#watched].filter((id) => carried.of(id).stage === 'open');
    const overdue = [...this.#overdueIn(state), ...open.flatMap((id) => this.#overdueIn(carried.of(id).state, id))];
    return overdue.length === 0 ? undefined : { run: () => this.#abortUnknown(overdue) };
  }

  #overdueIn({ transactions }: LogState, carriedId?: string): Overdue[] {
    const beforeMs = this.#with.clock.wallMs() - patienceMs;
    const overdue = transactions?.open.filter(({ deadlineMs }) => deadlineMs < beforeMs) ?? [];
    return overdue.map((begun) => ({ transaction: transactionOf(begun), carriedId }));
  }

  async #abortUnknown(overdue: readonly Overdue[]): Promise<void> {
    const { carried, isKnown, mark } = this.#with;
    for (const { transaction, carriedId } of overdue) {
      if (await isKnown(transaction)) continue;
      // A marker would create a removed log again.
      if (carriedId === undefined || carried.has(carriedId)) await mark({ ...transaction, kind: 'abort' }, carriedId);
    }
  }
}
