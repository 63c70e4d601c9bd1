import { inspect } from 'node:util';
import {
  anyGroupNameProblem,
  type groupsV1,
  isAnyGroupName,
  isLogName,
  type ServiceClient,
} from '@commitlog/api/client';
import { sleep } from '@commitlog/runtime';
import { shellArgument } from '@commitlog/runtime/internal';
import { type AnyServerOptions, askAnyServer, type CallTimeout, type Condition } from '../connection/any-server.js';
import type { ClientScope } from '../connection/scopes.js';
import { CommitlogError } from '../errors.js';
import { invalid } from '../failures.js';
import { detailsOf, summaryOf } from '../logs/group-messages.js';
import { expandLetters } from '../logs/partition-letters.js';
import { describePartitioned } from '../logs/partitions-client.js';
import type {
  GroupDetails,
  GroupSummary,
  Groups,
  JobPosition,
  JobsOptions,
  MovedCursor,
  PauseOptions,
  ReplayOptions,
  ReplayStep,
  ResetOptions,
  WaitingJob,
} from '../public/groups.js';
import { requireOptions } from '../public/known-options.js';
import { requireWithin } from '../public/options.js';
import { requireSettings } from '../public/settings.js';
import { matches, wireFrom } from './settings.js';

type Client = ServiceClient<typeof groupsV1.GroupsDefinition>;
type Call<T> = (client: Client, how: CallTimeout, condition: Condition) => Promise<T>;

/** Maximum number of entries in one response. */
const pageMax = 1000;
const askAgainMs = 100;

/** Manages consumer groups through any server of the cluster. */
export class GroupsClient implements Groups {
  readonly #scope: ClientScope;

  constructor(scope: ClientScope) {
    this.#scope = scope;
  }

  async *list(options: { readonly prefix?: string } = {}): AsyncGenerator<GroupSummary, void, undefined> {
    requireOptions('groups.list', options);
    const { prefix = '' } = options;
    for (let after = '', isFirst = true; isFirst || after !== ''; isFirst = false) {
      const request = { prefix, after, limit: pageMax };
      const { groups, next } = await this.#call((client, how) => client.listGroups(request, how));
      yield* groups.map(summaryOf);
      after = next;
    }
  }

  async hasHidden(): Promise<boolean> {
    const request = { prefix: '', after: '', limit: 1, reportsHidden: true };
    return (await this.#call((client, how) => client.listGroups(request, how))).hasHidden === true;
  }

  async describe(name: string, options?: { readonly lag?: boolean }): Promise<GroupDetails> {
    requireOptions('groups.describe', options);
    return await this.#describe(name, options?.lag === false ? { omitsLag: true } : {});
  }

  describeForBackup(name: string): Promise<GroupDetails> {
    return this.#describe(name, { omitsLag: true, includesProgress: true });
  }

  async #describe(
    name: string,
    wanted: Pick<groupsV1.DescribeGroupRequest, 'omitsLag' | 'includesProgress'>,
  ): Promise<GroupDetails> {
    const group = named(name);
    const logs: groupsV1.GroupLog[] = [];
    for (let after = ''; ;) {
      const request = { group, after, limit: pageMax, ...wanted };
      const answer = await this.#call((client, how) => client.describeGroup(request, how));
      logs.push(...answer.logs);
      after = answer.next;
      if (after === '') return detailsOf(answer, logs);
    }
  }

