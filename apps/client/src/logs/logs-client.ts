import { inspect } from 'node:util';
import type { logsV1, ServiceClient } from '@commitlog/api/client';
import { type AnyServerOptions, askAnyServer, type CallTimeout, type Condition } from '../connection/any-server.js';
import type { Session } from '../connection/session.js';
import { isOfEarlierRelease, settingsIgnored } from '../earlier-releases.js';
import { CommitlogError } from '../errors.js';
import type {
  AdoptOptions,
  CompactedLog,
  CompactOptions,
  DeletedLog,
  ListOptions,
  LogDescription,
  LogDetails,
  LogSettings,
  Logs,
  NameOptions,
  NewLogSettings,
} from '../public/logs.js';
import { optionsCheck, requireOptions } from '../public/options.js';
import { requireSettings } from '../public/settings.js';
import type { Token, TokenSettings } from '../public/tokens.js';
import { compactLogs } from './compaction-runs.js';
import {
  compactionStatusOf,
  described,
  describedPartitioned,
  forceOf,
  invalid,
  msOf,
  named,
  requireCompaction,
  returnedSettings,
  wireSettings,
} from './log-messages.js';
import { describePartitioned, isMissingOrDenied, PartitionsClient } from './partitions-client.js';

type Client = ServiceClient<typeof logsV1.LogsDefinition>;
type Call<T> = (client: Client, how: CallTimeout, condition: Condition) => Promise<T>;

/** A log or a partitioned log, and the revision of the catalog at which it was read. */
interface Found {
  readonly log: LogDetails;
  readonly revision: bigint | undefined;
}

const requireNewLogSettings = optionsCheck<NewLogSettings>('contentType', 'ttl', 'partitions');
const requireTokenSettings = optionsCheck<TokenSettings>('ttl', 'groups', 'adminGroups');

/** A deleted log that forks read keeps its name, so it is listed with the existing logs. */
const withForkSources = { deleted: false, forkSources: true };

/** Manages logs through any server of the cluster. */
export class LogsClient implements Logs {
  readonly #session: Session;

  constructor(session: Session) {
    this.#session = session;
  }

  async create(name: string, settings: NewLogSettings = {}): Promise<LogDescription> {
    requireNewLogSettings(settings);
    this.#session.components.unknownOptions?.check('logs.create', settings);
    const { contentType, ttl, partitions, hash } = settings;
    if (partitions !== undefined) return await this.#createPartitioned(name, partitions, settings);
    if (hash !== undefined) throw invalid('hash: expected it only together with `partitions`');
    const ttlMs = ttl === undefined ? undefined : BigInt(msOf('ttl', ttl));
    const request = { log: named(name), ...wireSettings(settings), contentType, ttlMs, force: forceOf(settings) };
    const { log } = await this.#call((client, how) => client.createLog(request, how));
    if (log?.contentType === undefined && (contentType !== undefined || ttl !== undefined)) {
      throw settingsIgnored(name, 'type and time to live');
    }
    requireCompaction(name, settings, log);
    return described(log);
  }

  async #createPartitioned(name: string, partitions: number, settings: NewLogSettings): Promise<LogDescription> {
    const client = new PartitionsClient(this.#session);
    const { partitioned } = await client.create(name, partitions, settings, { refusesOrdinaryLogs: true });
    return describedPartitioned(partitioned);
  }

