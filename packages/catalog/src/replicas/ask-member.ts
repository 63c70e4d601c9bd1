import { ApiError } from '@commitlog/api';
import { inspectionV1 } from '@commitlog/api/peer';
import type { Forwarding } from '@commitlog/cluster';
import { ofThisNode } from '@commitlog/cluster/internal';
import type { AskMember } from './shortened-logs.js';

/** Long, because cursors move back further than needed if a busy node does not answer. */
const timeoutMs = 15_000;

/** Asks other nodes about their replicas, over gRPC. */
export function memberAsker(forwarding: Pick<Forwarding, 'open'>): AskMember {
  return async (node, logId, signal) => {
    try {
      const { channel, release } = forwarding.open(node, { ...ofThisNode, signal });
      const client = channel.client(inspectionV1.InspectionServiceDefinition);
      return await client.getMember({ logId }, { signal, timeoutMs }).finally(release);
    } catch (error) {
      if (error instanceof ApiError) return undefined;
      throw error;
    }
  };
}
