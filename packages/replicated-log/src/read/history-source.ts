import type { LogState } from '../state/log-state.js';
import { HistoryReader, type HistoryReaderComponents, viewOf } from './history-reader.js';
import type { Read, Source, SourceSlices } from './read.js';
import type { ReadChecks } from './read-checks.js';

/** The records before Raft's start that a compaction has kept. */
export class HistorySource implements Source {
  readonly #state: LogState;
  readonly #history: HistoryReader;
  readonly #checks: ReadChecks;

  constructor(components: HistoryReaderComponents & { readonly state: LogState }, checks: ReadChecks) {
    this.#state = components.state;
    this.#history = new HistoryReader(components);
    this.#checks = checks;
  }

  /** After a compaction or trim, the read finds its place again in the new history. */
  async *slices(read: Read): SourceSlices {
    const [state, checks] = [this.#state, this.#checks];
    const { maxBytes, withStubs = false, tellsRemovals = false, signal } = read.options;
    /** The offset after the last returned record. */
    let reached = read.wanted;
    while (read.wanted < state.start.nextOffset) {
      signal?.throwIfAborted();
      checks.requireOpen();
      checks.requireUntrimmed(read);
      const unwanted = { beforeOffset: read.wanted, beforeTime: read.unwanted.beforeTime, skipsStubs: !withStubs };
      const [history, compaction] = [state.history!, viewOf(state)];
      const step = await this.#history.step(history, unwanted, maxBytes).catch((error: unknown) => {
        throw checks.translated(error, read.wanted);
      });
      for (const stored of step?.slices ?? []) {
        if (state.history !== history) break;
        const slice = checks.served(stored, read);
        if (slice === undefined) continue;
        reached = slice.nextOffset;
        yield read.pass({ ...slice, compaction });
      }
      if (step !== undefined && state.history === history) read.wanted = step.nextOffset;
    }
    if (tellsRemovals) read.owesOffset = reached < state.start.nextOffset;
    read.continueAfter(state.start);
    return undefined;
  }
}
