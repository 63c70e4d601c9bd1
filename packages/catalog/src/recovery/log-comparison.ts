import { ApiError, type replicasV1 } from '@commitlog/api';
import type { inspectionV1 } from '@commitlog/api/peer';
import type { NodeLiveness } from '@commitlog/cluster';
import { type Clock, sleep } from '@commitlog/runtime';
import type { Catalog, CatalogLog, CatalogReplica } from '../records/catalog-types.js';
import { Differences } from './differences.js';
import { type Inspector, isRefusal } from './inspection.js';

export interface LogComparisonComponents {
  readonly catalog: Pick<Catalog, 'find'>;
  readonly inspectorOf: (node: string) => Pick<Inspector, 'getChecksums'>;
  readonly liveness: Pick<NodeLiveness, 'mayAnswer'>;
  /** Nodes that have stopped answering, with the reason. Later logs do not wait for them again. */
  readonly silent: Map<string, string>;
  /** Awaited after each step, with what it has compared and read. */
  readonly onStep: (records: number, bytes: number) => Promise<void>;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

type Answer = inspectionV1.GetChecksumsResponse & { readonly node: string };

/** A move, a restart of a replica or the repair of a batch usually ends within these attempts. */
const attemptsMax = 4;
const askAgainMs = 500;

/**
 * Compares the replicas of one log, up to its end at the beginning of the comparison. It compares
 * by offsets, which stay the same when the log moves or its carrier is compacted.
 */
export class LogComparison {
  readonly #log: Pick<CatalogLog, 'id' | 'name'>;
  readonly #stepBytes: number;
  readonly #with: LogComparisonComponents;
  readonly #differences = new Differences();
  readonly #omissions: replicasV1.Omission[] = [];
  /** The nodes that should have the log, as of the last step. */
  #nodes: string[] = [];
  #offset = 0;

  constructor(
    { log, stepBytes }: { readonly log: Pick<CatalogLog, 'id' | 'name'>; readonly stepBytes: number },
    components: LogComparisonComponents,
  ) {
    this.#log = log;
    this.#stepBytes = stepBytes;
    this.#with = components;
  }