  async reset(name: string, options: ResetOptions): Promise<readonly MovedCursor[]> {
    requireSettings(options, "{ to: 'start' }");
    requireOptions('groups.reset', options);
    const { to, dryRun = false } = options;
    const names = chosenLogs(options.logs);
    const request = { group: named(name), to: wireFrom(to, 'to'), isDryRun: dryRun };
    const resetLogs = (wanted: string[]): Promise<groupsV1.ResetGroupResponse> =>
      this.#call((client, how, condition) => client.resetGroup({ ...request, logs: wanted, ...condition }, how), {
        readCondition: (how) => this.#unchanged(how),
      });
    // The names come first, because a log may have one although the client cannot list that log.
    const { logs: moved } = await resetLogs(names).catch(async (refusal: unknown) =>
      resetLogs(await expandLetters(this.#scope, names, refusal)),
    );
    return moved.map(({ log, oldCursor, newCursor, repeated, skipped }) => ({
      log,
      ...(oldCursor !== undefined && { oldCursor: Number(oldCursor) }),
      newCursor: Number(newCursor),
      ...(repeated !== undefined && { repeated: Number(repeated) }),
      ...(skipped !== undefined && { skipped: Number(skipped) }),
    }));
  }

  async pause(name: string, options: PauseOptions = {}): Promise<readonly string[]> {
    requireOptions('groups.pause', options);
    const request = { group: named(name), logs: chosenLogs(options.logs) };
    for (let onlyWaits = false; ; onlyWaits = true) {
      const { paused, isRunning } = await this.#call((client, how) =>
        client.pauseGroup({ ...request, onlyWaits }, how),
      );
      if (!isRunning) return paused;
      await sleep(askAgainMs, this.#scope.components.clock);
    }
  }

  async resume(name: string, options: PauseOptions = {}): Promise<readonly string[]> {
    requireOptions('groups.resume', options);
    const request = { group: named(name), logs: chosenLogs(options.logs) };
    return (await this.#call((client, how) => client.resumeGroup(request, how))).paused;
  }

  async *jobs(name: string, options: JobsOptions = {}): AsyncGenerator<WaitingJob, void, undefined> {
    requireOptions('groups.jobs', options);
    let after = '';
    do {
      const request = { group: named(name), logs: [options.logs ?? []].flat(), after, limit: 0 };
      const { jobs, next } = await this.#call((client, how) => client.listJobs(request, how));
      yield* jobs.map(jobOf);
      after = next;
    } while (after !== '');
  }

  retry(name: string, job: JobPosition): Promise<void> {
    return this.#decide('retryJob', name, job);
  }

  skip(name: string, job: JobPosition): Promise<void> {
    return this.#decide('skipJob', name, job);
  }

  async #decide(method: 'retryJob' | 'skipJob', name: string, job: JobPosition): Promise<void> {
    if (typeof job?.log !== 'string') throw invalid(`job: expected { log, offset }, got ${inspect(job)}`);
    requireWithin('offset', job.offset, 0, Number.MAX_SAFE_INTEGER);
    const request = { group: named(name), log: job.log, offset: BigInt(job.offset) };
    // A repetition could use a second attempt, or be refused because the first call has worked.
    await this.#call((client, how) => client[method](request, how), { isRepeatable: false });
  }

  async *replay(group: string, options: ReplayOptions = {}): AsyncGenerator<ReplayStep, void, undefined> {
    requireOptions('groups.replay', options);
    const chosen = chosenLogs(options.logs);
    const { logs } = await this.describe(group, { lag: false });
    const wanted = new Set(chosen);
    for (const { log } of logs) if (chosen.some((pattern) => matches(log, pattern))) wanted.add(log);
    // Without a warning, a misspelled name looks like a log without dead letters.
    for (const log of chosen.filter((pattern) => !logs.some((each) => matches(each.log, pattern)))) {
      const partitions = await this.#partitionsOf(log);
      for (const partition of partitions) wanted.add(partition);
      if (logs.some((each) => partitions.includes(each.log))) continue;
      const warning = `group "${group}" does not read a log ${JSON.stringify(log)}: \`commitlog group describe ${shellArgument(group)}\` lists its logs`;
      yield { log, replayed: 0, waiting: 0, skipped: 0, toSource: false, isLast: true, warnings: [warning] };
    }
    for (const { log, deadLetterLog } of logs) {
      if (deadLetterLog === undefined || (wanted.size > 0 && !wanted.has(log))) continue;
      let after = '';
      do {
        const request = { group, log, after, isToSource: options.toSource === true };
        const {
          replayed,
          waiting,
          skipped,
          isToSource: toSource,
          warnings,
          next,
        } = await this.#replayStep(request, options);
        yield {
          log,
          deadLetterLog,
          replayed: Number(replayed),
          waiting: Number(waiting),
          skipped: Number(skipped),
          toSource,
          isLast: next === '',
          warnings,
        };
        after = next;
      } while (after !== '');
    }
  }

  /** @returns an empty list unless a partitioned log has this name */
  async #partitionsOf(name: string): Promise<readonly string[]> {
    if (typeof name !== 'string' || !isLogName(name)) return [];
    const found = await this.#call((_, how) => describePartitioned(this.#scope, name, how));
    return found?.logs.map(({ log }) => log) ?? [];
  }

  async delete(name: string, options?: unknown): Promise<void> {
    requireOptions('groups.delete', options);
    const request = { group: named(name) };
    await this.#call((client, how, condition) => client.deleteGroup({ ...request, ...condition }, how), {
      isRepeatable: false,
      readCondition: (how) => this.#unchanged(how),
    });
  }

  /** With `onWaiting`, it keeps trying after the deadline. */
  async #replayStep(
    request: groupsV1.ReplayDeadLettersRequest,
    { onWaiting }: ReplayOptions,
  ): Promise<groupsV1.ReplayDeadLettersResponse> {
    for (;;) {
      try {
        return await this.#call((client, how) => client.replayDeadLetters(request, how));
      } catch (error) {
        if (!(error instanceof CommitlogError && error.retryable) || onWaiting === undefined) throw error;
        onWaiting(error);
      }
      await sleep(askAgainMs, this.#scope.components.clock);
    }
  }

  async #unchanged(how: CallTimeout): Promise<Condition> {
    // An empty page is enough: names rarely begin with `~`.
    const { revision } = await this.#scope.groups.listGroups({ prefix: '~', after: '', limit: 1 }, how);
    return { unchangedSince: revision };
  }

  #call<T>(call: Call<T>, options: AnyServerOptions = {}): Promise<T> {
    const scope = this.#scope;
    return askAnyServer(scope, (how, condition) => call(scope.groups, how, condition), options);
  }
}

/** @throws CommitlogError `INVALID_ARGUMENT` */
function named(group: string): string {
  if (typeof group === 'string' && isAnyGroupName(group)) return group;
  const problem = typeof group === 'string' ? anyGroupNameProblem(group) : `expected a name, got ${inspect(group)}`;
  throw invalid(`group: ${problem}`);
}

function jobOf({ log, offset, replayOf, key, error, dueAtMs, ...job }: groupsV1.WaitingJob): WaitingJob {
  return {
    log,
    offset: Number(offset),
    ...(replayOf !== undefined && { replayOf }),
    ...(key !== undefined && { key }),
    ...(error !== undefined && { error }),
    dueAtMs: Number(dueAtMs),
    ...job,
  };
}

/** For the servers, no names mean all logs. A list that a program has filtered must not. */
function chosenLogs(logs: string | readonly string[] | undefined): string[] {
  if (logs === undefined) return [];
  const names = typeof logs === 'string' ? [logs] : Array.from(logs ?? []);
  if (names.length > 0) return names;
  throw invalid(`logs: expected at least one name, got ${inspect(logs)}. Leave it out for all logs of the group`);
}
