import {
  GroupRefusal,
  type Holding,
  jsonBytesOf,
  kafkaLimits,
  type MemberHeartbeat,
  type Roster,
  type Share,
  type TopicPartitions,
} from './kafka-protocol.js';

/** A partitioned log, or a plain log as a topic with one partition. */
export interface Topic {
  readonly id: string;
  readonly partitions: number;
}

/** The topics that exist now. */
export interface Topics {
  topicOf(name: string): Topic | undefined;
  /** The {@link partitionKey} of the log with this id. */
  partitionKeyOf(log: string): string | undefined;
}

export interface Partition {
  readonly key: string;
  readonly topic: string;
  readonly topicId: string;
  readonly index: number;
}

/** A topic that is created again has other partitions. */
export function partitionKey(topicId: string, index: number): string {
  return `${topicId}/${index}`;
}

export function topicIdOf(key: string): string {
  return key.slice(0, key.lastIndexOf('/'));
}

export function partitionOf(topic: string, topicId: string, index: number): Partition {
  return { key: partitionKey(topicId, index), topic, topicId, index };
}

/** Whether a member may still read a partition, by what its request says. */
export type Owns = (partition: Partition) => boolean;

interface Held {
  /** By their keys, including the revoked ones. */
  readonly partitions: Map<string, Partition>;
  /** Those that the member must give up. */
  readonly revoked: Set<string>;
  /** Those that it has got since {@link Holdings.takeGranted}. */
  readonly granted: string[];
  /** The size of all in the roster. */
  bytes: number;
}

/**
 * Which member has each partition, and which one should have it. A partition is granted only while
 * no member has it, so it never has two owners.
 */
export class Holdings<Member> {
  readonly #topics: Topics;
  readonly #held: Map<Member, Held> = new Map();
  readonly #owners: Map<string, Member> = new Map();
  #targets: ReadonlyMap<Member, readonly Partition[]> = new Map();
  #nextOwners: ReadonlyMap<string, Member> = new Map();
  #bytes = 0;

  constructor(topics: Topics) {
    this.#topics = topics;
  }

  /** As they are stored. */
  of(member: Member): readonly Holding[] {
    const { partitions, revoked } = this.#heldBy(member);
    return holdingsOf(partitions.values(), revoked);
  }

  load(member: Member, holdings: readonly Holding[]): void {
    for (const { topic, topicId, partitions, revoked } of holdings) {
      for (const index of [...partitions, ...revoked]) this.#add(member, partitionOf(topic, topicId, index));
      for (const index of revoked) this.#heldBy(member).revoked.add(partitionKey(topicId, index));
    }
    this.#measure(member);
  }

  /** The partitions that a member may read. */
  assignedTo(member: Member): readonly TopicPartitions[] {
    return withoutRevoked(this.of(member));
  }

