/**
 * The address of a socket: an IPv4 or IPv6 address or a host name, and a port from 0 (any free
 * port) to 65535.
 */
export interface Address {
  readonly host: string;
  readonly port: number;
}

/** Packets that may be lost, duplicated and reordered (UDP). */
export interface Datagrams {
  /**
   * @param receive called for each packet until `close`; it may keep the packet. Packets from port
   * 0 are dropped, because they cannot be answered.
   */
  bind(local: Address, receive: (packet: Uint8Array, from: Address) => void): Promise<DatagramSocket>;
}

export interface DatagramSocket {
  /** The local address, with the actual port. */
  readonly local: Address;

  /**
   * Sends a packet, without a report of its fate. Never throws: a packet to an invalid port is
   * lost. The packet must not change until the next turn of the event loop.
   */
  send(packet: Uint8Array, to: Address): void;

  close(): Promise<void>;
}

/** Connections that deliver bytes in order, or break (TCP). */
export interface Streams {
  /** @param accept called for each incoming connection; it must close the connection */
  listen(local: Address, accept: (stream: ByteStream) => void): Promise<StreamListener>;

  /**
   * @param options `signal` cancels the attempt, but does not close an established connection
   * @throws if there is no connection after `timeoutMs` (code `ETIMEDOUT`), or if the peer refuses
   */
  connect(
    remote: Address,
    options: { readonly timeoutMs: number; readonly signal?: AbortSignal | undefined },
  ): Promise<ByteStream>;
}

export interface StreamListener {
  /** The local address, with the actual port. */
  readonly local: Address;

  /** Stops accepting connections. Open connections continue. */
  close(): Promise<void>;
}

export interface ByteStream {
  readonly remote: Address;

  /**
   * The received data. Ends when the peer has ended its side, and throws when the connection
   * breaks. Iterate it only once.
   */
  readonly incoming: AsyncIterable<Uint8Array>;

  /**
   * Writes bytes. Resolves when there is space for more: await it to limit memory. The bytes must
   * not change until then.
   *
   * @throws if the connection is broken or closed
   */
  write(bytes: Uint8Array): Promise<void>;

  /** Ends this side. The peer may still send. */
  end(): Promise<void>;

  /** Closes the connection at once, in both directions. Has no effect when called again. */
  destroy(): void;
}
