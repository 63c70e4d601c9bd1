import { ApiError } from '@commitlog/api/client';
import { sleep } from '@commitlog/runtime';
import { askAnyServer, type CallTimeout } from '../connection/any-server.js';
import type { ClientScope } from '../connection/scopes.js';
import { isPassing, toCommitlogError } from '../failures.js';
import { describePartitioned, isMissingOrDenied, type OpenPartitions, wholePartitions } from './partitions-client.js';

export interface Following {
  readonly signal: AbortSignal;
  /** Whether the reader waits for the end of a generation, which may be new or lower by now. */
  readonly isWaiting: () => boolean;
  readonly onChange: () => void;
}

interface Refreshing {
  readonly signal?: AbortSignal;
  readonly awaitsFences: boolean;
}

/** Ordinary logs must be adopted before they can grow. */
const askEveryMs = { partitioned: 1000, ordinary: 30_000, unfenced: 100 };
const attemptMs = 1000;

/** Finds the partitions that a log gets while it is read. */
export class PartitionWatch {
  /** The same log as at the start. If another one takes its name, the reads notice that. */
  current: OpenPartitions;
  readonly #name: string;
  readonly #client: ClientScope;

  constructor(name: string, opened: OpenPartitions, client: ClientScope) {
    this.#name = name;
    this.current = opened;
    this.#client = client;
  }

  /**
   * Updates `current`. With `awaitsFences`, it waits up to the deadline until a growth is complete.
   *
   * @returns false if a request got no quick answer
   */
  tryRefresh(refreshing: Refreshing): Promise<boolean> {
    return this.#refreshBy(refreshing, () => this.#attempt(attemptMs, this.#hasGrown));
  }

  /** The same, but it is patient. @throws CommitlogError if no server answers within the deadline */
  async refresh(refreshing: Refreshing = { awaitsFences: false }): Promise<void> {
    const settings = { isShortRead: true };
    await this.#refreshBy(refreshing, async () => {
      await askAnyServer(this.#client, (how) => this.#ask(how, refreshing.awaitsFences && this.#hasGrown), settings);
      return true;
    });
  }

  /** Asks until the signal is aborted. @throws CommitlogError if a new partition is missing */
  async follow({ signal, isWaiting, onChange }: Following): Promise<void> {
    const { init, components } = this.#client;
    for (let seen: OpenPartitions | undefined; !signal.aborted && !this.#client.isClosed;) {
      await this.#attempt(init.deadlineMs, !this.#isFenced || isWaiting());
      if (seen !== this.current && !signal.aborted) onChange();
      seen = this.current;
      await sleep(seen.partitioned ? askEveryMs.partitioned : askEveryMs.ordinary, components.backgroundClock, signal);
    }
  }

  /** @param ask returns whether it got an answer */
  async #refreshBy({ signal, awaitsFences }: Refreshing, ask: () => Promise<boolean>): Promise<boolean> {
    const { clock } = this.#client.components;
    const endMs = clock.monotonicMs() + this.#client.init.deadlineMs;
    while (await ask()) {
      if (!awaitsFences || this.#isFenced || signal?.aborted || clock.monotonicMs() >= endMs) return true;
      await sleep(askEveryMs.unfenced, clock, signal);
    }
    return false;
  }

  get #hasGrown(): boolean {
    return this.current.partitioning.earlierCounts !== undefined;
  }

  get #isFenced(): boolean {
    const { partitioning, generationEnds } = this.current;
    return generationEnds.every(({ length }) => length === (partitioning.earlierCounts?.length ?? 0));
  }

  async #attempt(timeoutMs: number, needsEnds: boolean): Promise<boolean> {
    try {
      await this.#ask({ timeoutMs }, needsEnds);
      return true;
    } catch (error) {
      if (this.#client.isClosed || (error instanceof ApiError && isPassing(error))) return false;
      throw error instanceof ApiError ? toCommitlogError(error) : error;
    }
  }

  async #ask(how: CallTimeout, needsEnds: boolean): Promise<void> {
    const [name, { partitioned, logs }] = [this.#name, this.current];
    if (partitioned?.compaction !== undefined) return;
    try {
      if (!needsEnds && (await this.#client.logs.countPartitions({ name }, how)).partitions <= logs.length) return;
    } catch (error) {
      if (isMissingOrDenied(error)) return;
      throw error;
    }
    const found = await describePartitioned(this.#client, name, how);
    if (found === undefined || found.logs[0]?.id !== logs[0]!.id) return;
    const opened = wholePartitions(name, found);
    // Several readers ask at the same time.
    if (opened.logs.length >= this.current.logs.length) this.current = opened;
  }
}
