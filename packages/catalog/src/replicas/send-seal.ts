import { requestsV1 } from '@commitlog/api/peer';
import type { Forwarding } from '@commitlog/cluster';
import { askNode, ofThisNode } from '@commitlog/cluster';
import type { SendSeal } from './seal-delivery.js';

const timeoutMs = 2000;

/** Sends the seals of deleted logs to other nodes, over gRPC. */
export function sealSender(forwarding: Pick<Forwarding, 'open'>): SendSeal {
  return async (node, request) => {
    try {
      const call = { node, service: requestsV1.RequestServiceDefinition, onBehalfOf: ofThisNode, timeoutMs };
      return (await askNode(call, forwarding, (client, settings) => client.seal(request, settings))).isSealed;
    } catch {
      // The node is down or out of reach. The caller asks another one.
      return false;
    }
  };
}
