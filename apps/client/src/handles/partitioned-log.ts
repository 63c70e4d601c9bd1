import { inspect } from 'node:util';
import { type PartitionHash, type Partitioning, partitionOf } from '@commitlog/api/client';
import type { KeyedWrite } from '../append/key-order.js';
import type { Directory } from '../cluster/directory.js';
import type { LogScope } from '../connection/log-scope.js';
import { CommitlogError } from '../errors.js';
import { invalidCall, rejected } from '../failures.js';
import type { StrayDeletions } from '../logs/stray-deletions.js';
import type {
  AppendStray,
  Commitlog,
  DeletedStrays,
  DeleteOptions,
  KeyedAppendOptions,
  PartitionedLog,
} from '../public/commitlog.js';
import { optionsCheck, requireOptions, requireSignal } from '../public/options.js';
import type { InPartition, PartitionedReading, PartitionedReadOptions, ReadOptions } from '../public/reading.js';
import type { Appended } from '../public/record.js';
import { PartitionsReading } from '../read/partitions-reading.js';

const requireReadOptions = optionsCheck<PartitionedReadOptions>('offsets');

export interface PartitionsInit {
  readonly name: string;
  readonly hash: PartitionHash;
  /** The ids of the partitions. */
  readonly ids: readonly string[];
}

/** Each list has one entry for each partition. */
export interface PartitionsComponents<T> {
  readonly logs: readonly Commitlog<T>[];
  readonly directories: readonly Pick<Directory, 'partitioning'>[];
  /** Only for a compacted log. */
  readonly strays: StrayDeletions | undefined;
  readonly client: Pick<LogScope, 'keyOrder' | 'finishBeforeClose' | 'components'>;
  readonly append: (partition: number, value: T, options: KeyedAppendOptions) => Promise<Appended & InPartition>;
  /** Encodes a record for a later append, because the program may change the value meanwhile. */
  readonly prepare: (partition: number, value: T, options: KeyedAppendOptions) => () => Promise<Appended>;
}

/** Appends to the partition of a key, and reads all partitions. */
export class Partitions<T> implements PartitionedLog<T> {
  readonly name: string;
  readonly hash: PartitionHash;
  readonly partitions: readonly Commitlog<T>[];
  readonly #partitioning: Partitioning;
  readonly #ids: readonly string[];
  readonly #directories: PartitionsComponents<T>['directories'];
  readonly #strays: StrayDeletions | undefined;
  readonly #client: PartitionsComponents<T>['client'];
  readonly #append: PartitionsComponents<T>['append'];
  readonly #prepare: PartitionsComponents<T>['prepare'];

  constructor(
    { name, hash, ids }: PartitionsInit,
    { logs, directories, strays, client, append, prepare }: PartitionsComponents<T>,
  ) {
    this.name = name;
    this.hash = hash;
    this.partitions = logs;
    this.#partitioning = { count: logs.length, hash };
    this.#ids = ids;
    this.#directories = directories;
    this.#strays = strays;
    this.#client = client;
    this.#append = append;
    this.#prepare = prepare;
  }

