/**
 * Rare states that the simulation must reach. A set of seeds that never reaches one of them proves
 * nothing about it, and fails.
 */
export const states: readonly string[] = [
  'the power was cut',
  'all nodes lost power',
  'a process was killed',
  'a process was paused',
  'a member was stopped and started',
  'a failed sync ended a node',
  'a disk was full',
  'a disk was wiped',
  'a replica lost its data',
  'the leader of a sleeping log lost its data',
  'a node lost its link to the leader of the catalog',
  'a node died for good',
  'a node joined',
  'a node was drained',
  'a node left',
  'a removed node was added again',
  'a log got another number of replicas',
  'a limit of retention was lifted',
  'a log was deleted',
  'a log was deleted without its seal',
  'a log was undeleted',
  'a log was undeleted under another name',
  'a deleted log was purged',
  'a log moved out of a shared group',
  'a log in a shared group was purged',
  'a log slept',
  'a batch was answered by another leader than it was sent to first',
  'a linearizable read was served by a follower',
];
