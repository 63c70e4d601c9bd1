import { type KeyPair, readKeyPair, WatchedFiles } from '@commitlog/auth/server';
import type { Clock, Files } from '@commitlog/runtime';
import type { Configuration } from '../configuration/settings.js';
import type { Logger } from '../observability/logger.js';

export interface HttpCertificateComponents {
  readonly files: Files;
  readonly clock: Clock;
  readonly logger: Logger;
}

const pemBytesMax = 1024 * 1024;
const pollMs = 5000;

/**
 * The certificate for HTTP clients: that of `http.tls-cert`, otherwise that of the node. It is read
 * again when the files change.
 */
export class HttpCertificate {
  #current: KeyPair | undefined;
  #onRenewed: (renewed: KeyPair) => void = () => {};
  readonly #watched: WatchedFiles;

  private constructor(paths: { readonly certificate: string; readonly key: string }, init: HttpCertificateComponents) {
    const { files, clock, logger } = init;
    const watched = [
      { path: paths.certificate, bytesMax: pemBytesMax },
      { path: paths.key, bytesMax: pemBytesMax, isSecret: true },
    ];
    const apply = async ([certificate, key]: readonly Buffer[]): Promise<void> => {
      const renewed = readKeyPair(paths, { certificate: certificate!, key: key! });
      this.#onRenewed(renewed);
      this.#current = renewed;
    };
    const onRefused = (reason: string): void =>
      logger.error({ reason }, 'cannot use the new certificate for HTTP, and keeps the previous one');
    this.#watched = new WatchedFiles({ watched, pollMs }, { files, clock, apply, onRefused });
  }

  /**
   * @returns `undefined` for a node without TLS
   * @throws AuthError for files that cannot be used
   */
  static async open(
    configuration: Configuration,
    components: HttpCertificateComponents,
  ): Promise<HttpCertificate | undefined> {
    const isOwn = configuration['http.tls-cert'] !== undefined;
    const certificate = configuration[isOwn ? 'http.tls-cert' : 'tls.cert'];
    const key = configuration[isOwn ? 'http.tls-key' : 'tls.key'];
    if (certificate === undefined || key === undefined) return undefined;
    const opened = new HttpCertificate({ certificate, key }, components);
    await opened.#watched.load();
    return opened;
  }

  get current(): KeyPair {
    return this.#current!;
  }

  /** Watches the files. @param onRenewed called with each new certificate */
  start(onRenewed: (renewed: KeyPair) => void): void {
    this.#onRenewed = onRenewed;
    this.#watched.start();
  }

  /** Reads the files now. */
  async reload(): Promise<void> {
    await this.#watched.reload();
  }

  async stop(): Promise<void> {
    await this.#watched.stop();
  }
}
