import { Buffer } from 'node:buffer';
import { hasErrorCode, TaskLimit, untilAborted } from '@commitlog/runtime';
import { askAnyServer } from '../connection/any-server.js';
import type { ClientScope } from '../connection/scopes.js';
import { CommitlogError } from '../errors.js';
import { aborted } from '../failures.js';
import type { AppendStray, DeletedStrays } from '../public/commitlog.js';
import { type AppendOptions, localCopyOf, tombstoneOf } from '../public/record.js';
import { CompactionCheck } from './compaction-check.js';
import type { OpenPartitions } from './partitions-client.js';

/*
 * A producer with another partitioner may have written a key to any partition. Its value there must
 * be deleted too. But a tombstone in every partition would do harm: partitions have no order, so a
 * reader could get one after the key's next value, and drop a live key. So the leaders search their
 * partitions, and only those with the key get a tombstone.
 */

interface Call {
  /** Appends the tombstone to a partition. */
  readonly append: (partition: number) => Promise<unknown>;
  readonly signal: AbortSignal | undefined;
  /** Number of other partitions that have got the tombstone. */
  appended: number;
}

/** The calls of one round that delete the same key. */
interface Deletion {
  readonly key: Uint8Array;
  /** The partition that the hash of the key selects. */
  readonly home: number;
  readonly calls: Call[];
  /** The other partitions that have a value of the key. */
  readonly found: number[];
  warning?: CommitlogError;
}

/** Deletions that share one search of each partition. */
interface Round {
  /** By key, with one character for each byte. */
  readonly deletions: Map<string, Deletion>;
  readonly done: Promise<void>;
  keyBytes: number;
}

const roundMax = { keys: 10_000, keyBytes: 512 * 1024 };
/** Number of partitions that are searched at a time. */
const searchesMax = 32;

/**
 * Deletes keys from the partitions of a compacted log that their hashes do not select. In another
 * log, each round only asks whether it has become compacted.
 */
export class StrayDeletions {
  readonly #name: string;
  /** The names of the partitions. */
  readonly #logs: readonly string[];
  readonly #compaction: CompactionCheck;
  readonly #client: ClientScope;
  readonly #searches = new TaskLimit(searchesMax);
  /** The last round, until it begins. A search must see all records from before its deletions. */
  #waiting: Round | undefined;
  #idle: Promise<unknown> = Promise.resolve();

  constructor(name: string, opened: OpenPartitions, client: ClientScope) {
    this.#name = name;
    this.#logs = opened.logs.map(({ log }) => log);
    this.#compaction = new CompactionCheck(name, opened, client);
    this.#client = client;
  }

  /** Whether the log is known to be compacted. */
  get isCompacted(): boolean {
    return this.#compaction.isCompacted;
  }

  /**
   * @param home the partition that the hash of the key selects
   * @param through appends with the caller's own producer, which may be fenced
   */
  async delete(record: AppendOptions, home: number, through?: AppendStray): Promise<DeletedStrays> {
    const { call, deletion } = await this.#join(record, home, through);
    return { tombstones: call.appended, warning: deletion.warning };
  }

