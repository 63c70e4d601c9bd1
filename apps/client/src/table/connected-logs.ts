import { partitionName } from '@commitlog/api/client';
import { KeyRouter } from '../append/key-router.js';
import type { Sender } from '../append/sender.js';
import type { ClientScope, LogScope, OpenReading } from '../connection/scopes.js';
import { CommitlogError } from '../errors.js';
import { closed } from '../failures.js';
import { findLog } from '../logs/log-lookup.js';
import { PartitionWatch } from '../logs/partition-watch.js';
import { findPartitioned, type OpenPartitions } from '../logs/partitions-client.js';
import { BatchStream } from '../read/stream.js';
import type { OpenLogs, TableLog, TableLogs } from './table-logs.js';

/** The logs of one table, over the connections of its client. */
export class ConnectedLogs implements TableLogs {
  readonly #name: string;
  readonly #client: ClientScope;
  /** By name. They stay while the table follows the same log, so that appends keep their order. */
  readonly #scopes: Map<string, LogScope> = new Map();
  #partitioned: { readonly id: string | undefined; readonly router: KeyRouter } | undefined;
  #reading: OpenReading | undefined;
  #isClosed = false;

  constructor(name: string, client: ClientScope) {
    this.#name = name;
    this.#client = client;
  }

  async open(): Promise<OpenLogs> {
    const found = await findPartitioned(this.#client, this.#name);
    // Otherwise a `set` could create a plain log with the name, if the servers have `auto-create`.
    if (found === undefined && this.#partitioned && (await findLog(this.#client, this.#name)) === undefined) {
      throw new CommitlogError('LOG_NOT_FOUND', `the log "${this.#name}" was deleted`, { retryable: true });
    }
    const watch = found && new PartitionWatch(this.#name, found, this.#client);
    if (found?.partitioning.earlierCounts !== undefined) await watch!.tryRefresh({ awaitsFences: true });
    if (this.#isClosed) throw closed('the table');
    if (found?.partitioned?.id !== this.#partitioned?.id) void this.#closeScopes();
    if (watch !== undefined) return this.#partitionsOf(watch);
    const scope = this.#scopeOf(this.#name);
    const log = logOf(scope, undefined, () => scope.appends);
    return { logs: [log], append: async (record) => ({ ...(await log.append(record)), partition: 0 }) };
  }

  onDisconnected(end: () => void): void {
    this.#reading = { end };
    this.#client.addReading(this.#reading);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    if (this.#reading !== undefined) this.#client.removeReading(this.#reading);
    await this.#partitioned?.router.idle();
    await this.#closeScopes();
  }

  #partitionsOf(watch: PartitionWatch): OpenLogs {
    const layout = watch.current;
    const router = this.#routerOf(layout);
    return {
      layout,
      logs: layout.logs.map(({ log, id }) => {
        const scope = this.#scopeOf(log);
        scope.useAsPartition(layout.partitioning);
        // By id, because a new log with this name may divide keys in another way.
        return logOf(scope, id, () => scope.strayAppends);
      }),
      async append(record) {
        const { offset, partition } = await router.append(record.key!, record).catch(explained);
        return { offset, partition, logId: router.senderOf(partition).identity?.logId };
      },
      follow: ({ onChange, ...how }) => watch.follow({ ...how, onChange: () => onChange(this.#partitionsOf(watch)) }),
    };
  }

  #routerOf({ partitioned, partitioning }: OpenPartitions): KeyRouter {
    const senderOf = (partition: number): Sender => this.#scopeOf(partitionName(this.#name, partition)).appends;
    this.#partitioned ??= { id: partitioned?.id, router: new KeyRouter(partitioning, senderOf) };
    const { router } = this.#partitioned;
    this.#client.routers.add(router);
    router.grown(partitioning);
    return router;
  }

  #scopeOf(log: string): LogScope {
    if (!this.#scopes.has(log)) this.#scopes.set(log, this.#client.open(log));
    return this.#scopes.get(log)!;
  }

  async #closeScopes(): Promise<void> {
    const scopes = [...this.#scopes.values()];
    if (this.#partitioned !== undefined) this.#client.routers.delete(this.#partitioned.router);
    this.#partitioned = undefined;
    this.#scopes.clear();
    await Promise.all(scopes.map((scope) => scope.close()));
  }
}

function logOf(scope: LogScope, id: string | undefined, senderOf: () => Sender): TableLog {
  const { log, deadlineMs } = scope.init;
  return {
    read: ({ offset, lineage, logId = id, follow, signal }) =>
      new BatchStream(
        {
          ...{ log, logId, follow, signal, deadlineMs },
          from: offset === undefined ? 'start' : { offset, lineage },
          limit: Number.POSITIVE_INFINITY,
          isLinearizable: !follow,
          confirmsEnd: false,
          // A restored log may end with one.
          withStubs: true,
        },
        scope.readComponents,
      ),
    async append(record) {
      const sender = senderOf();
      const { offset } = await sender.append(record).catch(id === undefined ? undefined : explained);
      return { offset, logId: sender.identity?.logId };
    },
  };
}

/** The server's advice is for a `PartitionedLog`. */
function explained(cause: CommitlogError): never {
  if (cause.code !== 'LOG_NOT_FOUND') throw cause;
  const message =
    "the key's partition was deleted, or its log was created again: try again when the table has no `problem`";
  throw new CommitlogError(cause.code, message, { outcome: cause.outcome, cause });
}
