import { type ApiChannel, adminV1, logsV1 } from '@commitlog/api';
import type { Fleet } from '../fleet.js';
import { callSettings, type TrackedLog, type TrackedLogInit } from './tracked-log.js';

/** Work of a node that copies records, or deletes them. Each one gets a new log. */
export interface Chore {
  readonly name: string;
  readonly log: Partial<TrackedLogInit>;
  /** Whether the log is gone afterwards. */
  readonly isFinal?: boolean;
  /** Whether a power cut should come soon. Default: when a node drops records. */
  readonly isCritical?: (log: TrackedLog, fleet: Fleet) => boolean;
  /** @throws ApiError */
  begin(log: TrackedLog, channel: ApiChannel, fleet: Fleet): Promise<unknown>;
}

/** A log leaves its carrier above this size. */
export const smallBytesMax = 16_000;
/** Number of records that a log has before its chore. */
export const recordsBefore = 10;

export const chores: readonly Chore[] = [
  {
    name: 'a compaction',
    log: { isCompacted: true },
    begin: ({ name }, channel) => channel.client(logsV1.LogsDefinition).compactLog({ log: name }, callSettings),
  },
  { name: 'a trim', log: {}, begin: (log, channel) => log.trim(channel) },
  {
    name: 'a purge',
    log: {},
    isFinal: true,
    begin: async ({ name, id }, channel) => {
      const client = channel.client(logsV1.LogsDefinition);
      await client.deleteLog({ log: name }, callSettings);
      await client.purgeLog({ log: name, logId: id }, callSettings);
    },
  },
  {
    name: 'a move out of a carrier',
    log: { valueBytes: 1200 },
    isCritical: (log, fleet) =>
      fleet.members.some(({ service }) => {
        const replica = service!.logs.replicas.openReplicaOf(log);
        return replica !== undefined && 'isFrozen' in replica && replica.isFrozen === true;
      }),
    begin: async (log, channel) => {
      while (log.endOffset * log.init.valueBytes <= smallBytesMax) await log.send(channel);
    },
  },
];

/** Needs several nodes. */
export const relocation: Chore = {
  name: 'a move to another node',
  log: { replicas: 1, isCompacted: true },
  begin: async ({ id }, channel, fleet) => {
    const home = fleet.members.find(({ service }) => service!.logs.replicas.groupOf(id) !== undefined);
    if (home !== undefined) await setDraining(home.node, true, channel);
  },
};

/** @throws ApiError */
export async function setDraining(nodeId: string, isDraining: boolean, channel: ApiChannel): Promise<void> {
  const request = adminV1.DrainNodeRequest.fromPartial({ nodeId, cancel: !isDraining });
  await channel.client(adminV1.AdminServiceDefinition).drainNode(request, callSettings);
}
