import type { CallSettings, ServiceClient, ServiceDefinition } from '@commitlog/api';
import { type Forwarding, ofThisNode } from './forwarding.js';

export interface NodeCall<Service> extends Pick<CallSettings, 'signal' | 'timeoutMs'> {
  readonly node: string;
  readonly service: Service;
  /**
   * A header names this client, so the other node checks its permissions, and the call ends with
   * the client's. Without it, the call has no such header, and is made in the name of this node.
   */
  readonly onBehalfOf?: Parameters<Forwarding['open']>[1];
}

/** Makes a call to another node. @throws errors of the call, and of {@link Forwarding.open} */
export async function askNode<Service extends ServiceDefinition, Response>(
  { node, service, onBehalfOf, ...limits }: NodeCall<Service>,
  forwarding: Pick<Forwarding, 'open'>,
  call: (client: ServiceClient<Service>, settings: CallSettings) => Promise<Response>,
): Promise<Response> {
  const { channel, settings, release } = forwarding.open(node, onBehalfOf ?? { ...ofThisNode, ...limits });
  try {
    return await call(channel.client(service), { ...(onBehalfOf && settings), ...limits });
  } finally {
    release();
  }
}