  /** Only searches, for a caller that appends the tombstones itself. Never mix it with `delete`. */
  async find(key: Uint8Array, home: number): Promise<Pick<Deletion, 'found' | 'warning'>> {
    return (await this.#join({ key }, home, async () => {})).deletion;
  }

  /** Resolves when the next round has ended. */
  async #join(record: AppendOptions, home: number, through?: AppendStray): Promise<{ call: Call; deletion: Deletion }> {
    const { signal } = record;
    const tombstone = localCopyOf(tombstoneOf(record, this.#client.components.clock.wallMs()));
    const key = Buffer.from(tombstone.key!).toString('latin1');
    const round = this.#roundFor(key);
    const deletion: Deletion = round.deletions.get(key) ?? { key: tombstone.key!, home, calls: [], found: [] };
    const options = { key: tombstone.key, headers: tombstone.headers, producerTimeMs: tombstone.time };
    const append = (at: number) =>
      through?.(at, options) ?? this.#client.of(this.#logs[at]!).appends.append(tombstone, undefined, { signal });
    const call = { append, signal, appended: 0 };
    deletion.calls.push(call);
    round.deletions.set(key, deletion);
    round.keyBytes += key.length;
    await untilAborted(round.done, signal).catch((error: unknown) => {
      throw signal?.aborted ? aborted(signal, { outcome: 'unknown' }) : error;
    });
    return { call, deletion };
  }

  #roundFor(key: string): Round {
    const last = this.#waiting;
    if (last && last.deletions.size < roundMax.keys && last.keyBytes + key.length <= roundMax.keyBytes) return last;
    const round: Round = { deletions: new Map(), keyBytes: 0, done: this.#idle.then(() => this.#run(round)) };
    this.#idle = Promise.allSettled([round.done]);
    this.#waiting = round;
    return round;
  }

  async #run(round: Round): Promise<void> {
    if (this.#waiting === round) this.#waiting = undefined;
    const all = [...round.deletions.values()];
    if (!(await this.#compaction.tryRefresh(all[0]!.home))) {
      this.#warn(
        all,
        'UNAVAILABLE',
        'the cluster has not answered whether the log has become compacted. If it has, delete the key again',
      );
    }
    if (!this.isCompacted) return;
    let failure: CommitlogError | undefined;
    const deleteIn = async (log: string, partition: number): Promise<void> => {
      const deletions = all.filter(
        ({ home, calls }) => home !== partition && calls.some(({ signal }) => !signal?.aborted),
      );
      // During an outage, each further partition would take a whole deadline.
      if (deletions.length === 0 || failure !== undefined) return;
      await this.#deleteIn(partition, deletions).catch((cause: CommitlogError) => {
        const message = `"${log}" may still have a value of the key, so delete the key again: ${cause.message}`;
        failure ??= new CommitlogError(cause.code, message, { outcome: 'unknown', partition, cause });
      });
    };
    await Promise.all(this.#logs.map((log, partition) => this.#searches.run(() => deleteIn(log, partition))));
    if (failure !== undefined) throw failure;
  }

  async #deleteIn(partition: number, deletions: readonly Deletion[]): Promise<void> {
    const strays = await this.#search(this.#logs[partition]!, deletions).catch((error: CommitlogError) => {
      // Deletions keep working for a client without these permissions.
      if (!hasErrorCode(error, 'PERMISSION_DENIED')) throw error;
      const remedy = 'give this client the permissions produce and consume for all partitions';
      this.#warn(deletions, error.code, `${remedy}, and delete the key again`);
      return [];
    });
    for (const { found } of strays) found.push(partition);
    await Promise.all(strays.map((stray) => this.#append(partition, stray)));
  }

  #warn(deletions: readonly Deletion[], code: CommitlogError['code'], advice: string): void {
    const message = `a key that is deleted from "${this.#name}" may stay where another partitioner has written it: ${advice}`;
    const warning = new CommitlogError(code, message);
    for (const deletion of deletions) deletion.warning = warning;
  }

  /** Appends the tombstone of the first call that is not aborted. */
  async #append(partition: number, { calls }: Deletion): Promise<void> {
    for (const call of calls) {
      if (call.signal?.aborted) continue;
      try {
        await call.append(partition);
        call.appended += 1;
        return;
      } catch (error) {
        if (!call.signal?.aborted) throw error;
      }
    }
  }

  /** The deletions whose keys have a value in a partition. */
  async #search(log: string, deletions: readonly Deletion[]): Promise<readonly Deletion[]> {
    const client = this.#client;
    const request = { log, keys: deletions.map(({ key }) => key), fromOffset: 0n };
    const strays = new Set<number>();
    for (;;) {
      const { found, deleted, nextOffset } = await askAnyServer(
        client,
        (how) => client.logs.findStrayKeys(request, how),
        { isShortRead: true },
      );
      for (const at of found) strays.add(at);
      for (const at of deleted) strays.delete(at);
      if (nextOffset === undefined) return deletions.filter((_, at) => strays.has(at));
      request.fromOffset = nextOffset;
    }
  }
}
