import { CommitlogError } from '../../errors.js';
import type { OutputLogs } from '../world.js';

/** At least this many partitions, or all that the output has at the time of the call. */
export type WantedCount = number | 'current';

/** Lets the input logs of a consumer share their lookups of its output. */
export class OutputFinder {
  readonly #lookUp: () => Promise<OutputLogs>;
  #known: OutputLogs | undefined;
  #running: Promise<OutputLogs> | undefined;

  constructor(lookUp: () => Promise<OutputLogs>) {
    this.#lookUp = lookUp;
  }

  /** @throws CommitlogError `LOG_NOT_FOUND` if another log has the name now */
  async find(wanted: WantedCount): Promise<OutputLogs> {
    // The answer to a running lookup may be older than this call.
    if (this.#running !== undefined && !this.#knows(wanted)) await this.#running;
    if (this.#knows(wanted)) return this.#known!;
    this.#running ??= this.#refresh().finally(() => {
      this.#running = undefined;
    });
    return await this.#running;
  }

  #knows(wanted: WantedCount): boolean {
    const known = this.#known;
    return known !== undefined && (known.hash === undefined || (wanted !== 'current' && known.logs.length >= wanted));
  }

  async #refresh(): Promise<OutputLogs> {
    const found = await this.#lookUp();
    const first = this.#known?.logs[0];
    if (first !== undefined && first.logId !== found.logs[0]!.logId) throw nameLost(first.logId!);
    this.#known = found;
    return found;
  }
}

export function nameLost(id: string): CommitlogError {
  return new CommitlogError('LOG_NOT_FOUND', `the log with the id ${id} does not have this name any more`);
}
