import { IdOffers } from './id-offers.js';
import { isFullyShared, type Topics } from './kafka-holdings.js';
import {
  type Assigned,
  GroupRefusal,
  type Joined,
  type JoinRequest,
  jsonBytesOf,
  type KafkaMember,
  kafkaLimits,
  type MemberClaim,
  type MemberName,
  type Phase,
  type Profile,
  type Roster,
  type Share,
  type Synced,
  type SyncRequest,
} from './kafka-protocol.js';

/** The first member of an empty group waits this long, in ms, for others that start with it. */
const initialDelayMs = 250;
/** After the restart of a leader, its topics are checked at most this often, in ms. */
const topicsCheckMs = 1000;

/** The answer to a join, a sync or a new heartbeat. The caller has chosen the ticket. */
export interface Reply {
  readonly ticket: number;
  readonly answer: Joined | Synced | Assigned | GroupRefusal;
}

interface Member {
  id: string;
  profile: Profile;
  profileBytes: number;
  share: Share | undefined;
  /** Its own generation, from the time when the coordinator assigned. */
  epoch: number | undefined;
  heardMs: number;
  /** Its request that waits: a join while the group is `joining`, a sync while `assigning`. */
  ticket: number | undefined;
}

export const emptyRoster: Roster = {
  ...{ phase: 'empty', generation: 0, protocolType: '', protocol: '', leader: '' },
  members: [],
};

/**
 * The Kafka clients in one group, by the classic protocol. It has no clock and no store: it is told
 * the time, and notes the roster that must be stored before its replies are sent.
 *
 * A rebalance has two steps. All members join, and get a new generation. Then one of them, the
 * leader, assigns the partitions, and each member gets its share with a sync. Eager and cooperative
 * rebalancing differ only in the clients.
 *
 * Methods throw {@link GroupRefusal}. Call {@link settle} after them.
 */
export class ClassicMembers {
  readonly #topics: Topics;
  readonly #members: Map<string, Member> = new Map();
  readonly #offers: IdOffers = new IdOffers();
  #phase: Phase;
  #generation: number;
  #protocolType: string;
  #protocol: string;
  #leader: string;
  #isLeaderWatching: boolean;
  #phaseBeganMs: number;
  /** The joins are not complete before this time. */
  #gatheredMs = Number.NEGATIVE_INFINITY;
  #topicsCheckedMs = Number.NEGATIVE_INFINITY;
  #replies: Reply[] = [];
  #isChanged = false;

  /** @param nowMs the members in the roster have a full session from now on */
  constructor(roster: Roster, topics: Topics, nowMs: number) {
    this.#topics = topics;
    this.#phase = roster.phase;
    this.#generation = roster.generation;
    this.#protocolType = roster.protocolType;
    this.#protocol = roster.protocol;
    this.#leader = roster.leader;
    this.#phaseBeganMs = nowMs;
    for (const member of roster.members) this.#add(member, nowMs);
    // A roster stored by an earlier release does not note the restart of a static leader.
    this.#isLeaderWatching =
      roster.isLeaderWatching ??
      roster.members.some(({ id, profile }) => id === roster.leader && profile.instanceId === undefined);
  }

  get size(): number {
    return this.#members.size;
  }

  /** Whether it has no members, and expects none. */
  get isIdle(): boolean {
    return this.#members.size + this.#offers.size === 0;
  }

