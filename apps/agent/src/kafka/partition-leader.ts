import type { LogLocation } from '@commitlog/broker';
import { errorCodes, type ResponseOf } from '@commitlog/kafka';
import type { KafkaBroker } from './brokers.js';

type TopicAnswer = NonNullable<ResponseOf<'Metadata'>['topics']>[number];
type PartitionAnswer = NonNullable<TopicAnswer['partitions']>[number];

/** The nodes of the cluster, as one of them sees them. */
export interface KnownNodes {
  /** Those that are up and listen for the client, by their ids. */
  readonly brokers: ReadonlyMap<string, Pick<KafkaBroker, 'nodeId'>>;
  /** The broker id of a node, also while it is down. */
  readonly idOf: (node: string) => number | undefined;
  /** Whether a node is down or cut off, and not merely slow. */
  readonly isMissing: (node: string) => boolean;
}

/**
 * Describes a partition in Metadata. Its leader is the known one, otherwise a replica, otherwise
 * any broker, which passes requests on. It has no leader if all its replicas are missing: clients
 * then hold its records back, and go on with the other partitions.
 *
 * @param location absent if the catalog has not answered
 */
export function partitionOf(
  partitionIndex: number,
  location: Pick<LogLocation, 'leader' | 'nodes'> | undefined,
  { brokers, idOf, isMissing }: KnownNodes,
): PartitionAnswer {
  const { leader = '', nodes = [] } = location ?? {};
  const idsOf = (some: readonly string[]): number[] => some.flatMap((node) => idOf(node) || []);
  const isrNodes = idsOf(nodes.filter((node) => brokers.has(node)));
  const replicas = { replicaNodes: idsOf(nodes), isrNodes, offlineReplicas: idsOf(nodes.filter(isMissing)) };
  const others = isrNodes.length > 0 ? isrNodes : idsOf([...brokers.keys()]);
  const leaderId = brokers.get(leader)?.nodeId ?? others[partitionIndex % others.length];
  if (leaderId === undefined || (nodes.length > 0 && nodes.every(isMissing))) {
    return { partitionIndex, leaderId: -1, errorCode: errorCodes.LEADER_NOT_AVAILABLE, ...replicas };
  }
  // In Kafka the leader is a replica, so a broker that only passes requests on appears as one.
  if (isrNodes.length === 0) return { partitionIndex, leaderId, replicaNodes: [leaderId], isrNodes: [leaderId] };
  return { partitionIndex, leaderId, ...replicas };
}