  async adopt(name: string, options: AdoptOptions): Promise<LogDescription> {
    this.#session.components.unknownOptions?.check('logs.adopt', options);
    return describedPartitioned(await new PartitionsClient(this.#session).adopt(name, options));
  }

  async *list(options: ListOptions = {}): AsyncGenerator<LogDescription, void, undefined> {
    requireOptions(options);
    this.#session.components.unknownOptions?.check('logs.list', options);
    const { prefix = '', deleted = false, forkSources, partitioned = false } = options;
    for (let after = '', isFirst = true; isFirst || after !== ''; isFirst = false) {
      const request = { prefix, deleted, after, limit: 0, forkSources };
      const page = partitioned ? partitionedPage : logsPage;
      const { logs, next } = await this.#call((client, how) => page(client, request, how), { isShortRead: true });
      yield* logs;
      after = next;
    }
  }

  async describe(name: string): Promise<LogDetails> {
    named(name);
    return (await this.#call((_, how) => this.#find(name, how))).log;
  }

  async change(name: string, settings: Parameters<Logs['change']>[1]): Promise<LogDescription> {
    this.#session.components.unknownOptions?.check('logs.change', settings);
    const requestOf = (wanted: LogSettings): logsV1.ChangeLogRequest => {
      requireSettings(wanted, "{ retention: { maxAge: '30d' } }");
      return { log: named(name), ...wireSettings(wanted) };
    };
    const describe = this.#describer(name);
    let request = requestOf(typeof settings === 'function' ? {} : settings);
    let isPartitioned = false;
    const readCondition = async (how: CallTimeout): Promise<Condition> => {
      const { log, revision } = await describe(how);
      isPartitioned = log.partitions !== undefined;
      const wanted = typeof settings === 'function' ? returnedSettings(settings(log)) : settings;
      request = requestOf(wanted);
      if (wanted.compact === false && log.compaction !== undefined) {
        throw invalid(`compact: "${name}" is compacted, which cannot be turned off. A long minAge keeps its records`);
      }
      return { unchangedSince: revision };
    };
    const change: Call<LogDescription> = async (client, how, condition) =>
      isPartitioned
        ? describedPartitioned((await client.changePartitionedLog({ name, ...request, ...condition }, how)).partitioned)
        : described((await client.changeLog({ ...request, ...condition }, how)).log);
    return await this.#call(change, { readCondition });
  }

  async trim(name: string, options: { readonly before: number }): Promise<number> {
    const before = options?.before;
    if (!(Number.isSafeInteger(before) && before >= 0)) {
      throw invalid(`before: expected a whole number from 0 to 2^53 − 1, got ${String(before)}`);
    }
    const request = { log: named(name), beforeOffset: BigInt(before) };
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
      { feature: 'trim logs', readCondition },
    );
    return Number(startOffset);
  }

  async compact(name: string, options: CompactOptions = {}): Promise<readonly CompactedLog[]> {
    requireOptions(options);
    this.#session.components.unknownOptions?.check('logs.compact', options);
    return await compactLogs(options, { session: this.#session, describe: () => this.describe(name) });
  }

  async delete(name: string): Promise<DeletedLog> {
    const request = { log: named(name) };
    const describe = this.#describer(name);
    let isPartitioned = false;
    let forked: Pick<LogDescription, 'forks'> = {};
    const readCondition = async (how: CallTimeout): Promise<Condition> => {
      const { log, revision } = await describe(how);
      isPartitioned = log.partitions !== undefined;
      forked = log.forks ? { forks: log.forks } : {};
      return { unchangedSince: revision };
    };
    const remove: Call<DeletedLog> = async (client, how, condition) => {
      if (isPartitioned) {
        const { partitioned, isPending } = await client.deletePartitionedLog({ name, ...condition }, how);
        return { ...describedPartitioned(partitioned), ...(isPending && { isPending }) };
      }
      const { log, isPending } = await client.deleteLog({ ...request, ...condition }, how);
      return { ...described(log), ...(isPending && { isPending }) };
    };
    return { ...(await this.#call(remove, { isRepeatable: false, readCondition })), ...forked };
  }

  async undelete(name: string, options: NameOptions & { readonly as?: string } = {}): Promise<LogDescription> {
    requireOptions(options);
    this.#session.components.unknownOptions?.check('logs.undelete', options);
    const { as } = options;
    const request = { log: named(name), newName: as === undefined ? '' : named(as), force: forceOf(options) };
    let isPartitioned = false;
    const readCondition = async (how: CallTimeout): Promise<Condition> => {
      isPartitioned = await this.#isLastDeletedPartitioned(name, how);
      return {};
    };
    const undelete: Call<LogDescription> = async (client, how) =>
      isPartitioned
        ? describedPartitioned((await client.undeletePartitionedLog({ name, ...request }, how)).partitioned)
        : described((await client.undeleteLog(request, how)).log);
    return await this.#call(undelete, { isRepeatable: false, readCondition });
  }

  async purge(name: string, options: { readonly id?: string } = {}): Promise<readonly string[]> {
    requireOptions(options);
    const log = named(name);
    const { id, ...others } = options;
    // A misspelled option would erase all logs with the name.
    if ((id !== undefined && typeof id !== 'string') || (id === undefined && Object.keys(others).length > 0)) {
      throw invalid(`options: expected { id } with the id of a deleted log, got ${inspect(options)}`);
    }
    const purged: string[] = [];
    const partitionedIds = await this.#deletedIds(log, { partitioned: true });
    // A log that forks read comes first: it joins the others when its last fork is deleted.
    const allIds = async () => [
      ...(await this.#deletedIds(log, withForkSources)),
      ...(await this.#deletedIds(log)),
      ...partitionedIds,
    ];
    for (const logId of id === undefined ? await allIds() : [id]) {
      const purge: Call<unknown> = (client, how) =>
        partitionedIds.includes(logId)
          ? client.purgePartitionedLog({ name, id: logId }, how)
          : client.purgeLog({ log, logId }, how);
      if (await this.#purge(purge)) purged.push(logId);
    }
    return purged;
  }

  async createToken(settings: TokenSettings): Promise<Token> {
    requireSettings(settings, "{ logs: 'chat/*', allow: 'consume' }");
    requireTokenSettings(settings);
    this.#session.components.unknownOptions?.check('logs.createToken', settings);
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
  async #isLastDeletedPartitioned(name: string, how: CallTimeout): Promise<boolean> {
    const lastMsOf = async (page: typeof logsPage, kind = {}): Promise<number> => {
      const { logs } = await page(
        this.#session.logs,
        { prefix: name, deleted: true, after: '', limit: 0, ...kind },
        how,
      );
      return Math.max(0, ...logs.filter((log) => log.name === name).map(({ deleteTimeMs = 0 }) => deleteTimeMs));
    };
    const partitionedMs = await lastMsOf(partitionedPage);
    return (
      partitionedMs > 0 &&
      partitionedMs >= Math.max(await lastMsOf(logsPage, withForkSources), await lastMsOf(logsPage))
    );
  }

  async #deletedIds(name: string, kind: ListOptions = {}): Promise<readonly string[]> {
    const ids: string[] = [];
    for await (const log of this.list({ prefix: name, deleted: true, ...kind })) {
      // Logs with exactly this name come first.
      if (log.name !== name) break;
      if (log.state === 'deleted') ids.push(log.id);
    }
    return ids;
  }

  /** @returns false if the log was gone before */
  async #purge(purge: Call<unknown>): Promise<boolean> {
    let attempts = 0;
    const attempt: Call<unknown> = (...values) => {
      attempts += 1;
      return purge(...values);
    };
    try {
      await this.#call(attempt, { feature: 'purge logs' });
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
      const { log, replicas, revision, compactionStatus } = await this.#session.logs.describeLog({ log: name }, how);
      const servers = replicas.filter(({ isLeaving }) => !isLeaving).map(({ nodeId }) => nodeId);
      const status = compactionStatus && { compactionStatus: compactionStatusOf(compactionStatus) };
      return { log: { ...described(log), servers, ...status }, revision };
    } catch (error) {
      const found = isMissingOrDenied(error) && (await describePartitioned(this.#session, name, how));
      if (!found) throw error;
      const { partitioned, logs, missing, revision } = found;
      return {
        log: { ...describedPartitioned(partitioned), servers: [], logs: logs.map(described), missing },
        revision,
      };
    }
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

  #call<T>(call: Call<T>, options: Partial<AnyServerOptions> = {}): Promise<T> {
    const session = this.#session;
    return askAnyServer(session, (how, condition) => call(session.logs, how, condition), {
      feature: 'manage logs',
      ...options,
    });
  }
}

interface Page {
  readonly logs: readonly LogDescription[];
  readonly next: string;
}

async function logsPage(client: Client, request: logsV1.ListLogsRequest, how: CallTimeout): Promise<Page> {
  const { logs, next } = await client.listLogs(request, how);
  return { logs: logs.map(described), next };
}

async function partitionedPage(client: Client, request: logsV1.ListLogsRequest, how: CallTimeout): Promise<Page> {
  try {
    const { partitioned, next } = await client.listPartitionedLogs(request, how);
    return { logs: partitioned.map(describedPartitioned), next };
  } catch (error) {
    // A cluster stores partitioned logs only after all of its nodes were upgraded.
    if (isOfEarlierRelease(error)) return { logs: [], next: '' };
    throw error;
  }
}