  get roster(): Roster {
    return {
      ...{ phase: this.#phase, generation: this.#generation, leader: this.#leader },
      ...{ protocolType: this.#protocolType, protocol: this.#protocol },
      isLeaderWatching: this.#isLeaderWatching,
      members: Array.from(this.#members.values(), ({ id, profile, share, epoch }) => ({ id, profile, share, epoch })),
    };
  }

  /** When {@link settle} has work without a request; infinite if nothing depends on the time. */
  get dueMs(): number {
    const absent = this.#absent();
    const times = [this.#offers.dueMs, ...absent.map(sessionEndOf)];
    if (this.#phase === 'joining' && absent.length === 0) times.push(this.#gatheredMs);
    else if (this.#phase === 'joining' || this.#phase === 'assigning') times.push(this.#phaseEndMs());
    return Math.min(...times);
  }

  /** By how many bytes a join would enlarge the roster. */
  growthBy({ memberId, profile }: JoinRequest): number {
    const known = this.#members.get(memberId) ?? this.#withInstance(profile.instanceId);
    return Math.max(jsonBytesOf(profile) - (known?.profileBytes ?? 0), 0);
  }

  /** The same for the leader's sync. */
  growthByShares(shares: SyncRequest['shares']): number {
    return this.#phase === 'assigning' && shares.size > 0 ? this.#bytesOf(shares) : 0;
  }

  /** The reply comes when the rebalance has its members, or at once if none is needed. */
  join(request: JoinRequest, ticket: number, nowMs: number): void {
    const { memberId, newMemberId, profile } = request;
    const known = this.#joiner(request);
    this.#requireFit(request, known);
    this.#offers.requireId(request, nowMs);
    const isCurrent = known !== undefined && this.#keepsGeneration(known, request);
    const member = known ?? this.#add({ id: memberId || newMemberId, profile }, nowMs);
    if (known === undefined) this.#isChanged = true;
    else if (memberId === '') this.#replace(known, newMemberId);
    Object.assign(member, { profile, profileBytes: jsonBytesOf(profile), heardMs: nowMs });
    this.#protocolType = profile.protocolType;
    if (isCurrent) {
      // A restarted leader is told its former id, so that it does not assign the partitions again.
      this.#replies.push({ ticket, answer: this.#joined(member) });
      return;
    }
    this.#rebalance(nowMs);
    this.#wait(member, ticket, nowMs);
  }

  /** The reply comes when the leader has sent the shares. */
  sync(request: SyncRequest, ticket: number, nowMs: number): void {
    const member = this.#current(request, nowMs);
    const { protocolType = this.#protocolType, protocol = this.#protocol, shares } = request;
    if (this.#phase === 'joining') throw rebalancing();
    if (protocolType !== this.#protocolType || protocol !== this.#protocol) {
      throw new GroupRefusal('INCONSISTENT_GROUP_PROTOCOL', `expected the protocol ${JSON.stringify(this.#protocol)}`);
    }
    if (this.#phase === 'assigning' && member.id === this.#leader) this.#assign(shares, nowMs);
    if (this.#phase === 'stable') this.#replies.push({ ticket, answer: this.#synced(member) });
    else this.#wait(member, ticket, nowMs);
  }

  heartbeat(claim: MemberClaim, nowMs: number): void {
    this.#current(claim, nowMs);
    if (this.#phase === 'joining') throw rebalancing();
  }

  /** An administrator names a static member by its instance id alone. */
  leave(name: MemberName, nowMs: number): void {
    if (this.#offers.withdraw(name.memberId)) return;
    const memberId = name.memberId || (this.#withInstance(name.instanceId)?.id ?? '');
    this.#remove(this.#named({ ...name, memberId }), nowMs);
  }

  /** Members may commit while joins are collected: they save their work before they join. */
  requireCommitter(claim: MemberClaim, nowMs: number): void {
    this.requireGeneration(claim, nowMs);
    if (this.#phase === 'assigning') throw rebalancing();
  }

  /** As {@link requireCommitter}, but in every phase. */
  requireGeneration(claim: MemberClaim, nowMs: number): void {
    if (claim.generation < 0 && this.#members.size === 0) return;
    this.#current(claim, nowMs);
  }

  /** Makes the members that wait for a reply join again. */
  interrupt(nowMs: number): void {
    for (const member of this.#members.values()) this.#reply(member, rebalancing(), nowMs);
  }

  /** Removes silent and late members, and completes the joins if it can. */
  settle(nowMs: number): void {
    this.#offers.expire(nowMs);
    // A member that waits for a reply cannot send heartbeats.
    for (const member of this.#absent()) if (sessionEndOf(member) <= nowMs) this.#remove(member, nowMs);
    if (this.#phase === 'assigning' && this.#phaseEndMs() <= nowMs) {
      for (const member of this.#absent()) this.#remove(member, nowMs);
    }
    if (this.#phase === 'stable' && !this.#isLeaderWatching) this.#checkTopics(nowMs);
    if (this.#phase !== 'joining') return;
    const isLate = this.#phaseEndMs() <= nowMs;
    // A static member may be restarting. It keeps its place until its session ends.
    const late = isLate ? this.#absent().filter(({ profile }) => profile.instanceId === undefined) : [];
    for (const member of late) this.#remove(member, nowMs);
    const isComplete = this.#absent().length === 0 && this.#gatheredMs <= nowMs;
    if (isLate || isComplete || this.#members.size === 0) this.#beginGeneration(nowMs);
  }

  /** The roster, if it has changed since the last call. */
  takeChange(): Roster | undefined {
    if (!this.#isChanged) return undefined;
    this.#isChanged = false;
    return this.roster;
  }

  /** The replies since the last call. Send them after the roster is stored. */
  takeReplies(): readonly Reply[] {
    return this.#replies.splice(0);
  }

  /**
   * In Java, only the process that has assigned the partitions watches for new ones (KAFKA-13435).
   * So the coordinator does that after its restart. Unlike KIP-814, this needs no recent client.
   */
  #checkTopics(nowMs: number): void {
    if (nowMs < this.#topicsCheckedMs + topicsCheckMs) return;
    this.#topicsCheckedMs = nowMs;
    if (!isFullyShared(this.roster, this.#topics)) this.#rebalance(nowMs);
  }

  /** The member that sends a join; `undefined` for a new one. */
  #joiner(request: JoinRequest): Member | undefined {
    const { memberId } = request;
    const { instanceId } = request.profile;
    if (memberId === '') return this.#withInstance(instanceId);
    if (this.#offers.isAcceptedBy(request)) return undefined;
    const member = this.#named({ memberId, instanceId });
    if (member.profile.instanceId === instanceId) return member;
    throw new GroupRefusal('UNKNOWN_MEMBER_ID', 'this member has joined with an instance id');
  }

  #requireFit({ memberId, profile }: JoinRequest, known: Member | undefined): void {
    const others = [...this.#members.values()].filter((member) => member !== known);
    const bytes = others.reduce((sum, { profileBytes }) => sum + profileBytes, jsonBytesOf(profile));
    const isFull = memberId === '' && known === undefined && others.length + this.#offers.size >= kafkaLimits.members;
    requireCompatible(
      profile,
      others.map((member) => member.profile),
    );
    if (isFull || bytes > kafkaLimits.profilesBytes) throw tooLarge();
  }

  /** Whether a member that joins again can continue in the present generation. */
  #keepsGeneration({ id, profile: before }: Member, { memberId, profile }: JoinRequest): boolean {
    if (this.#phase === 'joining' || profile.protocolType !== before.protocolType) return false;
    if (memberId === '') {
      // After a restart the metadata differs, because the member owns no partitions.
      const wishOf = ({ protocols, topics }: Profile): unknown => [
        protocols.map(({ name }) => name),
        topics.toSorted(),
      ];
      // Its former process may have given up partitions, and ended before the join that moves them.
      return isFullyShared(this.roster, this.#topics) && isSame(wishOf(profile), wishOf(before));
    }
    // The leader of a stable group joins to ask for a rebalance. After its restart, any may.
    const isFollower = this.#isLeaderWatching && id !== this.#leader;
    return isSame(profile.protocols, before.protocols) && (this.#phase === 'assigning' || isFollower);
  }

  #add({ id, profile, share, epoch }: KafkaMember, nowMs: number): Member {
    const member = { id, profile, profileBytes: jsonBytesOf(profile), share, epoch, heardMs: nowMs, ticket: undefined };
    this.#members.set(id, member);
    return member;
  }

  /** Gives a static member a new id, which fences its former process. */
  #replace(member: Member, id: string): void {
    this.#reply(member, fenced(), member.heardMs);
    if (member.id === this.#leader) this.#isLeaderWatching = false;
    this.#members.delete(member.id);
    member.id = id;
    this.#members.set(id, member);
    this.#isChanged = true;
  }

  #remove(member: Member, nowMs: number): void {
    this.#reply(member, unknownMember(), nowMs);
    this.#members.delete(member.id);
    this.#isChanged = true;
    this.#rebalance(nowMs);
  }

  #rebalance(nowMs: number): void {
    if (this.#phase === 'joining') return;
    if (this.#phase === 'empty') this.#gatheredMs = nowMs + initialDelayMs;
    this.interrupt(nowMs);
    this.#enter('joining', nowMs);
  }

  #beginGeneration(nowMs: number): void {
    const members = [...this.#members.values()];
    const joined = members.filter(({ ticket }) => ticket !== undefined);
    if (joined.length === 0 && members.length > 0) {
      // Only static members are left, and none of them can lead yet.
      this.#phaseBeganMs = nowMs;
      return;
    }
    this.#generation += 1;
    this.#protocol = electProtocol(members.map(({ profile }) => profile));
    this.#leader = (joined.find(({ id }) => id === this.#leader) ?? joined[0])?.id ?? '';
    this.#isLeaderWatching = true;
    this.#enter(members.length === 0 ? 'empty' : 'assigning', nowMs);
    for (const member of members) [member.share, member.epoch] = [undefined, undefined];
    for (const member of joined) this.#reply(member, this.#joined(member), nowMs);
  }

  #assign(shares: ReadonlyMap<string, Share>, nowMs: number): void {
    const bytes = this.#bytesOf(shares);
    if (bytes > kafkaLimits.sharesBytes) {
      const message = `expected assignments of at most ${kafkaLimits.sharesBytes} bytes, got ${bytes}: use several groups`;
      throw new GroupRefusal('UNKNOWN_SERVER_ERROR', message);
    }
    this.#enter('stable', nowMs);
    for (const member of this.#members.values()) {
      member.share = shares.get(member.id);
      this.#reply(member, this.#synced(member), nowMs);
    }
  }

  #bytesOf(shares: SyncRequest['shares']): number {
    return jsonBytesOf(Array.from(this.#members.keys(), (id) => shares.get(id)));
  }

  #enter(phase: Phase, nowMs: number): void {
    this.#phase = phase;
    this.#phaseBeganMs = nowMs;
    this.#isChanged = true;
  }

  #wait(member: Member, ticket: number, nowMs: number): void {
    // The client has given up on its earlier request.
    this.#reply(member, rebalancing(), nowMs);
    member.ticket = ticket;
  }

  /** Answers the request that a member waits for, if there is one. Its session begins again. */
  #reply(member: Member, answer: Reply['answer'], nowMs: number): void {
    if (member.ticket === undefined) return;
    this.#replies.push({ ticket: member.ticket, answer });
    member.ticket = undefined;
    member.heardMs = nowMs;
  }

  #joined({ id }: Member): Joined {
    const leader = this.#leader;
    return {
      ...{ generation: this.#generation, protocolType: this.#protocolType, protocol: this.#protocol },
      ...{ leader, memberId: id, members: id === leader ? this.roster.members : [] },
    };
  }

  #synced({ share }: Member): Synced {
    return { protocolType: this.#protocolType, protocol: this.#protocol, assignment: share?.assignment ?? '' };
  }

  /** The member of the present generation that sends a request. Extends its session. */
  #current(claim: MemberClaim, nowMs: number): Member {
    const member = this.#named(claim);
    const generation = member.epoch ?? this.#generation;
    if (claim.generation !== generation) {
      const message = `expected the generation ${generation}, got ${claim.generation}: join again`;
      throw new GroupRefusal('ILLEGAL_GENERATION', message);
    }
    member.heardMs = nowMs;
    return member;
  }

  #named({ memberId, instanceId }: MemberName): Member {
    const member = instanceId === undefined ? this.#members.get(memberId) : this.#withInstance(instanceId);
    if (member === undefined) throw unknownMember();
    if (member.id !== memberId) throw fenced();
    return member;
  }

  #withInstance(instanceId: string | undefined): Member | undefined {
    if (instanceId === undefined) return undefined;
    return [...this.#members.values()].find(({ profile }) => profile.instanceId === instanceId);
  }

  /** The members that wait for no reply. */
  #absent(): readonly Member[] {
    return [...this.#members.values()].filter(({ ticket }) => ticket === undefined);
  }

  #phaseEndMs(): number {
    const timeouts = Array.from(this.#members.values(), ({ profile }) => profile.rebalanceTimeoutMs);
    return this.#phaseBeganMs + Math.max(kafkaLimits.sessionTimeoutMs.min, ...timeouts);
  }
}

/** @throws GroupRefusal unless a classic member can be in one group with these others */
export function requireCompatible(profile: Profile, others: readonly Profile[]): void {
  const { min, max } = kafkaLimits.sessionTimeoutMs;
  if (profile.sessionTimeoutMs < min || profile.sessionTimeoutMs > max) {
    const message = `expected session.timeout.ms from ${min} to ${max}, got ${profile.sessionTimeoutMs}`;
    throw new GroupRefusal('INVALID_SESSION_TIMEOUT', message);
  }
  const names = [profile.protocolType, ...profile.protocols.map(({ name }) => name)];
  if (names.some(({ length }) => length === 0 || length > kafkaLimits.nameCharacters)) {
    const message = `expected 1 to ${kafkaLimits.nameCharacters} characters for the name and type of a protocol`;
    throw new GroupRefusal('INCONSISTENT_GROUP_PROTOCOL', message);
  }
  const profiles = [profile, ...others];
  const isSameType = profiles.every(({ protocolType }) => protocolType === profile.protocolType);
  if (!isSameType || commonProtocols(profiles).size === 0) {
    const message = 'expected an assignor that all members support: check partition.assignment.strategy';
    throw new GroupRefusal('INCONSISTENT_GROUP_PROTOCOL', message);
  }
}

function sessionEndOf({ heardMs, profile }: Member): number {
  return heardMs + profile.sessionTimeoutMs;
}

function commonProtocols(profiles: readonly Profile[]): ReadonlySet<string> {
  const [first = [], ...others] = profiles.map(({ protocols }) => new Set(protocols.map(({ name }) => name)));
  return new Set([...first].filter((name) => others.every((names) => names.has(name))));
}

/** Each member votes for the first of its protocols that all support. */
function electProtocol(profiles: readonly Profile[]): string {
  const common = commonProtocols(profiles);
  const votes = new Map<string, number>();
  for (const { protocols } of profiles) {
    const { name } = protocols.find((each) => common.has(each.name))!;
    votes.set(name, (votes.get(name) ?? 0) + 1);
  }
  return [...votes].sort((one, other) => other[1] - one[1])[0]?.[0] ?? '';
}

function isSame(one: unknown, other: unknown): boolean {
  return JSON.stringify(one) === JSON.stringify(other);
}

export function tooLarge(): GroupRefusal {
  const message = `a group has at most ${kafkaLimits.members} members, whose subscriptions have at most ${kafkaLimits.profilesBytes} bytes: use several groups`;
  return new GroupRefusal('GROUP_MAX_SIZE_REACHED', message);
}

export function rebalancing(): GroupRefusal {
  return new GroupRefusal('REBALANCE_IN_PROGRESS', 'the group is rebalancing: join again');
}

export function unknownMember(): GroupRefusal {
  return new GroupRefusal('UNKNOWN_MEMBER_ID', 'the group has no such member: join again without a member id');
}

export function fenced(): GroupRefusal {
  return new GroupRefusal('FENCED_INSTANCE_ID', 'another process has joined with this group.instance.id');
}
