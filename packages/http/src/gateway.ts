import type { Gateway, GatewayComponents, GatewaySettings, TlsIdentity } from './settings.js';

/** Creates a server for the Durable Streams protocol. */
export function createGateway(settings: GatewaySettings, components: GatewayComponents): Gateway {
  let [gateway, renewed]: [Gateway?, TlsIdentity?] = [];
  const create = async (): Promise<Gateway> => {
    // Programs without a gateway start faster if they do not load Fastify.
    const { createFastifyGateway } = await import('./fastify-gateway.js');
    gateway = createFastifyGateway(settings, components);
    if (renewed !== undefined) gateway.renewTls(renewed);
    return gateway;
  };
  let created: Promise<Gateway> | undefined;
  return {
    start: async () => {
      created ??= create();
      return await (await created).start();
    },
    disableKeepAlive: () => gateway?.disableKeepAlive(),
    stop: async () => await (await created)?.stop(),
    renewTls: (identity) => {
      renewed = identity;
      gateway?.renewTls(identity);
    },
  };
}
