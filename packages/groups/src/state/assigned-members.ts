import { fenced, type Reply, rebalancing, requireCompatible, tooLarge, unknownMember } from './classic-members.js';
import {
  Holdings,
  type Partition,
  partitionKey,
  type Topic,
  type Topics,
  tooManyPartitions,
} from './kafka-holdings.js';
import { planOf, topicsOf } from './kafka-plan.js';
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

interface Member {
  id: string;
  profile: Profile;
  profileBytes: number;
  epoch: number;
  previousEpoch: number | undefined;
  /** False for a classic member that may still have any partition of its last generation. */
  isReported: boolean;
  heardMs: number;
  /** Since when it knows that it must give partitions up, or join again. */
  askedMs: number | undefined;
}

/** A heartbeat or a join. It is answered when the plan considers all requests of its round. */
interface Request {
  readonly ticket: number;
  readonly memberId: string;
  /** The member takes a step only if it still has this epoch. */
  readonly epoch: number;
  /** Absent if the member does not say which partitions it has. */
  readonly owns: ((partition: Partition) => boolean) | undefined;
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
  readonly #members: Map<string, Member> = new Map();
  readonly #holdings: Holdings<Member> = new Holdings();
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
    this.#assignor = roster.assignor ?? 'uniform';
    this.#phase = roster.phase;
    this.#generation = roster.generation;
    for (const { id, profile, epoch = roster.generation, previousEpoch, holdings } of roster.members) {
      const member = this.#add(id, profile, nowMs);
      Object.assign(member, { epoch, previousEpoch, isReported: holdings !== undefined });
      this.#holdings.load(member, holdings ?? []);
      if (this.#holdings.isRevoking(member)) member.askedMs = nowMs;
    }
  }

  get size(): number {
    return this.#members.size;
  }

  get isIdle(): boolean {
    return this.#members.size === 0;
  }

