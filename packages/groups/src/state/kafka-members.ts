import { AssignedMembers } from './assigned-members.js';
import { ClassicMembers, emptyRoster, type Reply, unknownMember } from './classic-members.js';
import type { Topics } from './kafka-holdings.js';
import { requireAssignable } from './kafka-profiles.js';
import {
  GroupRefusal,
  type JoinRequest,
  type MemberClaim,
  type MemberHeartbeat,
  type MemberName,
  memberEpochs,
  type Roster,
  type SyncRequest,
} from './kafka-protocol.js';

/**
 * The Kafka clients in one group, with either protocol. While one of them has the new protocol, the
 * coordinator assigns the partitions of all. Otherwise their leader does. So a rolling restart can
 * change the protocol in both directions.
 */
export class KafkaMembers {
  readonly #topics: Topics;
  #members: ClassicMembers | AssignedMembers;
  /** Those of the former protocol. */
  #replies: Reply[] = [];
  #isSwitched = false;

  /** @param nowMs the members in the roster have a full session from now on */
  constructor(roster: Roster, topics: Topics, nowMs: number) {
    this.#topics = topics;
    this.#members =
      roster.assignor === undefined
        ? new ClassicMembers(roster, topics, nowMs)
        : new AssignedMembers(roster, topics, nowMs);
  }

  get size(): number {
    return this.#members.size;
  }

  /** Whether it has no members, and expects none. */
  get isIdle(): boolean {
    return this.#members.isIdle;
  }

  get roster(): Roster {
    return this.#members.roster;
  }

  /** When {@link settle} has work without a request; infinite if nothing depends on the time. */
  get dueMs(): number {
    return this.#members.dueMs;
  }

  /** By how many bytes a request would enlarge the roster. */
  growthBy(request: JoinRequest | MemberHeartbeat): number {
    if (this.#members instanceof AssignedMembers) return this.#members.growthBy(request);
    if ('profile' in request) return this.#members.growthBy(request);
    // The first member with the new protocol costs as much as in an empty group.
    return new AssignedMembers(emptyRoster, this.#topics, 0).growthBy(request);
  }

  growthByShares(shares: SyncRequest['shares']): number {
    return this.#members instanceof ClassicMembers ? this.#members.growthByShares(shares) : 0;
  }

  join(request: JoinRequest, ticket: number, nowMs: number): void {
    if (this.#members instanceof AssignedMembers && this.#members.isIdle) this.#becomeClassic(nowMs);
    this.#members.join(request, ticket, nowMs);
  }

  sync(request: SyncRequest, ticket: number, nowMs: number): void {
    this.#members.sync(request, ticket, nowMs);
  }

  heartbeat(claim: MemberClaim, nowMs: number): void {
    this.#members.heartbeat(claim, nowMs);
  }

  leave(name: MemberName, nowMs: number): void {
    this.#members.leave(name, nowMs);
  }

  /**
   * Checks the sender of a commit.
   *
   * @param logs the ids of the logs whose offsets it commits
   * @returns those whose offsets must be stored
   */
  acceptCommit(claim: MemberClaim, nowMs: number, logs: readonly string[]): readonly string[] {
    if (this.#members instanceof AssignedMembers) return this.#members.acceptCommit(claim, nowMs, logs);
    this.#members.requireCommitter(claim, nowMs);
    return logs;
  }

  /** As {@link acceptCommit}, but refuses the logs which that leaves out. */
  requireCommitter(claim: MemberClaim, nowMs: number, logs: readonly string[] = []): void {
    const accepted = new Set(this.acceptCommit(claim, nowMs, logs));
    const foreign = logs.filter((log) => !accepted.has(log));
    if (foreign.length > 0) throw new GroupRefusal('UNKNOWN_MEMBER_ID', 'another member has the partition', foreign);
  }

  /**
   * Checks the sender of a transaction's offsets. Kafka's producers treat `REBALANCE_IN_PROGRESS`
   * and `STALE_MEMBER_EPOCH` as fatal there, so neither is thrown.
   */
  requireTransactionalCommitter(claim: MemberClaim, nowMs: number, logs: readonly string[]): void {
    // Older clients do not name the member.
    if (claim.generation < 0 && claim.memberId === '' && claim.instanceId === undefined) return;
    try {
      if (this.#members instanceof ClassicMembers) this.#members.requireGeneration(claim, nowMs);
      else this.requireCommitter(claim, nowMs, logs);
    } catch (error) {
      const isStale = error instanceof GroupRefusal && error.code === 'STALE_MEMBER_EPOCH';
      throw isStale ? new GroupRefusal('ILLEGAL_GENERATION', error.message) : error;
    }
  }

  /** Only the new protocol checks a member that reads offsets. */
  requireReader(claim: MemberClaim): void {
    if (this.#members instanceof AssignedMembers) this.#members.requireReader(claim);
  }

  memberHeartbeat(request: MemberHeartbeat, ticket: number, nowMs: number): void {
    const present = this.#members;
    if (present instanceof AssignedMembers) {
      present.memberHeartbeat(request, ticket, nowMs);
      return;
    }
    if (request.epoch !== memberEpochs.joining) throw unknownMember();
    const { roster } = present;
    for (const { profile } of roster.members) requireAssignable(profile);
    const next = new AssignedMembers(roster, this.#topics, nowMs);
    // First, so that a refusal leaves the group as it is.
    next.memberHeartbeat(request, ticket, nowMs);
    present.interrupt(nowMs);
    this.#switchTo(next);
  }

  settle(nowMs: number): void {
    const present = this.#members;
    present.settle(nowMs);
    if (present instanceof AssignedMembers && !present.isIdle && present.hasOnlyClassic) this.#becomeClassic(nowMs);
  }

  /** The roster, if it has changed since the last call. */
  takeChange(): Roster | undefined {
    const changed = this.#members.takeChange() ?? (this.#isSwitched ? this.#members.roster : undefined);
    this.#isSwitched = false;
    return changed;
  }

  /** The replies since the last call. Send them after the roster is stored. */
  takeReplies(): readonly Reply[] {
    return [...this.#replies.splice(0), ...this.#members.takeReplies()];
  }

  /** The members keep their epochs until the rebalance ends, so that they can commit before it. */
  #becomeClassic(nowMs: number): void {
    const { generation, protocolType, members } = this.#members.roster;
    const roster: Roster = {
      ...{ ...emptyRoster, generation, protocolType, phase: members.length === 0 ? 'empty' : 'joining' },
      members: members.map(({ id, profile, epoch }) => ({ id, profile, epoch })),
    };
    this.#switchTo(new ClassicMembers(roster, this.#topics, nowMs));
  }

  #switchTo(next: ClassicMembers | AssignedMembers): void {
    this.#replies.push(...this.#members.takeReplies());
    this.#members = next;
    this.#isSwitched = true;
  }
}
