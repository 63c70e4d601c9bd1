import type { GroupToRestore, ListedLog } from '@commitlog/agent';
import type { LogCopy } from '../log-copy.js';

/** What the sources of a restore have of a log's records. */
export interface FoundRecords {
  /** The newest first. */
  readonly copies: readonly LogCopy[];
  /** The time of the restore point that the log comes from, if a backup is the only source. */
  readonly pointTimeMs?: number | undefined;
  /** Why further copies cannot be read. */
  readonly unreadable?: readonly Error[];
  /** Whether nothing was appended to the log. */
  readonly isUnused?: boolean;
  /** Whether damage hides where the log ends. */
  readonly isEndLost?: boolean;
  /** Whether a backup's copy ends before the offset that its list has. */
  readonly endsEarly?: boolean;
  /** Whether the newest copy may be older than the cursors of consumer groups. */
  readonly mayLackResults?: boolean;
  /** What may be wrong with the newest copy. */
  readonly warnings?: readonly string[];
}

/** What a backup or stopped nodes have of a cluster. */
export interface FoundCluster {
  readonly clusterId?: string | undefined;
  /** The log `default`. */
  readonly first: FoundRecords;
  readonly others: readonly { readonly log: ListedLog; readonly found: FoundRecords }[];
  readonly groups: readonly GroupToRestore[];
  readonly warnings?: readonly string[];
  /** Damage that hides the last changes of the list of logs, and of the cursors. */
  readonly catalogDamage?: Error | undefined;
}
