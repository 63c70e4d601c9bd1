import type {
  ChangeOptions,
  DeletedLog,
  LogSettings,
  NameOptions,
  OpenedPartitions,
  PartitionedEntry,
  PartitionedLog,
  WantedGrowth,
  WantedPartitions,
} from '@commitlog/catalog';
import type { Action, LogName } from './permissions.js';

export type Naming = Pick<NameOptions, 'isForced'>;
export type Condition = Omit<ChangeOptions, 'signal'>;
/** Marks the answer to a creation that has changed nothing. */
export type Existence = { readonly existed?: true };
export type Deletion = Pick<DeletedLog, 'isSealPending'>;

/** A log of any kind. Default of `id`: that of the log which has the name at first. */
export type MeantLog = LogName & { readonly id?: string | undefined };

export interface PageOptions {
  readonly prefix: string;
  /** The `next` of the previous page, or empty. */
  readonly after: string;
  /** At most 1,000. 0 means 100. */
  readonly limit: number;
  /** Lists the deleted logs instead. */
  readonly isDeleted: boolean;
}

export interface ListOptions extends PageOptions {
  /** Also lists the deleted logs that forks still read. */
  readonly hasForksOnly: boolean;
}

export interface Page<Log> {
  readonly logs: readonly Log[];
  /** Empty on the last page. */
  readonly next: string;
}

/** Methods without a comment are like those of `LogAdministration`. */
export interface PartitionedAdministration {
  /** For routing by key. It checks no permission: the call to the partition does. */
  find(
    name: string,
    options?: { readonly isCurrent?: boolean; readonly hasDeleted?: boolean },
  ): Promise<PartitionedLog | undefined>;
  /** Checks a permission for all partitions. Audits a denial. */
  require(action: Action, log: Pick<PartitionedLog, 'name' | 'count'>): void;
  /** Opens the partitions with any permission, or creates them with `admin`. */
  open(log: string, wanted: WantedPartitions, naming?: Naming): Promise<OpenedPartitions & Existence>;
  /** Creates the log at its first use, with `produce`. @throws ApiError `LOG_EXISTS` */
  createForAppend(log: string, wanted: Pick<WantedPartitions, 'count' | 'hash'>): Promise<OpenedPartitions>;
  /** Makes existing logs a partitioned log. */
  adopt(log: string, wanted: Pick<WantedPartitions, 'count' | 'hash'>): Promise<PartitionedLog>;
  describe(log: string): Promise<PartitionedEntry & { readonly revision: bigint }>;
  list(options: PageOptions): Promise<Page<PartitionedLog>>;
  change(log: string, settings: Partial<LogSettings>, condition?: Condition): Promise<PartitionedLog>;
  /** Adds partitions. Needs `admin` for the new ones, too. For a plain log, says how to copy it. */
  grow(log: Pick<MeantLog, 'name' | 'id'>, wanted: WantedGrowth): Promise<PartitionedLog>;
  /** The current number of partitions. Reads none of them. */
  count(log: string): Promise<number>;
  delete(log: string, condition?: Condition): Promise<PartitionedLog & Deletion>;
  undelete(log: string, newName?: string, naming?: Naming): Promise<PartitionedLog>;
  purge(log: string, id: string): Promise<PartitionedLog>;
}

/** The next records of a log that is being restored. */
export interface RestoredBatches {
  readonly log: string;
  readonly logId: string;
  /** Where the previous call has ended. */
  readonly fromOffset: number;
  /** Stamped data batches. May be empty. */
  readonly batches: Buffer;
}
