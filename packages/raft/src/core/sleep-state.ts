import type { MemberId } from './member.js';

/** The state with which a member decides when to sleep (`sleep.ts`). */
export class SleepState {
  isAsleep = false;
  /** The nodes that are heard at present. Missing if the group must not sleep. */
  heardNodes: ReadonlySet<string> | undefined;
  /** Whether many groups of this node are awake. */
  isCrowded = false;
  /** When there was work last. */
  busyAtMs = 0;
  /** The number that lets this follower sleep, or 0. */
  permit = 0;
  lastPermit: number;
  /** When this follower may wake its silent leader again. */
  reminderDueMs = 0;
  /** Members that may sleep because they trust this leader. */
  readonly sleepers: Set<MemberId> = new Set();
  /** The newest heartbeat round of this leader when it last let others sleep. */
  sleptRound = 0;

  /** @param permitBase another one after each restart, so that old messages name no valid permit */
  constructor(permitBase: number) {
    this.lastPermit = permitBase;
  }

  /** After a change of role. A message of the former leader must not let this member sleep. */
  wake(): void {
    this.isAsleep = false;
    this.permit = 0;
  }

  /** A new leader begins. */
  lead(nowMs: number): void {
    this.busyAtMs = nowMs;
    this.sleptRound = 0;
    this.sleepers.clear();
  }
}
