import type { groupsV1 } from '@commitlog/api';
import type { RecoveryReport } from './crashes.js';
import type { Job, Subscription } from './group-records.js';
import type { EndedJob } from './jobs.js';
import type { Contact, MemberConnection } from './lease.js';
import type { ProgressReport } from './progress.js';
import type { SupersededLetters } from './superseded-letters.js';

/** A member of the SDK, as its group knows it. */
export interface Member {
  readonly id: string;
  contact: Contact;
  /** Its lease has ended. It keeps its logs because its connection is open, but gets no others. */
  isLapsed: boolean;
  /**
   * The last request. Absent for an owner that this coordinator only knows from the store: it keeps
   * its logs for one lease.
   */
  report: MemberReport | undefined;
  /** The version of its selection that the plan considers. */
  version: number;
  /** The logs that it has, or is giving up. */
  readonly logs: Set<string>;
  /** The logs in which it has kept jobs. */
  readonly keptLogs: Set<string>;
}

/** The logs that a member reads and may consume. They change with the catalog and the policy. */
export interface Selection {
  readonly logs: ReadonlySet<string>;
  /** For the replay of shared logs: the slots that the member has in their sources. */
  readonly slots?: ReadonlyMap<string, number>;
  /** Changes whenever `logs` does. */
  readonly version: number;
}

/** Where to begin to read a log. */
export type From = 'start' | 'end' | { readonly time: number } | { readonly offset: number };

/** What a member says in one request. */
export interface MemberReport {
  readonly id: string;
  readonly selection: Selection;
  /** For logs without a cursor. */
  readonly from: From;
  readonly held: readonly HeldReport[];
  readonly connection?: MemberConnection | undefined;
  /** The member stops: it gives its logs up, and gets no others. */
  readonly isLeaving: boolean;
  readonly outputLog?: string | undefined;
  readonly delayMs?: number | undefined;
  readonly takesReplays?: boolean | undefined;
  readonly progressFormat?: string | undefined;
  readonly takesNotes?: boolean | undefined;
  readonly sharesKeys?: boolean | undefined;
  readonly keepsReplay?: boolean | undefined;
  readonly endedJobs?: readonly EndedJob[] | undefined;
  /** Absent for a replay, which the group need not remember. */
  readonly subscription: Subscription | undefined;
  /** Only for display. */
  readonly host: string;
}

/** A log that a member has, or is giving up. */
export interface HeldReport {
  readonly log: string;
  readonly epoch: number;
  /** The next offset to process; `undefined` if it has not changed. */
  readonly cursor: number | undefined;
  readonly skipped: number;
  readonly isReleased: boolean;
  readonly unfinishedOffset?: number | undefined;
  readonly recovery?: RecoveryReport | undefined;
  readonly superseded?: SupersededLetters | undefined;
  readonly progress?: ProgressReport | undefined;
  readonly hasBegun?: boolean | undefined;
  readonly keptJobs?: readonly Job[] | undefined;
  readonly settledNotes?: readonly number[] | undefined;
  /** These four are only for display. */
  readonly slowHandler?: groupsV1.SlowHandler | undefined;
  readonly lastFailure?: groupsV1.RecordFailure | undefined;
  readonly wait?: groupsV1.LogWait | undefined;
  readonly retryErrors?: readonly groupsV1.RetryError[] | undefined;
}

/** A member of the SDK, and the epoch in which it has a log. */
export interface CursorOwner {
  readonly memberId: string;
  readonly epoch: number;
}
