import type { Directory } from '../cluster/directory.js';

export interface LeaderPreferenceComponents {
  readonly directory: Pick<Directory, 'leader' | 'term' | 'refresh'>;
  /** Whether reads should use this leader rather than its followers. */
  readonly prefersLeader: (address: string) => boolean;
}

/**
 * Decides when a read that follows a log moves to its leader, which knows of a commit one message
 * earlier than the followers. Each leader gets one attempt, so a read can leave one that fails.
 */
export class LeaderPreference {
  readonly #with: LeaderPreferenceComponents;
  #triedTerm = 0;
  #askedTerm = 0;

  constructor(components: LeaderPreferenceComponents) {
    this.#with = components;
  }

  /**
   * The read has received the newest batch of its log.
   *
   * @param term of that batch
   * @returns the address of the server to which the read should move, if any
   */
  caughtUp(term: number): string | undefined {
    const { directory, prefersLeader } = this.#with;
    if (Math.max(term, directory.term) <= this.#triedTerm) return undefined;
    const { leader } = directory;
    if (term > directory.term || leader === undefined) {
      if (term > this.#askedTerm) void directory.refresh();
      this.#askedTerm = term;
      return undefined;
    }
    if (!prefersLeader(leader)) return undefined;
    this.#triedTerm = directory.term;
    return leader;
  }
}
