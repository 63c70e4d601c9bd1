import type { Buffer } from 'node:buffer';
import { inspect } from 'node:util';
import { invalid } from '../failures.js';
import type { Codec } from './codec.js';
import type { Duration } from './duration.js';

/** How appended records are compressed. */
export type Compression = 'none' | 'lz4';

/** Settings of {@link connect}. */
export interface ConnectSettings<T = Uint8Array> {
  /**
   * One or more servers as `host:port`. The client finds the others by itself. A single string may
   * list several, separated by commas.
   */
  readonly servers: string | readonly string[];
  /** Certificates for mutual TLS 1.3. Required unless `insecure` is set. */
  readonly tls?: TlsSettings;
  /** Connect without TLS, to a cluster that runs without TLS on loopback. */
  readonly insecure?: boolean;
  /**
   * Maximum duration of a call: 1 ms to almost 25 days. For a read, the maximum time without a
   * server. Default: `'10s'`, and for an append that time starts again whenever an earlier one is
   * acknowledged, so that a busy cluster only slows it down.
   */
  readonly deadline?: Duration;
  /** Connect with the first call. Default false: {@link connect} waits for a server, or throws. */
  readonly lazy?: boolean;
  /**
   * Maximum size of unacknowledged records in bytes, for all appends of a log together and for
   * each producer. Default 16 MiB; at least 2 MiB.
   */
  readonly pendingBytesMax?: number;
  /**
   * With `lz4`, appended batches are compressed if that saves at least an eighth. They are sent and
   * stored in that form. Readers need no setting. Default `none`.
   */
  readonly compression?: Compression;
  /**
   * Records that are appended within an OpenTelemetry span get its `traceparent` and `tracestate`
   * as headers, unless they have a `traceparent`. The spans of handlers link to it. Default false.
   */
  readonly traceHeaders?: boolean;
  /**
   * The zone that this client runs in, as in the nodes' setting `zone`. Reads, consumers and tables
   * use a replica in this zone while its node is in sync, and another one otherwise. Default: none.
   */
  readonly zone?: string | undefined;
  /**
   * Converts values to bytes and back. Each log or consumer may have another one. Default:
   * values are bytes.
   */
  readonly codec?: Codec<T>;
}

/**
 * Each value is a path, or PEM text. Files are read again once a minute, so renewed certificates
 * need no restart.
 */
export interface TlsSettings {
  /** CA certificates used to verify servers. */
  readonly ca: string | Buffer;
  /** Client certificate. Its common name is the subject in the access-control policy. */
  readonly cert: string | Buffer;
  /** Private key of the certificate. A file that other users can read is refused. */
  readonly key: string | Buffer;
}

/**
 * @param example valid settings, for the message
 * @throws CommitlogError `INVALID_ARGUMENT`
 */
export function requireSettings(settings: unknown, example: string): void {
  if (typeof settings === 'object' && settings !== null) return;
  throw invalid(`expected settings such as ${example}, got ${inspect(settings)}`);
}

/** @throws CommitlogError `INVALID_ARGUMENT` */
export function serversOf(servers: ConnectSettings['servers']): readonly string[] {
  const isList = typeof servers === 'object' && servers !== null && Symbol.iterator in servers;
  const given = isList ? [...servers] : (servers?.toString().split(',') ?? []);
  const listed = given.map((server) => String(server).trim());
  const wrong = listed.find((server) => !isAddress(server));
  if (listed.length > 0 && wrong === undefined) return [...new Set(listed)];
  const got = wrong === undefined ? 'none' : JSON.stringify(wrong);
  throw invalid(`servers: expected \`host:port\`, one at least, got ${got}`);
}

/** A name, an IPv4 address or an IPv6 address in brackets, followed by a port. */
function isAddress(server: string): boolean {
  const [, port] = /^(?:[^\s:[\]/]+|\[[0-9A-Fa-f:.]+\]):(\d{1,5})$/.exec(server) ?? [];
  return port !== undefined && Number(port) >= 1 && Number(port) <= 65_535;
}
