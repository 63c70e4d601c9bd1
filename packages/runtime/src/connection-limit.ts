/** The part of a socket that a {@link ConnectionLimit} uses. */
export interface LimitedSocket {
  /** Absent if the peer has already reset the connection. */
  readonly remoteAddress?: string | undefined;
  readonly remotePort?: number | undefined;
  readonly localAddress?: string | undefined;
  destroy(): unknown;
  once(event: 'close', listener: () => void): unknown;
}

export interface ConnectionLimitSettings {
  readonly connectionsMax: number;
  /** Maximum number of connections from one IP address. Default: no limit. */
  readonly perAddressMax?: number | undefined;
  /**
   * For connections that count only for a moment, such as TLS handshakes: an old one has stalled,
   * so it gives way to any new one, even to one from its own address. Default: false.
   */
  readonly isOldestStale?: boolean;
}

/**
 * Called for each connection that is refused or closed at a limit. Must not throw.
 *
 * @param connections those that have reached the limit, if the listener knows them
 */
export type OnConnectionLimit = (limit: number, connections?: ConnectionLimit) => void;

/**
 * The `backlog` of a listener for clients. The kernel lowers it to its own maximum. With the 511 of
 * Node.js, it resets connections when thousands of clients come back at once.
 */
export const listenBacklog = 65_535;

/** A listener on `::` sees this prefix before the address of an IPv4 client (RFC 4291 §2.5.5.2). */
const ipv4Mapped = /^::ffff:(?=\d+\.)/;

/**
 * Shares the connections of a listener between IP addresses. One address may use all of them, as a
 * proxy does. But when the listener is full, the address with the most connections gives one up for
 * an address with fewer, so that it cannot lock out the others.
 *
 * A connection is identified by its addresses, so a TLS socket stands for the socket below it.
 */
export class ConnectionLimit {
  readonly connectionsMax: number;
  readonly perAddressMax: number;
  /** The connections of each address, the oldest first. */
  readonly #addresses = new Map<string, Map<string, LimitedSocket>>();
  readonly #isOldestStale: boolean;
  #size = 0;

  constructor({
    connectionsMax,
    perAddressMax = Number.POSITIVE_INFINITY,
    isOldestStale = false,
  }: ConnectionLimitSettings) {
    this.#isOldestStale = isOldestStale;
    this.connectionsMax = connectionsMax;
    this.perAddressMax = perAddressMax;
  }

  get size(): number {
    return this.#size;
  }

  /** Number of connections from the address of a socket. */
  countAt(socket: LimitedSocket): number {
    return this.#sharingAddress(socket)?.size ?? 0;
  }

  has(socket: LimitedSocket): boolean {
    return this.#sharingAddress(socket)?.has(keyOf(socket)) ?? false;
  }

  /** Whether a new connection is within both limits. */
  hasRoomFor(socket: LimitedSocket): boolean {
    return this.#size < this.connectionsMax && this.countAt(socket) < this.perAddressMax;
  }

  /**
   * Counts a new connection until it closes. May close another one for it.
   *
   * @param max replaces `connectionsMax`, for a limit that changes
   * @returns false if the caller must close it
   */
  admit(socket: LimitedSocket, onLimit?: OnConnectionLimit, max: number = this.connectionsMax): boolean {
    const address = socket.remoteAddress;
    if (address === undefined) return false;
    const count = this.countAt(socket);
    if (count >= this.perAddressMax) {
      onLimit?.(this.perAddressMax, this);
      return false;
    }
    if (this.#size >= max) {
      onLimit?.(this.connectionsMax, this);
      // With a difference of one, two addresses would close each other's connections in turn.
      if (!this.#closeOneOfLargest(this.#isOldestStale ? 1 : count + 2)) return false;
    }
    const key = keyOf(socket);
    // A client can reuse its port before this process has seen the former connection close.
    this.#remove(address, key);
    this.#addresses.set(address, (this.#addresses.get(address) ?? new Map()).set(key, socket));
    this.#size += 1;
    socket.once('close', () => {
      if (this.#addresses.get(address)?.get(key) === socket) this.#remove(address, key);
    });
    return true;
  }

  /** Stops counting a connection before it has closed. */
  release(socket: LimitedSocket): void {
    this.#remove(socket.remoteAddress ?? '', keyOf(socket));
  }

  /** The addresses with the most connections, in descending order. */
  largestHolders(count: number): { readonly address: string; readonly connections: number }[] {
    const holders = Array.from(this.#addresses, ([address, { size }]) => ({
      address: address.replace(ipv4Mapped, ''),
      connections: size,
    }));
    return holders.sort((a, b) => b.connections - a.connections).slice(0, count);
  }

  /** Closing the newest connection has the same effect as if that one had been refused. */
  #closeOneOfLargest(countMin: number): boolean {
    let largest: string | undefined;
    let most = countMin - 1;
    for (const [address, { size }] of this.#addresses) {
      if (size <= most) continue;
      largest = address;
      most = size;
    }
    if (largest === undefined) return false;
    const [key, socket] = [...this.#addresses.get(largest)!].at(this.#isOldestStale ? 0 : -1)!;
    this.#remove(largest, key);
    socket.destroy();
    return true;
  }

  #sharingAddress({ remoteAddress = '' }: LimitedSocket): ReadonlyMap<string, LimitedSocket> | undefined {
    return this.#addresses.get(remoteAddress);
  }

  #remove(address: string, key: string): void {
    const sockets = this.#addresses.get(address);
    if (!sockets?.delete(key)) return;
    this.#size -= 1;
    if (sockets.size === 0) this.#addresses.delete(address);
  }
}

function keyOf({ remotePort, localAddress }: LimitedSocket): string {
  return `${remotePort} ${localAddress}`;
}
