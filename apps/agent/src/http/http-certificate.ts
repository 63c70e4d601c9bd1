import { X509Certificate } from 'node:crypto';
import { type KeyPair, readKeyPair, type Validity, validityOf, WatchedFiles } from '@commitlog/auth/server';
import type { Clock, Files, Logger } from '@commitlog/runtime';
import type { Configuration } from '../configuration/settings.js';

export interface HttpCertificateComponents {
  readonly files: Files;
  readonly clock: Clock;
  readonly logger: Logger;
}

const pemBytesMax = 1024 * 1024;
const pollMs = 1000;

/** The certificate in `http.tls-cert`. It is read again when the files change. */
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
      const contents = { certificate: certificate!, key: key! };
      let renewed: KeyPair;
      try {
        renewed = readKeyPair(paths, contents, clock.wallMs());
      } catch (error) {
        if (this.#current !== undefined) throw error;
        // A node starts even if this certificate has expired, because only HTTP clients need it.
        renewed = readKeyPair(paths, contents);
        logger.warn({ reason: (error as Error).message }, 'HTTP clients will refuse the certificate in http.tls-cert');
      }
      this.#onRenewed(renewed);
      this.#current = renewed;
    };
    const onRefused = (reason: string): void =>
      logger.error({ reason }, 'cannot use the new certificate for HTTP, and keeps the previous one');
    this.#watched = new WatchedFiles({ watched, pollMs }, { files, clock, apply, onRefused });
  }

  /**
   * @returns `undefined` without `http.tls-cert`
   * @throws AuthError for files that cannot be used
   */
  static async open(
    configuration: Configuration,
    components: HttpCertificateComponents,
  ): Promise<HttpCertificate | undefined> {
    const { 'http.tls-cert': certificate, 'http.tls-key': key } = configuration;
    if (certificate === undefined || key === undefined) return undefined;
    const opened = new HttpCertificate({ certificate, key }, components);
    await opened.#watched.load();
    return opened;
  }

  get current(): KeyPair {
    return this.#current!;
  }

  get validity(): Validity {
    return validityOf(new X509Certificate(this.current.certificatePem));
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
