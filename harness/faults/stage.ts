import { setTimeout as sleep } from 'node:timers/promises';
import { adminV1 } from '@commitlog/api';
import type { Network } from '../cluster/network.js';
import type { NodeProcess, ProcessCluster, ProcessSettings } from '../cluster/process-cluster.js';
import type { BucketSetup } from './bucket/bucket.js';
import type { CompactedLoad } from './compaction/compacted-load.js';
import type { LoopDisks } from './disk.js';
import type { DiskThrottle } from './disk-throttle.js';
import type { KafkaLoad } from './kafka/kafka-load.js';
import type { RecordedLoad } from './recorded-load.js';

/** What a scenario works with: running nodes under load. */
export interface Stage {
  /** The number of this cycle, from 1. */
  readonly number: number;
  readonly cluster: ProcessCluster;
  /** The clients of `default`. */
  readonly load: RecordedLoad;
  /** The clients of the other logs. Present if the scenario has `logs`. */
  readonly manyLogs?: RecordedLoad;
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

type Need = 'disks' | 'network' | 'bucket' | 'throttle' | 'java';

export interface Scenario {
  readonly name: string;
  /** Default number of cycles. */
  readonly cycles: number;
  /** Additional flags for all nodes. */
  readonly flags?: readonly string[];
  /** These replace the usual ones. */
  readonly settings?: ProcessSettings;
  /** Installs other projects' clients, before the run loses its network. */
  readonly install?: () => Promise<unknown>;
  /**
   * `disks`: a file system for each node. `network`: a network namespace for each node. `bucket`:
   * an S3 server. `throttle`: slow fsyncs. `java`: Kafka's jars. Without them it is skipped.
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

/** It has its own load and faults. */
export interface OwnScenario extends Setup {
  readonly run: (site: Site) => Promise<Figures>;
}

export type AnyScenario = Scenario | OwnScenario;

/** What a scenario has counted or measured, as `--json` prints it. */
export interface Figures {
  readonly passed: boolean;
}

export interface RunOptions {
  /** Default: the scenario's own number. */
  readonly cycles?: number | undefined;
  /** Records that must be acknowledged before a scenario with cycles ends. */
  readonly recordsMin: number;
  /** The length of a scenario that runs for a time. Default: its own. */
  readonly seconds?: number | undefined;
  /** For the choices of `everything`. */
  readonly seed: number;
  /** Keeps the directory of a scenario that passed. */
  readonly keep: boolean;
}

/** Running nodes, with what their scenario needs. */
export interface Site {
  readonly cluster: ProcessCluster;
  readonly disks: LoopDisks | undefined;
  readonly network: Network | undefined;
  readonly bucket: BucketSetup | undefined;
  readonly throttle: DiskThrottle | undefined;
  readonly options: RunOptions;
  /** Receives the functions that end what the scenario has started. */
  readonly cleanups: (() => Promise<void>)[];
}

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
export async function membersOf(cluster: ProcessCluster, node: string): Promise<adminV1.Member[]> {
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
