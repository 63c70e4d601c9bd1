import { type Clock, type Files, repeat, type Timer } from '@commitlog/runtime';
import type { ServerCredentials } from '@grpc/grpc-js';
import type { Audit } from '../audit.js';
import { listFileBytesMax } from '../crl/list-file.js';
import { type Joined, Revocations } from '../crl/revocations.js';
import { AuthError, wordsOf } from '../errors.js';
import { type GiveWay, givingWay } from '../give-way.js';
import { type Connection, connectionOf, contextOf, LiveCredentials, tryOut } from '../grpc/live-credentials.js';
import { certificatesOf } from '../pem.js';
import { WatchedFiles } from '../watched-files.js';
import { type CredentialPaths, type Credentials, readCredentials } from './credential-files.js';
import type { KeyPair } from './key-pair.js';
import { KnownPeers } from './known-peers.js';
import { chainOf, Peer, type PresentedChain } from './peer.js';
import type { Validity } from './validity.js';

/** Settings of {@link openServerTls}. */
export interface ServerTlsSettings extends CredentialPaths {
  /**
   * Interval at which the files are checked for changes, 10 to 60,000 ms; default 1,000. A change
   * applies after at most two intervals.
   */
  readonly pollMs?: number;
  /**
   * Interval at which the certificates of open connections are checked, 10 to 60,000 ms; default
   * 10,000.
   */
  readonly sweepMs?: number;
  /** Maximum duration of a handshake, 100 to 60,000 ms; default 5,000. */
  readonly handshakeTimeoutMs?: number;
}

export interface ServerTlsComponents {
  readonly files: Files;
  readonly clock: Clock;
  readonly audit: Audit;
  /**
   * Checks the server's own certificate before it is used, for example its identity. If this
   * throws, the files are refused.
   *
   * @param problemOf returns why the new CA certificates and revocation lists reject a certificate,
   *   or `undefined`
   */
  readonly checkCertificate?: (certificatePem: string, problemOf: (pem: string) => string | undefined) => void;
}

/** State of the credentials, for metrics. Days have fractions, and are negative after the date. */
export interface ServerTlsStatus {
  /** Days until the server's certificate, or an intermediate one, expires. */
  readonly certificateDaysLeft: number;
  /** Days until the first CA certificate expires. For a renewed CA its last certificate counts. */
  readonly authorityDaysLeft: number;
  /** Days until the first revocation list is out of date. `undefined` without a list. */
  readonly revocationsDaysLeft: number | undefined;
  readonly connections: number;
  /** Number of connections closed because of their certificate. */
  readonly connectionsEnded: number;
  /** Number of times that changed files were applied, and that they were refused. */
  readonly changes: number;
  readonly refusals: number;
}

const fileBytesMax = 1024 * 1024;
const dayMs = 24 * 60 * 60 * 1000;

/**
 * Reads a server's credentials, and refuses those that no handshake could use. Revocation lists are
 * accepted at any age, because nothing is known of earlier ones.
 *
 * @throws AuthError `settings`, `file`, `key-exposed` or `certificates`; errors of
 *   `checkCertificate`
 */
export async function openServerTls(settings: ServerTlsSettings, components: ServerTlsComponents): Promise<ServerTls> {
  const tls = new ServerTls(settings, components);
  await tls.load();
  return tls;
}

/**
 * Mutual TLS 1.3 for a gRPC server. Certificate, private key, CA certificates and revocation lists
 * are replaced together when their files change. Open streams continue. Invalid files are reported,
 * and change nothing. Connections whose certificate has expired, was revoked, or belongs to a
 * removed CA are closed at the next check.
 *
 * Revocation lists differ in two ways. A valid file of lists applies even if the other files are
 * invalid. And the list of each CA is replaced separately: if it is missing or not newer, the one
 * in use stays in use until the server restarts, which is reported as `revocations-kept`. A file
 * with an invalid list changes none.
 */
