import { ApiError } from '@commitlog/api';
import { inspectionV1 } from '@commitlog/api/peer';
import type { Forwarding } from '@commitlog/cluster';
import { askNode } from '@commitlog/cluster';
import type { AskMember } from './shortened-logs.js';

/** Long, because cursors move back further than needed if a busy node does not answer. */
const timeoutMs = 15_000;

/** Asks other nodes about their replicas, over gRPC. */
export function memberAsker(forwarding: Pick<Forwarding, 'open'>): AskMember {
  return async (node, logId, signal) => {
    try {
      const call = { node, service: inspectionV1.InspectionServiceDefinition, signal, timeoutMs };
      return await askNode(call, forwarding, (client, settings) => client.getMember({ logId }, settings));
    } catch (error) {
      if (error instanceof ApiError) return undefined;
      throw error;
    }
  };
}
