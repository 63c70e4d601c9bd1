import type { DiskBudget } from '@commitlog/replicated-log';
import type { Sometimes } from '@commitlog/simulation';
import type { World } from '@commitlog/simulation/cluster';

export interface PromisesComponents {
  readonly world: World;
  readonly sometimes: Sometimes;
}

type CopyRequest = Parameters<DiskBudget['withSpace']>[1];

interface Promised {
  /** What the job has not written yet. */
  bytes: number;
  readonly isUrgent: boolean;
}

const competed = 'a copy got space while another job had a claim';
const refused = 'a copy was refused because of the claims of other jobs';

export const promiseStates: readonly string[] = [competed, refused];

/**
 * Keeps its own account of the space that the budget of one process has promised to copies and to
 * the node's compaction. A new copy must fit into the rest of the measured free space.
 */
export class Promises {
  readonly #node: string;
  readonly #budget: DiskBudget;
  readonly #with: PromisesComponents;
  readonly #copies: Set<Promised> = new Set();
  #run: (Promised & { readonly group: string }) | undefined;

  constructor(node: string, budget: DiskBudget, components: PromisesComponents) {
    this.#node = node;
    this.#budget = budget;
    this.#with = components;
  }

  /** Intercepts the budget's calls from now on. */
  watch(): void {
    this.#watchCopies();
    this.#watchRuns();
  }

  #watchCopies(): void {
    const withSpace = this.#budget.withSpace.bind(this.#budget);
    this.#budget.withSpace = async (user, request, copy) => {
      const promised: Promised = { bytes: request.bytes, isUrgent: request.isUrgent };
      try {
        return await withSpace(user, request, (onWritten) => {
          this.#check(request);
          this.#copies.add(promised);
          return copy((bytes) => {
            promised.bytes = Math.max(0, promised.bytes - bytes);
            onWritten(bytes);
          });
        });
      } finally {
        const wasGranted = this.#copies.delete(promised);
        if (!wasGranted && this.#spaceLeftBy(request) >= 0) this.#with.sometimes.reached(refused);
      }
    };
  }

  #watchRuns(): void {
    const claimForRun = this.#budget.claimForRun.bind(this.#budget);
    const releaseRun = this.#budget.releaseRun.bind(this.#budget);
    this.#budget.claimForRun = (user, bytes, run) => {
      this.#run = { bytes, isUrgent: false, group: run.group };
      return claimForRun(user, bytes, run);
    };
    this.#budget.releaseRun = (group) => {
      if (this.#run?.group === group) this.#run = undefined;
      releaseRun(group);
    };
  }

  /** An urgent copy may take the space of jobs that are not urgent. */
  #check(request: CopyRequest): void {
    const { world, sometimes } = this.#with;
    const others = [...this.#copies, this.#run].filter((other) => other && (other.isUrgent || !request.isUrgent));
    const promisedBytes = others.reduce((sum, other) => sum + other!.bytes, 0);
    if (promisedBytes > 0) sometimes.reached(competed);
    const leftBytes = this.#spaceLeftBy(request);
    if (promisedBytes <= leftBytes) return;
    const what = `${this.#node} granted a copy that leaves ${leftBytes} bytes, but other jobs count on ${promisedBytes}`;
    world.violated('space is not promised twice', what);
  }

  /** The space that remains for other jobs if a copy gets what it asks for. */
  #spaceLeftBy({ bytes, spareBytes = 0, mayBorrow = false }: CopyRequest): number {
    const { freeBytes, reserveBytes } = this.#budget.diskOf();
    return freeBytes + (mayBorrow ? reserveBytes : 0) - bytes - spareBytes;
  }
}
