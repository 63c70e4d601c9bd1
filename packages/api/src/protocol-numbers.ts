/**
 * Protocol numbers: what nodes may send each other, accept from clients and store.
 *
 * A release that does something which the release before cannot read adds its number here. A
 * cluster commits a number once all of its nodes know it, or later at an operator's command
 * (packages/cluster/src/members/protocol-upgrade.ts). Until then, nodes do nothing that needs it,
 * because all of them may still go back. From then on, nodes that do not know it are refused.
 * Numbers are never reused.
 */
export const protocolNumbers = {
  first: 1,
  /** Batches over 1 MiB. */
  largeBatches: 2,
  /** The Raft group `system`, and its service between nodes. */
  system: 3,
  /** Logs that can be closed, HTTP requests to them, and producers of consumer groups. */
  requests: 4,
  /** Producers of HTTP clients that belong to a subject. */
  producerOwners: 5,
  /** Replicas that are marked while they join, and drained nodes. */
  joiningReplicas: 6,
  /** Raft groups that sleep while they have no work, and heartbeats of nodes. */
  sleepingGroups: 6,
  /** Cursors of consumer groups that are stored together. */
  latestCursors: 7,
  /** Appends to many logs that a node passes on, with responses in any order. */
  manyLogs: 7,
  /** Batches that are compressed with LZ4. */
  compression: 8,
  /** Raft's messages on framed connections. */
  frames: 9,
  /** Reads of a fork over gRPC that include the records of its source. */
  forkReads: 9,
  /** Small logs that share a Raft group. */
  sharedGroups: 10,
  /** Frames without JSON for an append and its acknowledgement. */
  shortFrames: 11,
  /** Deleted logs that are sealed in their Raft group. */
  seals: 12,
  /** Deleted logs that are erased on request. */
  purges: 12,
  /** Nodes that recognise an older copy of a data directory. */
  olderCopies: 12,
  /** Checksums of replicas, and stopped logs that continue from one replica. */
  logRecovery: 12,
  /** Small logs that a restore has written into a shared group. */
  restoredSmallLogs: 12,
  /** Dead letters that are replayed to one consumer group. */
  groupReplays: 12,
  /** Frames without JSON for the usual messages of many Raft groups. */
  packedFrames: 12,
  /** Partitioned logs that have a record in the catalog. */
  partitionedLogs: 12,
  /** Topics, producers and groups of Kafka's clients. */
  kafka: 13,
  /** Logs from which compaction by key removes records. */
  compaction: 14,
  /** Followers that wait for a slow leader, which may therefore postpone its heartbeats. */
  patientFollowers: 15,
  /** Runs of compaction that switch several times. */
  compactionSteps: 15,
  /** Disk space that a run of compaction claims on other nodes. */
  spaceClaims: 15,
  /** Kafka's producers whose first batch in a log does not have sequence 0. */
  anyFirstSequence: 15,
  /** Ids of server-sent events that have a lineage. */
  eventLineages: 15,
  /** Searches for keys that another partitioner has written to a partition. */
  strayKeys: 15,
  /** Cursors that note the dead letters ahead of them, so that each is written once. */
  singleLetters: 15,
  /** Leader epochs for Kafka's clients. */
  leaderEpochs: 15,
  /** Trims inside a batch. */
  exactTrims: 15,
  /** Searches by the time of the records, which a node passes on. */
  timeSearches: 15,
  /** Groups of Kafka's clients whose partitions the coordinator assigns (KIP-848). */
  consumerProtocol: 15,
  /** Names of logs with `-` after a slash. */
  hyphenParts: 15,
  /** Partitioned logs that get more partitions. */
  growth: 15,
  /** Compaction of a log that was created without it. */
  laterCompaction: 15,
  /** Searches for the newest record of a key, which a node passes on. */
  keyLookups: 15,
  /** Entries with which a log forgets idle producers. */
  producerExpiry: 16,
  /** The founders of a moving log report when they have copied it. */
  moveReports: 16,
  /** More than 20,000 logs. Earlier releases need several times the memory for each. */
  moreLogs: 16,
  /** Each node reserves the space to delete large partitioned logs on a full disk. */
  deletionReserves: 16,
  /** Leaders that tell other nodes which replicas are in sync. */
  syncReports: 16,
  /** Tokens with the action `describe`. */
  describeTokens: 16,
  /** The progress of a group's members, which is stored with their cursors. */
  groupProgress: 16,
  /** Logs whose older records are in a bucket. */
  archive: 16,
  /** The file `JOURNAL`, without which the logs of a node may lack their last batches. */
  journal: 17,
  /** Limits on the rates of subjects, and on the number of logs for a pattern of names. */
  quotas: 17,
  /** Cursors with the shares of several owners, kept jobs, and notes on jobs. */
  groupShares: 17,
  /** Logs that are filled from a backup while the cluster runs. */
  logRestore: 17,
  /** Markers of transactions, the keys of their coordinator, and blanks for aborted batches. */
  transactions: 17,
  /** @internal Dead-letter logs that are restored together with their source. */
  restoredLetters: 18,
  /** Compacted logs that refuse a key in another partition than that of its hash. */
  keyPlacement: 19,
  /** Shares, kept jobs and notes of workers that order only the records with a key. */
  orderedConcurrency: 19,
} as const;

/**
 * The protocol numbers that this release knows, both included. A cluster with a lower one is
 * upgraded by stopping all nodes (packages/cluster/src/node/older-cluster.ts).
 */
export const peerProtocol: { readonly min: number; readonly max: number } = {
  min: 18,
  max: Math.max(...Object.values(protocolNumbers)),
};

/** Something that nodes may do only from a certain protocol number on. */
export type Feature = keyof typeof protocolNumbers;

/** Ends the message of every error about a feature whose number the cluster does not use yet. */
export const upgradeAdvice =
  'upgrade the nodes that `commitlog cluster status` names, and run `commitlog cluster finalize` if the status asks for it';

/** The features that need a higher number than this one, as words such as `log restore`. */
export function featuresAfter(protocol: number): string[] {
  const later = Object.entries(protocolNumbers).filter(([, number]) => number > protocol);
  return later.map(([feature]) => feature.replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`));
}

/** What all nodes of a cluster understand. Ask at each use: an upgrade adds features. */
export interface Features {
  has(feature: Feature): boolean;
}

/** @param protocol returns the protocol number that the cluster has committed */
export function featuresOf(protocol: () => number): Features {
  return { has: (feature) => protocol() >= protocolNumbers[feature] };
}
