import type { LogSettings } from '@commitlog/catalog';
import {
  type NodeLogsInit,
  partitionedPrefixes,
  prefixes,
  type SharedLogSettings,
  type SmallLogLimits,
} from '@commitlog/catalog';
import type { Identity, ReconcilerInit, SystemGroupInit } from '@commitlog/cluster';
import { decodeClusterState, type NodeParts, type NodeSettings, storageIdIn } from '@commitlog/cluster';
import { groupKeys, transactionKeys } from '@commitlog/groups';
import { memberId } from '@commitlog/raft';
import { batchBytesMaxFor, batchBytesMaxLargest, recordBytesMaxLargest } from '@commitlog/record';
import type { ReplicatedLogSettings } from '@commitlog/replicated-log';
import { retentionIn } from '../configuration/retention.js';
import type { Configuration } from '../configuration/settings.js';

/** The interval between two checks of the members is `voter.stable-for`, within these limits. */
const reconcileEveryMs = { min: 100, max: 1000 };
/**
 * The status and the metrics of a node take the state of its disk from `default`. So this log also
 * checks often while it is idle: another log may fill the disk.
 */
const defaultLogIdleCheckMs = 3000;
/** The lag of a follower from which its leader throttles appends. */
const followerLagBytesMax = 256 * 2 ** 20;

/** Limits of the logs besides `default` that no setting changes. */
export interface LogLimits {
  /** How often these logs apply their retention. Default: every 30 s. */
  readonly retention?: { readonly checkMs?: number };
  /** Replaces the default, so that a simulation reaches it. */
  readonly pendingBytesMax?: number | undefined;
  /** The same for moves and carriers. */
  readonly smallLogLimits?: SmallLogLimits | undefined;
  /** The same for the cleaning of carriers. */
  readonly carrierSettings?: Pick<SharedLogSettings, 'carriedRangeBytes' | 'cleaning'>;
}

/** The settings of the parts that every node has. @param dir the directory of `default` */
export function nodeSettings(configuration: Configuration, identity: Identity, dir: string): NodeSettings {
  return {
    identity,
    finalizesManually: configuration['upgrade.finalize'] === 'manual',
    gossip: configuration,
    host: { tickMs: configuration['raft.heartbeat'] / 2, electionTimeoutMs: configuration['raft.election-timeout'] },
    log: defaultLogSettings(configuration, identity, dir),
    system: systemSettings(configuration, identity),
  };
}

/** The first state of a cluster that this node creates. */
export function foundingState(
  configuration: Configuration,
  { clusterId, protocol }: Identity,
): ReconcilerInit['founding'] {
  return { clusterId, targetVoters: configuration['target-voters'], protocol, recordBytesMax: recordBytesMaxLargest };
}

/** @param metadata of `default`: empty until the founder has written the first state */
export function batchBytesMaxUnder(metadata: string, founding: ReconcilerInit['founding']): number {
  return batchBytesMaxFor((decodeClusterState(metadata) ?? founding).recordBytesMax);
}

/** The settings of `default`. */
export function defaultLogSettings(
  configuration: Configuration,
  identity: Identity,
  dir: string,
): ReplicatedLogSettings {
  const { nodeId, state } = identity;
  const storageId = storageIdIn('default', identity);
  const { maxBytes, maxAgeMs } = defaultRetention(configuration);
  const founding = foundingState(configuration, identity);
  const common = commonSettings(configuration, identity);
  return {
    ...common,
    raft: { ...common.raft, idleCheckMs: defaultLogIdleCheckMs },
    id: 'default',
    node: nodeId,
    dir,
    storageId,
    create: state !== 'whole',
    appendBytesMax: (metadata) => batchBytesMaxUnder(metadata, founding),
    ...(state === 'founding' && { founders: { voters: [memberId(nodeId, storageId)], learners: [] } }),
    retention: {
      ...(maxBytes !== undefined && { bytesMax: maxBytes }),
      ...(maxAgeMs !== undefined && { ageMsMax: maxAgeMs }),
    },
  };
}

/** The retention of `default`, in the form of the catalog. */
function defaultRetention(configuration: Configuration): LogSettings['retention'] {
  return retentionIn(configuration, 'retention');
}

