export interface LeaderSearchComponents {
  /** What the client knows. Each response changes it. */
  readonly known: { readonly term: number; readonly leader: string | undefined };
  /**
   * Asks the servers to answer when there is a leader of this term or a later one. They wait for a
   * second at most. Never throws.
   *
   * @returns `led` as soon as a server names any leader; `silent` if no server responds
   */
  readonly ask: (minLeaderTerm: number) => Promise<'led' | 'leaderless' | 'silent'>;
  /** Waits before servers that know no leader are asked again. */
  readonly pause: () => Promise<void>;
}

/** Looks for the next leader of a log, in rounds, while the servers know none. */
export class LeaderSearch {
  readonly #with: LeaderSearchComponents;
  #isRunning = false;
  #isStopped = false;
  /** The term of the leader that the next round waits for. */
  #soughtTerm: number | undefined;

  constructor(components: LeaderSearchComponents) {
    this.#with = components;
  }

  /** The leader may be gone. A call during a search adds a round to it. Never throws. */
  async run(): Promise<void> {
    const { known, ask, pause } = this.#with;
    this.#soughtTerm = known.leader === undefined ? known.term : known.term + 1;
    if (this.#isRunning) return;
    this.#isRunning = true;
    while (!this.#isStopped && this.#soughtTerm !== undefined) {
      const term: number = this.#soughtTerm;
      if (known.leader !== undefined && known.term >= term) break;
      this.#soughtTerm = undefined;
      const outcome = await ask(term);
      if (outcome === 'silent') break;
      if (outcome === 'led') continue;
      this.#soughtTerm ??= term;
      // A server may answer without waiting.
      await pause();
    }
    this.#isRunning = false;
  }

  /** Ends the search after its current round, and prevents further searches. */
  stop(): void {
    this.#isStopped = true;
  }
}
