import { partitionOf } from '@commitlog/api/client';
import type { LogScope, OpenReading } from '../connection/log-scope.js';
import { CommitlogError } from '../errors.js';
import { closed } from '../failures.js';
import { findLog } from '../logs/log-lookup.js';
import { findPartitioned } from '../logs/partitions-client.js';
import { BatchStream } from '../read/stream.js';
import type { OpenLogs, TableLog, TableLogs } from './table-logs.js';

/** The logs of one table, over the connections of its client. */
export class ConnectedLogs implements TableLogs {
  readonly #name: string;
  readonly #client: LogScope;
  #scopes: readonly LogScope[] = [];
  #reading: OpenReading | undefined;
  #isClosed = false;

  constructor(name: string, client: LogScope) {
    this.#name = name;
    this.#client = client;
  }

  async open(): Promise<OpenLogs> {
    const found = await findPartitioned(this.#client, this.#name);
    // Otherwise a `set` could create a plain log with the name, if the servers have `auto-create`.
    const wasPartitioned = this.#scopes.some(({ init }) => init.log !== this.#name);
    if (found === undefined && wasPartitioned && (await findLog(this.#client, this.#name)) === undefined) {
      throw new CommitlogError('LOG_NOT_FOUND', `the log "${this.#name}" was deleted`, { retryable: true });
    }
    if (this.#isClosed) throw closed('the table');
    // With the same sender, appends keep their order.
    const kept = found === undefined ? this.#scopes.find(({ init }) => init.log === this.#name) : undefined;
    for (const scope of this.#scopes) if (scope !== kept) void scope.close();
    if (found === undefined) {
      const scope = kept ?? this.#client.open(this.#name);
      this.#scopes = [scope];
      return { logs: [logOf(scope, undefined)], partitionOf: () => 0 };
    }
    const partitioning = { count: found.logs.length, hash: found.hash };
    this.#scopes = found.logs.map(({ log }) => this.#client.open(log));
    for (const scope of this.#scopes) scope.useAsPartition(partitioning);
    return {
      // By id, because a new log with this name may divide keys in another way.
      logs: this.#scopes.map((scope, at) => logOf(scope, found.logs[at]!.id)),
      partitionOf: (key) => partitionOf(key, partitioning),
    };
  }

  onDisconnected(end: () => void): void {
    this.#reading = { end };
    this.#client.addReading(this.#reading);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    if (this.#reading !== undefined) this.#client.removeReading(this.#reading);
    await Promise.all(this.#scopes.map((scope) => scope.close()));
  }
}

function logOf(scope: LogScope, id: string | undefined): TableLog {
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
          // A restored log may end with one, and older servers do not report that gap.
          withStubs: true,
        },
        scope.readComponents,
      ),
    async append(record) {
      const sender = scope.appends;
      const { offset } = await sender.append(record).catch((cause: CommitlogError) => {
        if (id === undefined || cause.code !== 'LOG_NOT_FOUND') throw cause;
        // The server's advice is for a `PartitionedLog`.
        const message = `the partition "${log}" was deleted, or its log was created again: try again when the table has no \`problem\``;
        throw new CommitlogError(cause.code, message, { outcome: cause.outcome, cause });
      });
      return { offset, logId: sender.identity?.logId };
    },
  };
}
