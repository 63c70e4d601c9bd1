import { type Reply, rebalancing, unknownMember } from './classic-members.js';
import {
  Holdings,
  isFullyShared,
  ownsById,
  ownsByName,
  type Topic,
  type Topics,
  tooManyPartitions,
  topicIdOf,
} from './kafka-holdings.js';
import { planOf, topicsOf } from './kafka-plan.js';
import { isSame, profileAfter, requireClassicFit } from './kafka-profiles.js';
import {
  type Assigned,
  type Assignor,
  GroupRefusal,
  isClassic,
  type Joined,
  type JoinRequest,
  jsonBytesOf,
  type KafkaMember,
  kafkaLimits,
  type MemberClaim,
  type MemberHeartbeat,
  type MemberName,
  memberEpochs,
  type Phase,
  type Profile,
  type Roster,
  type SyncRequest,
} from './kafka-protocol.js';
import { isAway, type Member, MemberTable } from './member-table.js';

/** A heartbeat or a join. It is answered when the plan considers all requests of its round. */
interface Request {
  readonly ticket: number;
  readonly member: Member;
  /** A later request of the round may remove the member, or give it another id. */
  readonly memberId: string;
  /** The member takes a step only if it still has this epoch. */
  readonly epoch: number;
  /** A join gets a new epoch even without a step. */
  readonly isJoin: boolean;
  /** @returns whether the member's partitions have changed */
  readonly step: () => boolean;
  readonly answer: () => Joined | Assigned;
}

/**
 * The Kafka clients in a group whose partitions the coordinator assigns (KIP-848). It is used like
 * {@link ClassicMembers}.
 *
 * Each member moves towards the plan by itself, one step with each heartbeat. It first gives up the
 * partitions that the plan has for others, and then gets those that have become free. Each step
 * raises its epoch, so a request shows which step the member has seen.
 *
 * Classic members take the same steps with their joins. Their generation is their epoch.
 */
export class AssignedMembers {
  readonly #topics: Topics;
  readonly #members: MemberTable = new MemberTable();
  readonly #holdings: Holdings<Member>;
  /** The topics that the plan was made for; `undefined` if the members have changed since. */
  #planned: ReadonlyMap<string, Topic | undefined> | undefined;
  #assignor: Assignor;
  #phase: Phase;
  /** The last epoch that any member has got. */
  #generation: number;
  #requests: Request[] = [];
  #replies: Reply[] = [];
  #isChanged = false;

