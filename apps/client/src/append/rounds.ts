/** The requests of a client to one server. */
export interface RoundMember {
  readonly isStarved: boolean;
  /** Number of requests that wait for their answer. */
  readonly unanswered: number;
  /** Begins the waiting requests that have a place. */
  resume(): void;
}

/** Number of requests to each server in one round. */
const places = 10;
/** A round is over when fewer requests than this are unanswered, on average for each server. */
const unansweredMax = 7;

/**
 * Gives out the places of all starved servers in rounds, the same number to each.
 *
 * Batches that arrive together share the server's wake-ups and frames. The servers share a round
 * because each batch also costs its followers time: the many small batches of a leader that is
 * ahead would starve the logs of the slowest. Rounds overlap, so a short pause of one server does
 * not stop the others.
 */
export class Rounds {
  readonly #members: () => Iterable<RoundMember>;
  /** Number of places that are taken in this round. */
  readonly #taken = new Map<RoundMember, number>();

  constructor(members: () => Iterable<RoundMember>) {
    this.#members = members;
  }

  hasPlace(member: RoundMember): boolean {
    return (this.#taken.get(member) ?? 0) < places;
  }

  take(member: RoundMember): void {
    this.#taken.set(member, (this.#taken.get(member) ?? 0) + 1);
  }

  /** Begins the next round if this one is over. */
  advance(): void {
    if (this.#taken.size === 0) return;
    const starved = [...this.#members()].filter(({ isStarved }) => isStarved);
    const unanswered = starved.reduce((sum, member) => sum + member.unanswered, 0);
    if (unanswered >= unansweredMax * Math.max(1, starved.length)) return;
    this.#taken.clear();
    for (const member of starved) member.resume();
  }
}
