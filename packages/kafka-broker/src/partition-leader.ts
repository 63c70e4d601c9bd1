import type { LogLocation } from '@commitlog/broker';
import { type NodeLiveness, oddUpTo } from '@commitlog/cluster';
import { errorCodes, type ResponseOf } from '@commitlog/kafka';
import type { KafkaBroker } from './brokers.js';

type TopicAnswer = NonNullable<ResponseOf<'Metadata'>['topics']>[number];
type PartitionAnswer = NonNullable<TopicAnswer['partitions']>[number];

/** The nodes of the cluster, as one of them sees them. */
export interface KnownNodes {
  /** All that can store logs, up or down. */
  readonly members: readonly string[];
  /** Those that are up and listen for the client, by their ids. */
  readonly brokers: ReadonlyMap<string, Pick<KafkaBroker, 'nodeId'>>;
  /** The broker id of a node, also while it is down, and without a listener. */
  readonly idOf: (node: string) => number | undefined;
  readonly liveness: Pick<NodeLiveness, 'isMissing'>;
  /** Those that are up, but have no working link to this one. */
  readonly unreachable: readonly string[];
  /** The nodes that are in sync in a Raft group; `undefined` if no leader has reported it. */
  readonly inSyncOf: (group: string) => readonly string[] | undefined;
}

/** A partition has no nodes before it is placed, or if the catalog has not answered. */
interface Partition extends Partial<LogLocation> {
  /** The replication factor of its topic. */
  readonly factor: number;
}

/**
 * Describes a partition in Metadata. Its leader is the known one, otherwise a replica, otherwise
 * any broker, which passes requests on. It has no leader if all its replicas are missing: clients
 * then hold its records back, and go on with the other partitions.
 */
export function partitionOf(partitionIndex: number, partition: Partition, known: KnownNodes): PartitionAnswer {
  const { leader = '', nodes = [], term, group, factor } = partition;
  const { brokers, idOf, liveness } = known;
  const isMissing = (node: string): boolean => liveness.isMissing(node);
  const inSync = (some: readonly string[]): string[] => inSyncAmong(some, group, known);
  const listening = nodes.filter((node) => brokers.has(node));
  const others = [inSync(listening), listening].find(({ length }) => length > 0) ?? [...brokers.keys()];
  // In term 0 the leader is a guess, which may name a node that is cut off.
  const isShown = term === 0 ? others.includes(leader) : brokers.has(leader);
  const shownLeader = isShown ? leader : (others[partitionIndex % others.length] ?? '');
  const stored = nodes.length > 0 ? nodes : placeholders(shownLeader, factor, known);
  const idsOf = (some: readonly string[]): number[] => some.flatMap((node) => idOf(node) || []);
  const replicas = {
    replicaNodes: idsOf(stored),
    isrNodes: idsOf(inSync(stored)),
    offlineReplicas: idsOf(stored.filter(isMissing)),
  };
  const leaderId = brokers.get(shownLeader)?.nodeId;
  if (leaderId === undefined || (nodes.length > 0 && nodes.every(isMissing))) {
    return { partitionIndex, leaderId: -1, errorCode: errorCodes.LEADER_NOT_AVAILABLE, ...replicas };
  }
  return { partitionIndex, leaderId, ...replicas };
}

/** Those of a partition's nodes that Kafka's clients are told are in sync. */
export function inSyncAmong(nodes: readonly string[], group: string | undefined, known: KnownNodes): string[] {
  const { liveness, unreachable, inSyncOf } = known;
  // Kafka cannot say "unknown", and an empty list would raise alarms with every new topic.
  const reported = group === undefined ? undefined : inSyncOf(group);
  return nodes.filter((node) => !liveness.isMissing(node) && (reported?.includes(node) ?? !unreachable.includes(node)));
}

/** As many nodes as the partition will get, because tools count them to learn the factor. */
function placeholders(leader: string, factor: number, { members, liveness }: KnownNodes): readonly string[] {
  const nodes = new Set([leader, ...members.filter((node) => !liveness.isMissing(node)), ...members]);
  return [...nodes].slice(0, oddUpTo(Math.min(factor, nodes.size)));
}
