import type { Broker, NodeLogs } from '@commitlog/broker';
import type {
  ClusterView,
  Followers,
  Forwarding,
  Identity,
  InSyncReplicas,
  NodeLiveness,
  SystemGroup,
} from '@commitlog/cluster';
import type { KafkaCoordinator } from '@commitlog/groups';

/** What the handlers use of the node that they run on. */
export interface KafkaNode {
  readonly identity: Pick<Identity, 'nodeId' | 'clusterId'>;
  readonly broker: Broker;
  readonly logs: Pick<NodeLogs, 'replicas'>;
  readonly system: Pick<SystemGroup, 'store' | 'opened'>;
  /** Only that of the system group's leader is used. */
  readonly groups: KafkaCoordinator;
  readonly forwarding: Forwarding;
  readonly view: Pick<ClusterView, 'nodes'>;
  /** The nodes that were removed from the cluster. */
  readonly removed: ReadonlySet<string>;
  /** The zones of the nodes that have one. */
  readonly zones: ReadonlyMap<string, string>;
  readonly followers: Pick<Followers, 'unreachable'>;
  readonly inSync: Pick<InSyncReplicas, 'recent'>;
  /** The size of the largest batch that the cluster accepts now. */
  readonly batchBytesMax: () => number;
  readonly liveness: Pick<NodeLiveness, 'isMissing'>;
}
