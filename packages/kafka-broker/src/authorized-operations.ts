import type { Permissions } from '@commitlog/broker';
import type { Topic } from './topics.js';

/* A client's permissions as Kafka's operations (KIP-430). Consoles offer their actions by them. */

const bits = {
  read: 1 << 3,
  write: 1 << 4,
  create: 1 << 5,
  delete: 1 << 6,
  alter: 1 << 7,
  describe: 1 << 8,
  describeConfigs: 1 << 10,
  alterConfigs: 1 << 11,
  idempotentWrite: 1 << 12,
} as const;

export function clusterOperations(permissions: Permissions): number {
  const ofAdmin = bits.create | bits.alter | bits.describe | bits.alterConfigs;
  return bits.describeConfigs | bits.idempotentWrite | (permissions.may('admin', '*') ? ofAdmin : 0);
}

/** For a topic that the client may know of. An operation must be allowed for all partitions. */
export function topicOperations(topic: Topic, permissions: Permissions): number {
  return (
    bits.describe |
    bits.describeConfigs |
    (permissions.may('consume', topic) ? bits.read : 0) |
    (permissions.may('produce', topic) ? bits.write : 0) |
    (permissions.may('admin', topic) ? bits.create | bits.delete | bits.alter | bits.alterConfigs : 0)
  );
}

/** For a group that the client may know of. */
export function groupOperations(group: string, permissions: Permissions): number {
  return (
    bits.describe |
    (permissions.mayUseGroup('join', group) ? bits.read : 0) |
    (permissions.mayUseGroup('admin', group) ? bits.delete : 0)
  );
}
