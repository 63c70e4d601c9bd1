import type { Catalog, CatalogLog, LogChanges } from '@commitlog/catalog';
import type { Follower } from '@commitlog/cluster';
import type { ServedLog } from '@commitlog/replicated-log';
import type { Call } from '../calls/call.js';
import type { LogPeer } from './log-peer.js';

/** All logs of the cluster, besides `default`. */
export interface Logs {
  readonly catalog: Catalog;
  readonly replicas: {
    /** The replica on this node, open; `undefined` if this node has none. */
    replicaOf(log: CatalogLog): Promise<ServedLog | undefined>;
    /** The replica on this node if it is open already. */
    openReplicaOf(log: Pick<CatalogLog, 'id' | 'carrier'>): ServedLog | undefined;
    /** The replica on this node if it leads the log. */
    leaderOf(log: CatalogLog): ServedLog | undefined;
  };
  readonly changes: Pick<LogChanges, 'next'>;
  /** Whether this node's copy of the catalog may lack changes from before its start. */
  readonly isCatchingUp?: boolean;
  /** Whether that copy gets no changes, because the disk is full. */
  readonly isFullFollower?: boolean;
  /** Whether this node knows a leader of the catalog. */
  readonly hasCatalogLeader?: boolean;
}

/** Where a log is. */
export interface LocatedLog {
  readonly log: CatalogLog;
  /** The replica on this node. */
  readonly replica: ServedLog | undefined;
  /** The other nodes that store the log; none until the first append. */
  readonly nodes: readonly string[];
}

/** Another node that gets the appends to a log. */
export interface Target {
  readonly node: string;
  /** This node's member, which names `node` as its leader. Absent without a replica. */
  readonly follower?: Follower;
  /** All other nodes that store the log. */
  readonly nodes: readonly string[];
}

/** The replica on this node that gets the appends to a log. */
export interface LocalAppender {
  readonly replica: ServedLog;
  readonly log: CatalogLog;
  /**
   * Pass it with the append. A new leader may apply a seal only after the log was found. Absent for
   * `default`, which is never sealed.
   */
  readonly expectedMetadata?: string;
}

/** The replica on this node, or another node. */
export type Appender = (LocalAppender & { readonly node?: undefined }) | (Target & { readonly replica?: undefined });

/**
 * Which log with a name is meant. This node's copy of the catalog may still have a deleted one
 * under the name of a new one.
 */
export interface WantedLog extends Omit<Call, 'log'> {
  /** Whether the leader of the catalog confirms the name. Default: only if there is a doubt. */
  readonly isCurrent?: boolean;
  /**
   * Whether the call is needed to free disk space. Then a node whose disk is too full to follow the
   * catalog asks the catalog's leader. Default: false.
   */
  readonly freesSpace?: boolean;
  /** Whether a deleted log that forks still read is found. Default: false. */
  readonly hasForksOnly?: boolean;
}

/** How a request to a log is answered, depending on where the log is. */
export interface Answers<T> extends WantedLog {
  readonly here: (replica: ServedLog, log: CatalogLog) => Promise<T>;
  /** The same call to another node. */
  readonly there: (peer: LogPeer) => Promise<T>;
  /** Nothing was appended yet, and no node stores the log. */
  readonly empty: (log: CatalogLog) => Promise<T> | T;
}
