import { adminV1, type CallContext, groupsV1, logsV1, logV1, manyLogsV1, replicasV1 } from '@commitlog/api';
import { coordinatorV1, inspectionV1, membershipV1, peerProtocol, requestsV1, systemV1 } from '@commitlog/api/peer';
import { Tokens } from '@commitlog/auth/server';
import { DataDirectory, type Identity, type NodeGroup, newId, openNodeJournal, Quarantine } from '@commitlog/cluster';
import type { Journal } from '@commitlog/log';
import type { Service } from '@commitlog/simulation/cluster';
import { ClusterNode, type ClusterNodeComponents } from '../src/assembly/cluster-node.js';
import { resolveConfiguration } from '../src/configuration/configuration.js';
import type { Configuration } from '../src/configuration/settings.js';
import { listStoredLogs } from '../src/offline/stored-ends.js';
import { insecurePeers } from '../src/security/peer-tls.js';
import { clusterName, type Server } from './network/channels.js';
import { addressesOf } from './network/gossip.js';
import type { ObservedHost } from './observed-host.js';
import type { Plan } from './plan.js';

export interface NodeServiceInit {
  readonly node: string;
  readonly plan: Plan;
  /** The cluster of a new data directory. */
  readonly clusterId: string;
  /** Whether this node creates the cluster if its data directory is new. */
  readonly isFounder: boolean;
  readonly zone: string | undefined;
}

export interface NodeServiceComponents
  extends Pick<ClusterNodeComponents, 'files' | 'clock' | 'random' | 'logger' | 'network' | 'bucket' | 'onFailed'> {
  readonly server: Server;
  /** The last host that the network has created. */
  readonly host: () => ObservedHost;
}

type Opened = NodeServiceComponents &
  Pick<ClusterNodeComponents, 'directory' | 'quarantine'> & { readonly journal: Journal };

export const dataPath = '/data';
/** The directory that contains the replicas of logs. */
export const logsPath = `${dataPath}/logs`;
/** The manifests of the groups that every node has. */
export const manifestPaths: Readonly<Record<NodeGroup, string>> = {
  default: `${logsPath}/default/log/MANIFEST`,
  system: `${dataPath}/system/raft/log/MANIFEST`,
};
export const electionTimeoutMs = 1000;
const heartbeatMs = 200;

/** Stands for `Agent`: opens a `ClusterNode` on its data directory, serves it and stops it. */
export class NodeService implements Service {
  readonly node: ClusterNode;
  readonly logs: ClusterNode['logs'];
  readonly system: ClusterNode['system'];
  readonly host: ObservedHost;
  readonly #with: Opened;

  private constructor(node: ClusterNode, components: Opened) {
    this.node = node;
    this.logs = node.logs;
    this.system = node.system;
    this.host = components.host();
    this.#with = components;
  }

  static async open(init: NodeServiceInit, components: NodeServiceComponents): Promise<NodeService> {
    const directory = await DataDirectory.open(dataPath, components);
    const metrics = { problem: () => {}, observeAppend: () => () => {}, observeCompaction: () => {} };
    let quarantine: Quarantine | undefined;
    let journal: Journal | undefined;
    try {
      if (directory.identity === undefined) await directory.save(newIdentity(init, components));
      quarantine = await Quarantine.open(directory, components);
      journal = await openNodeJournal(init.plan.journal, { ...components, directory, quarantine, metrics });
      await quarantine.reportLogs(() => listStoredLogs(directory, components));
      await quarantine.untilReleased(new AbortController().signal);
      const opened = { ...components, directory, quarantine, journal };
      const node = await ClusterNode.open(configurationOf(init), {
        ...opened,
        ...{ version: 'simulated', security: 'insecure', peers: insecurePeers(), keyring: undefined },
        datagrams: { bind: () => Promise.reject(new Error('simulated nodes have no sockets')) },
        tokens: new Tokens({ cluster: clusterName }, components),
        metrics,
        retention: { checkMs: init.plan.retentionCheckMs },
        pendingBytesMax: init.plan.pendingBytesMax,
        archiveRoundMs: init.plan.archiveRoundMs,
        smallLogLimits: init.plan.smallLogLimits,
        carrierSettings: init.plan.carrierSettings,
      });
      return new NodeService(node, opened);
    } catch (error) {
      // A start on a full disk is repeated on the same disk.
      await journal?.close();
      await quarantine?.close();
      await directory.close();
      throw error;
    }
  }

  /** The member of `default`. */
  get member(): ClusterNode['log']['member'] {
    return this.node.log.member;
  }

  /** Why data of this node is in quarantine, if any is. */
  get finding(): string | undefined {
    return [...this.#with.quarantine.alarms()].find(({ kind }) => kind === 'quarantine')?.message;
  }

  async start(): Promise<void> {
    const { node } = this;
    const { server } = this.#with;
    server.serve(logV1.LogDefinition, node.logService);
    server.serve(manyLogsV1.ManyLogsDefinition, node.manyLogsService);
    server.serve(logsV1.LogsDefinition, node.logsService);
    server.serve(groupsV1.GroupsDefinition, node.groupsService);
    server.serve(adminV1.AdminServiceDefinition, node.adminService);
    server.serve(replicasV1.ReplicasServiceDefinition, node.replicasService);
    server.serve(systemV1.SystemServiceDefinition, node.systemService);
    server.serve(requestsV1.RequestServiceDefinition, node.requestService);
    server.serve(coordinatorV1.CoordinatorServiceDefinition, node.coordinatorService);
    server.serve(inspectionV1.InspectionServiceDefinition, node.inspectionService);
    server.serve(membershipV1.MembershipServiceDefinition, node.membershipService);
    await node.start(addressesOf(node.identity.nodeId));
  }

  async close(): Promise<void> {
    const { server, journal, quarantine, directory } = this.#with;
    await this.node.handOver();
    server.stop();
    try {
      try {
        await this.node.close();
      } finally {
        await journal.close();
      }
    } finally {
      await quarantine.close();
      await directory.close();
    }
  }
}

/** For a client that calls a handler directly. @param signal default: it never gives up */
export function contextOf(signal: AbortSignal = new AbortController().signal): CallContext {
  return {
    ...{ signal, method: '', peer: '', deadlineMs: Number.POSITIVE_INFINITY, timesForwarded: 0 },
    principal: { kind: 'client', subject: 'client' },
    mayUse: () => true,
  };
}

function newIdentity({ node, isFounder, clusterId }: NodeServiceInit, { random }: NodeServiceComponents): Identity {
  return {
    ...{ clusterId, clusterName, nodeId: node, storageId: newId(random) },
    state: isFounder ? 'founding' : 'joining',
    protocol: peerProtocol.max,
  };
}

function configurationOf({ node, plan, zone }: NodeServiceInit): Configuration {
  const settings = {
    ...{ 'node-id': node, insecure: true, zone, 'target-voters': plan.targetVoters },
    ...{ 'voter.stable-for': 500, 'voter.replace-after': plan.graceMs, 'small-log.max-bytes': plan.smallBytesMax },
    ...{ 'raft.election-timeout': electionTimeoutMs, 'raft.heartbeat': heartbeatMs },
  };
  const { configuration } = resolveConfiguration({ settings });
  // Segments are smaller, and scrubs more frequent, than the settings allow.
  return {
    ...configuration,
    'segment.max-bytes': plan.segmentBytes,
    'scrub.rate': plan.scrub?.bytesPerSecond ?? 0,
    'scrub.every': plan.scrub?.everyMs ?? configuration['scrub.every'],
  };
}
