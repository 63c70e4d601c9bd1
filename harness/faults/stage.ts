import { setTimeout as sleep } from 'node:timers/promises';
import { adminV1 } from '@commitlog/api';
import type { Network } from '../cluster/network.js';
import type { NodeProcess, ProcessCluster } from '../cluster/process-cluster.js';
import type { CompactedLoad } from './compaction/compacted-load.js';
import type { LoopDisks } from './disk.js';
import type { DiskThrottle } from './disk-throttle.js';
import type { KafkaLoad } from './kafka/kafka-load.js';
import type { Load } from './load.js';
import type { ManyLogsLoad } from './many-logs-load.js';

/** What a scenario works with: running nodes under load. */
export interface Stage {
  /** The number of this cycle, from 1. */
  readonly number: number;
  readonly cluster: ProcessCluster;
  /** The clients of `default`. */
  readonly load: Load;
  /** The clients of the other logs. Present if the scenario has `logs`. */
  readonly manyLogs?: ManyLogsLoad;
  /** Kafka's clients, for which `disturb` waits too. Present if the scenario has `hasKafka`. */
  readonly kafka?: KafkaLoad;
  /** The clients of a compacted log. Present if the scenario has `hasCompaction`. */
  readonly compacted?: CompactedLoad;
  /**
   * Runs `change`, and measures the longest time without an acknowledged append from its start
   * until 100 more records are acknowledged. These times are the scenario's `recoveryMs`.
   */
  readonly disturb: (change: () => Promise<void>) => Promise<void>;
  /** As `disturb`, but measures the longest time that a single append to any log takes. */
  readonly disturbAppends: (change: () => Promise<void>) => Promise<void>;
  /** One disk for each node. Present if the scenario needs `disks`. */
  readonly disks?: LoopDisks;
  /** The network between the nodes. Present if the scenario needs `network`. */
  readonly network?: Network;
  /** Slows the fsyncs of all nodes down. Present if the scenario needs `throttle`. */
  readonly throttle?: DiskThrottle;
}

type Need = 'disks' | 'network' | 'bucket' | 'throttle';

export interface Scenario {
  readonly name: string;
  /** Default number of cycles. */
  readonly cycles: number;
  /** Additional flags for all nodes. */
  readonly flags?: readonly string[];
  /**
   * `disks`: a file system for each node. `network`: a network namespace for each node. `bucket`:
   * an S3 server. `throttle`: slow fsyncs. Without them the scenario is skipped.
   */
  readonly needs?: Need | readonly Need[];
  /** Number of logs besides `default`. With them the cluster has five nodes instead of three. */
  readonly logs?: number;
  /** A released commit that the nodes run at first. Default: this source tree. */
  readonly release?: string;
  /** Number of writers of `default`. Default: 8. */
  readonly writers?: number;
  /** The writers use the SDK, so `recoveryMs` is what an application notices. */
  readonly isSdk?: true;
  /** The records are read only at the end. */
  readonly hasReaders?: false;
  /** The nodes listen for Kafka's clients, which run too. Needs `network`. */
  readonly hasKafka?: true;
  /** A compacted log has a writer and a table. */
  readonly hasCompaction?: true;
  /** Size of each disk. Default: 96. */
  readonly diskMebibytes?: number;
  /** Disturbs the cluster once. All nodes must run again at the end. */
  readonly cycle: (stage: Stage) => Promise<void>;
}

/** The part of a scenario that describes its cluster. */
export type Setup = Omit<Scenario, 'cycles' | 'cycle'>;

/** It runs for a time instead of in cycles, on nodes with default timeouts. */
export interface OverloadScenario extends Setup {
  readonly isOverload: true;
}

/** It has its own load, and runs once. */
export interface GrowingScenario extends Setup {
  readonly isGrowing: true;
}

/** It also runs once, on nodes with default segments. */
export interface BucketScenario extends Setup {
  readonly isBucket: true;
}

/** It runs once, with processes of workers. */
export interface SharesScenario extends Setup {
  readonly isShares: true;
}

/** It runs once, on nodes that serve all protocols. */
export interface QuotasScenario extends Setup {
  readonly isQuotas: true;
}

/** It has its own load and faults, on nodes that listen for Kafka's clients. */
export interface TransactionsScenario extends Setup {
  readonly isTransactions: true;
}

export type AnyScenario =
  | Scenario
  | OverloadScenario
  | GrowingScenario
  | BucketScenario
  | SharesScenario
  | QuotasScenario
  | TransactionsScenario;

export function needsOf({ needs = [] }: Setup): readonly Need[] {
  return [needs].flat();
}

/** Much longer than an election. */
const pauseMs = 3000;

/** Leaves a fault in place for 3 s. */
export async function pause(): Promise<void> {
  await sleep(pauseMs);
}

/** Connections fall silent, and data that was not synced is lost. */
export async function losePower({ cluster, network, disks }: Stage, nodes: readonly NodeProcess[]): Promise<void> {
  await network!.unplug(...nodes.map(({ name }) => name));
  await Promise.all(nodes.map((node) => disks!.of(node).cutPower()));
  await Promise.all(nodes.map((node) => cluster.signal(node, 'SIGKILL')));
}

export async function restorePower({ cluster, network, disks }: Stage, nodes: readonly NodeProcess[]): Promise<void> {
  for (const node of nodes) await disks!.of(node).restore();
  await network!.heal();
  await cluster.start(...nodes);
}

export async function followerOf(cluster: ProcessCluster): Promise<NodeProcess> {
  const leader = await cluster.leader();
  return cluster.running.find((node) => node !== leader)!;
}

/** The members of a node: more than one while a new disk replaces an old one. */
export async function membersOf(cluster: ProcessCluster, node: string): Promise<adminV1.DecodedMember[]> {
  const { members } = await cluster.client(await cluster.leader(), adminV1.AdminServiceDefinition).listMembers({});
  return members.filter(({ nodeId }) => nodeId === node);
}

/** Whether a node has all but the latest entries of the log. */
export async function isCaughtUp(cluster: ProcessCluster, node: string): Promise<boolean> {
  const { commitIndex } = await cluster
    .client(await cluster.leader(), adminV1.AdminServiceDefinition)
    .getClusterStatus({});
  const [member] = await membersOf(cluster, node);
  const entriesInFlightMax = 100n;
  return member?.matchIndex !== undefined && member.matchIndex + entriesInFlightMax > commitIndex;
}
