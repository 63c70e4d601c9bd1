import type { Sometimes } from '@commitlog/simulation';
import type { World } from '@commitlog/simulation/cluster';
import type { MarkedLogs } from './marked-logs.js';
import { type Decision, ids, inputs, type ProducerClaim } from './plan.js';

const never = Number.POSITIVE_INFINITY;

/** A transaction as its producer sees it, or a commit of offsets without one. */
export interface Work {
  readonly id: string;
  /** Names it, and is the offset that it commits. */
  readonly offset: number;
  /** Known from its logs, or from an answer. */
  outcome?: Decision;
  /** When its offsets were acknowledged as pending. */
  pendingMs: number;
  /** When its commit was first requested. */
  sentMs: number;
  /** When it was first known to be committed. */
  doneMs: number;
  isTold: boolean;
  readonly isTransaction: boolean;
}

/** What a client has read in the inputs of a group. */
interface Fetch {
  readonly id: string;
  /** `undefined` if the client has only learned that nothing is pending. */
  readonly offsets: readonly number[] | undefined;
  readonly isStable: boolean;
  readonly sentMs: number;
  readonly answeredMs: number;
}

export interface HistoryComponents {
  readonly world: World;
  readonly sometimes: Sometimes;
  readonly logs: MarkedLogs;
}

/** What producers were told, and what logs and cursors had. */
export class TransactionHistory {
  readonly #with: HistoryComponents;
  /** Each group begins without cursors. */
  readonly #works: Work[] = ids.map((id) => ({
    ...{ id, offset: -1, outcome: 'commit', pendingMs: never, sentMs: -2, doneMs: -1 },
    ...{ isTold: true, isTransaction: false },
  }));
  readonly #fetches: Fetch[] = [];
  readonly #inits: { readonly claim: ProducerClaim; readonly owner: object; readonly atMs: number }[] = [];

  constructor(components: HistoryComponents) {
    this.#with = components;
  }

  get committed(): number {
    return this.#works.filter(({ isTransaction, outcome }) => isTransaction && outcome === 'commit').length;
  }

  begin(id: string, isTransaction: boolean): Work {
    const times = { pendingMs: never, sentMs: never, doneMs: never };
    const work = { id, offset: this.#works.length, ...times, isTold: false, isTransaction };
    this.#works.push(work);
    return work;
  }

  /** A log or an answer shows the outcome of some work. */
  ended(work: Work, outcome: Decision, source: string): void {
    const { world } = this.#with;
    world.trace('outcome', { work: work.offset, outcome, source });
    if ((work.outcome ?? outcome) !== outcome) {
      world.violated('one outcome', `transaction ${work.offset} has ended with ${work.outcome}, but not in ${source}`);
    }
    if (outcome === 'commit' && work.sentMs > world.nowMs) {
      world.violated('one outcome', `${source} has committed transaction ${work.offset} without its producer`);
    }
    work.outcome = outcome;
    if (outcome === 'commit') work.doneMs = Math.min(work.doneMs, world.nowMs);
  }

  initialized(claim: ProducerClaim, owner: object): void {
    const { world, logs } = this.#with;
    if (this.#inits.some((init) => init.owner !== owner && isSame(init.claim, claim))) {
      world.violated('init fences', `two processes have got epoch ${claim.epoch} of ${claim.id}`);
    }
    this.#inits.push({ claim, owner, atMs: world.nowMs });
    const open = logs.open.find(({ begin, batches }) => isEarlier(begin, claim) && batches.length > 0);
    if (open !== undefined) {
      world.violated('init fences', `${open.log} has an open transaction of ${claim.id} before epoch ${claim.epoch}`);
    }
  }

  /** A call of a producer has succeeded. */
  accepted(sender: ProducerClaim, sentMs: number): void {
    if (this.#inits.some(({ claim, atMs }) => atMs < sentMs && isEarlier(sender, claim))) {
      this.#with.world.violated('init fences', `a call of ${sender.id} in epoch ${sender.epoch} has succeeded`);
    }
  }

  fetched(fetch: Omit<Fetch, 'answeredMs'>): void {
    this.#with.world.trace('fetch', fetch);
    this.#fetches.push({ ...fetch, answeredMs: this.#with.world.nowMs });
  }

  /** Checks the fetches, when all outcomes are known. */
  check(): void {
    for (const { isTransaction, outcome, isTold } of this.#works) {
      if (!isTransaction || outcome !== 'commit' || isTold) continue;
      this.#with.sometimes.reached('a transaction was committed although its producer never learned that');
    }
    for (const id of ids) {
      const works = this.#works.filter((work) => work.id === id);
      const moves = works.filter(
        (work) => work.outcome === 'commit' && (!work.isTransaction || work.pendingMs < never),
      );
      for (const fetch of this.#fetches.filter((each) => each.id === id)) this.#checkFetch(fetch, works, moves);
    }
  }

  /** @param moves the works that have certainly moved the cursors */
  #checkFetch({ offsets = [], isStable, sentMs, answeredMs }: Fetch, works: Work[], moves: Work[]): void {
    const { world } = this.#with;
    const missed = moves.find((work) => work.pendingMs < sentMs && answeredMs < work.sentMs);
    if (isStable && missed !== undefined) {
      world.violated('cursors are pending', `those of transaction ${missed.offset} were not, at ${sentMs} ms`);
    }
    const found = offsets.map((offset) => works.find((work) => work.offset === offset)!);
    for (const [at, work] of found.entries()) {
      if (work.isTransaction && (work.outcome !== 'commit' || work.sentMs > answeredMs)) {
        world.violated('one outcome', `${inputs[at]} had the cursor of transaction ${work.offset} without its commit`);
      }
      const visible = moves.filter((move) => move.doneMs < sentMs || (move.isTransaction && found.includes(move)));
      const later = visible.find((move) => move.sentMs > work.doneMs);
      if (later !== undefined) {
        world.violated(
          'one outcome',
          `${inputs[at]} had the cursor ${work.offset} after the commit of ${later.offset}`,
        );
      }
    }
  }
}

function isSame(one: ProducerClaim, other: ProducerClaim): boolean {
  return one.producerId === other.producerId && one.epoch === other.epoch;
}

function isEarlier(one: Pick<ProducerClaim, 'producerId' | 'epoch'>, other: ProducerClaim): boolean {
  return one.producerId === other.producerId && one.epoch < other.epoch;
}
