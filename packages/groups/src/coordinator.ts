import {
  ApiError,
  type groupsV1,
  laneKindOf,
  type Principal,
  requireInteger,
  requireLogName,
  type Security,
  toStatus,
} from '@commitlog/api';
import type { Features } from '@commitlog/api/peer';
import { subjectOf } from '@commitlog/auth/server';
import { gapsRefused } from '@commitlog/broker';
import type { SystemStore } from '@commitlog/cluster';
import { replayGroupOf } from '@commitlog/record';
import { type Clock, type Logger, Pace, type Timer } from '@commitlog/runtime';
import { GroupAdministration, requireNoKafkaMembers } from './administration/administration.js';
import { CursorRestore } from './administration/cursor-restore.js';
import { GroupPauses } from './administration/group-pauses.js';
import { KafkaExpiry } from './kafka/kafka-expiry.js';
import { KafkaGroups } from './kafka/kafka-groups.js';
import { GroupAccess } from './logs/group-access.js';
import { type IndexedLog, LogIndex } from './logs/log-index.js';
import type { LogPositions } from './logs/log-positions.js';
import { isPrefix, type Wish } from './logs/patterns.js';
import { Selections } from './logs/selections.js';
import { isNewer } from './logs/subscriptions.js';
import { assignedLogs, formerLogs, type Heard, sourceOf } from './members/assigned-logs.js';
import { DueTimes } from './members/due-times.js';
import { notOwner, type Owner, ownedCursor } from './members/ownership.js';
import { ProgressRoom } from './members/progress-room.js';
import { lettersIdOf, ReplayMembers } from './members/replay-members.js';
import { StreamedMembers } from './members/streamed-members.js';
import {
  invalid,
  requireEndedJobs,
  requireFrom,
  requireGroupName,
  requireHeld,
  requireHost,
  requireMemberId,
  requireMembers,
  requireProgressFormat,
  requireWish,
} from './requests.js';
import { ExpiryScan } from './rounds/expiry-scan.js';
import { expirePurgedCursors } from './rounds/purged-cursors.js';
import { type FindGroup, Rounds } from './rounds/rounds.js';
import { Takeover } from './rounds/takeover.js';
import type { WantedStart } from './state/grants.js';
import type { Group } from './state/group.js';
import { leaseMs, type MemberConnection } from './state/lease.js';
import type { MemberReport, Selection } from './state/member.js';
import { TransactionCoordinator, type TransactionSupport } from './transaction-coordinator.js';
import type { RequestCalls, TransactionCalls } from './transactions/transaction-calls.js';
import type { TransactionHealth } from './transactions/transaction-health.js';
import { type TableLimits, TransactionTable } from './transactions/transaction-table.js';

export interface GroupCoordinatorComponents {
  readonly store: SystemStore;
  readonly positions: LogPositions;
  /** Decides about `join` and `admin` on groups, and `consume` on logs. */
  readonly security: Security;
  readonly clock: Clock;
  readonly logger: Logger;
  /** What all nodes understand. Default: all features. */
  readonly features?: Features;
  /** Whether calls go to this coordinator. Only then it acts without a call. Default: true. */
  readonly isLeading?: () => boolean;
  /** How long a silent member with an open connection keeps its logs, in ms. Default: 15,000. */
  readonly memberTimeoutMs?: number;
  /** Without this, the coordinator refuses transactions. */
  readonly transactions?: TransactionSupport;
  /** Lower limits, for tests. */
  readonly tableLimits?: Partial<TableLimits>;
  /** Deletes idle Kafka groups earlier, for tests. */
  readonly idleKeysMax?: number;
  /** Splits the writes of a round earlier, for tests. */
  readonly writeOperationsMax?: number;
}

/** A request of one member. */
interface MemberRequest {
  readonly group: string;
  readonly report: MemberReport;
}

/** How often members that wait for a log send a request, in ms. */
const waitingSyncEveryMs = 100;
/** Delay after a log has not answered. */
const askAgainMs = 500;
/** Members hear of new and deleted logs after this delay, in ms. These often come together. */
const logsNoticeMs = 5;
/** Number of logs that are asked for a position in one turn of the event loop. */
const startsPerTurn = 32;
/** Size of the progress in an answer: half of the largest message. */
const answeredProgressBytesMax = 4 * 1024 * 1024;