  async run(): Promise<replicasV1.VerifiedLog> {
    const bounds = await this.#bounds();
    const endOffset = Math.max(0, ...bounds.map((answer) => answer.endOffset));
    for (let hasMore = true; hasMore && this.#offset < endOffset;) hasMore = await this.#step(endOffset);
    if (this.#differences.isFull && this.#offset < endOffset) this.#omit('', 'there are too many differences');
    else if (bounds.length > 0 && !bounds.some(({ isConfirmed }) => isConfirmed)) {
      this.#omit('', 'the log has no leader that confirms its end');
    }
    const omissions = this.#omissions.sort((one, other) => (one.node < other.node ? -1 : 1));
    return { log: this.#log.name, nodes: this.#nodes, differences: this.#differences.ranges, omissions };
  }

  /** Asks where the replicas end. Waits for a leader if they are enough to elect one. */
  async #bounds(): Promise<readonly Answer[]> {
    for (let attempt = 1; ; attempt += 1) {
      const bounds = await this.#askAll(0);
      const isElecting = bounds.length * 2 > this.#nodes.length && !bounds.some(({ isConfirmed }) => isConfirmed);
      if (!isElecting || attempt === attemptsMax) return bounds;
      await sleep(askAgainMs, this.#with.clock);
    }
  }

  /** @returns whether the comparison can go on */
  async #step(endOffset: number): Promise<boolean> {
    const from = this.#offset;
    const answers = await this.#askForOneGeneration(endOffset);
    const bytes = Math.max(0, ...answers.map((answer) => answer.bytes));
    // A trim that one replica has applied is committed, so the others will apply it too.
    this.#offset = Math.max(from, ...answers.map(({ startOffset }) => startOffset));
    if (this.#offset > from) {
      await this.#with.onStep(0, bytes);
      return true;
    }
    if (answers.length === 0) return false;
    if (bytes === 0) {
      this.#omit('', 'the replicas that answer end here');
      return false;
    }
    this.#offset = this.#differences.compare(from, answers);
    const { batches } = answers.find((answer) => answer.bytes > 0)!;
    const removed = batches.reduce((sum, batch) => sum + (batch.nextOffset <= this.#offset ? batch.removed : 0), 0);
    await this.#with.onStep(this.#offset - from - removed, bytes);
    return !this.#differences.isFull;
  }

  /**
   * Replicas of a compacted log have different batches until all have applied the last compaction.
   *
   * @returns as {@link #askAll} does
   */
  async #askForOneGeneration(endOffset: number): Promise<readonly Answer[]> {
    for (let attempt = 1; attempt <= attemptsMax; attempt += 1) {
      if (attempt > 1) await sleep(askAgainMs, this.#with.clock);
      const answers = await this.#askAll(endOffset);
      const generations = answers.filter(({ bytes }) => bytes > 0).map(({ generation }) => generation);
      if (new Set(generations).size <= 1) return answers;
    }
    this.#omit('', 'the replicas have not applied the same compaction');
    return [];
  }

  /**
   * Asks the nodes that store the log now. Those that keep failing are left out from here on.
   *
   * @returns at least two answers, or an empty list if there is nothing to compare
   */
  async #askAll(endOffset: number): Promise<readonly Answer[]> {
    const { clock, signal, silent } = this.#with;
    const answers = new Map<string, Answer>();
    for (let attempt = 1; ; attempt += 1) {
      signal.throwIfAborted();
      const nodes = await this.#nodesToAsk();
      if (nodes.length < 2) return [];
      const ask = async (node: string): Promise<void> => {
        try {
          answers.set(node, await this.#ask(node, endOffset));
        } catch (error) {
          signal.throwIfAborted();
          if (!(error instanceof ApiError)) throw error;
          if (attempt < attemptsMax) return;
          if (isRefusal(error)) this.#omit(node, error.message);
          else silent.set(node, `the node does not answer: ${error.message}`);
        }
      };
      await Promise.all(nodes.filter((node) => !answers.has(node)).map(ask));
      if (nodes.every((node) => answers.has(node))) return nodes.map((node) => answers.get(node)!);
      if (attempt < attemptsMax) await sleep(askAgainMs, clock);
    }
  }

  async #ask(node: string, endOffset: number): Promise<Answer> {
    const request = { logId: this.#log.id, startOffset: this.#offset, endOffset, bytesMax: this.#stepBytes };
    const answer = await this.#with.inspectorOf(node).getChecksums(request);
    const isLacking = endOffset > 0 && answer.batches.length === 0 && answer.startOffset <= this.#offset;
    // Records are missing only if the replica has applied everything that its leader has committed.
    if (!isLacking || (answer.isConfirmed && answer.endOffset <= this.#offset)) return { ...answer, node };
    throw new ApiError('FAILED_PRECONDITION', 'the replica is behind, and does not catch up');
  }

  /** None if the log was deleted meanwhile. A replica that still learns the log does not count. */
  async #nodesToAsk(): Promise<readonly string[]> {
    const entry = await this.#with.catalog.find(this.#log.name, { hasForksOnly: true });
    const replicas = entry?.log.id === this.#log.id ? entry.replicas : [];
    const voting = replicas.filter(({ state, isJoining }) => state !== 'left' && !isJoining);
    this.#nodes = [...new Set(voting.map(({ node }) => node))].sort();
    return this.#nodes.filter((node) => {
      if (this.#omissions.some((omission) => omission.node === node)) return false;
      const reason = this.#obstacleOn(node, voting);
      if (reason !== undefined) this.#omit(node, reason);
      return reason === undefined;
    });
  }

  #obstacleOn(node: string, replicas: readonly CatalogReplica[]): string | undefined {
    if (!this.#with.liveness.mayAnswer(node)) return 'the node is down';
    const isLost = replicas.every((replica) => replica.node !== node || replica.state === 'lost');
    return isLost ? 'the data of the replica is lost' : this.#with.silent.get(node);
  }

  #omit(node: string, reason: string): void {
    this.#omissions.push({ node, startOffset: BigInt(this.#offset), reason });
  }
}
