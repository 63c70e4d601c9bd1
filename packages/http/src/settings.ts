import type { Buffer } from 'node:buffer';
import type { Clock, ConnectionLimit, OnConnectionLimit } from '@commitlog/runtime';
import type { FastifyInstance } from 'fastify';
import type { Authorize } from './access.js';
import type { RecordStore } from './record-store.js';
import type { EndedRequest } from './request-end.js';
import type { ScheduleStore } from './schedule-store.js';
import type { Caller, StreamStore } from './stream-store.js';

/** A certificate chain and its key, PEM. */
export interface TlsIdentity {
  readonly certificate: string | Buffer;
  readonly key: string | Buffer;
}

/** An HTTP server for the streams of a store. */
export interface Gateway {
  /** Listens. Returns the address, with the port that was chosen. */
  start(): Promise<{ readonly host: string; readonly port: number }>;
  /**
   * Closes each connection after its next response from now on. Call this some seconds before
   * `stop`, so that clients with open connections return to their load balancer without an error.
   */
  disableKeepAlive(): void;
  /**
   * Accepts no more connections, and ends the live reads so that their clients continue on another
   * server without a gap. Other requests may take up to 5 seconds to finish.
   */
  stop(): Promise<void>;
  /** New connections use the new certificate. */
  renewTls(identity: TlsIdentity): void;
}

export interface GatewaySettings {
  readonly host: string;
  /** 0 chooses a free port. */
  readonly port: number;
  /** With it, the gateway speaks HTTP/2 and HTTP/1.1 over TLS; otherwise plain HTTP/1.1. */
  readonly tls?: TlsIdentity;
  /** Maximum size of a request's body. Default: 8 MiB. */
  readonly bodyBytesMax?: number;
  /**
   * Memory for all bodies above 64 KiB. Further ones are refused with 503. At least `bodyBytesMax`.
   * Default: 64 MiB.
   */
  readonly largeBodiesBytesMax?: number;
  /** Size of a response, unless a single record is larger. Default: 1 MiB. */
  readonly readBytesMax?: number;
  /**
   * A further connection replaces one of the address that has the most, or its requests are refused
   * with 503. Default: 10,000.
   */
  readonly connectionsMax?: number;
  /** How long a long poll waits for new records. Default: 20 seconds. */
  readonly longPollMs?: number;
  /** How long a response with server-sent events lasts. Default: 60 seconds. */
  readonly eventsMs?: number;
}

/** Slows a request down to the rate that its client may use. */
export interface Throttle {
  /** Counts bytes before their transfer. @returns resolves when it may begin; `undefined` if now */
  pass(bytes: number): Promise<void> | undefined;
  /** Counts bytes after their transfer. */
  charge(bytes: number): void;
}

export interface GatewayComponents {
  readonly store: StreamStore;
  /** With it, the gateway also serves `/events/<name>` and `/values/<name>`. */
  readonly records?: RecordStore;
  /** With it, the gateway also serves `/schedules/<name>`. */
  readonly schedules?: ScheduleStore;
  readonly authorize: Authorize;
  /** Opens a throttle for the bodies that a request sends or gets. Default: no limits. */
  readonly throttle?: (action: 'produce' | 'consume', caller: Caller) => Throttle;
  readonly clock: Clock;
  /** Whether everyone may read a stream, so that shared caches may keep it. Default: no. */
  readonly isPublic?: (stream: string) => boolean;
  /** Whether pages of an origin, such as `https://app.example.com`, may use the gateway. Default: no. */
  readonly isTrustedOrigin?: (origin: string) => boolean;
  /**
   * Adds more pages. They check access themselves, and replace the header
   * `content-security-policy`, which forbids scripts.
   */
  readonly routes?: (server: FastifyInstance) => void;
  /** Called for each connection beyond `connectionsMax`. Must not throw. */
  readonly onConnectionLimit?: OnConnectionLimit;
  /** Limits the connections, in place of `connectionsMax`. */
  readonly connections?: ConnectionLimit;
  /** Called when live reads take all six HTTP/1.1 connections of a browser. Must not throw. */
  readonly onBrowserLimit?: (() => void) | undefined;
  /** Called for each request that fails for an unexpected reason. */
  readonly onFailure?: (error: unknown) => void;
  /**
   * Called at the end of a request, also of a refused one. Malformed requests are left out, and
   * pipelined ones that never began may be. Must not throw.
   */
  readonly onEnded?: (request: EndedRequest) => void;
}