/**
 * Coordinates the consumer groups of the cluster: members, assignments and cursors. Every node has
 * one. Only that of the node that leads the system group is used: see `coordinator-fence.ts`.
 */
export class GroupCoordinator {
  /** Lists, describes, resets and deletes groups. */
  readonly administration: GroupAdministration;
  readonly pauses: GroupPauses;
  readonly restore: CursorRestore;
  /** Serves the members that are Kafka clients. */
  readonly kafka: KafkaGroups;
  /** Serves transactional producers. */
  readonly transactions: TransactionCalls & RequestCalls;
  /** Its transactions are current only while this node leads the system group. */
  readonly transactionHealth: TransactionHealth;
  readonly #transactions: TransactionCoordinator;
  readonly #takeover: Takeover | undefined;
  readonly #progressRoom: ProgressRoom;
  readonly #expiry: ExpiryScan;
  readonly #with: GroupCoordinatorComponents;
  readonly #access: GroupAccess;
  readonly #index: LogIndex;
  readonly #selections: Selections;
  readonly #rounds: Rounds;
  readonly #replays: ReplayMembers;
  readonly #dueTimes: DueTimes = new DueTimes();
  /** The ids of the logs that were asked for a position. */
  readonly #asked: WeakMap<Group, Set<string>> = new WeakMap();
  readonly #askingPace: Pace;
  /** Members whose requests were checked, by their messages: streams repeat them. */
  #checked: WeakMap<groupsV1.GroupMember, MemberRequest> = new WeakMap();
  /** The groups whose lack of members was logged. */
  readonly #shortOfMembers: WeakSet<Group> = new WeakSet();
  readonly #unwatchPolicy: () => void;
  #logsTimer: Timer | undefined;

