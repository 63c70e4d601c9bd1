import { type Clock, type Timer, untilAborted } from '@commitlog/runtime';
import { shellArgument } from '@commitlog/runtime/internal';
import type { IndexedLog, LogIndex } from '../logs/log-index.js';
import { isNewer } from '../logs/subscriptions.js';
import type { Rounds } from '../rounds/rounds.js';
import { type Reply, unknownMember } from '../state/classic-members.js';
import type { Group } from '../state/group.js';
import { topicsOf } from '../state/kafka-plan.js';
import {
  type Assigned,
  type Commit,
  GroupRefusal,
  type Joined,
  type JoinRequest,
  jsonBytesOf,
  kafkaLimits,
  type MemberClaim,
  type MemberHeartbeat,
  type MemberName,
  memberEpochs,
  type Roster,
  type Synced,
  type SyncRequest,
} from '../state/kafka-protocol.js';
import { noteUse } from '../state/kafka-use.js';
import { cursorGrowth, type Growth, memberGrowth } from '../state/key-limits.js';
import type { TransactionTable } from '../transactions/transaction-table.js';

/** While a group has members, the coordinator checks this often that it still leads, in ms. */
const checkMs = 500;
/** Size of a stored cursor without metadata. */
const cursorBytes = 128;

export interface KafkaGroupsComponents {
  readonly rounds: Rounds;
  readonly table: Pick<TransactionTable, 'supersede'>;
  readonly index: LogIndex;
  readonly clock: Clock;
  readonly isLeading: () => boolean;
}

/** A committed offset, with its log unless that was deleted. */
export interface Committed extends Commit {
  readonly indexed: IndexedLog | undefined;
  /** Only with `requiresStable`: a transaction may still replace the offset, which is then -1. */
  readonly isPending?: boolean;
}

interface KafkaStep<Answer> {
  readonly isCreating?: boolean;
  readonly caller?: string | undefined;
  readonly growth?: (group: Group) => Growth;
  readonly change: (group: Group | undefined, nowMs: number) => Answer;
}

/**
 * Runs the requests of Kafka clients in the rounds of the coordinator. So every answer is stored,
 * or confirmed by the store, before it is sent. The caller checks names and permissions.
 *
 * Methods throw {@link GroupRefusal}, ApiError `RESOURCE_EXHAUSTED`, and KvError.
 */
export class KafkaGroups {
  readonly #with: KafkaGroupsComponents;
  /** The requests that wait for a reply, by their tickets. */
  readonly #waiting: Map<number, (answer: Reply['answer']) => void> = new Map();
  readonly #timers: Map<string, Timer> = new Map();
  #tickets = 0;
  #isClosed = false;

  constructor(components: KafkaGroupsComponents) {
    this.#with = components;
  }

