import { inspect } from 'node:util';
import { type logsV1, partitionName, type RestoreCalls, scheduleNameOf } from '@commitlog/api/client';
import { hasErrorCode } from '@commitlog/runtime';
import { type AnyServerOptions, askAnyServer, type CallTimeout, type Condition } from '../connection/any-server.js';
import type { ClientScope } from '../connection/scopes.js';
import { CommitlogError } from '../errors.js';
import { invalid } from '../failures.js';
import { msOf } from '../public/duration.js';
import { requireOptions } from '../public/known-options.js';
import type {
  AdoptOptions,
  CompactedLog,
  CompactOptions,
  CreatedLog,
  DeletedLog,
  ForkOptions,
  ListOptions,
  LogChange,
  LogDescription,
  LogDetails,
  Logs,
  NameOptions,
  NewLogSettings,
} from '../public/logs.js';
import { requireSettings } from '../public/settings.js';
import type { Token, TokenSettings } from '../public/tokens.js';
import { completedChange } from './changed-settings.js';
import { compactLogs } from './compaction-runs.js';
import { keepCut, takeCut } from './cuts.js';
import { grow, type PlannedChange, requireGrowth } from './growth.js';
import {
  type ChangeRequest,
  changeLog,
  type LogKind,
  type LogsService,
  partitionedLogs,
  plainLogs,
} from './log-kinds.js';
import {
  compactionStatusOf,
  described,
  describedPartitioned,
  named,
  requireCreated,
  returnedSettings,
  wireNewSettings,
  wireOffset,
  wireSettings,
  wireTtl,
} from './log-messages.js';
import {
  adoptPartitions,
  createPartitioned,
  describePartitioned,
  isMissingOrDenied,
  partitionsCannotExpire,
} from './partitions-client.js';
import { restoreCalls } from './restore-calls.js';

/** Number of logs on a page. Each takes a round trip, and the server may ask other nodes for it. */
const pageLogs = 500;

type Call<T, C = Condition> = (client: LogsService, how: CallTimeout, condition: C) => Promise<T>;

/** A log or a partitioned log, and the revision of the catalog at which it was read. */
interface Found {
  readonly kind: LogKind;
  readonly log: LogDetails;
  readonly revision: bigint | undefined;
}

/** A deleted log that forks read keeps its name, so it is listed with the existing logs. */
const withForkSources = { deleted: false, forkSources: true };

/** Manages logs through any server of the cluster. */
export class LogsClient implements Logs {
  readonly #scope: ClientScope;

  constructor(scope: ClientScope) {
    this.#scope = scope;
  }

  get restoreCalls(): RestoreCalls {
    return restoreCalls(this.#scope);
  }

  async create(name: string, settings: NewLogSettings = {}): Promise<CreatedLog> {
    requireOptions('logs.create', settings);
    const { ifMissing = false } = settings;
    try {
      return await this.#create(name, settings);
    } catch (refusal) {
      if (!ifMissing || !hasErrorCode(refusal, 'LOG_EXISTS')) throw refusal;
      // A name can be taken without a log, for example by a deleted one that forks still read.
      const log = await this.describe(name).catch((error: unknown) => {
        throw hasErrorCode(error, 'LOG_NOT_FOUND') ? refusal : error;
      });
      return { ...log, existed: true };
    }
  }

  async #create(name: string, settings: NewLogSettings): Promise<CreatedLog> {
    const { contentType, ttl, partitions, hash } = settings;
    if (partitions !== undefined) return await this.#createPartitioned(name, partitions, settings);
    if (hash !== undefined) throw invalid('hash: expected it only together with `partitions`');
    const { force } = settings;
    const request = { log: named(name), ...wireNewSettings(settings), contentType, ttlMs: wireTtl(ttl), force };
    const { log, existed } = await this.#call((client, how) => client.createLog(request, how));
    requireCreated(name, settings, log);
    return { ...described(log), ...(existed && { existed }) };
  }

