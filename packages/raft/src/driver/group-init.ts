import type { Clock, Random } from '@commitlog/runtime';
import {
  type CoreSettings,
  defaultSettings,
  type EntryFormat,
  type MemberId,
  type Role,
  type Term,
  type TraceSink,
} from '../core/index.js';
import type { CommitHints } from './commit-hints.js';
import { isMemberId } from './inbox.js';
import type { StateMachine } from './machine.js';
import type { ProblemSink } from './problem.js';
import type { RaftStorage } from './storage.js';

export interface GroupInit extends Partial<Omit<CoreSettings, 'self'>> {
  readonly self: MemberId;
  /**
   * Number of applied entries after which a snapshot is written; 0, the default, disables automatic
   * snapshots. While another member receives the previous snapshot, the next one is delayed, by ten
   * times this number at most, because the transfer would have to restart.
   */
  readonly snapshotEvery?: number;
  /**
   * Number of entries that stay in the log before a snapshot, for members that are slightly behind.
   * Default: 1,000.
   */
  readonly trailing?: number;
  /**
   * Interval in ms at which a member without work asks its storage for space and calls `onIdle`.
   * Default: 300,000, so that thousands of idle groups cost little. Lower it for a group whose
   * status reports the state of the disk.
   */
  readonly idleCheckMs?: number;
}

export interface GroupComponents {
  readonly storage: RaftStorage;
  readonly machine: StateMachine;
  readonly clock: Clock;
  readonly random: Random;
  /**
   * The format of entries. Default: the proposed bytes. All members and the storage need the same
   * one.
   */
  readonly format?: EntryFormat;
  /** Default: those of the host. */
  readonly commits?: CommitHints | undefined;
  /** Receives every event from the first one on. `RaftGroup.watch` starts later, and can end. */
  readonly trace?: TraceSink;
  /** Called when role, term or leader changed. */
  readonly onRole?: (role: Role, term: Term, leader: MemberId | null, cause: string) => void;
  /**
   * Called when this member has stopped permanently because of its disk, its state machine or the
   * protocol. The process should exit.
   */
  readonly onFailed?: (error: unknown) => void;
  /**
   * Called within about a second after the group has begun to sleep because it has no work, and
   * every `idleCheckMs` while that lasts. The owner can release what the next call can open or
   * derive again.
   */
  readonly onIdle?: () => void;
  /**
   * Called within a step, when proposals no longer have to wait for a transfer of the leadership or
   * for a slow voter. An error that it throws fails the member.
   */
  readonly onResumed?: () => void;
  /** Called for problems that stop nothing. Default: the host's listener. */
  readonly onProblem?: ProblemSink;
}

/** Adds the default of each setting that is missing or `undefined`. */
export function withDefaults(init: GroupInit): CoreSettings {
  const given = Object.entries(init).filter(([, value]) => value !== undefined);
  return { ...defaultSettings, ...Object.fromEntries(given), self: init.self };
}

/** @throws RangeError that names the first invalid setting of the driver */
export function checkInit(init: GroupInit, tickMs: number): void {
  if (!isMemberId(init.self)) throw new RangeError(`self must be a node id, "@" and a storage id, got ${init.self}`);
  const { snapshotEvery = 0, trailing = 0, heartbeatMs = defaultSettings.heartbeatMs } = init;
  for (const [name, value] of Object.entries({ snapshotEvery, trailing })) {
    if (!Number.isSafeInteger(value) || value < 0) {
      throw new RangeError(`${name} must be a whole number of entries, 0 or more, got ${value}`);
    }
  }
  const { idleCheckMs } = init;
  if (idleCheckMs !== undefined && !(Number.isSafeInteger(idleCheckMs) && idleCheckMs > 0)) {
    throw new RangeError(`idleCheckMs must be a whole number of ms, 1 or more, got ${idleCheckMs}`);
  }
  // With slower ticks, heartbeats arrive too late to prevent an election.
  if (tickMs * 2 > heartbeatMs) {
    throw new RangeError(`heartbeatMs must be at least twice the host's tickMs, got ${heartbeatMs} and ${tickMs}`);
  }
}
