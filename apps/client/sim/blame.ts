import type { StoredCursor } from '@commitlog/groups';
import type { Sometimes } from '@commitlog/simulation';
import type { World } from '@commitlog/simulation/cluster';
import type { Plan } from './plan.js';
import { lossesIn, sharesIn, sharesOnlyIn } from './shares.js';

/** Checks what the group holds against a record: failures, deaths, and the dead letter. */
export class Blame {
  /** The records that later ones must wait for. */
  readonly ordered: Set<string> = new Set();
  readonly #world: World<Plan>;
  readonly #sometimes: Sometimes;
  readonly #cursors: Map<string, StoredCursor> = new Map();
  /** Failed attempts of each record, by `<log id>#<offset>`. */
  readonly #failures: Map<string, number> = new Map();
  /** Owners that were lost while the store had an attempt of the record. */
  readonly #deaths: Map<string, number> = new Map();
  readonly #givenUp: Set<string> = new Set();

  constructor(world: World<Plan>, sometimes: Sometimes) {
    this.#world = world;
    this.#sometimes = sometimes;
  }

  /** @param hasLease whether the former owner still counts on the log, so that it was not lost */
  stored(logId: string, now: StoredCursor, hasLease: (member: string) => boolean): void {
    const before = this.#cursors.get(logId);
    this.#cursors.set(logId, now);
    const lost = sharesOnlyIn(before, now).filter(({ owner }) => !hasLease(owner));
    if (lossesIn(now) > lossesIn(before) && lost.length === 0)
      this.#world.violated('a clean close is no loss', `${logId} in epoch ${now.epoch}`);
    for (const { crashes, slots } of lost) {
      const offset = crashes?.attempt?.offset;
      if (offset !== undefined && lossesIn(now, slots) > crashes!.losses) count(this.#deaths, `${logId}#${offset}`);
    }
  }

  /**
   * A handler starts.
   *
   * @param members those of its process
   * @param others number of other handlers that run in its process
   */
  started(record: string, members: readonly string[], others: number): void {
    const shares = [...this.#cursors].flatMap(([logId, stored]) => sharesIn(stored).map((share) => ({ logId, share })));
    for (const { logId, share } of shares) {
      const { owner, crashes } = share;
      if (crashes?.attempt?.offset === undefined || !members.includes(owner)) continue;
      const suspect = `${logId}#${crashes.attempt.offset}`;
      if (suspect === record && others === 0) this.#sometimes.reached('a record ran alone');
      else
        this.#world.violated('a stored attempt runs alone', `${record} and ${others} more run in that of ${suspect}`);
    }
  }

  /** A handler has thrown, or runs into its time limit. */
  failed(record: string): void {
    count(this.#failures, record);
  }

  /** A handler or an operator has asked for a dead letter. */
  gaveUp(record: string): void {
    this.#givenUp.add(record);
  }

  /** A handler is told the number of its attempt. */
  attempted(record: string, attempt: number): void {
    const earlier = (this.#failures.get(record) ?? 0) + (this.#deaths.get(record) ?? 0);
    if (attempt > earlier + 1)
      this.#world.violated('only its own failures count against a record', `${record} has attempt ${attempt}`);
  }

  /** A record has become a dead letter. @param isAgain whether it has failed in a replay */
  buried(record: string, isAgain: boolean): void {
    const { hasDefaultAttempts, maxAttempts } = this.#world.plan;
    if (this.#givenUp.has(record) || (hasDefaultAttempts && isAgain)) return;
    if (hasDefaultAttempts && this.ordered.has(record))
      this.#world.violated('by default, an ordered record is never skipped', `${record} is a dead letter`);
    const [failures = 0, deaths = 0] = [this.#failures.get(record), this.#deaths.get(record)];
    if (failures >= maxAttempts) return;
    if (deaths >= (hasDefaultAttempts ? 10 : Math.max(2, maxAttempts)))
      this.#sometimes.reached('deaths made a dead letter');
    else {
      const what = `${record} is one after ${failures} failures and ${deaths} deaths`;
      this.#world.violated('a clean close or a single kill never makes a dead letter', what);
    }
  }
}

function count(counts: Map<string, number>, record: string): void {
  counts.set(record, (counts.get(record) ?? 0) + 1);
}
