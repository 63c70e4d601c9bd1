import type { KeyPair } from '@commitlog/auth/server';
import { createGateway, type Gateway, type GatewayComponents, type TlsIdentity } from '@commitlog/http';
import type { Address } from '@commitlog/runtime';
import type { Configuration } from '../configuration/settings.js';
import { HttpCertificate, type HttpCertificateComponents } from './http-certificate.js';

export interface HttpGatewayComponents
  extends HttpCertificateComponents,
    Pick<GatewayComponents, 'store' | 'authorize' | 'isPublic' | 'isTrustedOrigin' | 'routes'> {
  /** Maximum number of HTTP connections. */
  readonly connectionsMax: number;
}

/** Serves the logs over HTTP, at the address in `http.addr`. */
export class HttpGateway {
  /** Where it listens. */
  readonly address: Address;
  /** Whether it uses TLS. */
  readonly isSecure: boolean;
  readonly #gateway: Gateway;
  readonly #certificate: HttpCertificate | undefined;

  private constructor(gateway: Gateway, address: Address, certificate: HttpCertificate | undefined) {
    this.#gateway = gateway;
    this.address = address;
    this.isSecure = certificate !== undefined;
    this.#certificate = certificate;
  }

  /** @throws AuthError if the certificate cannot be used; errors of listening */
  static async start(
    configuration: Configuration,
    { connectionsMax, ...components }: HttpGatewayComponents,
  ): Promise<HttpGateway> {
    const { logger } = components;
    const certificate = await HttpCertificate.open(configuration, components);
    const { host, port } = configuration['http.addr']!;
    const longPollMs = configuration['http.long-poll-timeout'];
    const gateway = createGateway(
      { host, port, connectionsMax, longPollMs, ...(certificate && { tls: identityOf(certificate.current) }) },
      { ...components, onFailure: (error) => logger.error({ error }, 'an HTTP request failed') },
    );
    const address = await gateway.start();
    certificate?.start((renewed) => gateway.renewTls(identityOf(renewed)));
    return new HttpGateway(gateway, { host, port: address.port }, certificate);
  }

  /** Reads the certificate again. */
  async reload(): Promise<void> {
    await this.#certificate?.reload();
  }

  /** Ends live reads so that their clients continue on another node. */
  async stop(): Promise<void> {
    await this.#certificate?.stop();
    await this.#gateway.stop();
  }
}

function identityOf({ certificatePem, keyPem }: KeyPair): TlsIdentity {
  return { certificate: certificatePem, key: keyPem };
}
