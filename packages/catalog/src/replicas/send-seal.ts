import { requestsV1 } from '@commitlog/api/peer';
import type { Forwarding } from '@commitlog/cluster';
import { ofThisNode } from '@commitlog/cluster/internal';
import type { SendSeal } from './seal-delivery.js';

const timeoutMs = 2000;

/** Sends the seals of deleted logs to other nodes, over gRPC. */
export function sealSender(forwarding: Pick<Forwarding, 'open'>): SendSeal {
  return async (node, request) => {
    try {
      const { channel, settings, release } = forwarding.open(node, {
        ...ofThisNode,
        signal: new AbortController().signal,
      });
      const client = channel.client(requestsV1.RequestServiceDefinition);
      return (await client.seal(request, { ...settings, timeoutMs }).finally(release)).isSealed;
    } catch {
      // The node is down or out of reach. The caller asks another one.
      return false;
    }
  };
}
