import type { KeyPair, ServerTls, Validity } from '@commitlog/auth/server';
import { createGateway, type Gateway, type GatewayComponents, type TlsIdentity } from '@commitlog/http';
import type { Address, Logger } from '@commitlog/runtime';
import type { Configuration } from '../configuration/settings.js';
import { HttpCertificate, type HttpCertificateComponents } from './http-certificate.js';

export interface HttpGatewayComponents extends HttpCertificateComponents, GatewayComponents {
  /** Provides the certificate unless `http.tls-cert` is set. `undefined` for a node without TLS. */
  readonly tls: ServerTls | undefined;
}

type Certificate = Pick<HttpCertificate, 'current' | 'start' | 'reload' | 'stop'>;

/** Serves the logs over HTTP, at the address in `http.addr`. */
export class HttpGateway {
  /** Where it listens. */
  readonly address: Address;
  /** Whether it uses TLS. */
  readonly isSecure: boolean;
  readonly #gateway: Gateway;
  readonly #certificate: Certificate | undefined;

  private constructor(gateway: Gateway, address: Address, certificate: Certificate | undefined) {
    this.#gateway = gateway;
    this.address = address;
    this.isSecure = certificate !== undefined;
    this.#certificate = certificate;
  }

  /** @throws AuthError if the certificate cannot be used; errors of listening */
  static async start(
    configuration: Configuration,
    { tls, ...components }: HttpGatewayComponents,
  ): Promise<HttpGateway> {
    const certificate = (await HttpCertificate.open(configuration, components)) ?? (tls && certificateOfNode(tls));
    const { host, port } = configuration['http.addr']!;
    const longPollMs = configuration['http.long-poll-timeout'];
    const gateway = createGateway(
      { host, port, longPollMs, ...(certificate && { tls: identityOf(certificate.current) }) },
      // With TLS, browsers use HTTP/2.
      certificate ? components : { ...components, onBrowserLimit: browserLimitWarning(components.logger) },
    );
    const address = await gateway.start();
    certificate?.start((renewed) => gateway.renewTls(identityOf(renewed)));
    return new HttpGateway(gateway, { host, port: address.port }, certificate);
  }

  /** That of the certificate in `http.tls-cert`; `undefined` without this setting. */
  get validity(): Validity | undefined {
    return this.#certificate instanceof HttpCertificate ? this.#certificate.validity : undefined;
  }

  /** Reads the certificate again. */
  async reload(): Promise<void> {
    await this.#certificate?.reload();
  }

  /** Closes each connection after its next response. */
  disableKeepAlive(): void {
    this.#gateway.disableKeepAlive();
  }

  /** Ends live reads so that their clients continue on another node. */
  async stop(): Promise<void> {
    await this.#certificate?.stop();
    await this.#gateway.stop();
  }
}

/** Warns only once, because live reads reconnect every minute. */
function browserLimitWarning(logger: Logger): () => void {
  let hasWarned = false;
  return () => {
    if (hasWarned) return;
    hasWarned = true;
    logger.warn(
      {},
      'a browser has six live reads open. Over HTTP/1.1 it opens only six connections for all its tabs, so its further requests to this server wait. Close a tab, or use HTTP/2: see "More than five tables" in docs/live-tables.md',
    );
  };
}

/** Follows the certificate of the node's server, which watches and checks the files. */
function certificateOfNode(tls: ServerTls): Certificate {
  let unwatch = (): void => {};
  return {
    current: tls.current,
    start: (onRenewed) => {
      unwatch = tls.onChange(() => onRenewed(tls.current));
      // It may have changed while the gateway started.
      onRenewed(tls.current);
    },
    reload: async () => {},
    stop: async () => unwatch(),
  };
}

function identityOf({ certificatePem, keyPem }: KeyPair): TlsIdentity {
  return { certificate: certificatePem, key: keyPem };
}