  targetOf(member: Member): readonly TopicPartitions[] {
    return withoutRevoked(holdingsOf(this.#targets.get(member) ?? [], new Set()));
  }

  /** The member that has the log with this id, even if it must give that up. */
  ownerOfLog(log: string): Member | undefined {
    return this.#owners.get(this.#topics.partitionKeyOf(log) ?? '');
  }

  /** The member that has a partition, or is about to get it. */
  nextOwnerOf(key: string): Member | undefined {
    const planned = this.#nextOwners.get(key);
    if (planned !== undefined && this.#held.has(planned)) return planned;
    const owner = this.#owners.get(key);
    return owner === undefined || this.#heldBy(owner).revoked.has(key) ? undefined : owner;
  }

  isRevoking(member: Member): boolean {
    return this.#heldBy(member).revoked.size > 0;
  }

  /** Whether a member has exactly the partitions that the plan has for it. */
  isSettled(member: Member): boolean {
    return !this.#hasSurplus(member) && this.#missing(member).length === 0;
  }

  /** Whether a member waits for a partition that is free. */
  canGrant(member: Member): boolean {
    return !this.isRevoking(member) && this.#missing(member).some(({ key }) => !this.#owners.has(key));
  }

  /** An eager member stops for each join. So it waits until all its new partitions are free. */
  shouldJoin(member: Member): boolean {
    const missing = this.#missing(member);
    return this.#hasSurplus(member) || (missing.length > 0 && missing.every(({ key }) => !this.#owners.has(key)));
  }

  /** About how many bytes the roster needs for those of the topics that are new to the group. */
  growthBy(names: readonly string[]): number {
    let bytes = 0;
    for (const name of names) {
      const topic = this.#topics.topicOf(name);
      if (topic === undefined || this.nextOwnerOf(partitionKey(topic.id, 0)) !== undefined) continue;
      const empty: Holding = { topic: name, topicId: topic.id, partitions: [], revoked: [] };
      bytes += jsonBytesOf(empty) + topic.partitions * `${topic.partitions - 1},`.length;
    }
    return Math.min(bytes, kafkaLimits.sharesBytes);
  }

  /** Replaces the plan. */
  aimAt(targets: ReadonlyMap<Member, readonly Partition[]>): void {
    this.#targets = targets;
    this.#nextOwners = new Map([...targets].flatMap(([member, all]) => all.map(({ key }) => [key, member] as const)));
  }

  /**
   * Moves a member with the new protocol towards the plan.
   *
   * @returns whether its partitions have changed
   */
  stepByHeartbeat(member: Member, owns: Owns): boolean {
    // A client never reports the release of a deleted topic whose name it has not learned.
    const exists = ({ topic, topicId }: Partition): boolean => this.#topics.topicOf(topic)?.id === topicId;
    const reads: Owns = (partition) => exists(partition) && owns(partition);
    const isReleased = this.release(member, reads);
    if (this.isRevoking(member)) return isReleased;
    if (!this.revoke(member)) return this.#grant(member) || isReleased;
    // librdkafka sends no further report if its new assignment equals what it has just reported.
    this.release(member, reads);
    return true;
  }

  /**
   * The same for a classic member. It has stopped to read the partitions that its join leaves out.
   *
   * @returns whether it has released or got any
   */
  stepByJoin(member: Member, owns: Owns): boolean {
    this.revoke(member);
    const isReleased = this.release(member, owns);
    return (!this.isRevoking(member) && this.#grant(member)) || isReleased;
  }

  /** Marks the partitions of a member that the plan has for others. @returns whether it has any */
  revoke(member: Member): boolean {
    const { partitions, revoked } = this.#heldBy(member);
    for (const key of partitions.keys()) if (this.#nextOwners.get(key) !== member) revoked.add(key);
    return revoked.size > 0;
  }

  /** Frees the revoked partitions that a member no longer has. @returns whether there were any */
  release(member: Member, owns: Owns): boolean {
    const { partitions, revoked } = this.#heldBy(member);
    const released = [...revoked].filter((key) => !owns(partitions.get(key)!));
    for (const key of released) for (const keys of [partitions, revoked, this.#owners]) keys.delete(key);
    if (released.length > 0) this.#measure(member);
    return released.length > 0;
  }

  /** Notes what a classic member still has from the time before the coordinator assigned. */
  claim(member: Member, owned: Share['partitions']): void {
    const claimed = owned.flatMap(({ topic: name, partitions }) => {
      const topic = this.#topics.topicOf(name);
      if (topic === undefined) return [];
      const existing = partitions.filter((index) => index >= 0 && index < topic.partitions);
      return existing.map((index) => partitionOf(name, topic.id, index));
    });
    if (!this.#take(member, claimed) && claimed.some(({ key }) => !this.#owners.has(key))) throw tooManyPartitions();
  }

  /** The keys of the partitions that a member has got since the last call. */
  takeGranted(member: Member): ReadonlySet<string> {
    return new Set(this.#heldBy(member).granted.splice(0));
  }

  remove(member: Member): void {
    const { partitions, bytes } = this.#heldBy(member);
    for (const key of partitions.keys()) this.#owners.delete(key);
    this.#bytes -= bytes;
    this.#held.delete(member);
  }

  /** Gives a member the free partitions that the plan has for it. @returns whether it got any */
  #grant(member: Member): boolean {
    return this.#take(member, this.#missing(member));
  }

  /** Takes the free ones, if all of these fit into the roster. */
  #take(member: Member, wanted: readonly Partition[]): boolean {
    const free = wanted.filter(({ key }) => !this.#owners.has(key));
    if (free.length === 0) return false;
    const { partitions, revoked, granted, bytes } = this.#heldBy(member);
    const needed = jsonBytesOf(holdingsOf([...partitions.values(), ...free], revoked));
    if (this.#bytes - bytes + needed > kafkaLimits.sharesBytes) return false;
    for (const partition of free) {
      this.#add(member, partition);
      granted.push(partition.key);
    }
    this.#measure(member);
    return true;
  }

  #add(member: Member, partition: Partition): void {
    this.#heldBy(member).partitions.set(partition.key, partition);
    this.#owners.set(partition.key, member);
  }

  #measure(member: Member): void {
    const held = this.#heldBy(member);
    const bytes = jsonBytesOf(this.of(member));
    this.#bytes += bytes - held.bytes;
    held.bytes = bytes;
  }

  #hasSurplus(member: Member): boolean {
    const keys = [...this.#heldBy(member).partitions.keys()];
    return this.isRevoking(member) || keys.some((key) => this.#nextOwners.get(key) !== member);
  }

  #missing(member: Member): readonly Partition[] {
    return this.#targets.get(member)?.filter(({ key }) => this.#owners.get(key) !== member) ?? [];
  }

  #heldBy(member: Member): Held {
    let held = this.#held.get(member);
    if (held === undefined) {
      held = { partitions: new Map(), revoked: new Set(), granted: [], bytes: 0 };
      this.#held.set(member, held);
    }
    return held;
  }
}

/**
 * Whether the shares of a classic group show the owners of all its partitions. A cooperative leader
 * leaves out those that their former owners still read.
 */
export function isFullyShared({ phase, assignor, members }: Roster, topics: Topics): boolean {
  if (assignor !== undefined || phase !== 'stable') return false;
  const shared = namesOf(members.flatMap(({ share }) => share?.partitions ?? []));
  return [...new Set(members.flatMap(({ profile }) => profile.topics))].every((name) =>
    Array.from({ length: topics.topicOf(name)?.partitions ?? 0 }).every((_, index) => shared.has(`${name}/${index}`)),
  );
}

/** A classic member names its topics. */
export function ownsByName(owned: Share['partitions']): Owns {
  const names = namesOf(owned);
  return ({ topic, index }) => names.has(`${topic}/${index}`);
}

/** A heartbeat has their ids. Without the list, the member may still read any partition. */
export function ownsById(owned: MemberHeartbeat['owned']): Owns {
  if (owned === undefined) return () => true;
  const keys = new Set(owned.flatMap(({ topicId, partitions }) => partitions.map((at) => partitionKey(topicId, at))));
  return ({ key }) => keys.has(key);
}

function namesOf(topics: Share['partitions']): ReadonlySet<string> {
  return new Set(topics.flatMap(({ topic, partitions }) => partitions.map((index) => `${topic}/${index}`)));
}

export function tooManyPartitions(): GroupRefusal {
  const message = `the assignments of a group have at most ${kafkaLimits.sharesBytes} bytes: use several groups`;
  return new GroupRefusal('GROUP_MAX_SIZE_REACHED', message);
}

export function withoutRevoked(holdings: readonly Holding[]): readonly TopicPartitions[] {
  return holdings.flatMap(({ topic, topicId, partitions }) =>
    partitions.length === 0 ? [] : { topic, topicId, partitions },
  );
}

function holdingsOf(partitions: Iterable<Partition>, revoked: ReadonlySet<string>): readonly Holding[] {
  const found = new Map<string, Holding & { partitions: number[]; revoked: number[] }>();
  for (const { key, topic, topicId, index } of partitions) {
    const holding = found.get(topicId) ?? { topic, topicId, partitions: [], revoked: [] };
    found.set(topicId, holding);
    (revoked.has(key) ? holding.revoked : holding.partitions).push(index);
  }
  return [...found.values()];
}
