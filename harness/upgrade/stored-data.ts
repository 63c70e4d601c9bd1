import type { Commitlog } from '@commitlog/client';
import type { ProcessCluster } from '../cluster/process-cluster.js';

/** The release that all nodes run while some data is written. */
export interface Writer {
  readonly cluster: ProcessCluster;
  /** The directory of the runnable release. */
  readonly release: string;
  /** Its highest protocol number. */
  readonly protocol: number;
  /** Its SDK. */
  readonly client: Commitlog;
}

/** The SDKs that continue with the data. */
export interface Clients {
  /** That of the release which takes over. */
  readonly successor: Commitlog;
  /** The successor, after the writer's SDK if that can work with the nodes, too. */
  readonly all: readonly Commitlog[];
}

/** One kind of data, which one release writes and backs up, and another one continues with. */
export interface StoredData {
  /** Checks and changes the data while the upgrade is not final. */
  work(clients: Clients): Promise<void>;
  /** Checks the data for the last time, and ends what was left unfinished. */
  finish(clients: Clients): Promise<void>;
  /** Checks that a cluster has the data as it was before the first call of `work`. */
  requireRestored(client: Commitlog, restored: ProcessCluster): Promise<void>;
}