  /** @param signal ends the wait, which frees the request. The member stays in the rebalance */
  join(name: string, request: JoinRequest, signal?: AbortSignal): Promise<Joined> {
    return this.#ask(name, signal, {
      isCreating: request.memberId === '',
      growth: (group) => memberGrowth(group, group.kafka.growthBy(request)),
      send: (group, ticket, nowMs) => {
        admitMember(group, nowMs);
        group.kafka.join(request, ticket, nowMs);
      },
    });
  }

  /** @param signal as for {@link join} */
  sync(name: string, request: SyncRequest, signal?: AbortSignal): Promise<Synced> {
    return this.#ask(name, signal, {
      growth: (group) => memberGrowth(group, group.kafka.growthByShares(request.shares)),
      send: ({ kafka }, ticket, nowMs) => kafka.sync(request, ticket, nowMs),
    });
  }

  heartbeat(name: string, claim: MemberClaim): Promise<void> {
    return this.#run(name, {
      // Not the caller of its commits: a heartbeat next to one does not make that sequential.
      caller: `heartbeat ${name}/${claim.memberId}`,
      change: (group, nowMs) => existing(group).kafka.heartbeat(claim, nowMs),
    });
  }

  /**
   * The request of the new protocol. Call it only after all nodes can read its rosters.
   *
   * @returns also a number that changes with the names of topics, so that patterns can be matched again
   */
  async memberHeartbeat(name: string, request: MemberHeartbeat): Promise<Assigned & { readonly topicChanges: number }> {
    const isJoin = request.epoch === memberEpochs.joining;
    const assigned = await this.#ask<Assigned>(name, undefined, {
      isCreating: isJoin,
      caller: request.epoch > memberEpochs.joining ? `heartbeat ${name}/${request.memberId}` : undefined,
      growth: (group) => memberGrowth(group, group.kafka.growthBy(request)),
      send: (group, ticket, nowMs) => {
        if (isJoin) admitMember(group, nowMs);
        group.kafka.memberHeartbeat(request, ticket, nowMs);
      },
    });
    return { ...assigned, topicChanges: this.#with.index.topicChanges };
  }

  /** @returns for each member why it could not leave */
  async leave(name: string, members: readonly MemberName[]): Promise<readonly (GroupRefusal | undefined)[]> {
    if (members.length > kafkaLimits.members) {
      throw new GroupRefusal(
        'INVALID_REQUEST',
        `expected at most ${kafkaLimits.members} members, got ${members.length}`,
      );
    }
    return await this.#run(name, {
      change: (group, nowMs) => members.map((member) => refusalOf(() => existing(group).kafka.leave(member, nowMs))),
    });
  }

  /**
   * Stores offsets, also lower ones, atomically. As in Kafka, a member of a classic group may
   * commit for any partition. If the coordinator assigns, it ignores those of other members.
   */
  async commit(name: string, claim: MemberClaim, commits: readonly Commit[]): Promise<void> {
    const bytes = jsonBytesOf(commits.map(({ metadata }) => metadata));
    if (bytes > kafkaLimits.requestMetadataBytes) {
      const message = `expected at most ${kafkaLimits.requestMetadataBytes} bytes of metadata, got ${bytes}: commit fewer partitions at once`;
      throw new GroupRefusal('INVALID_COMMIT_OFFSET_SIZE', message);
    }
    await this.#run(name, {
      isCreating: claim.generation < 0,
      // A consumer outside of the group has no id.
      caller: `${name}/${claim.memberId || commits[0]?.log}`,
      growth: (group) => commitGrowth(group, commits),
      change: (found, nowMs) => {
        const group = existing(found);
        // Kafka's answer to a commit from outside a group that has members.
        takeFromNativeMembers(group, nowMs, 'UNKNOWN_MEMBER_ID');
        const logs = commits.map(({ log }) => log);
        const accepted = new Set(group.kafka.acceptCommit(claim, nowMs, logs));
        for (const commit of commits) if (accepted.has(commit.log)) group.commit(commit);
        this.#with.table.supersede(name, accepted);
        noteUse(group, this.#with.clock.wallMs());
      },
    });
  }

  /**
   * The offsets of a group by the ids of the logs. A group that does not exist has none.
   * A partition that was added to one of its topics has 0, so that `latest` skips no record.
   *
   * @param reader a member with the new protocol, whose epoch is checked
   * @param requiresStable whether logs with a pending cursor of a transaction get `isPending`
   *   instead of their last offset
   */
  async committed(name: string, reader?: MemberClaim, requiresStable = false): Promise<ReadonlyMap<string, Committed>> {
    const { index } = this.#with;
    const commits = await this.#run(name, {
      change: (group): readonly Omit<Committed, 'indexed'>[] => {
        if (group === undefined) return [];
        if (reader !== undefined) group.kafka.requireReader(reader);
        return [
          ...Array.from(group.cursors, ([log, { cursor, metadata = '' }]) => ({ log, offset: cursor, metadata })),
          ...addedPartitions(group, index).map(({ id }) => ({ log: id, offset: 0, metadata: '' })),
          ...(requiresStable ? group.pendingLogs : []).map((log) => ({
            log,
            offset: -1,
            metadata: '',
            isPending: true,
          })),
        ];
      },
    });
    return new Map(commits.map((commit) => [commit.log, { ...commit, indexed: index.get(commit.log) }]));
  }

  /**
   * Deletes cursors, except those in topics that members read.
   *
   * @returns these topics
   */
  deleteOffsets(
    name: string,
    logs: readonly { readonly topic: string; readonly log: string }[],
  ): Promise<ReadonlySet<string>> {
    return this.#run(name, {
      change: (group, nowMs) => {
        if (group === undefined) throw new GroupRefusal('GROUP_ID_NOT_FOUND', 'there is no such group');
        takeFromNativeMembers(group, nowMs, 'NON_EMPTY_GROUP');
        if (group.pendingLogs.length > 0) {
          throw new GroupRefusal('NON_EMPTY_GROUP', 'an open transaction has offsets of the group: wait until it ends');
        }
        const { members, protocolType } = group.kafka.roster;
        if (members.length > 0 && protocolType !== 'consumer') {
          throw new GroupRefusal('NON_EMPTY_GROUP', 'the group has members: stop them first');
        }
        const subscribed = new Set(members.flatMap(({ profile }) => topicsOf(profile)));
        for (const { topic, log } of logs) if (!subscribed.has(topic)) group.commit({ log, offset: -1, metadata: '' });
        return subscribed;
      },
    });
  }

  /** The SDK's members appear without subscriptions and shares. `undefined`: there is no group. */
  describe(name: string): Promise<Roster | undefined> {
    return this.#run(name, { change: (group, nowMs) => group && rosterOf(group, nowMs) });
  }

  /** Sends the replies of groups whose changes are stored. */
  settled(groups: readonly Group[]): void {
    for (const group of groups) {
      for (const { ticket, answer } of group.kafka.takeReplies()) {
        this.#waiting.get(ticket)?.(answer);
        this.#waiting.delete(ticket);
      }
      this.#watch(group.name);
    }
  }

  /** The groups in memory no longer count. Their members find the coordinator again. */
  abandon(): void {
    for (const answer of this.#waiting.values()) answer(notCoordinator());
    this.#waiting.clear();
    for (const timer of this.#timers.values()) timer.cancel();
    this.#timers.clear();
  }

  close(): void {
    this.#isClosed = true;
    this.abandon();
  }

  /** Runs a round for a group when a session or a rebalance ends. */
  #watch(name: string): void {
    const { rounds, clock, isLeading } = this.#with;
    this.#timers.get(name)?.cancel();
    this.#timers.delete(name);
    const kafka = rounds.current(name)?.kafka;
    if (kafka === undefined || kafka.isIdle || this.#isClosed) return;
    const { dueMs } = kafka;
    const timer = clock.after(Math.min(Math.max(Math.ceil(dueMs - clock.monotonicMs()), 0), checkMs), () => {
      // A round would take the groups from the new coordinator.
      if (!isLeading()) rounds.resign();
      else if (clock.monotonicMs() < dueMs) this.#watch(name);
      // After a failure the group is read again with the next request.
      else this.#run(name, { change: () => {} }).catch(() => {});
    });
    this.#timers.set(name, timer);
  }

  /** Runs a request whose reply may come in a later round. */
  async #ask<Answer extends Joined | Synced | Assigned>(
    name: string,
    signal: AbortSignal | undefined,
    step: Omit<KafkaStep<void>, 'change'> & { readonly send: (group: Group, ticket: number, nowMs: number) => void },
  ): Promise<Answer> {
    const { reply } = await this.#run(name, {
      ...step,
      change: (group, nowMs) => {
        if (this.#isClosed) throw notCoordinator();
        this.#tickets += 1;
        step.send(existing(group), this.#tickets, nowMs);
        return { reply: new Promise<Reply['answer']>((resolve) => this.#waiting.set(this.#tickets, resolve)) };
      },
    });
    const answer = await untilAborted(reply, signal);
    if (answer instanceof GroupRefusal) throw answer;
    return answer as Answer;
  }

  async #run<Answer>(name: string, step: KafkaStep<Answer>): Promise<Answer> {
    const { isCreating = false, caller, growth, change } = step;
    const { rounds, index, clock, isLeading } = this.#with;
    await index.loaded();
    if (!isLeading()) throw notCoordinator();
    return await rounds.run({
      ...{ groups: [name], isCreating, caller, isKafka: true },
      growth: (find) => {
        const group = find(name);
        return group && growth?.(group);
      },
      change: (find, nowMs) => {
        const group = find(name);
        // An earlier step of this round has deleted the group. The client's retry creates it.
        if (group === undefined && isCreating) throw notReady('the group is being deleted');
        if (group !== undefined && group.kafka.size > 0) noteUse(group, clock.wallMs());
        const answer = change(group, nowMs);
        return () => answer;
      },
    });
  }
}

/** The room that commits need in the store. */
export function commitGrowth(group: Group, commits: readonly Commit[]): Growth {
  return cursorGrowth(
    group,
    commits.map((commit) => growthBy(commit, group)),
  );
}

/** Checks that a client may commit offsets in a transaction. @throws GroupRefusal */
export function acceptPending(
  found: Group | undefined,
  claim: MemberClaim,
  commits: readonly Commit[],
  nowMs: number,
): Group {
  if (found === undefined && claim.generation < 0) throw notReady('the group is being deleted');
  const group = existing(found);
  takeFromNativeMembers(group, nowMs, 'UNKNOWN_MEMBER_ID');
  group.kafka.requireTransactionalCommitter(
    claim,
    nowMs,
    commits.map(({ log }) => log),
  );
  return group;
}

function existing(group: Group | undefined): Group {
  if (group === undefined) throw unknownMember();
  return group;
}

/** The partitions without a cursor that are newer than a group, and than one with a cursor. */
function addedPartitions(group: Group, index: LogIndex): readonly IndexedLog[] {
  const firstAdded = new Map<string, number>();
  for (const id of group.cursors.keys()) {
    const { partitioned = '', place } = index.get(id) ?? {};
    const count = place?.earlierCounts?.find((each) => each > place.index);
    if (count !== undefined) firstAdded.set(partitioned, Math.min(count, firstAdded.get(partitioned) ?? count));
  }
  return [...firstAdded].flatMap(([name, first]) =>
    index
      .named(name)
      .filter((log) => (log.place?.index ?? 0) >= first && isNewer(log, group) && !group.cursors.has(log.id)),
  );
}

function growthBy({ log, offset, metadata }: Commit, { cursors }: Group): number {
  if (offset < 0) return 0;
  const stored = cursors.get(log);
  return jsonBytesOf(metadata) + (stored === undefined ? cursorBytes : -jsonBytesOf(stored.metadata ?? ''));
}

function rosterOf(group: Group, nowMs: number): Roster {
  const members = group.members(nowMs).map(({ id, report }) => ({
    id,
    profile: {
      ...{ sessionTimeoutMs: 0, rebalanceTimeoutMs: 0, protocolType: '', protocols: [], topics: [] },
      ...{ clientId: 'commitlog', host: report?.host ?? '', subject: '' },
    },
  }));
  return members.length === 0
    ? group.kafka.roster
    : { ...group.kafka.roster, phase: 'stable', assignor: undefined, members };
}

/** Kafka's clients may assign partitions themselves, so a pause can only keep them out. */
function admitMember(group: Group, nowMs: number): void {
  if (group.record.paused !== undefined) {
    const message = `the group is paused: run \`commitlog group resume ${shellArgument(group.name)}\`, or use another group`;
    throw new GroupRefusal('INCONSISTENT_GROUP_PROTOCOL', message);
  }
  takeFromNativeMembers(group, nowMs, 'INCONSISTENT_GROUP_PROTOCOL');
}

/** Takes the logs from members of the SDK that have expired. @throws `code` if one is alive */
function takeFromNativeMembers(group: Group, nowMs: number, code: GroupRefusal['code']): void {
  const members = group.members(nowMs);
  if (members.length === 0) {
    group.releaseAll();
    return;
  }
  // Owners that are only known from the store may have died. One lease shows it.
  if (members.every(({ report }) => report === undefined)) throw notReady('the group may have members');
  throw new GroupRefusal(code, "the group has members that use Commitlog's SDK: stop them, or use another group");
}

function notReady(reason: string): GroupRefusal {
  return new GroupRefusal('COORDINATOR_LOAD_IN_PROGRESS', `${reason}: try again`);
}

function notCoordinator(): GroupRefusal {
  return new GroupRefusal('NOT_COORDINATOR', 'another node coordinates the consumer groups');
}

function refusalOf(work: () => void): GroupRefusal | undefined {
  try {
    work();
    return undefined;
  } catch (error) {
    if (error instanceof GroupRefusal) return error;
    throw error;
  }
}
