import { ApiError, type groupsV1, type Principal } from '@commitlog/api';
import { groupActions } from '@commitlog/broker';
import { ownCopy } from '@commitlog/catalog';
import type { SystemStore } from '@commitlog/cluster';
import { pagesOf, revisionOf } from '@commitlog/cluster';
import type { KeyValue } from '@commitlog/kv';
import { bufferOf, type Clock, sleep, TaskLimit, untilAborted, withTimeout } from '@commitlog/runtime';
import type { GroupAccess } from '../logs/group-access.js';
import type { IndexedLog, LogIndex } from '../logs/log-index.js';
import type { LogPositions } from '../logs/log-positions.js';
import { isPrefix, matcherOf } from '../logs/patterns.js';
import { mayConsume } from '../logs/selections.js';
import { invalid, requireAnyGroupName, requireFrom, requireWish } from '../requests.js';
import type { FindGroup, Rounds } from '../rounds/rounds.js';
import { emptyRoster } from '../state/classic-members.js';
import type { Group } from '../state/group.js';
import {
  decodeCursor,
  decodeGroup,
  decodeRoster,
  groupKeys,
  parseGroupKey,
  type StoredGroup,
} from '../state/group-records.js';
import type { Roster } from '../state/kafka-protocol.js';
import { cursorGrowth } from '../state/key-limits.js';
import { leaseMs } from '../state/lease.js';
import type { From } from '../state/member.js';
import { isResetNeeded, requireUnchanged, within } from './conditions.js';
import { requireCursors } from './cursor-permissions.js';
import {
  type CursorOf,
  cursorsOf,
  describedCursor,
  describedGroup,
  reportedWholeProgress,
  shownCursors,
  sorted,
  withinBytes,
  withoutCursor,
} from './described-cursors.js';
import { describedKafkaMembers, kafkaOwnersOf } from './kafka-shares.js';
import { statusesOf, withoutErrorTexts } from './log-statuses.js';
import { failingIn, unfinishedFrom } from './unfinished.js';

export interface GroupAdministrationComponents {
  readonly store: SystemStore;
  readonly positions: LogPositions;
  readonly clock: Clock;
  readonly access: GroupAccess;
  readonly index: LogIndex;
  readonly rounds: Rounds;
}

/** Number of groups or logs in a response, by default and at most. */
const page = { default: 100, max: 1000 };
/** Number of logs that are asked for a position at the same time. */
const askingMax = 64;
/** How long a description waits for positions at most. */
const lagsMsMax = 30_000;

/** How long a deletion waits at most, for example after the clock was set back. */
const epochWaitMsMax = 5000;

type RosterSummary = Pick<Roster, 'phase' | 'protocolType' | 'assignor'>;

type Lag = Pick<groupsV1.GroupLog, 'endOffset' | 'lag' | 'unfinished' | 'lagMs'>;

/** Where a reset puts a cursor, how many finished records follow, and how many others it skips. */
interface Move extends CursorOf {
  readonly offset: number;
  readonly repeated: number;
  readonly skipped: number;
}

/** What administrators do with consumer groups. Errors are those of the service `log.v1.Groups`. */
export class GroupAdministration {
  readonly #with: GroupAdministrationComponents;
  readonly #asking: TaskLimit = new TaskLimit(askingMax);
  /** The age of a lag needs a record, which may be in a bucket that hangs. */
  readonly #reading: TaskLimit = new TaskLimit(askingMax);
  /** So does a reset to a time. It must not wait behind the ages, which monitors request often. */
  readonly #searching: TaskLimit = new TaskLimit(askingMax);

  constructor(components: GroupAdministrationComponents) {
    this.#with = components;
  }

