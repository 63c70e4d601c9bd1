import { GroupRefusal, type JoinRequest } from './kafka-protocol.js';

/** How long a client may take to join with the id that it was given, in ms. */
const offerMs = 30_000;

/**
 * The ids that were given to classic clients which have not joined yet (KIP-394). A client counts
 * only when it repeats its join with the id, so a lost answer leaves no member behind.
 */
export class IdOffers {
  /** The times of their expiry. */
  readonly #endsMs: Map<string, number> = new Map();

  get size(): number {
    return this.#endsMs.size;
  }

  /** When the next one expires; infinite without offers. */
  get dueMs(): number {
    return Math.min(...this.#endsMs.values());
  }

  isAcceptedBy({ memberId, profile }: JoinRequest): boolean {
    return profile.instanceId === undefined && this.#endsMs.has(memberId);
  }

  /** @throws GroupRefusal `MEMBER_ID_REQUIRED` if the client must first get an id */
  requireId({ memberId, newMemberId, profile, confirmsId }: JoinRequest, nowMs: number): void {
    if (memberId === '' && profile.instanceId === undefined && confirmsId) {
      this.#endsMs.set(newMemberId, nowMs + offerMs);
      throw new GroupRefusal('MEMBER_ID_REQUIRED', 'join again with this member id');
    }
    this.withdraw(memberId);
  }

  /** @returns whether the id was offered */
  withdraw(id: string): boolean {
    return this.#endsMs.delete(id);
  }

  expire(nowMs: number): void {
    for (const [id, endMs] of this.#endsMs) if (endMs <= nowMs) this.withdraw(id);
  }
}