/** The settings of the catalog, and of the logs besides `default`. */
export function nodeLogsSettings(
  configuration: Configuration,
  { identity, log }: Pick<NodeParts, 'identity' | 'log'>,
  { retention = {}, pendingBytesMax, smallLogLimits, carrierSettings }: LogLimits,
): Omit<NodeLogsInit, 'dir'> {
  const founding = foundingState(configuration, identity);
  return {
    node: identity.nodeId,
    disk: identity.storageId,
    settings: {
      ...sharedLogSettings(configuration, identity),
      ...carrierSettings,
      retention,
      compaction: { bytesPerSecond: configuration['compaction.rate'] },
      ...(pendingBytesMax !== undefined && { pendingBytesMax }),
      appendBytesMax: () => batchBytesMaxUnder(log.metadata, founding),
    },
    smallBytesMax: configuration['small-log.max-bytes'],
    ...smallLogLimits,
    graceMs: configuration['voter.replace-after'],
    zone: configuration.zone,
    defaultRetention: defaultRetention(configuration),
    newLogRetention: retentionIn(configuration, 'new-log-retention'),
  };
}

/** Only these logs limit copies, because the learners of `default` are permanent. */
export function sharedLogSettings(configuration: Configuration, identity: Identity): SharedLogSettings {
  const common = commonSettings(configuration, identity);
  return { ...common, raft: { ...common.raft, copyBytesPerSecond: configuration['move.rate'] } };
}

function commonSettings(configuration: Configuration, { clusterId }: Identity): SharedLogSettings {
  return {
    cluster: clusterId,
    batchBytesMax: batchBytesMaxLargest,
    segmentBytes: configuration['segment.max-bytes'],
    segmentMs: configuration['segment.max-age'],
    directBytesPerSecond: configuration['direct-write.min-rate'],
    scrub: { bytesPerSecond: configuration['scrub.rate'], everyMs: configuration['scrub.every'] },
    raft: {
      ...raftSettings(configuration),
      // Unanswered messages to a follower. With more, fewer small appends share a message. With
      // two, a follower falls behind a busy client, and the leader reads its entries from disk.
      inflightCountMax: 4,
      // Cache of entries that are on disk: what a client may have in flight, with a reserve. A
      // follower that is further behind gets entries read from the disk.
      cacheBytesMax: 6 * 1024 * 1024,
    },
  };
}

/** Raft's settings for all groups. */
function raftSettings(configuration: Configuration): {
  readonly electionTimeoutMs: number;
  readonly diskStallMs: number;
  readonly heartbeatMs: number;
  readonly lagBytesMax: number;
} {
  return {
    electionTimeoutMs: configuration['raft.election-timeout'],
    // A leader whose disk stalls for this long is replaced, like one that does not respond.
    diskStallMs: configuration['raft.disk-timeout'] ?? configuration['raft.election-timeout'],
    heartbeatMs: configuration['raft.heartbeat'],
    lagBytesMax: configuration['raft.wait-for-followers'] ? followerLagBytesMax : Number.MAX_SAFE_INTEGER,
  };
}

function reconcilerInit(configuration: Configuration, identity: Identity): ReconcilerInit {
  const stableMs = configuration['voter.stable-for'];
  return {
    stableMs,
    graceMs: configuration['voter.replace-after'],
    everyMs: Math.min(reconcileEveryMs.max, Math.max(reconcileEveryMs.min, stableMs)),
    founding: foundingState(configuration, identity),
  };
}

/** Settings of the group `system`, which has the catalog and the consumer groups. */
function systemSettings(configuration: Configuration, identity: Identity): SystemGroupInit {
  return {
    identity,
    raft: raftSettings(configuration),
    reconciler: reconcilerInit(configuration, identity),
    prefixes: {
      // Cursors and transactions change often, and would displace the changes of the catalog.
      unwatchedPrefixes: [groupKeys.prefix, transactionKeys.prefix],
      // Deleting, undeleting and purging a log change these keys. So does the direct abort of a
      // transaction.
      essentialPrefixes: [prefixes.deleted, prefixes.seals, transactionKeys.essential],
      // For a log with many partitions, they begin with this key, and take several steps.
      seriesPrefixes: [partitionedPrefixes.deleted],
    },
  };
}
