/**
 * Protocol numbers: what nodes may send each other, accept from clients and store.
 *
 * A release that does something which the release before cannot read adds its number here. A
 * cluster commits a number once all of its nodes know it, or later at an operator's command
 * (packages/cluster/src/members/protocol-upgrade.ts). Until then, nodes do nothing that needs it,
 * because all of them may still go back. From then on, nodes that do not know it are refused.
 * Numbers are never reused. A feature and its checks are deleted one release after it was added.
 */
export const protocolNumbers = {
  /** Compacted logs that refuse a key in another partition than that of its hash. */
  keyPlacement: 19,
  /** Shares, kept jobs and notes of workers that order only the records with a key. */
  orderedConcurrency: 19,
  /** Backups that are the cluster at one instant. */
  backupCuts: 19,
  /** Consumer groups whose logs an operator has taken from their members. */
  pausedGroups: 19,
  /** Logs whose leader delivers their records into another log when they are due. */
  schedules: 19,
  /** Logs whose content type or time to live has changed since their creation. */
  streamChanges: 19,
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

/** The features that need a higher number than this one, as words such as `key placement`. */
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
