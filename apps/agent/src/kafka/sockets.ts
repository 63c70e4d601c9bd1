import type { Authenticator } from '@commitlog/api';
import type { ServerTls } from '@commitlog/auth/server';
import type { DuplexStream } from '@commitlog/kafka';
import type { Address, ConnectionLimit, OnConnectionLimit } from '@commitlog/runtime';

/** A connection of a client, after the handshake of TLS if there is one. */
export interface KafkaSocket {
  readonly stream: DuplexStream;
  /** The client's IP address and port. */
  readonly from: Address;
  /** The certificate that TLS has verified. Absent if the client has presented none. */
  readonly certificate: Parameters<Authenticator['authenticate']>[0] | undefined;
  /** Aborts when that certificate expires or is revoked. The listener then ends the connection. */
  readonly distrusted?: AbortSignal;
}

export interface KafkaServerInit {
  readonly at: Address;
  /** Further connections are closed at once. */
  readonly connectionsMax: number;
  /** Called for each of those. */
  readonly onConnectionLimit?: OnConnectionLimit;
  /** Limits the connections, in place of `connectionsMax`. */
  readonly connections?: ConnectionLimit;
  /** Absent for a node without TLS. */
  readonly tls: ServerTls | undefined;
  /** Whether clients may use TLS 1.2 besides 1.3. Default: false. */
  readonly allowsTls12?: boolean;
  readonly onSocket: (socket: KafkaSocket) => void;
  /** Called for a client whose handshake or certificate is refused. */
  readonly onRefused: (from: Address, why: string) => void;
}

export interface KafkaServer {
  readonly port: number;
  /** Accepts no more connections, and ends those that are in their handshake. */
  close(): void;
}

/** Opens TCP and TLS servers for Kafka's clients. */
export interface KafkaSockets {
  /** @throws errors of listening */
  listen(init: KafkaServerInit): Promise<KafkaServer>;
}