  /** @param roster may be that of a classic group */
  constructor(roster: Roster, topics: Topics, nowMs: number) {
    this.#topics = topics;
    this.#holdings = new Holdings(topics);
    this.#assignor = roster.assignor ?? 'uniform';
    this.#phase = roster.phase;
    this.#generation = roster.generation;
    const isShared = isFullyShared(roster, topics);
    for (const { id, profile, epoch = roster.generation, previousEpoch, holdings, share } of roster.members) {
      const member = this.#members.add(id, profile, nowMs);
      Object.assign(member, { epoch, previousEpoch, isReported: isShared || holdings !== undefined });
      if (isShared) this.#holdings.claim(member, share?.partitions ?? []);
      else this.#holdings.load(member, holdings ?? []);
      // Others wait for it, even if it sends no heartbeat.
      if (!member.isReported || this.#holdings.isRevoking(member)) member.askedMs = nowMs;
    }
  }

  get size(): number {
    return this.#members.size;
  }

  get isIdle(): boolean {
    return this.#members.size === 0;
  }

  get hasOnlyClassic(): boolean {
    return this.#members.all.every(({ profile }) => isClassic(profile));
  }

  /** With the targets of the members, for display. */
  get roster(): Roster {
    return this.#rosterWith((member) => ({ target: this.#holdings.targetOf(member) }));
  }

  get dueMs(): number {
    return Math.min(...this.#members.all.map(endOf));
  }

  /** By about how many bytes a request would enlarge the roster. */
  growthBy(request: JoinRequest | MemberHeartbeat): number {
    if ('epoch' in request && request.epoch < 0) return 0;
    const { instanceId } = 'profile' in request ? request.profile : request;
    const known = this.#members.get(request.memberId) ?? this.#members.withInstance(instanceId);
    const profile = 'profile' in request ? request.profile : profileAfter(request, known?.profile);
    const bytes = isSame(profile, known?.profile) ? 0 : jsonBytesOf([request.memberId, profile]);
    return Math.max(bytes - (known?.profileBytes ?? 0), 0) + this.#holdings.growthBy(topicsOf(profile));
  }

  /** The one request of the new protocol: it joins, keeps the session alive, or leaves. */
  memberHeartbeat(request: MemberHeartbeat, ticket: number, nowMs: number): void {
    const { memberId, epoch, owned } = request;
    if (epoch < 0) {
      this.#stop(this.#members.namedConsumer(request), epoch, nowMs);
      this.#replies.push({ ticket, answer: { epoch, partitions: [], isSettled: true } });
      return;
    }
    const isJoin = epoch === memberEpochs.joining;
    const known = isJoin ? this.#members.consumerJoiner(request) : this.#members.namedConsumer(request);
    // The answer with the present epoch may have been lost.
    if (!isJoin && epoch !== known!.epoch && epoch !== known!.previousEpoch) {
      throw new GroupRefusal('FENCED_MEMBER_EPOCH', `expected the epoch ${known!.epoch}, got ${epoch}: join again`);
    }
    const member = this.#admit(memberId, profileAfter(request, known?.profile), known, nowMs);
    const owns = ownsById(owned);
    // After a lost answer it takes no step. But its report counts: librdkafka does not repeat it.
    if (epoch === member.previousEpoch && this.#holdings.release(member, owns)) this.#isChanged = true;
    const step = (): boolean => this.#holdings.stepByHeartbeat(member, owns);
    this.#requests.push({ ticket, member, memberId, epoch, isJoin, step, answer: () => this.#assigned(member) });
  }

  /** Of a classic member. It does not wait for others, and no member leads. */
  join(request: JoinRequest, ticket: number, nowMs: number): void {
    const { memberId, newMemberId, profile, owned = [] } = request;
    const known = this.#members.classicJoiner(request);
    const others = this.#members.all.flatMap((each) => (each === known ? [] : each.profile));
    requireClassicFit(profile, others);
    this.#members.offers.requireId(request, nowMs);
    const member = this.#admit(memberId || newMemberId, profile, known, nowMs);
    if (!member.isReported) {
      this.#holdings.claim(member, owned);
      member.isReported = true;
      this.#membersChanged();
    }
    const { id, epoch } = member;
    const step = (): boolean => this.#holdings.stepByJoin(member, ownsByName(owned));
    this.#requests.push({ ticket, member, memberId: id, epoch, isJoin: true, step, answer: () => joinedBy(member) });
  }

  /** Of a classic member. */
  sync(request: SyncRequest, ticket: number, nowMs: number): void {
    const member = this.#currentClassic(request, nowMs);
    if (!member.isReported) throw rebalancing();
    // Its join may be from before the change, when the members elected the protocol.
    const { protocol = protocolOf(member) } = request;
    // It can claim any topic, but may know only of those in its profile.
    const topics = new Set(member.profile.topics);
    const partitions = this.#holdings.assignedTo(member).filter(({ topic }) => topics.has(topic));
    this.#replies.push({ ticket, answer: { protocolType: 'consumer', protocol, assignment: '', partitions } });
  }

  /** Of a classic member. The refusal makes it join for its next step. */
  heartbeat(claim: MemberClaim, nowMs: number): void {
    const member = this.#currentClassic(claim, nowMs);
    if (member.isReported && this.#planned === undefined) return;
    const isDone = member.isReported && !this.#holdings.shouldJoin(member);
    member.askedMs = isDone ? undefined : (member.askedMs ?? nowMs);
    if (!isDone) throw rebalancing();
  }

  /** An administrator names a static member by its instance id alone. */
  leave(name: MemberName, nowMs: number): void {
    if (this.#members.offers.withdraw(name.memberId)) return;
    const memberId = name.memberId || (this.#members.withInstance(name.instanceId)?.id ?? '');
    this.#stop(this.#members.named({ ...name, memberId }), memberEpochs.leaving, nowMs);
  }

  /**
   * Many programs commit all offsets that they know, also of partitions that they have given up.
   * A refusal would end them, and storing these offsets would undo the progress of a later owner,
   * even of one that has just left, or has given the partition back to this member.
   *
   * @returns those of the logs whose offsets must be stored
   */
  acceptCommit(claim: MemberClaim, nowMs: number, logs: readonly string[]): readonly string[] {
    if (claim.generation < 0 && this.#members.size === 0) return logs;
    const member = this.#members.named(claim);
    const unread = this.#unreadAmong(logs);
    if (isClassic(member.profile)) this.#currentClassic(claim, nowMs);
    else this.#requireEpoch(member, claim.generation, unread.size > 0 || member.granted === undefined);
    const grantedLater = claim.generation === member.epoch ? undefined : member.granted;
    return logs.filter((log) => {
      if (grantedLater?.has(this.#topics.partitionKeyOf(log) ?? '')) return false;
      const owner = this.#holdings.ownerOfLog(log);
      return owner === undefined ? unread.has(log) || !member.isReported : owner === member;
    });
  }

  /** For a member that reads the offsets of its new partitions. */
  requireReader(claim: MemberClaim): void {
    const member = this.#members.named(claim);
    if (!isClassic(member.profile)) this.#requireEpoch(member, claim.generation, false);
  }

  /** Removes silent and late members, renews the plan, and answers the requests. */
  settle(nowMs: number): void {
    this.#members.offers.expire(nowMs);
    for (const member of this.#members.all) if (endOf(member) <= nowMs) this.#remove(member);
    const isReported = this.#isReported;
    const isPlanned = isReported && this.#renewPlan(nowMs);
    for (const request of this.#requests.splice(0)) {
      this.#replies.push({ ticket: request.ticket, answer: this.#answer(request, isReported, nowMs) });
    }
    if (!isPlanned && !this.#isChanged) return;
    const isStable = isReported && this.#members.all.every((member) => this.#holdings.isSettled(member));
    const phase = this.#members.size === 0 ? 'empty' : isStable ? 'stable' : 'assigning';
    if (phase !== this.#phase) this.#isChanged = true;
    this.#phase = phase;
  }

  /** The plan is not stored. A successor makes the same one for a stable group. */
  takeChange(): Roster | undefined {
    if (!this.#isChanged) return undefined;
    this.#isChanged = false;
    return this.#rosterWith(() => ({}));
  }

  takeReplies(): readonly Reply[] {
    return this.#replies.splice(0);
  }

  /** Whether the owners of all partitions are known. Before that, no partition moves. */
  get #isReported(): boolean {
    return this.#members.all.every(({ isReported }) => isReported);
  }

  /** Adds a member, or updates a known one. Another id fences the former process. */
  #admit(id: string, profile: Profile, known: Member | undefined, nowMs: number): Member {
    const isUnchanged = known?.id === id && isSame(known.profile, profile);
    const profileBytes = isUnchanged ? known.profileBytes : this.#members.requireRoom(id, profile, known);
    const member = known ?? this.#members.add(id, profile, nowMs);
    if (member.id !== id || isAway(member)) {
      this.#members.rename(member, id);
      this.#restart(member, memberEpochs.joining);
    }
    Object.assign(member, { profile, profileBytes, heardMs: nowMs });
    if (!isUnchanged) this.#membersChanged();
    return member;
  }

  /** A static member that will come back keeps its partitions until its session ends. */
  #stop(member: Member, epoch: number, nowMs: number): void {
    member.heardMs = nowMs;
    if (epoch === memberEpochs.away && member.profile.instanceId !== undefined) this.#restart(member, epoch);
    else this.#remove(member);
  }

  /** The process of a static member has ended, and with it its revocation. */
  #restart(member: Member, epoch: number): void {
    this.#holdings.release(member, () => false);
    Object.assign(member, { epoch, previousEpoch: undefined, askedMs: undefined, isReported: true });
    this.#membersChanged();
  }

  #remove(member: Member): void {
    this.#members.delete(member);
    this.#holdings.remove(member);
    this.#membersChanged();
  }

  #membersChanged(): void {
    this.#planned = undefined;
    this.#isChanged = true;
  }

  /** @returns whether the members or their topics had changed */
  #renewPlan(nowMs: number): boolean {
    const isCurrent = ([name, topic]: [string, Topic | undefined]): boolean => {
      const found = this.#topics.topicOf(name);
      return found?.id === topic?.id && found?.partitions === topic?.partitions;
    };
    if (this.#planned !== undefined && [...this.#planned].every(isCurrent)) return false;
    const members = this.#members.all;
    const names = new Set(members.flatMap(({ profile }) => topicsOf(profile)));
    this.#planned = new Map(Array.from(names, (name) => [name, this.#topics.topicOf(name)]));
    const { assignor, targets } = planOf(members, this.#planned, (key) => this.#holdings.nextOwnerOf(key)?.id);
    this.#assignor = assignor;
    this.#holdings.aimAt(targets);
    for (const member of members.filter(({ profile }) => isClassic(profile))) {
      // Its session may last 30 min, so the time counts even if it sends no heartbeat.
      if (this.#holdings.shouldJoin(member)) member.askedMs ??= nowMs;
    }
    for (const member of members.filter(isAway)) {
      // It reads nothing, so others need not wait for it.
      if (!this.#holdings.revoke(member)) continue;
      this.#holdings.release(member, () => false);
      this.#isChanged = true;
    }
    return true;
  }

  #answer(request: Request, canMove: boolean, nowMs: number): Reply['answer'] {
    const { member, memberId, epoch, isJoin, step, answer } = request;
    if (this.#members.get(memberId) !== member) return unknownMember();
    const isCurrent = member.epoch === epoch;
    const isMoved = isCurrent && canMove && step();
    if (!this.#holdings.isRevoking(member)) member.askedMs = undefined;
    else member.askedMs = isMoved ? nowMs : (member.askedMs ?? nowMs);
    if (!isCurrent) return answer();
    if (isMoved || isJoin) this.#raiseEpoch(member);
    // It would wait without an error for partitions that do not fit into the roster.
    return canMove && !isMoved && this.#holdings.canGrant(member) ? tooManyPartitions() : answer();
  }

  #raiseEpoch(member: Member): void {
    this.#generation += 1;
    member.previousEpoch = member.epoch > 0 && !isClassic(member.profile) ? member.epoch : undefined;
    member.epoch = this.#generation;
    member.granted = this.#holdings.takeGranted(member);
    this.#isChanged = true;
  }

  #assigned(member: Member): Assigned {
    return {
      ...{ epoch: member.epoch, pattern: member.profile.pattern, partitions: this.#holdings.assignedTo(member) },
      isSettled: this.#planned !== undefined && this.#holdings.isSettled(member),
    };
  }

  /** The logs that no member has or subscribes to. A new coordinator has no plan to ask yet. */
  #unreadAmong(logs: readonly string[]): ReadonlySet<string> {
    const free = logs.filter((log) => this.#holdings.ownerOfLog(log) === undefined);
    if (free.length === 0) return new Set();
    const names = new Set(this.#members.all.flatMap(({ profile }) => topicsOf(profile)));
    const ids = new Set(Array.from(names, (name) => this.#topics.topicOf(name)?.id));
    return new Set(free.filter((log) => !ids.has(topicIdOf(this.#topics.partitionKeyOf(log) ?? ''))));
  }

  /**
   * A request can cross the answer that raises the epoch, so the previous one usually counts.
   *
   * @param isDoubtful it names a log that the group does not read, or that the member may have got
   *   later. That offset can be neither stored safely nor ignored
   */
  #requireEpoch(member: Member, epoch: number, isDoubtful: boolean): void {
    if (epoch === member.epoch && !isAway(member)) return;
    if (epoch === member.previousEpoch && !isDoubtful) return;
    throw new GroupRefusal('STALE_MEMBER_EPOCH', `expected the epoch ${member.epoch}, got ${epoch}`);
  }

  /** Extends its session. */
  #currentClassic(claim: MemberClaim, nowMs: number): Member {
    const member = this.#members.namedClassic(claim);
    if (claim.generation !== member.epoch) {
      const message = `expected the generation ${member.epoch}, got ${claim.generation}: join again`;
      throw new GroupRefusal('ILLEGAL_GENERATION', message);
    }
    member.heardMs = nowMs;
    return member;
  }

  #rosterWith(moreOf: (member: Member) => Partial<KafkaMember>): Roster {
    const members = this.#members.all.map((member) => {
      const { id, profile, epoch, previousEpoch, isReported } = member;
      const holdings = isReported ? this.#holdings.of(member) : undefined;
      return { id, profile, epoch, previousEpoch, holdings, ...moreOf(member) };
    });
    return {
      ...{ phase: this.#phase, generation: this.#generation, assignor: this.#assignor },
      ...{ protocolType: 'consumer', protocol: this.#assignor, leader: '', members },
    };
  }
}

/** When a member is removed, unless it sends a request or does what it was asked for. */
function endOf({ heardMs, askedMs = Number.POSITIVE_INFINITY, profile }: Member): number {
  const patienceMs = Math.max(profile.rebalanceTimeoutMs, kafkaLimits.sessionTimeoutMs.min);
  return Math.min(heardMs + profile.sessionTimeoutMs, askedMs + patienceMs);
}

function protocolOf({ profile }: Member): string {
  return profile.protocols[0]!.name;
}

function joinedBy(member: Member): Joined {
  const { id: memberId, epoch: generation } = member;
  return { protocolType: 'consumer', protocol: protocolOf(member), generation, leader: '', memberId, members: [] };
}
