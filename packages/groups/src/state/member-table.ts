import { fenced, tooLarge, unknownMember } from './classic-members.js';
import { IdOffers } from './id-offers.js';
import {
  GroupRefusal,
  isClassic,
  type JoinRequest,
  jsonBytesOf,
  kafkaLimits,
  type MemberName,
  memberEpochs,
  type Profile,
} from './kafka-protocol.js';

export interface Member {
  id: string;
  profile: Profile;
  profileBytes: number;
  epoch: number;
  previousEpoch: number | undefined;
  /** The keys of the partitions that came with its epoch. A new coordinator does not know them. */
  granted?: ReadonlySet<string>;
  /** False for a classic member that may still have any partition of its last generation. */
  isReported: boolean;
  heardMs: number;
  /** Since when it must give partitions up, or join again. */
  askedMs: number | undefined;
}

/**
 * The members of a group whose partitions the coordinator assigns. Finds the sender of a request,
 * and throws {@link GroupRefusal} if that is unknown, fenced, or has the other protocol.
 */
export class MemberTable {
  readonly offers: IdOffers = new IdOffers();
  readonly #members: Map<string, Member> = new Map();

  get size(): number {
    return this.#members.size;
  }

  get all(): readonly Member[] {
    return [...this.#members.values()];
  }

  get(id: string): Member | undefined {
    return this.#members.get(id);
  }

  withInstance(instanceId: string | undefined): Member | undefined {
    return instanceId === undefined ? undefined : this.all.find(({ profile }) => profile.instanceId === instanceId);
  }

  /** The sender of a request that both protocols have. */
  named({ memberId, instanceId }: MemberName): Member {
    const member = instanceId === undefined ? this.get(memberId) : this.withInstance(instanceId);
    if (member === undefined) throw unknownMember();
    if (member.id !== memberId) throw fenced();
    return member;
  }

  namedClassic(name: MemberName): Member {
    const member = this.named(name);
    if (!isClassic(member.profile)) throw unknownMember();
    return member;
  }

  /** The sender of a request with `group.protocol=consumer`. */
  namedConsumer(name: MemberName): Member {
    const member = this.named(name);
    if (isClassic(member.profile)) throw unknownMember();
    return member;
  }

  /** The member whose place a first heartbeat takes; `undefined` for a new one. */
  consumerJoiner(name: MemberName): Member | undefined {
    // A join may be a late copy. So a known member keeps its partitions, which it may be reading.
    if (this.#members.has(name.memberId)) return this.namedConsumer(name);
    const former = this.withInstance(name.instanceId);
    // A classic member does not say that it stops.
    if (former === undefined || isAway(former) || isClassic(former.profile)) return former;
    const message = 'another process has this group.instance.id: stop it, or wait until its session has ended';
    throw new GroupRefusal('UNRELEASED_INSTANCE_ID', message);
  }

  /** The same for a classic join. */
  classicJoiner(request: JoinRequest): Member | undefined {
    const { memberId } = request;
    const { instanceId } = request.profile;
    if (memberId === '') {
      const former = this.withInstance(instanceId);
      if (former === undefined && this.size + this.offers.size >= kafkaLimits.members) throw tooLarge();
      return former;
    }
    if (this.offers.isAcceptedBy(request) && !this.#members.has(memberId)) return undefined;
    const member = this.namedClassic({ memberId, instanceId });
    if (member.profile.instanceId !== instanceId) throw unknownMember();
    return member;
  }

  /** @returns the size of the profile, which replaces that of `known` */
  requireRoom(id: string, profile: Profile, known: Member | undefined): number {
    const bytes = jsonBytesOf([id, profile]);
    const others = this.all.filter((member) => member !== known);
    const sum = others.reduce((all, { profileBytes }) => all + profileBytes, bytes);
    if (others.length >= kafkaLimits.members || sum > kafkaLimits.profilesBytes) throw tooLarge();
    return bytes;
  }

  add(id: string, profile: Profile, nowMs: number): Member {
    const member = {
      ...{ id, profile, profileBytes: jsonBytesOf([id, profile]), heardMs: nowMs, askedMs: undefined },
      ...{ epoch: memberEpochs.joining, previousEpoch: undefined, isReported: true },
    };
    this.#members.set(id, member);
    return member;
  }

  rename(member: Member, id: string): void {
    this.delete(member);
    member.id = id;
    this.#members.set(id, member);
  }

  delete(member: Member): void {
    this.#members.delete(member.id);
  }
}

export function isAway({ epoch }: Member): boolean {
  return epoch === memberEpochs.away;
}
