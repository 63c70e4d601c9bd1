import type { Bucket } from '@commitlog/bucket';
import { NodeLogs } from '@commitlog/catalog';
import {
  ClusterArchive,
  type ClusterNode,
  memberAsker,
  probeSender,
  type SharedLogSettings,
  type SmallLogLimits,
  sealSender,
} from '@commitlog/catalog/internal';
import type { NodeComponents, NodeParts } from '@commitlog/cluster/internal';
import { rewindLogs } from '@commitlog/groups/internal';
import type { Journal } from '@commitlog/log';
import { type MemberId, nodeOf } from '@commitlog/raft';
import { retentionIn } from '../configuration/retention.js';
import type { Configuration } from '../configuration/settings.js';
import type { Metrics } from '../observability/metrics.js';
import { batchBytesMaxUnder, defaultRetention, foundingState, sharedLogSettings } from './group-settings.js';

export interface NamedLogsComponents extends NodeComponents {
  readonly metrics: Pick<Metrics, 'problem' | 'observeAppend' | 'observeCompaction'> &
    Partial<Pick<Metrics, 'observeWait' | 'observeThrottle'>>;
  /** How often named logs apply their retention. Default: every 30 s. */
  readonly retention?: { readonly checkMs: number };
  /** Replaces that of named logs, so that a simulation reaches it. */
  readonly pendingBytesMax?: number | undefined;
  /** The same for moves and carriers. @internal */
  readonly smallLogLimits?: SmallLogLimits | undefined;
  /** The same for the cleaning of carriers. @internal */
  readonly carrierSettings?: Pick<SharedLogSettings, 'carriedRangeBytes' | 'cleaning'>;
  /** The same for the time between two claims on the archive. @internal */
  readonly archiveRoundMs?: number | undefined;
  /** The bucket of the archive. @internal */
  readonly bucket?: Bucket | undefined;
  /**
   * For these logs only. `default` and `system` have the state of the cluster, by which replicas
   * are deleted and cursors are moved back, so damage to the journal must not reach them.
   *
   * @internal
   */
  readonly journal?: Journal | undefined;
}

/** The logs besides `default`. */
export function namedLogsOf(configuration: Configuration, parts: NodeParts, components: NamedLogsComponents): NodeLogs {
  const { identity, log, system, features, gossip, clocks, wakeup, forwarding } = parts;
  const { clock, metrics, directory, retention = {} } = components;
  const { nodeId: node, storageId: disk } = identity;
  const founding = foundingState(configuration, identity);
  const logs: NodeLogs = new NodeLogs(
    {
      node,
      disk,
      dir: directory.logsPath,
      settings: {
        ...sharedLogSettings(configuration, identity),
        ...components.carrierSettings,
        retention,
        compaction: { bytesPerSecond: configuration['compaction.rate'] },
        ...(components.pendingBytesMax !== undefined && { pendingBytesMax: components.pendingBytesMax }),
        appendBytesMax: () => batchBytesMaxUnder(log.metadata, founding),
      },
      smallBytesMax: configuration['small-log.max-bytes'],
      ...components.smallLogLimits,
      graceMs: configuration['voter.replace-after'],
      zone: configuration.zone,
      defaultRetention: defaultRetention(configuration),
      newLogRetention: retentionIn(configuration, 'new-log-retention'),
    },
    {
      ...components,
      ...parts,
      onLeader: () => wakeup.ring(),
      isClockTrusted: () => clocks.isTrusted,
      nodeCompaction: { features, onRun: metrics.observeCompaction },
      archive: archiveOf(configuration, parts, components, (other) => logs.isRemoved(other)),
      rewindCursors: (ends) => rewindLogs(ends, { store: system.store, clock, random: components.random }),
      catalogClock: clocks.corrected,
      latestMs: () => clocks.latestMs,
      isUp: (other) => other === node || gossip.member(other)?.status === 'alive',
      sendSeal: sealSender(forwarding),
      accepted: {
        mark: components.quarantine.accepted,
        askMember: memberAsker(forwarding),
        mayAnswer: parts.mayAnswer,
      },
      announceDisk: (isFull) => gossip.announceDisk(isFull),
    },
  );
  return logs;
}

function archiveOf(
  { 'archive.read-memory': readBytesMax }: Configuration,
  parts: NodeParts,
  { bucket, archiveRoundMs: roundMs, quarantine, clock, random, logger }: NamedLogsComponents,
  isRemoved: (node: string) => boolean,
): ClusterArchive {
  const { identity, system, forwarding, check } = parts;
  const nodes = (): readonly ClusterNode[] => nodesOf(parts);
  const sendProbe = probeSender(forwarding);
  const isLeader = (): boolean => system.isLeader;
  const nodesToRescue = (): readonly string[] =>
    quarantine.hasReplicas ? [identity.nodeId, ...check.quarantinedNodes] : check.quarantinedNodes;
  return new ClusterArchive(
    { clusterId: identity.clusterId, node: identity.nodeId, readBytesMax, roundMs },
    { bucket, store: system.store, isLeader, nodes, nodesToRescue, isRemoved, sendProbe, clock, random, logger },
  );
}

/** The address of a node that is not alive may be the one that was saved on a copied disk. */
function nodesOf({ log, gossip, roster }: NodeParts): readonly ClusterNode[] {
  const { voters, learners } = log.member.status.configuration.configuration;
  const described = (member: MemberId): ClusterNode => {
    const id = nodeOf(member);
    const address = gossip.member(id)?.status === 'alive' ? roster.addressOf(id) : undefined;
    return { id, isVoter: voters.includes(member), address };
  };
  return [...voters, ...learners].map(described);
}