  partitionOf(key: Uint8Array | string): Commitlog<T> {
    return this.partitions[this.#numberOf(key)]!;
  }

  append(value: T, options: KeyedAppendOptions): Promise<Appended & InPartition> {
    try {
      const key = options?.key;
      const partition = this.#numberOf(key);
      if (!this.#client.keyOrder.mustWait(this.name, key)) return this.#append(partition, value, options);
      const write = this.#prepare(partition, value, options);
      return withPartition(partition, this.#inOrder({ key, signal: options.signal, isDeletion: false }, write));
    } catch (error) {
      return rejected(error);
    }
  }

  delete(key: Uint8Array | string, options: DeleteOptions = {}): Promise<Appended & InPartition> {
    try {
      const partition = this.#numberOf(key);
      const log = this.partitions[partition]!;
      const strays = this.#strays;
      if (strays === undefined) return withPartition(partition, log.delete(key, options));
      requireOptions(options);
      requireSignal(options.signal);
      const record = { ...options, key: typeof key === 'string' ? key : Uint8Array.from(key) };
      const deleted = this.#inOrder({ key, signal: options.signal, isDeletion: true }, async () => {
        const appended = await log.delete(record.key, record);
        const { warning } = await strays.delete(record, partition);
        if (warning !== undefined) this.#client.components.warn?.(warning);
        return appended;
      });
      return withPartition(partition, deleted);
    } catch (error) {
      return rejected(error);
    }
  }

  async deleteStray(options: KeyedAppendOptions, append?: AppendStray): Promise<DeletedStrays> {
    return (await this.#strays?.delete(options, this.#numberOf(options.key), append)) ?? { tombstones: 0 };
  }

  #inOrder(what: Omit<KeyedWrite, 'log'>, write: () => Promise<Appended>): Promise<Appended> {
    return this.#client.finishBeforeClose(this.#client.keyOrder.run({ ...what, log: this.name }, write));
  }

  read(options: PartitionedReadOptions = {}): PartitionedReading<T> {
    this.#requireForAll(options);
    const { offsets, lineages, limit, signal, follow = false } = options;
    const readings = this.partitions.map((log, partition) => {
      const offset = offsets?.[partition];
      return log.read({
        ...options,
        logId: this.#ids[partition],
        ...(offset !== undefined && { from: { offset, lineage: lineages?.[partition] ?? undefined } }),
        // Node.js warns of a signal with many listeners.
        ...(signal instanceof AbortSignal && { signal: AbortSignal.any([signal]) }),
      });
    });
    return new PartitionsReading({ name: this.name, readings, follow, limit, signal });
  }

  #numberOf(key: Uint8Array | string): number {
    if (typeof key !== 'string' && !(key instanceof Uint8Array)) {
      throw invalidCall(`key: expected text or bytes, which select the partition, got ${String(key)}`);
    }
    const partition = partitionOf(key, this.#partitioning);
    // The results of `partitioned` share their producers, which check only the latest one.
    const { count, hash } = this.#directories[partition]!.partitioning!;
    if (count === this.partitions.length && hash === this.hash) return partition;
    const message = `"${this.name}" now has ${count} partitions by ${hash}: call \`partitioned\` again`;
    throw new CommitlogError('LOG_NOT_FOUND', message, { outcome: 'not-applied' });
  }

  /** Refuses options that make sense for only one log. */
  #requireForAll(options: PartitionedReadOptions): void {
    requireReadOptions(options);
    const { from, atLeast, logId } = options as ReadOptions;
    const count = this.partitions.length;
    if ('offset' in Object(from) || atLeast !== undefined || logId !== undefined) {
      throw invalidCall(
        `from.offset, atLeast and logId belong to one log, but "${this.name}" has the partitions ${this.name}/0 to ${this.name}/${count - 1}: use \`offsets\` or \`consistency\`, or read one of \`partitions\``,
      );
    }
    const { offsets = [], lineages = [] } = options;
    if (!Array.isArray(lineages))
      throw invalidCall(`lineages: expected those of an earlier read, got ${inspect(lineages)}`);
    const isValid = (offset?: number): boolean => offset === undefined || (Number.isSafeInteger(offset) && offset >= 0);
    if (Array.isArray(offsets) && offsets.length <= count && offsets.every(isValid)) return;
    throw invalidCall(`offsets: expected a list of up to ${count} offsets, by partition, got ${inspect(offsets)}`);
  }
}

function withPartition(partition: number, write: Promise<Appended>): Promise<Appended & InPartition> {
  const written = write.then((appended) => ({ ...appended, partition }));
  // Avoid an unhandled rejection when no caller awaits this promise.
  written.catch(() => {});
  return written;
}
