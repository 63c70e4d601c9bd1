import type { PlacedConfiguration } from './configuration.js';
import type { Role } from './effect.js';
import type { Index, Term } from './entry.js';
import type { MemberId } from './member.js';
import type { MemberStatus } from './member-status.js';

/** State of a core. */
export interface CoreStatus {
  readonly self: MemberId;
  readonly role: Role;
  readonly term: Term;
  readonly vote: MemberId | null;
  readonly leader: MemberId | null;
  readonly firstIndex: Index;
  readonly lastIndex: Index;
  readonly lastTerm: Term;
  readonly durableIndex: Index;
  readonly commitIndex: Index;
  readonly configuration: PlacedConfiguration;
  /** Number of entries that the disk cannot read, and the lowest of them. */
  readonly unreadable: number;
  readonly firstUnreadable: Index | null;
  /** The disk is full, and data is refused. */
  readonly isStorageRefusing: boolean;
  /** This member leads and refuses data, because its own disk or those of a quorum are full. */
  readonly isRefusingData: boolean;
  readonly isHalted: boolean;
  /** The group has no work, and its members exchange no messages. */
  readonly isAsleep: boolean;
  /** The members, as the leader sees them. Empty on other members. */
  readonly members: readonly MemberStatus[];
}