  async #createPartitioned(name: string, partitions: number, settings: NewLogSettings): Promise<CreatedLog> {
    const { partitioned, existed } = await createPartitioned(this.#scope, name, partitions, settings, {
      refusesOrdinaryLogs: true,
    });
    return { ...describedPartitioned(partitioned), ...(existed && { existed }) };
  }

  async fork(source: string, name: string, options: ForkOptions = {}): Promise<CreatedLog> {
    requireOptions('logs.fork', options);
    const { before, ttl } = options;
    const beforeOffset = before === undefined ? undefined : wireOffset(before);
    const request = { source: named(source), log: named(name), beforeOffset, ttlMs: wireTtl(ttl) };
    const { log, existed } = await this.#afterAppends(source, () =>
      this.#call((client, how) => client.forkLog(request, how)),
    );
    return { ...described(log), ...(existed && { existed }) };
  }

  async close(name: string, options?: unknown): Promise<number> {
    requireOptions('logs.close', options);
    const request = { prefix: named(name), after: '', limit: 1, deleted: false };
    let logId: string | undefined;
    // With the id, a late request cannot close a new log. Listing it needs only `produce`.
    const readCondition = async (how: CallTimeout): Promise<Condition> => {
      logId ??= (await this.#scope.logs.listLogs(request, how)).logs.find(({ log }) => log === name)?.id;
      return { logId };
    };
    const { endOffset } = await this.#afterAppends(name, () =>
      this.#call((client, how) => client.closeLog({ log: name, logId }, how), { readCondition }),
    );
    return Number(endOffset);
  }

  async adopt(name: string, options: AdoptOptions): Promise<LogDescription> {
    requireOptions('logs.adopt', options);
    return describedPartitioned(await adoptPartitions(this.#scope, name, options));
  }

  async *list(options: ListOptions = {}): AsyncGenerator<LogDescription, void, undefined> {
    requireOptions('logs.list', options);
    const { prefix = '', deleted = false, forkSources, partitioned = false, sizes } = options;
    for (let after = '', isFirst = true; isFirst || after !== ''; isFirst = false) {
      const request = { prefix, deleted, after, limit: pageLogs, forkSources, sizes };
      const kind = partitioned ? partitionedLogs : plainLogs;
      const { logs, next } = await this.#call((client, how) => kind.list(client, request, how), { isShortRead: true });
      yield* logs;
      after = next;
    }
  }

  takeCut({ name = '', signal }: Parameters<Logs['takeCut']>[0]): ReturnType<Logs['takeCut']> {
    return takeCut(this.#scope, name, signal);
  }

  keepCut(id: string, logIds: readonly string[]): Promise<void> {
    return keepCut(this.#scope, id, logIds);
  }

  async hasHidden(): Promise<boolean> {
    const request = { prefix: '', after: '', limit: 1, deleted: false, reportsHidden: true };
    return (await this.#call((client, how) => client.listLogs(request, how), { isShortRead: true })).hasHidden === true;
  }

  async describe(name: string): Promise<LogDetails> {
    named(name);
    return (await this.#call((_, how) => this.#find(name, how))).log;
  }

  async change(name: string, settings: Parameters<Logs['change']>[1]): Promise<LogDescription> {
    const requestOf = (wanted: LogChange): ChangeRequest => {
      requireSettings(wanted, "{ retention: { maxAge: '30d' } }");
      requireOptions('logs.change', wanted);
      requireGrowth(wanted);
      const { compact, keyPlacement, contentType, ttl } = wanted;
      if (keyPlacement !== undefined && keyPlacement !== 'any' && keyPlacement !== 'auto')
        throw invalid(`keyPlacement: expected 'any' or 'auto', got ${inspect(keyPlacement)}`);
      const enablesCompaction = typeof compact === 'boolean' ? compact : compact?.enable;
      const stream = { contentType, ttlMs: ttl === false ? 0n : wireTtl(ttl) };
      return { log: named(name), ...wireSettings(wanted), ...stream, enablesCompaction, keyPlacement };
    };
    const describe = this.#describer(name);
    // Refuse wrong arguments before the first call.
    requestOf(typeof settings === 'function' ? {} : settings);
    const readCondition = async (how: CallTimeout): Promise<PlannedChange> => {
      const { kind, log, revision } = await describe(how);
      const wanted = typeof settings === 'function' ? returnedSettings(settings(log)) : settings;
      const given = requestOf(wanted);
      const completed = completedChange(given, log, typeof settings === 'function');
      const request = { ...given, ...completed, unchangedSince: revision };
      if (wanted.compact === false && log.compaction !== undefined) {
        throw invalid(`compact: "${name}" is compacted, which cannot be turned off. A long minAge keeps its records`);
      }
      if (wanted.keyPlacement !== undefined && log.partitions === undefined)
        throw invalid(
          `keyPlacement: expected a partitioned log, but "${name}" is ${log.partition ? 'only one partition' : 'a plain log'}`,
        );
      if (log.partitions !== undefined && wanted.ttl) throw partitionsCannotExpire();
      const { partitions = log.partitions, unordered = false, dryRun = false } = wanted;
      if (partitions === log.partitions) return { kind, request };
      return { kind, request, growth: { name, id: log.id, partitions: partitions!, unordered, dryRun } };
    };
    return await this.#call(
      async (client, how, { kind, request, growth }) => {
        if (growth !== undefined) return await grow(client, { growth, request }, how);
        return await changeLog(client, { kind, request }, how);
      },
      { readCondition },
    );
  }

  async trim(name: string, options: { readonly before: number }): Promise<number> {
    requireOptions('logs.trim', options);
    const request = { beforeOffset: wireOffset(options?.before), log: named(name) };
    const describe = this.#describer(name);
    const readCondition = async (how: CallTimeout): Promise<Condition> => {
      const { id, partitions } = (await describe(how)).log;
      if (partitions === undefined) return { logId: id };
      throw invalid(
        `each partition of "${name}" has its own offsets: trim one of ${name}/0 to ${name}/${partitions - 1}`,
      );
    };
    const { startOffset } = await this.#call(
      (client, how, condition) => client.trimLog({ ...request, ...condition }, how),
      { readCondition },
    );
    return Number(startOffset);
  }

  async compact(name: string, options: CompactOptions = {}): Promise<readonly CompactedLog[]> {
    requireOptions('logs.compact', options);
    return await compactLogs(options, { scope: this.#scope, describe: () => this.describe(name) });
  }

  async delete(name: string, options?: unknown): Promise<DeletedLog> {
    requireOptions('logs.delete', options);
    const remove: Call<DeletedLog, Found> = async (client, how, { kind, log: { forks }, revision }) => ({
      ...(await kind.delete(client, { log: name, unchangedSince: revision }, how)),
      ...(forks && { forks }),
    });
    const deleted = await this.#call(remove, { isRepeatable: false, readCondition: this.#describer(named(name)) });
    // A new log with this name refuses the producers of this one. After an attempt without a
    // response, that refusal would leave the outcome of an append unknown.
    this.#scope.doubtProducers(name);
    this.#scope.doubtProducers(scheduleNameOf(name));
    for (let at = 0; at < (deleted.partitions ?? 0); at += 1) this.#scope.doubtProducers(partitionName(name, at));
    return deleted;
  }

  async undelete(name: string, options: NameOptions & { readonly as?: string } = {}): Promise<LogDescription> {
    requireOptions('logs.undelete', options);
    const { as } = options;
    const request = { log: named(name), newName: as === undefined ? '' : named(as), force: options.force };
    const undelete: Call<LogDescription, LogKind> = (client, how, kind) => kind.undelete(client, request, how);
    return await this.#call(undelete, { isRepeatable: false, readCondition: (how) => this.#lastDeleted(name, how) });
  }

  async purge(name: string, options: { readonly id?: string } = {}): Promise<readonly string[]> {
    requireOptions('logs.purge', options);
    const log = named(name);
    const { id } = options;
    if (id !== undefined && typeof id !== 'string')
      throw invalid(`id: expected that of a deleted log, got ${inspect(id)}`);
    const purged: string[] = [];
    const partitionedIds = await this.#deletedIds(log, { partitioned: true });
    // A log that forks read comes first: it joins the others when its last fork is deleted.
    const allIds = async () => [
      ...(await this.#deletedIds(log, withForkSources)),
      ...(await this.#deletedIds(log)),
      ...partitionedIds,
    ];
    for (const logId of id === undefined ? await allIds() : [id]) {
      const kind = partitionedIds.includes(logId) ? partitionedLogs : plainLogs;
      if (await this.#purge(kind, { log, logId })) purged.push(logId);
    }
    return purged;
  }

  async createToken(settings: TokenSettings): Promise<Token> {
    requireSettings(settings, "{ logs: 'chat/*', allow: 'consume' }");
    requireOptions('logs.createToken', settings);
    const { logs, allow, groups = [], adminGroups = [], ttl = '1h' } = settings;
    const request = {
      logs: [logs].flat(),
      actions: [allow].flat(),
      groups: [groups].flat(),
      adminGroups: [adminGroups].flat(),
      ttlMs: BigInt(msOf('ttl', ttl)),
    };
    const { token, expireTimeMs, logs: covered } = await this.#call((client, how) => client.createToken(request, how));
    return { token, expireTimeMs: Number(expireTimeMs), logs: covered.length > 0 ? covered : request.logs };
  }

  /** Both a log and a partitioned log may have had the name. */
  async #lastDeleted(name: string, how: CallTimeout): Promise<LogKind> {
    const lastMsOf = async (kind: LogKind, filter = {}): Promise<number> => {
      const request = { prefix: name, deleted: true, after: '', limit: 0, ...filter };
      const { logs } = await kind.list(this.#scope.logs, request, how);
      // An unfinished restore counts only if there is nothing else. The server then refuses it.
      const times = logs.filter((log) => log.name === name).map((log) => (log.restore ? 1 : (log.deleteTimeMs ?? 0)));
      return Math.max(0, ...times);
    };
    const partitionedMs = await lastMsOf(partitionedLogs);
    if (partitionedMs === 0) return plainLogs;
    const plainMs = Math.max(await lastMsOf(plainLogs, withForkSources), await lastMsOf(plainLogs));
    return partitionedMs >= plainMs ? partitionedLogs : plainLogs;
  }

  async #deletedIds(name: string, filter: ListOptions = {}): Promise<readonly string[]> {
    const ids: string[] = [];
    for await (const log of this.list({ prefix: name, deleted: true, ...filter })) {
      // Logs with exactly this name come first.
      if (log.name !== name) break;
      if (log.state === 'deleted') ids.push(log.id);
    }
    return ids;
  }

  /** @returns false if the log was gone before */
  async #purge(kind: LogKind, request: logsV1.PurgeLogRequest): Promise<boolean> {
    let attempts = 0;
    const attempt: Call<unknown> = (client, how) => {
      attempts += 1;
      return kind.purge(client, request, how);
    };
    try {
      await this.#call(attempt);
      return true;
    } catch (error) {
      // The answer to an earlier attempt may have been lost.
      if (error instanceof CommitlogError && error.code === 'LOG_NOT_FOUND') return attempts > 1;
      throw error;
    }
  }

  /** One attempt. Asks for a plain log first, so that the usual case takes one call. */
  async #find(name: string, how: CallTimeout): Promise<Found> {
    try {
      const { log, replicas, revision, compactionStatus } = await this.#scope.logs.describeLog({ log: name }, how);
      const servers = replicas.filter(({ isLeaving }) => !isLeaving).map(({ nodeId }) => nodeId);
      const status = compactionStatus && { compactionStatus: compactionStatusOf(compactionStatus) };
      return { kind: plainLogs, log: { ...described(log), servers, ...status }, revision };
    } catch (error) {
      const found = isMissingOrDenied(error) && (await describePartitioned(this.#scope, name, how));
      if (!found) throw error;
      const { partitioned, logs, missing, revision } = found;
      const log = { ...describedPartitioned(partitioned), servers: [], logs: logs.map(described), missing };
      return { kind: partitionedLogs, log, revision };
    }
  }

  /** A program need not await its appends first, nor this call before it closes the client. */
  #afterAppends<T>(log: string, call: () => Promise<T>): Promise<T> {
    return this.#scope.finishBeforeClose(this.#scope.appendsSettled(log).then(call));
  }

  /** Describes a log for each attempt of a call, and refuses a new log with the same name. */
  #describer(name: string): (how: CallTimeout) => Promise<Found> {
    let id: string | undefined;
    return async (how) => {
      const response = await this.#find(name, how);
      id ??= response.log.id;
      if (response.log.id === id) return response;
      const message = `the log "${name}" was deleted and created again during the call: the new log is unchanged`;
      throw new CommitlogError('LOG_NOT_FOUND', message);
    };
  }

  #call<T, C extends object = Condition>(call: Call<T, C>, options: AnyServerOptions<C> = {}): Promise<T> {
    const scope = this.#scope;
    return askAnyServer(scope, (how, condition) => call(scope.logs, how, condition), options);
  }
}
