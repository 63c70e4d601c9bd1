import type { RaftGroup } from '@commitlog/raft';
import type { Clock } from '@commitlog/runtime';
import type { CarriedLogs } from '../carried/carried-logs.js';
import type { Jobs } from '../housekeeping/housekeeper.js';
import type { Step } from '../housekeeping/job.js';
import type { LogState } from '../state/log-state.js';
import { type Marker, type OutcomeOfOverdue, type Transaction, transactionOf } from '../transactions/marker.js';

export interface OverdueTransactionsComponents {
  readonly state: LogState;
  readonly carried: CarriedLogs;
  readonly group: Pick<RaftGroup, 'isLeader'>;
  readonly clock: Pick<Clock, 'wallMs'>;
  readonly jobs: Pick<Jobs, 'add'>;
  readonly outcomeOf: OutcomeOfOverdue;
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
 * Ends the transactions that no coordinator has ended, for example after a recovery of its store,
 * or on full disks. The clock only decides when to ask, so a wrong one never changes a decision.
 */
export class OverdueTransactions {
  readonly #with: OverdueTransactionsComponents;
  /** The carried logs that know transactions. A check visits no others. */
  readonly #watched: Set<string> = new Set();

  constructor(components: OverdueTransactionsComponents) {
    this.#with = components;
    components.jobs.add({ kind: 'overdue', next: () => this.#next() });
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
    return overdue.length === 0 ? undefined : { run: () => this.#end(overdue) };
  }

  #overdueIn({ transactions }: LogState, carriedId?: string): Overdue[] {
    const beforeMs = this.#with.clock.wallMs() - patienceMs;
    const overdue = transactions?.open.filter(({ deadlineMs }) => deadlineMs < beforeMs) ?? [];
    return overdue.map((begun) => ({ transaction: transactionOf(begun), carriedId }));
  }

  async #end(overdue: readonly Overdue[]): Promise<void> {
    const { carried, outcomeOf, mark } = this.#with;
    for (const { transaction, carriedId } of overdue) {
      const kind = await outcomeOf(transaction);
      if (kind === undefined) continue;
      // A marker would create a removed log again.
      if (carriedId === undefined || carried.has(carriedId)) await mark({ ...transaction, kind }, carriedId);
    }
  }
}