  async list(
    { prefix, after, limit, reportsHidden }: groupsV1.ListGroupsRequest,
    principal: Principal,
  ): Promise<groupsV1.ListGroupsResponse> {
    const wanted = pageOf(limit);
    const revision = BigInt(await revisionOf(this.#with.store));
    const isVisible = (group: string): boolean =>
      this.#with.access.has(principal, groupActions.describe, group, 'group');
    const hasHidden = reportsHidden && (await this.#hasGroup((group) => !isVisible(group)));
    const groups: groupsV1.GroupSummary[] = [];
    for await (const entry of this.#records(prefix, after)) {
      const { group } = parseGroupKey(entry.key);
      if (!isVisible(group)) continue;
      groups.push(await this.#summaryOf(group, decodeGroup(entry)));
      if (groups.length === wanted) return { groups, next: group, revision, hasHidden };
    }
    return { groups, next: '', revision, hasHidden };
  }

  async #hasGroup(isWanted: (group: string) => boolean): Promise<boolean> {
    for await (const { key } of this.#records('', '')) if (isWanted(parseGroupKey(key).group)) return true;
    return false;
  }

  /** The groups whose names are accepted, for Kafka's clients. */
  async rosters(isWanted: (group: string) => boolean): Promise<ReadonlyMap<string, RosterSummary>> {
    // This node's copy must have the groups that were created before the call.
    await revisionOf(this.#with.store);
    const found = new Map<string, RosterSummary>();
    for await (const entry of this.#records('', '')) {
      const { group } = parseGroupKey(entry.key);
      if (!isWanted(group)) continue;
      const { phase, protocolType, assignor } = await this.#rosterOf(group);
      found.set(
        group,
        this.#nativeCountOf(group) > 0 ? { phase: 'stable', protocolType } : { phase, protocolType, assignor },
      );
    }
    return found;
  }

  /** @param deadlineMs when the caller gives up, in ms since 1970 */
  async describe(
    { group: name, after, limit, omitsLag = false, includesProgress = false }: groupsV1.DescribeGroupRequest,
    principal: Principal,
    deadlineMs: number = Number.POSITIVE_INFINITY,
  ): Promise<groupsV1.DescribeGroupResponse> {
    const group = requireAnyGroupName(name);
    const { access, index, rounds } = this.#with;
    access.requireOnGroup(principal, groupActions.describe, group);
    await index.loaded();
    const { record, members, owners, statuses, cursors } = await rounds.run({
      ...{ groups: [group], isCreating: false },
      change: (find, nowMs) => {
        const found = requireGroup(find, group);
        return () => {
          const alive = found.members(nowMs);
          const { roster } = found.kafka;
          return {
            record: found.record,
            members: [...alive.map((member) => describedMember(member, nowMs)), ...describedKafkaMembers(roster)],
            statuses: statusesOf(found, index, nowMs),
            owners: ownersOf(found, index, nowMs),
            cursors: shownCursors(found, principal, this.#with),
          };
        };
      },
    });
    const wanted = pageOf(limit);
    const rest = cursors.filter(({ log }) => log.name > after);
    const shown = withinBytes(rest.slice(0, wanted), includesProgress);
    const lags = await this.#lagsOf(omitsLag ? [] : shown, deadlineMs);
    return {
      ...describedGroup(group, record, { members, logs: cursors.length }),
      logs: shown.map(({ log, stored }) => ({
        ...describedCursor(log, stored!, index),
        ...reportedOwners(owners.get(log.id)),
        ...(mayConsume(principal, log, this.#with) ? statuses.get(log.id) : withoutErrorTexts(statuses.get(log.id))),
        ...(includesProgress && reportedWholeProgress(stored!)),
        ...lags.get(log.id),
      })),
      next: rest.length > shown.length ? shown.at(-1)!.log.name : '',
    };
  }

  async reset(
    request: groupsV1.ResetGroupRequest,
    principal: Principal,
    signal?: AbortSignal,
  ): Promise<groupsV1.ResetGroupResponse> {
    const { access, index, rounds, store } = this.#with;
    const name = requireAnyGroupName(request.group);
    const wish = requireWish(request.logs, false);
    if (request.to === undefined) {
      throw invalid('to', 'expected where to move the cursors: start, end, time_ms or offset');
    }
    const to = requireFrom(request.to);
    access.requireOnGroup(principal, ['admin'], name);
    await index.loaded();
    const names = wish.patterns.filter((pattern) => !isPrefix(pattern));
    // Before the lookup, whose error tells whether a log exists.
    for (const log of names) if (!access.has(principal, ['admin'], log)) access.requireConsumer(principal, log, index);
    const named = this.#named(names);
    const { known, deleted, isNew } = await rounds.run({
      ...{ groups: [name], isCreating: false },
      change: (find) => {
        const group = named.length > 0 ? find(name) : requireGroup(find, name);
        return () => ({
          known: group === undefined ? [] : [...cursorsOf(group, index), ...withoutCursor(group, this.#with)],
          deleted: [...(group?.cursors.keys() ?? [])].filter((log) => index.get(log) === undefined),
          isNew: group === undefined,
        });
      },
    });
    const isWanted = wish.patterns.length === 0 ? () => true : matcherOf(wish);
    const chosen = known.filter(({ log }) => isWanted(log));
    const isKnown = new Set(known.map(({ log }) => log.id));
    const added = named.filter(({ id }) => !isKnown.has(id)).map((log) => ({ log, stored: undefined }));
    const cursors = sorted(within(request.only, [...chosen, ...added]));
    const advice = 'the reset includes this one: name the other logs';
    requireCursors(principal, { group: name, cursors, advice }, this.#with);
    const moves = await this.#movesOf(cursors, to);
    if (!request.isDryRun && moves.length > 0) {
      // The revision of the write is not known yet. This is the lowest that it can be.
      const nextRevision = (await revisionOf(store)) + 1;
      signal?.throwIfAborted();
      const sizes = moves.flatMap(({ stored }) => (stored === undefined ? 1 : []));
      await rounds.run({
        ...{ groups: [name], isCreating: named.length > 0 },
        growth: (find) => cursorGrowth(requireGroup(find, name), sizes),
        change: (find) => {
          const group = requireGroup(find, name);
          if (!isResetNeeded(group, request.unchangedSince, { moves, deleted, isNew })) return () => undefined;
          // Kafka's clients read their cursors only when they get a partition.
          requireNoKafkaMembers(group, 'stop them first');
          for (const { log, offset } of moves) group.reset(log.id, offset, nextRevision);
          return () => undefined;
        },
      });
      // Also at the same offset: the first attempt of this call may have ended here.
      const back = moves.filter(({ stored, offset }) => to === 'start' || offset <= (stored?.cursor ?? 0));
      await this.#reviveLetters(name, back);
    }
    return {
      logs: moves.map(({ log, stored, offset, repeated, skipped }) => ({
        ...{ log: log.name, logId: log.id, newCursor: BigInt(offset) },
        ...(stored !== undefined && { oldCursor: BigInt(stored.cursor) }),
        ...(repeated > 0 && { repeated: BigInt(repeated) }),
        ...(skipped > 0 && { skipped: BigInt(skipped) }),
      })),
    };
  }

  async delete(
    { group: name, unchangedSince, only }: groupsV1.DeleteGroupRequest,
    principal: Principal,
    signal?: AbortSignal,
  ): Promise<groupsV1.DeleteGroupResponse> {
    const group = requireAnyGroupName(name);
    const { access, index, rounds } = this.#with;
    access.requireOnGroup(principal, ['admin'], group);
    await index.loaded();
    await this.#untilOwnersAreKnown(group);
    await this.#untilEpochsArePast(group);
    return await rounds.run({
      ...{ groups: [group], isCreating: false },
      change: (find, nowMs) => {
        signal?.throwIfAborted();
        const found = requireUnused(find, group, nowMs);
        requireUnchanged(found, unchangedSince);
        const cursors = cursorsOf(found, index);
        requireCursors(principal, { group, cursors, advice: 'the deletion would remove this one' }, this.#with);
        if (within(only, cursors).length < cursors.length) {
          throw new ApiError('ABORTED', `group "${group}" has begun another log, so it was not deleted: try again`);
        }
        found.delete();
        return () => ({});
      },
    });
  }

  /** Finds the new offsets. Once a log has failed, the logs that still wait are not asked. */
  #movesOf(cursors: readonly CursorOf[], to: From): Promise<Move[]> {
    const turns = typeof to === 'object' && 'time' in to ? this.#searching : this.#asking;
    const ended = new AbortController();
    const moves = cursors.map(async ({ log, stored }) => {
      const find = (from: From) => inTurn(turns, ended.signal, () => this.#with.positions.find(log.name, from, log.id));
      const found = await find(to);
      const { offset, endOffset } = found;
      // A trim may have removed the records after the cursor.
      const first = to !== 'start' && offset > (stored?.cursor ?? 0) ? (await find('start')).offset : offset;
      const skipped = unfinishedFrom({ offset: first, endOffset: offset }, stored);
      return { log, stored, offset, skipped, repeated: endOffset - offset - unfinishedFrom(found, stored) };
    });
    return Promise.all(moves).finally(() => ended.abort());
  }

  /** When `billing.replay` goes back, the superseded letters of `billing` are pending again. */
  async #reviveLetters(name: string, moves: readonly { log: { id: string }; offset: number }[]): Promise<void> {
    const owner = name.replace(/\.replay$/, '');
    if (owner === name || moves.length === 0) return;
    await this.#with.rounds.run({
      ...{ groups: [owner], isCreating: false },
      change: (find) => {
        for (const { log, offset } of moves) find(owner)?.reviveLetters(log.id, offset);
        return () => undefined;
      },
    });
  }

  /** Waits for one lease if all members are only known from the store: they may have died. */
  async #untilOwnersAreKnown(name: string): Promise<void> {
    const { rounds, clock } = this.#with;
    const isUnsure = await rounds.run({
      ...{ groups: [name], isCreating: false },
      change: (find, nowMs) => {
        const members = requireGroup(find, name).members(nowMs);
        return () => members.length > 0 && members.every(({ report }) => report === undefined);
      },
    });
    if (isUnsure) await sleep(leaseMs, clock);
  }

  /**
   * Waits if a group has had more owners than seconds, shortly after its creation. Otherwise its
   * successor with the same name would repeat epochs.
   */
  async #untilEpochsArePast(name: string): Promise<void> {
    const { rounds, clock } = this.#with;
    const last = await rounds.run({
      ...{ groups: [name], isCreating: false },
      change: (find, nowMs) => {
        const group = requireUnused(find, name, nowMs);
        return () => Math.max(0, ...[...group.cursors.values()].map(({ epoch }) => epoch));
      },
    });
    const waitMs = (last + 1) * 1000 - clock.wallMs();
    if (waitMs > 0) await sleep(Math.min(waitMs, epochWaitMsMax), clock);
  }

  /** The records of all groups, ordered by name. Jumps over the cursors between them. */
  async *#records(prefix: string, afterGroup: string): AsyncGenerator<KeyValue, void, undefined> {
    const options = { prefix: groupKeys.group(prefix), limit: 1, ...ownCopy };
    for (let after = groupKeys.group(afterGroup); ;) {
      const [entry] = (await this.#with.store.range({ ...options, after })).entries;
      if (entry === undefined) return;
      const { kind, group } = parseGroupKey(entry.key);
      if (kind === 'group') yield entry;
      after = kind === 'group' ? entry.key : `${groupKeys.parts(group)}~`;
    }
  }

  async #summaryOf(group: string, { createdMs, paused }: StoredGroup): Promise<groupsV1.GroupSummary> {
    const { store, clock, index } = this.#with;
    let [logs, failing] = [0, 0];
    const range = { prefix: groupKeys.cursors(group), ...ownCopy };
    for await (const { entries } of pagesOf(range, { store, clock })) {
      await index.loaded();
      // The cursor in a deleted log stays, in case the log is undeleted.
      const cursors = entries.filter(({ key }) => index.get(key.slice(range.prefix.length)) !== undefined);
      logs += cursors.length;
      // Few cursors have progress, and decoding the others would be slow.
      for (const entry of cursors.filter(({ value }) => bufferOf(value).includes('"progress"')))
        failing += failingIn(decodeCursor(entry));
    }
    const members = this.#nativeCountOf(group) + (await this.#rosterOf(group)).members.length;
    return {
      group,
      members,
      logs,
      createTimeMs: BigInt(createdMs),
      ...(failing > 0 && { failing }),
      ...(paused && { paused: { patterns: [...paused] } }),
    };
  }

  #nativeCountOf(group: string): number {
    const { rounds, clock } = this.#with;
    return rounds.current(group)?.members(clock.monotonicMs()).length ?? 0;
  }

  async #rosterOf(group: string): Promise<Roster> {
    const found = await this.#with.store.get(groupKeys.roster(group), ownCopy);
    return found === undefined ? emptyRoster : decodeRoster(found);
  }

  /** @throws ApiError `LOG_NOT_FOUND` */
  #named(names: readonly string[]): readonly IndexedLog[] {
    const { index } = this.#with;
    const logs = names.flatMap((name) => {
      const missing = index.named(name).length === 0 ? name : index.missingPartitionOf(name);
      if (missing === undefined) return index.named(name);
      throw new ApiError('LOG_NOT_FOUND', `there is no log "${missing}"`, { metadata: { log: missing } });
    });
    return [...new Set(logs)];
  }

  /**
   * The lags that are known after half of the caller's time, by the id of the log. Each stopped log
   * takes seconds, and a backup needs the cursors also then.
   */
  async #lagsOf(cursors: readonly CursorOf[], deadlineMs: number): Promise<ReadonlyMap<string, Lag>> {
    const { clock } = this.#with;
    const nowMs = clock.wallMs();
    const lags = new Map<string, Lag>();
    const timeoutMs = Math.min(Math.max(deadlineMs - nowMs, 0) / 2, lagsMsMax);
    await withTimeout({ timeoutMs }, clock, async (late) => {
      const ask = async (cursor: CursorOf): Promise<void> => {
        for await (const lag of this.#lagOf(cursor, nowMs, late)) lags.set(cursor.log.id, lag);
      };
      try {
        await untilAborted(Promise.all(cursors.map(ask)), late);
      } catch (error) {
        if (!late.aborted) throw error;
      }
    });
    return lags;
  }

  /** Yields the lag, and then the same with its age, as far as the log answers. */
  async *#lagOf({ log, stored }: CursorOf, nowMs: number, late: AbortSignal): AsyncGenerator<Lag, void> {
    const { positions } = this.#with;
    try {
      const from = { offset: stored!.cursor };
      const { offset, endOffset } = await inTurn(this.#asking, late, () => positions.find(log.name, from, log.id));
      const lag = Math.max(endOffset - offset, 0);
      const known = { endOffset: BigInt(endOffset), lag: BigInt(lag) };
      yield known;
      const { delayMs = 0 } = stored!;
      const findDueEnd = () => positions.find(log.name, { time: nowMs - delayMs + 1 }, log.id);
      const dueEnd = delayMs > 0 && lag > 0 ? (await inTurn(this.#reading, late, findDueEnd)).offset : endOffset;
      const counted = { ...known, unfinished: BigInt(unfinishedFrom({ offset, endOffset: dueEnd }, stored, nowMs)) };
      yield counted;
      const readTime = (): Promise<number> => positions.appendTimeAt(log.name, offset, log.id);
      const lagMs = lag === 0 ? 0 : Math.max(nowMs - (await inTurn(this.#reading, late, readTime)), 0);
      yield { ...counted, lagMs: BigInt(lagMs) };
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
    }
  }
}

/** @throws ApiError `GROUP_NOT_FOUND` */
export function requireGroup(find: FindGroup, name: string): Group {
  const group = find(name);
  if (group !== undefined) return group;
  const message = `there is no group "${name}": list the groups with \`commitlog group list\``;
  throw new ApiError('GROUP_NOT_FOUND', message, { metadata: { group: name } });
}

/** @throws ApiError `GROUP_NOT_FOUND`, `GROUP_IN_USE` */
function requireUnused(find: FindGroup, name: string, nowMs: number): Group {
  const group = requireGroup(find, name);
  const count = group.memberCount(nowMs);
  if (count === 0) return requireNothingPending(group);
  const message = `group "${name}" has ${count} ${count === 1 ? 'member' : 'members'}: stop them first`;
  throw new ApiError('GROUP_IN_USE', message, { metadata: { group: name } });
}

/** @throws ApiError `GROUP_IN_USE` */
function requireNothingPending(group: Group): Group {
  if (group.pendingLogs.length === 0) return group;
  const message = `an open transaction has offsets of group "${group.name}": wait until it ends, or abort it`;
  throw new ApiError('GROUP_IN_USE', message, { metadata: { group: group.name } });
}

/** Also refuses a group with pending cursors of their transactions. @throws ApiError `GROUP_IN_USE` */
export function requireNoKafkaMembers(group: Group, advice: string): void {
  const { name, kafka } = group;
  if (kafka.size === 0) return void requireNothingPending(group);
  const message = `group "${name}" has Kafka clients as members: ${advice}`;
  throw new ApiError('GROUP_IN_USE', message, { metadata: { group: name } });
}

function describedMember(member: ReturnType<Group['members']>[number], nowMs: number): groupsV1.GroupMemberDescription {
  const { id, report, logs, contact, isLapsed } = member;
  const { subject = '', patterns = [] } = report?.subscription ?? {};
  const silentMs = isLapsed ? Math.round(nowMs - contact.heardMs) : undefined;
  return { memberId: id, host: report?.host ?? '', subject, logs: [...patterns], assigned: logs.size, silentMs };
}

/** The ids of the members that have each log, by its id. */
function ownersOf(group: Group, index: LogIndex, nowMs: number): ReadonlyMap<string, string[]> {
  const owners = new Map(Array.from(kafkaOwnersOf(group.kafka.roster, index), ([log, id]) => [log, [id]]));
  for (const { id, logs } of group.members(nowMs)) {
    for (const log of logs) owners.set(log, [...(owners.get(log) ?? []), id]);
  }
  return owners;
}

function reportedOwners(ids: string[] = []): Pick<groupsV1.GroupLog, 'memberId' | 'sharedBy'> {
  return { memberId: ids[0] ?? '', ...(ids.length > 1 && { sharedBy: { ids } }) };
}

function inTurn<T>(turns: TaskLimit, signal: AbortSignal, ask: () => Promise<T>): Promise<T> {
  return turns.run(async () => {
    signal.throwIfAborted();
    return await ask();
  });
}

/** The number of entries in a response to a request with this `limit`. */
export function pageOf(limit: number): number {
  return limit === 0 ? page.default : Math.min(limit, page.max);
}
