import type { OpenedProducer } from '@commitlog/replicated-log';
import type { Call } from './call.js';

/**
 * The log of an append. Only `append` passes `logId` on to other nodes. A producer needs none,
 * because its id is valid in one log only.
 */
export type AppendCall = Pick<Call, 'log' | 'logId' | 'elsewhere'>;

/** The log of a marker. The id decides, because a deleted log may have lost or changed its name. */
export interface MarkedLog {
  readonly name: string;
  /** `default` for the log with that name. */
  readonly id: string;
}

/** What the first node has found out about its client. It counts only in a forwarded call. */
export interface ForwardedRights {
  /** For a schedule log: the client has `admin` for the target. */
  readonly mayChangeCrons?: boolean | undefined;
}

export interface AppendOptions extends ForwardedRights {
  /** The offset that the first record must get. If the log ends elsewhere, nothing is appended. */
  readonly expectedOffset?: number | undefined;
  /** The consumer group that owns the batch's producer. Default: the caller owns it. */
  readonly group?: string | undefined;
  /**
   * The batch's producer was not opened: it has an id from `randomProducerId`, its own epoch, and
   * sequences of 31 bits, as in Kafka. The log registers it with its first batch. A batch after
   * a gap first waits for the earlier ones.
   */
  readonly registersProducer?: boolean | undefined;
  /**
   * With `registersProducer`: the batch belongs to its producer's open transaction. It is refused
   * with `PRODUCER_FENCED` unless the log has that transaction's `begin`, for this caller.
   */
  readonly isTransactional?: boolean | undefined;
  /**
   * The batch is refused with `NO_LEADER` if the session's previous append to the log has failed.
   */
  readonly needsPrevious?: boolean | undefined;
  /** Also appends keys that have left this partition, for clients that cannot choose another. */
  readonly allowsMovedKeys?: boolean | undefined;
}

/** Where a batch is, once a quorum has synced it. */
export interface Appended {
  readonly baseOffset: number;
  readonly term: number;
  /** In ms since 1970, by the leader's clock. */
  readonly appendTime: number;
  /** Whether an earlier attempt has appended it. */
  readonly isDuplicate: boolean;
}

export interface ProducerRequest {
  /** Opening a name again fences its previous user. Empty: a new producer. */
  readonly name: string;
  /** The consumer group that owns the producer. Default: the caller owns it. */
  readonly group?: string | undefined;
  /** The epoch in which the group has assigned the producer. */
  readonly groupEpoch?: number | undefined;
  /** The log may forget the producer when it is idle. Ignored with `group`. Default: false. */
  readonly isTemporary?: boolean | undefined;
  /** Orders the requests of one client, so that a delayed one cannot fence a later one. */
  readonly attempt?: { readonly clientId: bigint; readonly number: bigint } | undefined;
}

export interface ProducerAnswer extends OpenedProducer {
  /** Only in a partition: how its partitioned log divides records. */
  readonly partitioning?: { readonly count: number; readonly hash: string; readonly earlierCounts?: readonly number[] };
  /** Only in a partition: its id. */
  readonly logId?: string | undefined;
}

/** Why an append waits in a node. `docs/architecture.md` says what ends each wait. */
export type WaitReason =
  | 'lookup'
  | 'turn'
  | 'window'
  | 'commit'
  | 'order'
  | 'leader'
  | 'moving'
  | 'capacity'
  | 'sequence'
  | 'fence'
  | 'remote';

/** Gets the time that appends have waited, added up over the appends. It is called often. */
export type WaitObserver = (reason: WaitReason, waitedMs: number) => void;