  get hasOnlyClassic(): boolean {
    return [...this.#members.values()].every(({ profile }) => isClassic(profile));
  }

  /** With the targets of the members, for display. */
  get roster(): Roster {
    return this.#rosterWith((member) => ({ target: this.#holdings.targetOf(member) }));
  }

  get dueMs(): number {
    return Math.min(...Array.from(this.#members.values(), endOf));
  }

  /** By how many bytes a request would enlarge the roster. */
  growthBy(request: JoinRequest | MemberHeartbeat): number {
    if ('epoch' in request && request.epoch < 0) return 0;
    const { instanceId } = 'profile' in request ? request.profile : request;
    const known = this.#members.get(request.memberId) ?? this.#withInstance(instanceId);
    const profile = 'profile' in request ? request.profile : profileAfter(request, known?.profile);
    return Math.max(jsonBytesOf([request.memberId, profile]) - (known?.profileBytes ?? 0), 0);
  }

  /** The one request of the new protocol: it joins, keeps the session alive, or leaves. */
  memberHeartbeat(request: MemberHeartbeat, ticket: number, nowMs: number): void {
    const { memberId, epoch, owned } = request;
    if (epoch < 0) {
      this.#stop(this.#named(request, false), epoch, nowMs);
      this.#replies.push({ ticket, answer: { epoch, partitions: [], isSettled: true } });
      return;
    }
    const isJoin = epoch === memberEpochs.joining;
    const known = isJoin ? this.#joiner(request) : this.#named(request, false);
    // The answer with the present epoch may have been lost.
    if (!isJoin && epoch !== known!.epoch && epoch !== known!.previousEpoch) {
      throw new GroupRefusal('FENCED_MEMBER_EPOCH', `expected the epoch ${known!.epoch}, got ${epoch}: join again`);
    }
    this.#admit(memberId, profileAfter(request, known?.profile), known, nowMs);
    const keys =
      owned && new Set(owned.flatMap(({ topicId, partitions }) => partitions.map((at) => partitionKey(topicId, at))));
    this.#requests.push({ ticket, memberId, epoch, owns: keys && (({ key }) => keys.has(key)) });
  }

  /** Of a classic member. It does not wait for others, and no member leads. */
  join({ memberId, newMemberId, profile, owned = [] }: JoinRequest, ticket: number, nowMs: number): void {
    const { instanceId } = profile;
    const known = memberId === '' ? this.#withInstance(instanceId) : this.#named({ memberId, instanceId }, true);
    if (known !== undefined && known.profile.instanceId !== instanceId) throw unknownMember();
    requireAssignable(profile);
    const others = [...this.#members.values()].filter((each) => each !== known && isClassic(each.profile));
    requireCompatible(
      profile,
      others.map((other) => other.profile),
    );
    const member = this.#admit(memberId || newMemberId, profile, known, nowMs);
    if (!member.isReported) {
      this.#holdings.claim(member, owned, this.#topics);
      member.isReported = true;
      this.#planned = undefined;
    }
    const names = new Set(owned.flatMap(({ topic, partitions }) => partitions.map((at) => `${topic}/${at}`)));
    const owns = ({ topic, index }: Partition): boolean => names.has(`${topic}/${index}`);
    this.#requests.push({ ticket, memberId: member.id, epoch: member.epoch, owns });
  }

  /** Of a classic member. */
  sync(request: SyncRequest, ticket: number, nowMs: number): void {
    const member = this.#currentClassic(request, nowMs);
    if (!member.isReported) throw rebalancing();
    const answer = { ...protocolOf(member), assignment: '', partitions: this.#holdings.assignedTo(member) };
    this.#replies.push({ ticket, answer });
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
    const memberId = name.memberId || (this.#withInstance(name.instanceId)?.id ?? '');
    this.#stop(this.#named({ ...name, memberId }), memberEpochs.leaving, nowMs);
  }

  /** @param logs the ids of the logs whose offsets it commits */
  requireCommitter(claim: MemberClaim, nowMs: number, logs: readonly string[]): void {
    if (claim.generation < 0 && this.#members.size === 0) return;
    const member = this.#named(claim);
    if (isClassic(member.profile)) this.#currentClassic(claim, nowMs);
    else this.#requireEpoch(member, claim.generation, logs);
  }

  /** For a member that reads the offsets of its new partitions. */
  requireReader(claim: MemberClaim): void {
    const member = this.#named(claim);
    if (!isClassic(member.profile)) this.#requireEpoch(member, claim.generation, []);
  }

  /** Removes silent and late members, renews the plan, and answers the requests. */
  settle(nowMs: number): void {
    for (const member of this.#members.values()) if (endOf(member) <= nowMs) this.#remove(member);
    const isReported = this.#isReported;
    const isPlanned = isReported && this.#renewPlan();
    for (const request of this.#requests.splice(0)) {
      this.#replies.push({ ticket: request.ticket, answer: this.#answer(request, isReported, nowMs) });
    }
    if (!isPlanned && !this.#isChanged) return;
    const isStable = isReported && [...this.#members.values()].every((member) => this.#holdings.isSettled(member));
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
    return [...this.#members.values()].every(({ isReported }) => isReported);
  }

  /** The member whose place a join takes; `undefined` for a new one. */
  #joiner({ memberId, instanceId }: MemberHeartbeat): Member | undefined {
    // A join may be a late copy. So a known member keeps its partitions, which it may be reading.
    if (this.#members.has(memberId)) return this.#named({ memberId, instanceId }, false);
    const former = this.#withInstance(instanceId);
    // A classic member does not say that it stops.
    if (former === undefined || isAway(former) || isClassic(former.profile)) return former;
    const message = 'another process has this group.instance.id: stop it, or wait until its session has ended';
    throw new GroupRefusal('UNRELEASED_INSTANCE_ID', message);
  }

  /** Adds a member, or updates a known one. Another id fences the former process. */
  #admit(id: string, profile: Profile, known: Member | undefined, nowMs: number): Member {
    const isSame = known?.id === id && textOf(known.profile) === textOf(profile);
    const profileBytes = isSame ? known.profileBytes : this.#requireRoom(id, profile, known);
    const member = known ?? this.#add(id, profile, nowMs);
    if (member.id !== id || isAway(member)) {
      this.#members.delete(member.id);
      this.#members.set(id, member);
      this.#restart(member, memberEpochs.joining);
    }
    Object.assign(member, { id, profile, profileBytes, heardMs: nowMs });
    if (!isSame) [this.#planned, this.#isChanged] = [undefined, true];
    return member;
  }

  /** @returns the size of the profile */
  #requireRoom(id: string, profile: Profile, known: Member | undefined): number {
    const bytes = jsonBytesOf([id, profile]);
    const others = [...this.#members.values()].filter((member) => member !== known);
    const sum = others.reduce((all, { profileBytes }) => all + profileBytes, bytes);
    if (others.length >= kafkaLimits.members || sum > kafkaLimits.profilesBytes) throw tooLarge();
    return bytes;
  }

  #add(id: string, profile: Profile, nowMs: number): Member {
    const member = {
      ...{ id, profile, profileBytes: jsonBytesOf([id, profile]), heardMs: nowMs, askedMs: undefined },
      ...{ epoch: memberEpochs.joining, previousEpoch: undefined, isReported: true },
    };
    this.#members.set(id, member);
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
    [this.#planned, this.#isChanged] = [undefined, true];
  }

  #remove(member: Member): void {
    this.#members.delete(member.id);
    this.#holdings.remove(member);
    [this.#planned, this.#isChanged] = [undefined, true];
  }

  /** @returns whether the members or their topics had changed */
  #renewPlan(): boolean {
    const isCurrent = ([name, topic]: [string, Topic | undefined]): boolean =>
      this.#topics.topicOf(name)?.id === topic?.id;
    if (this.#planned !== undefined && [...this.#planned].every(isCurrent)) return false;
    const members = [...this.#members.values()];
    const names = new Set(members.flatMap(({ profile }) => topicsOf(profile)));
    this.#planned = new Map(Array.from(names, (name) => [name, this.#topics.topicOf(name)]));
    const { assignor, targets } = planOf(members, this.#planned, (key) => this.#holdings.nextOwnerOf(key)?.id);
    this.#assignor = assignor;
    this.#holdings.aimAt(targets);
    for (const member of members.filter(isAway)) {
      // It reads nothing, so others need not wait for it.
      if (!this.#holdings.revoke(member)) continue;
      this.#holdings.release(member, () => false);
      this.#isChanged = true;
    }
    return true;
  }

  #answer({ memberId, epoch, owns }: Request, canMove: boolean, nowMs: number): Reply['answer'] {
    const member = this.#members.get(memberId);
    if (member === undefined) return unknownMember();
    if (member.epoch === epoch) {
      const isMoved = canMove && this.#step(member, owns);
      if (!this.#holdings.isRevoking(member)) member.askedMs = undefined;
      else member.askedMs = isMoved ? nowMs : (member.askedMs ?? nowMs);
      if (isMoved || epoch === memberEpochs.joining || isClassic(member.profile)) this.#raiseEpoch(member);
      // It would wait without an error for partitions that do not fit into the roster.
      if (canMove && !isMoved && this.#holdings.canGrant(member)) return tooManyPartitions();
    }
    return isClassic(member.profile) ? joinedBy(member) : this.#assigned(member);
  }

  /** @returns whether its partitions have changed */
  #step(member: Member, owns: Request['owns']): boolean {
    const holdings = this.#holdings;
    // A classic member has stopped to read the partitions that its join does not name.
    if (isClassic(member.profile)) holdings.revoke(member);
    const isReleased = owns !== undefined && holdings.release(member, owns);
    if (holdings.isRevoking(member)) return isReleased;
    return holdings.revoke(member) || holdings.grant(member) || isReleased;
  }

  #raiseEpoch(member: Member): void {
    this.#generation += 1;
    member.previousEpoch = member.epoch > 0 && !isClassic(member.profile) ? member.epoch : undefined;
    member.epoch = this.#generation;
    this.#isChanged = true;
  }

  #assigned(member: Member): Assigned {
    return {
      ...{ epoch: member.epoch, pattern: member.profile.pattern, partitions: this.#holdings.assignedTo(member) },
      isSettled: this.#planned !== undefined && this.#holdings.isSettled(member),
    };
  }

  /**
   * A request can cross the answer that raises the epoch. It counts if the member has kept these
   * logs, because no other member can have had them in between.
   */
  #requireEpoch(member: Member, epoch: number, logs: readonly string[]): void {
    if (epoch === member.epoch && !isAway(member)) return;
    const isKept = (log: string): boolean => this.#holdings.has(member, this.#topics.partitionKeyOf(log) ?? '');
    if (epoch === member.previousEpoch && logs.every(isKept)) return;
    throw new GroupRefusal('STALE_MEMBER_EPOCH', `expected the epoch ${member.epoch}, got ${epoch}`);
  }

  /** Extends its session. */
  #currentClassic(claim: MemberClaim, nowMs: number): Member {
    const member = this.#named(claim, true);
    if (claim.generation !== member.epoch) {
      const message = `expected the generation ${member.epoch}, got ${claim.generation}: join again`;
      throw new GroupRefusal('ILLEGAL_GENERATION', message);
    }
    member.heardMs = nowMs;
    return member;
  }

  /** @param isOfClassic the protocol of the request. Default: both have it */
  #named({ memberId, instanceId }: MemberName, isOfClassic?: boolean): Member {
    const member = instanceId === undefined ? this.#members.get(memberId) : this.#withInstance(instanceId);
    if (member === undefined) throw unknownMember();
    if (member.id !== memberId) throw fenced();
    if (isOfClassic === !isClassic(member.profile)) throw unknownMember();
    return member;
  }

  #withInstance(instanceId: string | undefined): Member | undefined {
    if (instanceId === undefined) return undefined;
    return [...this.#members.values()].find(({ profile }) => profile.instanceId === instanceId);
  }

  #rosterWith(moreOf: (member: Member) => Partial<KafkaMember>): Roster {
    const members = Array.from(this.#members.values(), (member) => {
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

/** The assignors of the usual clients. Their assignments contain nothing but partitions. */
const plainAssignors = new Set(['range', 'roundrobin', 'sticky', 'cooperative-sticky', 'RoundRobinAssigner']);

/** @throws GroupRefusal unless the coordinator can assign partitions to this classic member */
export function requireAssignable({ protocolType, protocols: [first] }: Profile): void {
  if (protocolType === 'consumer' && plainAssignors.has(first?.name ?? '')) return;
  const message = `a classic member with the assignor ${JSON.stringify(first?.name.slice(0, 64))} cannot share a group with members that have group.protocol=consumer: stop all members before you change the protocol, or use another group`;
  throw new GroupRefusal('INCONSISTENT_GROUP_PROTOCOL', message);
}

/** A heartbeat leaves out what has not changed. */
function profileAfter(request: MemberHeartbeat, known: Profile | undefined): Profile {
  const before = request.epoch === memberEpochs.joining ? undefined : known;
  const { instanceId = known?.instanceId, topics = before?.topics ?? [], assignor = before?.assignor } = request;
  const { rebalanceTimeoutMs = before?.rebalanceTimeoutMs ?? 0, sender, matches } = request;
  const pattern = (request.pattern ?? before?.pattern) || undefined;
  const matchedBefore = pattern === before?.pattern ? before?.matched : undefined;
  const matched = matches?.pattern === pattern ? matches?.topics : matchedBefore;
  const { sessionTimeoutMs, clientId, host, subject } = sender;
  return {
    ...{ instanceId, sessionTimeoutMs, rebalanceTimeoutMs, protocolType: 'consumer', protocols: [], topics },
    ...{ clientId, host, subject, assignor, pattern, matched },
  };
}

/** The same for equal profiles, in any order of their fields. */
function textOf(profile: Profile): string {
  const fields = Object.entries(profile).filter(([, value]) => value !== undefined);
  return JSON.stringify(fields.sort(([one], [other]) => (one < other ? -1 : 1)));
}

function isAway({ epoch }: Member): boolean {
  return epoch === memberEpochs.away;
}

/** When a member is removed, unless it sends a request or does what it was asked for. */
function endOf({ heardMs, askedMs = Number.POSITIVE_INFINITY, profile }: Member): number {
  const patienceMs = Math.max(profile.rebalanceTimeoutMs, kafkaLimits.sessionTimeoutMs.min);
  return Math.min(heardMs + profile.sessionTimeoutMs, askedMs + patienceMs);
}

function protocolOf({ profile }: Member): Pick<Roster, 'protocolType' | 'protocol'> {
  return { protocolType: profile.protocolType, protocol: profile.protocols[0]!.name };
}

function joinedBy(member: Member): Joined {
  return { ...protocolOf(member), generation: member.epoch, leader: '', memberId: member.id, members: [] };
}
