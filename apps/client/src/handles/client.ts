import type { logV1 } from '@commitlog/api/client';
import { isStoredName, logNameProblem } from '@commitlog/api/client';
import type { Cluster } from '../cluster/directory.js';
import { askAnyServer } from '../connection/any-server.js';
import type { ClientScope } from '../connection/scopes.js';
import { closed, invalidCall } from '../failures.js';
import { consumersOf } from '../group/consumers.js';
import { GroupsClient } from '../group/groups-client.js';
import { TransactionsClient } from '../group/transactions-client.js';
import { named } from '../logs/log-messages.js';
import { LogsClient } from '../logs/logs-client.js';
import { createPartitioned, openPartitioned } from '../logs/partitions-client.js';
import { QuotasClient } from '../logs/quotas-client.js';
import { type Codec, requireCodec } from '../public/codec.js';
import type { Commitlog, FoundRecord, LogHandle, LookupOptions, PartitionedLog } from '../public/commitlog.js';
import type { Consumer, WorkerSettings } from '../public/consumer.js';
import type { Groups } from '../public/groups.js';
import { requireOptions } from '../public/known-options.js';
import type { Logs, PartitionedLogSettings } from '../public/logs.js';
import type { Quotas } from '../public/quotas.js';
import type { Appended } from '../public/record.js';
import type { Table, TableOptions } from '../public/table.js';
import type { TransactionOptions, TransactionPart, Transactions } from '../public/transactions.js';
import { ConnectedLogs } from '../table/connected-logs.js';
import { LogTable } from '../table/log-table.js';
import { transactorOf } from '../transaction/transactor.js';
import { requireOffset } from './call-options.js';
import { lookUpKey } from './key-lookup.js';
import { handleOf } from './log-handle.js';
import { PartitionedView } from './partitioned-log.js';
import { Partitions } from './partitions.js';

const tableBytesMaxDefault = 256 * 1024 * 1024;

/** What `connect` returns. It opens logs, consumers and tables, and manages the cluster. */
export class Client<T> implements Commitlog<T> {
  readonly #scope: ClientScope;
  readonly #codec: Codec<T>;

  constructor(scope: ClientScope, codec: Codec<T>) {
    this.#scope = scope;
    this.#codec = codec;
  }

  get cluster(): Cluster {
    const { term, servers } = this.#scope.connections.cluster;
    return { term, servers };
  }

  async clusterId(): Promise<string> {
    return (await this.#getServers()).clusterId!;
  }

  async clusterTimeMs(): Promise<number> {
    return Number((await this.#getServers()).timeMs!);
  }

  #getServers(): Promise<logV1.GetServersResponse> {
    const scope = this.#scope;
    const options = { isShortRead: true };
    return askAnyServer(scope, (how) => scope.connections.log.getServers({}, how), options);
  }

  transaction(parts: readonly TransactionPart<T>[], options: TransactionOptions = {}): Promise<Appended[][]> {
    try {
      const { isClosedToHandles } = this.#scope;
      requireOptions('transaction', options);
      if (isClosedToHandles) throw closed('the client', { outcome: 'not-applied' });
      const transactor = transactorOf(this.#scope);
      return this.#scope.handOut(transactor.run(transactor.encode(parts, this.#codec), { signal: options.signal }));
    } catch (error) {
      return this.#scope.handOut(Promise.reject(error));
    }
  }

  consumer<U = T>(settings: WorkerSettings<U>): Consumer<U> {
    // Without a codec of its own, the consumer has values of the client's type.
    return consumersOf(this.#scope).open(settings, this.#codec as unknown as Codec<U>);
  }

  withCodec<U>(codec: Codec<U>): Commitlog<U> {
    requireCodec(codec, 'encode', 'decode');
    return new Client(this.#scope, codec);
  }

  log<U = T>(name: string, options?: { readonly codec?: Codec<U> | undefined }): LogHandle<U> {
    if (typeof name !== 'string' || !isStoredName(name)) throw invalidCall(logNameProblem(String(name)));
    requireOptions('log', options);
    const codec = options?.codec;
    if (codec !== undefined) requireCodec(codec, 'encode', 'decode');
    // Without a codec of its own, the log has values of the client's type.
    return handleOf(this.#scope.of(name), codec ?? (this.#codec as unknown as Codec<U>));
  }

  async partitioned(
    name: string,
    partitions?: number,
    settings: PartitionedLogSettings = {},
  ): Promise<PartitionedLog<T>> {
    requireOptions('partitioned', settings);
    if (partitions === undefined && Object.values(settings ?? {}).some((value) => value !== undefined)) {
      throw invalidCall('partitions: expected a number, because settings are for creating the log');
    }
    const opened = await (partitions === undefined
      ? openPartitioned(this.#scope, name)
      : createPartitioned(this.#scope, name, partitions, settings));
    return new PartitionedView(new Partitions(name, opened, this.#scope), this.#codec, handleOf);
  }

  async table<U = T>(name: string, options: TableOptions<U> = {}): Promise<Table<U>> {
    const { init, components } = this.#scope;
    requireOptions('table', options);
    // Without a codec of its own, the table has values of the client's type.
    const { codec = this.#codec as unknown as Codec<U>, maxBytes = tableBytesMaxDefault, signal } = options;
    requireCodec(codec, 'encode', 'decode');
    requireOffset('maxBytes', maxBytes);
    const logs = new ConnectedLogs(named(name), this.#scope);
    const { clock, random } = components;
    const table = new LogTable(
      { name, codec, maxBytes, deadlineMs: init.deadlineMs },
      { logs, clock, random, handOut: (write) => this.#scope.handOut(write) },
    );
    await table.load(signal);
    return table;
  }

  async lookup<U = T>(
    name: string,
    key: Uint8Array | string,
    options: LookupOptions<U> = {},
  ): Promise<FoundRecord<U> | undefined> {
    requireOptions('lookup', options);
    const { codec = this.#codec as unknown as Codec<U>, maxBytes } = options;
    requireCodec(codec, 'decode');
    if (maxBytes !== undefined) requireOffset('maxBytes', maxBytes);
    return await lookUpKey(this.#scope, named(name), key, { ...options, codec });
  }

  get logs(): Logs {
    return new LogsClient(this.#scope);
  }

  get quotas(): Quotas {
    return new QuotasClient(this.#scope);
  }

  get transactions(): Transactions {
    return new TransactionsClient(this.#scope);
  }

  get groups(): Groups {
    return new GroupsClient(this.#scope);
  }

  async finalizeUpgrade(): Promise<{ readonly protocol: number }> {
    const scope = this.#scope;
    // Servers take turns, so the call is repeated until it reaches the leader.
    const { protocol } = await askAnyServer(scope, (how) => scope.connections.admin.finalizeUpgrade({}, how));
    return { protocol };
  }

  close(): Promise<void> {
    return this.#scope.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
