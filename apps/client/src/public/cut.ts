import type { GroupDetails } from './groups.js';
import type { LogDescription } from './logs.js';

/** @internal A log at the instant of a cut. `log.v1.CutEnd` explains the fields. */
export interface CutEnd {
  readonly startOffset: number;
  readonly endOffset: number;
  readonly stableEndOffset: number;
  readonly isClosed: boolean;
  readonly undecided: readonly { readonly producerId: number; readonly firstOffset: number }[];
  readonly version: string;
}

/** @internal What a client may see of a cluster at one instant. */
export interface ClusterCut {
  readonly id: string;
  readonly logs: readonly LogDescription[];
  /** By the id of the log. A log is absent if its end at that instant is unknown. */
  readonly ends: ReadonlyMap<string, CutEnd>;
  readonly partitioned: readonly LogDescription[];
  readonly groups: readonly GroupDetails[];
  /** Whether the cluster has logs or groups that the client may not see. */
  readonly hidden: { readonly logs: boolean; readonly groups: boolean };
}