  /** @param node the id of this node */
  constructor(node: string, components: GroupCoordinatorComponents) {
    this.#with = components;
    const access = new GroupAccess(components.security);
    const index = new LogIndex({
      ...components,
      onChange: (id) => {
        if (this.#selections.changed(id)) this.#notifyOfLogs();
      },
      onPurged: (id) => this.#rounds.purged(id),
    });
    this.#askingPace = new Pace({ clock: components.clock }, startsPerTurn);
    this.#access = access;
    this.#index = index;
    this.#selections = new Selections({ index, access });
    const table = new TransactionTable(components.tableLimits);
    this.#rounds = new Rounds(node, {
      ...{ ...components, index, table },
      onSettled: (groups, ids) => {
        for (const group of groups) {
          const asked = this.#asked.getOrInsertComputed(group, () => new Set());
          for (const wanted of group.wantedStarts()) {
            if (!asked.has(wanted.log)) void this.#findStart(group, wanted, asked);
          }
          this.#warnOfUnassigned(group);
          group.notifyOutdated();
        }
        this.kafka.settled(groups);
        this.#transactions.settled(ids);
      },
      onLeft: () => {
        this.kafka.abandon();
        this.#transactions.abandon();
        this.#takeover?.check();
      },
      onSweep: () => {
        this.#selections.sweep();
        this.#checked = new WeakMap();
      },
    });
    this.administration = new GroupAdministration({ ...components, access, index, rounds: this.#rounds });
    this.pauses = new GroupPauses({ ...components, access, index, rounds: this.#rounds });
    this.restore = new CursorRestore({ ...components, access, index, rounds: this.#rounds });
    const shared = { isLeading: () => true, ...components, index, rounds: this.#rounds };
    this.#progressRoom = new ProgressRoom(shared);
    this.#replays = new ReplayMembers({ index, rounds: this.#rounds, room: this.#progressRoom });
    this.kafka = new KafkaGroups({ ...shared, table });
    this.#transactions = new TransactionCoordinator({ ...shared, table });
    this.transactions = this.#transactions;
    this.transactionHealth = this.#transactions.health;
    this.#takeover = components.transactions && new Takeover(shared);
    this.#expiry = new ExpiryScan(
      () => [new KafkaExpiry(shared), { onPage: (entries) => expirePurgedCursors(entries, shared) }],
      shared,
    );
    this.#unwatchPolicy = access.onChange(() => {
      this.#selections.clear();
      this.#checked = new WeakMap();
    });
  }

  /** For `DeadLetters`, which works on the same groups. */
  get parts(): { readonly access: GroupAccess; readonly index: LogIndex; readonly rounds: Rounds } {
    return { access: this.#access, index: this.#index, rounds: this.#rounds };
  }

  /** Call this when `isLeading` has changed. A new leader then finishes the transactions. */
  leadershipChanged(): void {
    this.#takeover?.check();
  }

  close(): void {
    this.#takeover?.close();
    this.#transactions.close();
    this.#unwatchPolicy();
    this.#index.close();
    this.#logsTimer?.cancel();
    this.#expiry.close();
    this.kafka.close();
  }

  /**
   * Keeps members alive, stores their cursors, and returns their logs. The error of one member does
   * not affect the others.
   *
   * @param connection only if it ends with the members' process: not that of a forwarding node
   * @throws ApiError `INVALID_REQUEST`; KvError if the store does not answer
   */
  async sync(
    { members }: groupsV1.SyncRequest,
    principal: Principal,
    connection?: MemberConnection,
  ): Promise<groupsV1.SyncResponse> {
    const arrivedMs = this.#with.clock.monotonicMs();
    const times = { arrivedMs, dueMs: this.#dueTimes.next(arrivedMs) };
    requireMembers(members);
    await this.#index.loaded();
    const requests = members.map((member) => attempt(() => this.#requestOf(member, principal, connection)));
    const valid = requests.flatMap((request) => (request instanceof ApiError ? [] : [request]));
    const replaying = new Set(valid.filter(({ group, report }) => this.#replays.isConcerned(group, report)));
    return await this.#rounds.run({
      groups: [...valid.map(({ group }) => group), ...Array.from(replaying, ({ group }) => replayGroupOf(group))],
      isCreating: valid.some(({ report }) => !report.isLeaving),
      // A join names its caller too, so that the calls which follow it at once do not wait.
      caller: valid.find(({ report }) => !report.isLeaving)?.report.id,
      isUrgent: !valid.every((request) => this.#isHeartbeat(request)),
      change: (find, nowMs) => {
        const heard = requests.map((request) =>
          request instanceof ApiError
            ? request
            : attempt(() =>
                heardBy(
                  find,
                  this.#withinRoom(request, find),
                  nowMs,
                  replaying.has(request) ? this.#replays : undefined,
                ),
              ),
        );
        const room = { bytes: answeredProgressBytesMax };
        return () => ({ members: heard.map((each) => this.#stateOf(each, nowMs, times, room)) });
      },
    });
  }

  /** The state of a stream from a process to this coordinator. Close it when the stream ends. */
  openStream(send: (notice: groupsV1.SyncStreamResponse) => void): StreamedMembers {
    return new StreamedMembers(this.#with.clock, send);
  }

  /**
   * Checks that a member has a log, for a request that only its owner may make.
   *
   * @returns the name of the log; for a replay, that of its source
   * @throws ApiError `PERMISSION_DENIED`, `PRODUCER_FENCED`; KvError
   */
  async requireOwner(request: Owner, principal: Principal): Promise<string> {
    return (await this.requireOwnedLog(request, principal)).name;
  }

  /** As {@link requireOwner}, but returns the log with its id. */
  async requireOwnedLog(request: Owner, principal: Principal): Promise<IndexedLog> {
    this.#access.requireOnGroup(principal, ['join'], requireGroupName(request.group));
    await this.#index.loaded();
    await ownedCursor(request, this.#rounds);
    const letters = lettersIdOf(request.logId);
    const log = letters === undefined ? this.#index.get(request.logId) : sourceOf(letters, this.#index);
    if (log === undefined) throw notOwner(request);
    return log;
  }

  /** @throws ApiError if the request is invalid, or the member may not do this */
  #requestOf(
    member: groupsV1.GroupMember,
    principal: Principal,
    connection: MemberConnection | undefined,
  ): MemberRequest {
    const present = { held: requireHeld(member), connection, ...this.#abilitiesOf(member) };
    const known = this.#checked.get(member);
    if (known !== undefined) return { group: known.group, report: { ...known.report, ...present } };
    const group = requireGroupName(member.group);
    const wish = requireWish(member.logs, member.matchesDeadLetters);
    if (wish.patterns.length === 0) {
      throw invalid('logs', 'expected names or patterns of the logs to read, such as "orders/*", got none');
    }
    this.#access.requireOnGroup(principal, ['join'], group);
    // Of a pattern, the member gets the logs that it may consume.
    for (const log of wish.patterns) if (!isPrefix(log)) this.#access.requireConsumer(principal, log, this.#index);
    const from = requireFrom(member.from);
    const selection = this.#selections.of(wish, principal);
    if (!member.acceptsGaps && !member.isLeaving) this.#requireNoGaps(wish, selection);
    const request: MemberRequest = {
      group,
      report: {
        id: requireMemberId(member.memberId),
        selection,
        from,
        ...present,
        endedJobs: requireEndedJobs(member),
        keepsReplay: member.keepsReplay,
        isLeaving: member.isLeaving,
        takesReplays: member.takesReplays,
        outputLog: member.outputLog === undefined ? undefined : requireLogName(member.outputLog),
        delayMs: member.delayMs === undefined ? undefined : requireInteger('delay_ms', member.delayMs),
        host: requireHost(member.host),
        subscription: { subject: subjectOf(principal), ...wish, isFromStart: from === 'start' },
      },
    };
    this.#checked.set(member, request);
    return request;
  }

  /** Whether a request may come from a timer: it has no join, no leave and no release. */
  #isHeartbeat({ group, report: { id, isLeaving, held } }: MemberRequest): boolean {
    const isKnown = this.#rounds.current(group)?.reportOf(id) !== undefined;
    return isKnown && !isLeaving && !held.some(({ isReleased }) => isReleased);
  }

  /** What a member can do, as far as all nodes know it. */
  #abilitiesOf(member: groupsV1.GroupMember): Pick<MemberReport, 'progressFormat' | 'takesNotes' | 'sharesKeys'> {
    const progressFormat = requireProgressFormat(member.progressFormat);
    const by = laneKindOf(progressFormat);
    const isKnown = by !== 'key-or-record' || this.#with.features?.has('orderedConcurrency') !== false;
    const takesNotes = member.takesNotes === true && by !== undefined && isKnown;
    return { progressFormat, takesNotes, sharesKeys: takesNotes && by !== 'log' && member.sharesKeys === true };
  }

  #withinRoom(request: MemberRequest, find: FindGroup): MemberRequest {
    const group = find(request.group);
    return group === undefined ? request : { ...request, report: this.#progressRoom.admit(group, request.report) };
  }

  /**
   * A member that accepts no gaps would repeat a refused read, but stops after this error. A member
   * whose patterns also match other logs continues with those, and reports the refused reads.
   */
  #requireNoGaps({ patterns }: Wish, { logs }: Selection): void {
    const named = patterns.flatMap((name) => this.#index.named(name)).find(({ isCompacted }) => isCompacted);
    if (named !== undefined) throw gapsRefused(named.name);
    for (const id of logs) if (!this.#index.get(id)?.isCompacted) return;
    const [first] = logs;
    if (first !== undefined) throw gapsRefused(this.#index.get(first)!.name);
  }

  #stateOf(
    heard: ApiError | Heard,
    nowMs: number,
    { arrivedMs, dueMs }: RequestTimes,
    room: { bytes: number },
  ): groupsV1.MemberState {
    // At least 1, because 0 means that it is not set.
    const until = (ms: number): number => Math.max(1, Math.ceil(ms - arrivedMs));
    if (heard instanceof ApiError) {
      return { error: toStatus(heard), logs: [], leaseMs: 0, syncEveryMs: until(dueMs) };
    }
    const { group, replay, report } = heard;
    const { id, selection, subscription, takesReplays } = report;
    const missingPartition = subscription?.patterns.map((name) => this.#index.missingPartitionOf(name)).find(Boolean);
    const unreadAncestor = group && this.#unreadAncestorOf(group, id);
    // Without `replay`, the member's next request gets it.
    const awaitsReplay = replay?.isWaiting(id, nowMs) ?? (takesReplays && group?.hasReplay(id));
    const isWaiting = awaitsReplay || group?.isWaiting(id, nowMs);
    const syncEveryMs = isWaiting ? waitingSyncEveryMs : until(Math.min(dueMs, group?.endingMs ?? dueMs));
    return {
      error: undefined,
      logs: assignedLogs(heard, this.#index, room),
      former: formerLogs(heard, this.#index, this.#progressRoom.isFull),
      leaseMs,
      syncEveryMs,
      ownsHeld: group?.ownsHeld(id) && replay?.ownsHeld(id) !== false,
      ...(selection.logs.size === 0 && { matchesNoLog: true }),
      ...(missingPartition !== undefined && { missingPartition }),
      ...(unreadAncestor !== undefined && { unreadAncestor }),
    };
  }

  #unreadAncestorOf(group: Group, member: string): string | undefined {
    for (const [partition, ancestor] of group.unreadAncestors) {
      if (group.reportOf(member)?.selection.logs.has(partition)) return this.#index.get(ancestor)?.name;
    }
    return undefined;
  }

  #notifyOfLogs(): void {
    this.#logsTimer ??= this.#with.clock.after(logsNoticeMs, () => {
      this.#logsTimer = undefined;
      for (const group of this.#rounds.groups) group.notifyOfLogs();
    });
  }

  #warnOfUnassigned(group: Group): void {
    const waiting = group.unassignedCount;
    if (waiting === 0) this.#shortOfMembers.delete(group);
    if (waiting === 0 || this.#shortOfMembers.has(group)) return;
    this.#shortOfMembers.add(group);
    const message = 'a consumer group has more logs than its members can take: start another member';
    this.#with.logger.warn({ group: group.name, waiting }, message);
  }

  /** Finds out where the next owner of a log begins. If that fails, a later round tries again. */
  async #findStart(group: Group, wanted: WantedStart, asked: Set<string>): Promise<void> {
    const { log: id, cursor, from } = wanted;
    const log = this.#index.get(id);
    if (log === undefined) return;
    asked.add(id);
    const { positions, clock, logger } = this.#with;
    try {
      await this.#askingPace.next();
      // A new log has only records that the group must get.
      const isNew = cursor === undefined && isNewer(log, group);
      // If it continues keys that the group reads, the owner must report even those that are gone.
      const isContinued = isNew && this.#index.ancestorsOf(id).some((ancestor) => group.cursors.has(ancestor));
      if (cursor === undefined) await this.#rounds.requireRoom(group);
      const start = cursor === undefined ? (isNew ? 'start' : from) : { offset: cursor };
      const { offset, stableEndOffset } = await positions.find(log.name, start, log.id);
      // A group that begins at the end must get all records of a transaction that commits later.
      if (this.#index.get(id)?.name === log.name) group.startAt(wanted, isContinued ? 0 : (stableEndOffset ?? offset));
      asked.delete(id);
      if (asked.size === 0) group.notifyNextOwners();
    } catch (error) {
      logger.warn({ error, group: group.name, log: log.name }, 'a consumer group cannot begin to read a log yet');
      clock.after(askAgainMs, () => asked.delete(id));
    }
  }
}

interface RequestTimes {
  readonly arrivedMs: number;
  /** When the next request of the process is due, if its members have their logs. */
  readonly dueMs: number;
}

function heardBy(
  find: FindGroup,
  { group: name, report }: MemberRequest,
  nowMs: number,
  replays: ReplayMembers | undefined,
): Heard {
  const group = find(name);
  if (group !== undefined) requireNoKafkaMembers(group, 'stop them, or use another group');
  if (replays === undefined) group?.hear(report, nowMs);
  const replay = group && replays?.hear(group, report, find, nowMs);
  return { report, group, replay };
}

/** @returns the error, if it is one for the client */
function attempt<Value>(work: () => Value): Value | ApiError {
  try {
    return work();
  } catch (error) {
    if (error instanceof ApiError) return error;
    throw error;
  }
}