export class ServerTls {
  readonly #settings: ServerTlsSettings & { readonly sweepMs: number; readonly handshakeTimeoutMs: number };
  readonly #clock: Clock;
  readonly #audit: Audit;
  readonly #checkCertificate: ServerTlsComponents['checkCertificate'];
  readonly #watched: WatchedFiles;
  readonly #peers: Map<Connection, Peer> = new Map();
  readonly #known: KnownPeers = new KnownPeers();
  readonly #listeners: Set<() => void> = new Set();
  #credentials: Credentials | undefined;
  /** The file of revocation lists that is in use, including ignored lists. */
  #lists: Buffer | undefined;
  /** The last warnings about lists that stay in use. */
  #warnings: readonly string[] = [];
  #live: LiveCredentials | undefined;
  #sweep: Timer | undefined;
  #changes = 0;
  #refusals = 0;
  #ended = 0;

  constructor(settings: ServerTlsSettings, { files, clock, audit, checkCertificate }: ServerTlsComponents) {
    const { pollMs = 1000, sweepMs = 10_000, handshakeTimeoutMs = 5000 } = settings;
    requireMs('pollMs', pollMs, 10);
    requireMs('sweepMs', sweepMs, 10);
    requireMs('handshakeTimeoutMs', handshakeTimeoutMs, 100);
    this.#settings = { ...settings, sweepMs, handshakeTimeoutMs };
    this.#clock = clock;
    this.#audit = audit;
    this.#checkCertificate = checkCertificate;
    const { certificate, key, authorities, revocations } = settings;
    this.#watched = new WatchedFiles(
      {
        watched: [
          { path: certificate, bytesMax: fileBytesMax },
          { path: key, bytesMax: fileBytesMax, isSecret: true },
          { path: authorities, bytesMax: fileBytesMax },
          ...(revocations === undefined ? [] : [{ path: revocations, bytesMax: listFileBytesMax }]),
        ],
        pollMs,
      },
      {
        files,
        clock,
        apply: (contents) => this.#apply(contents),
        applyPart: (contents) => this.#applyRevocations(contents[3]),
        onRefused: (reason) => {
          this.#refusals += 1;
          audit.record({ kind: 'certificates-refused', reason });
        },
      },
    );
  }

  /** Credentials for `bindAsync` of one or more gRPC servers. */
  get credentials(): ServerCredentials {
    return this.#live!;
  }

  /** The certificate, private key and CA certificates in use, for other connections of a server. */
  get current(): KeyPair & { readonly authoritiesPem: string } {
    const { certificatePem, keyPem, authoritiesPem } = this.#credentials!;
    return { certificatePem, keyPem, authoritiesPem };
  }

  /** The options of `node:tls` for a server besides gRPC. Set them again after each change. */
  get contextOptions(): ReturnType<typeof contextOf> {
    return contextOf(this.#credentials!);
  }

  /**
   * Treats a connection of such a server like those of gRPC: destroys it now or later, when its
   * certificate is revoked or has expired.
   *
   * @param socket its `authorized` must be true
   * @param end called instead of destroying the socket, for a server that first sends its answers
   */
  watch(socket: Parameters<typeof connectionOf>[0], end?: () => void): void {
    const connection = connectionOf(socket);
    this.#admit(end === undefined ? connection : { ...connection, destroy: end });
  }

  /**
   * Calls `listener` each time {@link current} was replaced. It must not throw.
   *
   * @returns a function that removes the listener
   */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** The periods whose remaining days {@link status} reports. */
  get validities(): {
    readonly certificate: Validity;
    readonly authority: Validity;
    readonly revocations: Validity | undefined;
  } {
    const { certificateValidity, authorityValidity, authorityValidities, revocations } = this.#credentials!;
    const list = revocations.firstDue(authorityValidities);
    return {
      certificate: certificateValidity,
      authority: authorityValidity,
      revocations: list && { fromMs: list.thisUpdateMs, untilMs: list.nextUpdateMs },
    };
  }

  get status(): ServerTlsStatus {
    const nowMs = this.#clock.wallMs();
    const { certificate, authority, revocations } = this.validities;
    const daysLeft = ({ untilMs }: Validity): number => (untilMs - nowMs) / dayMs;
    return {
      certificateDaysLeft: daysLeft(certificate),
      authorityDaysLeft: daysLeft(authority),
      revocationsDaysLeft: revocations && daysLeft(revocations),
      connections: this.#peers.size,
      connectionsEnded: this.#ended,
      changes: this.#changes,
      refusals: this.#refusals,
    };
  }

  /**
   * Returns an error for a server whose certificate was revoked or is not accepted for another
   * reason, and otherwise `undefined`. Call it after TLS has verified the certificate. It is a
   * bound function.
   *
   * @param certificate linked to those of its issuers, as `checkServerIdentity` of `node:tls`
   *   receives it
   */
  readonly problemOfServer = (certificate: PresentedChain): Error | undefined => {
    const { authorities } = this.#credentials!;
    let problem: string | undefined;
    try {
      const peer = this.#known.peerOf(chainOf(certificate), authorities);
      problem = peer.problem(this.#credentials!, this.#clock.wallMs());
    } catch (error) {
      problem = `its certificates cannot be read: ${wordsOf(error)}`;
    }
    return problem === undefined ? undefined : new AuthError('certificates', `the server is not trusted: ${problem}`);
  };

  /** Reads the files for the first time. {@link openServerTls} calls this. */
  async load(): Promise<void> {
    await this.#watched.load();
  }

  /** Starts to watch files and connections. */
  start(): void {
    this.#watched.start();
    this.#sweep ??= repeat({ everyMs: this.#settings.sweepMs }, this.#clock, () => this.#endUntrusted());
  }

  /** Stops watching. Connections stay open until their server stops. */
  async stop(): Promise<void> {
    this.#sweep?.cancel();
    this.#sweep = undefined;
    await this.#watched.stop();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  /**
   * Reads the files now, for example on SIGHUP.
   *
   * @returns whether they are in use. Revocation lists in use may stay in place of older ones
   */
  reload(): Promise<boolean> {
    return this.#watched.reload();
  }

  async #apply(contents: readonly Buffer[]): Promise<void> {
    const giveWay = this.#giveWay();
    const reading = { nowMs: this.#clock.wallMs(), inUse: this.#credentials, giveWay };
    const read = await readCredentials(this.#settings, contents, reading);
    const { revocations, warnings } = await this.#joined(read.revocations, read, giveWay);
    const next = { ...read, revocations };
    try {
      tryOut(next);
    } catch (error) {
      throw new AuthError('certificates', `OpenSSL refuses the credentials: ${wordsOf(error)}`, { cause: error });
    }
    this.#checkCertificate?.(next.certificatePem, (pem) => this.#problemOfOwn(pem, next));
    this.#credentials = next;
    this.#lists = contents[3];
    if (this.#live === undefined) {
      this.#live = new LiveCredentials(next, this.#settings.handshakeTimeoutMs, (connection) =>
        this.#admit(connection),
      );
      return;
    }
    this.#live.swap(next);
    this.#changes += 1;
    const expires = new Date(next.certificateValidity.untilMs).toISOString();
    this.#audit.record({
      kind: 'certificates-changed',
      what: `certificate until ${expires}, ${next.authorityValidities.size} CAs, ${next.revocations.size} revoked`,
    });
    this.#warn(warnings);
    this.#endUntrusted();
    for (const listener of [...this.#listeners]) listener();
  }

  #problemOfOwn(pem: string, credentials: Credentials): string | undefined {
    try {
      const peer = new Peer(certificatesOf(pem, this.#settings.certificate), credentials.authorities);
      return peer.problem(credentials, this.#clock.wallMs());
    } catch (error) {
      return wordsOf(error);
    }
  }

  /**
   * Applies revocation lists even if the other files were refused: a revoked client must not stay
   * connected because the server's own certificate has expired.
   *
   * @throws AuthError `certificates`
   */
  async #applyRevocations(lists: Buffer | undefined): Promise<void> {
    const path = this.#settings.revocations;
    if (path === undefined || lists === undefined || this.#lists?.equals(lists)) return;
    const { authorities } = this.#credentials!;
    // A list may be installed before the certificate of its new CA.
    const reading = { giveWay: this.#giveWay(), passesOverOthers: true };
    const read = await Revocations.read(lists, path, authorities, reading);
    // All lists are of unknown CAs, which the refusal of all files has reported.
    if (read.isEmpty) return;
    const { revocations, warnings } = await this.#joined(read, this.#credentials!, reading.giveWay);
    this.#credentials = { ...this.#credentials!, revocations, lists: undefined };
    this.#lists = lists;
    this.#changes += 1;
    this.#audit.record({
      kind: 'certificates-changed',
      what: `revocations alone, ${revocations.size} revoked: the other files were refused`,
    });
    this.#warn(warnings);
    this.#endUntrusted();
  }

  /** While the process starts, there is no other work to wait for. */
  #giveWay(): GiveWay {
    return this.#live === undefined ? () => undefined : givingWay(this.#clock);
  }

  /**
   * Merges new lists with the ones in use.
   *
   * @throws AuthError `certificates` when they exceed the limits
   */
  async #joined(read: Revocations, { authorityValidities }: Credentials, giveWay: GiveWay): Promise<Joined> {
    const path = this.#settings.revocations;
    const held = this.#credentials?.revocations;
    // Unchanged lists and CAs.
    if (path === undefined || held === undefined || read === held)
      return { revocations: read, warnings: this.#warnings };
    try {
      return await read.after(held, giveWay, authorityValidities);
    } catch (error) {
      throw new AuthError('certificates', `${path}: ${wordsOf(error)}`, { path, cause: error });
    }
  }

  /** Reports each warning once: it is repeated at every change of another list. */
  #warn(warnings: readonly string[]): void {
    for (const warning of warnings.filter((each) => !this.#warnings.includes(each)))
      this.#audit.record({ kind: 'revocations-kept', reason: `${this.#settings.revocations}: ${warning}` });
    this.#warnings = warnings;
  }

  #admit(connection: Connection): void {
    let peer: Peer;
    try {
      peer = this.#known.peerOf(connection.presented, this.#credentials!.authorities);
    } catch (error) {
      const reason = `its certificates cannot be read: ${wordsOf(error)}`;
      this.#end(connection, { name: '', serialNumber: '' }, reason);
      return;
    }
    if (this.#endIfUntrusted(connection, peer)) return;
    this.#peers.set(connection, peer);
    connection.onClose(() => this.#peers.delete(connection));
  }

  #endUntrusted(): void {
    for (const [connection, peer] of this.#peers) {
      if (this.#endIfUntrusted(connection, peer)) this.#peers.delete(connection);
    }
  }

  #endIfUntrusted(connection: Connection, peer: Peer): boolean {
    const reason = peer.problem(this.#credentials!, this.#clock.wallMs());
    if (reason === undefined) return false;
    this.#end(connection, peer, reason);
    return true;
  }

  #end(connection: Connection, { name, serialNumber }: Pick<Peer, 'name' | 'serialNumber'>, reason: string): void {
    connection.destroy();
    this.#ended += 1;
    this.#audit.record({ kind: 'connection-ended', subject: name, serialNumber, from: connection.from, reason });
  }
}

function requireMs(name: string, value: number, min: number): void {
  if (Number.isInteger(value) && value >= min && value <= 60_000) return;
  throw new AuthError('settings', `${name} must be an integer from ${min} to 60000 ms, got ${value}`);
}
