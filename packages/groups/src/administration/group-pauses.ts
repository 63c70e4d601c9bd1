import { ApiError, type groupsV1 } from '@commitlog/api';
import { type Features, upgradeAdvice } from '@commitlog/api/peer';
import type { Caller } from '@commitlog/broker';
import { replayGroupOf } from '@commitlog/record';
import type { GroupAccess } from '../logs/group-access.js';
import type { LogIndex } from '../logs/log-index.js';
import { isPrefix } from '../logs/patterns.js';
import { invalid, requireAnyGroupName, requireWish } from '../requests.js';
import type { Rounds } from '../rounds/rounds.js';
import type { Group } from '../state/group.js';
import { requireGroup } from './administration.js';

export interface GroupPausesComponents {
  readonly access: GroupAccess;
  readonly index: LogIndex;
  readonly rounds: Rounds;
  /** Default: all. */
  readonly features?: Features;
}

type Operator = Pick<Caller, 'principal' | 'signal'>;

/** Maximum number of paused names and patterns in a group. */
const pausedMax = 100;

/** Pauses and resumes the logs of a group. Errors are those of the service `log.v1.Groups`. */
export class GroupPauses {
  readonly #with: GroupPausesComponents;

  constructor(components: GroupPausesComponents) {
    this.#with = components;
  }

  async pause(request: groupsV1.PauseGroupRequest, operator: Operator): Promise<groupsV1.PauseGroupResponse> {
    const { index, rounds, features } = this.#with;
    const { name, patterns } = await this.#checked(request, operator);
    if (features?.has('pausedGroups') === false) throw unsupported(`the upgrade is not final: ${upgradeAdvice}`);
    return await rounds.run({
      groups: [name, replayGroupOf(name)],
      isCreating: false,
      change: (find, nowMs) => {
        operator.signal.throwIfAborted();
        const group = requireGroup(find, name);
        if (!request.onlyWaits) this.#add(group, patterns);
        group.releasePaused(nowMs);
        const isWaitedFor = (log: string): boolean => group.isPaused(log) && index.matches(log, patterns);
        return () => {
          const replayed = activeLogs(find(replayGroupOf(name)), nowMs).flatMap(
            (id) => index.get(id)?.deadLettersOf ?? [],
          );
          const isRunning = [...activeLogs(group, nowMs), ...replayed].some(isWaitedFor);
          return { paused: [...(group.record.paused ?? [])], isRunning };
        };
      },
    });
  }

  async resume(request: groupsV1.ResumeGroupRequest, operator: Operator): Promise<groupsV1.ResumeGroupResponse> {
    const { name, patterns } = await this.#checked(request, operator);
    const isResumed = (paused: string): boolean =>
      patterns.some((pattern) => (isPrefix(pattern) ? paused.startsWith(pattern.slice(0, -1)) : paused === pattern));
    return await this.#with.rounds.run({
      groups: [name],
      isCreating: false,
      change: (find) => {
        operator.signal.throwIfAborted();
        const group = requireGroup(find, name);
        const paused = group.record.paused?.filter((each) => !isResumed(each)) ?? [];
        if (group.record.paused !== undefined) group.setPaused(paused);
        return () => ({ paused });
      },
    });
  }

  async #checked(
    { group, logs }: groupsV1.ResumeGroupRequest,
    { principal }: Operator,
  ): Promise<{ readonly name: string; readonly patterns: readonly string[] }> {
    const name = requireAnyGroupName(group);
    const { patterns } = requireWish(logs.length === 0 ? ['*'] : logs, false);
    this.#with.access.requireOnGroup(principal, ['admin'], name);
    await this.#with.index.loaded();
    return { name, patterns };
  }

  #add(group: Group, patterns: readonly string[]): void {
    const { name, kafka, record, cursors } = group;
    if (kafka.size > 0 || record.kafkaUsedMs !== undefined) {
      throw unsupported(`"${name}" is used by Kafka clients, which assign partitions themselves: stop them instead`);
    }
    // A misspelled name would look paused while its workers run.
    const unread = patterns.find(
      (pattern) => pattern !== '*' && !cursors.keys().some((log) => this.#with.index.matches(log, [pattern])),
    );
    if (unread !== undefined)
      throw invalid('logs', `expected logs that group "${name}" reads, but none matches "${unread}"`);
    const paused = [...new Set([...(record.paused ?? []), ...patterns])];
    if (paused.length > pausedMax) {
      throw invalid('logs', `expected at most ${pausedMax} paused names and patterns: resume some, or use a pattern`);
    }
    group.setPaused(paused);
  }
}

/** The ids of the logs in which a handler may be running. */
function activeLogs(group: Group | undefined, nowMs: number): readonly string[] {
  if (group === undefined) return [];
  const withKeptJobs = group.cursors.entries().flatMap(([log, { kept }]) => (kept === undefined ? [] : [log]));
  return [...group.members(nowMs).flatMap(({ logs }) => [...logs]), ...withKeptJobs];
}

function unsupported(reason: string): ApiError {
  return new ApiError('FAILED_PRECONDITION', `cannot pause the group, because ${reason}`);
}
