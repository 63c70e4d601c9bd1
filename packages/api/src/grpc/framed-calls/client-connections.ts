import { TLSSocket } from 'node:tls';
import type { ChannelCredentials } from '@grpc/grpc-js';
import { type Companions, handshakeMsMax } from '../connector.js';
import { allowsFrames, connectSocket } from '../frames-client.js';
import { callsProtocol } from './call-frames.js';
import { ClientConnection, type ClientConnectionInit } from './client-connection.js';

/** `undefined` means that a call must use gRPC. */
type Usable = ClientConnection | undefined;

/** A connection, or the attempt to open one. */
interface Entry {
  state: Usable | Promise<Usable>;
  readonly attempt: AbortController;
}

export interface ClientConnectionsComponents {
  readonly credentials: ChannelCredentials;
  /** The servers that gRPC cannot reach, by `host:port`. */
  readonly unreachable: Pick<ReadonlySet<string>, 'has'>;
}

/**
 * The framed connections of a channel, one to each server that needs one. Each ends with the gRPC
 * connection to its server. So does the memory of a failed attempt: the server may be an earlier
 * release, a proxy or crowded, and only a new connection is worth another try.
 */
export class ClientConnections implements Companions {
  readonly #init: Omit<ClientConnectionInit, 'onSilent'>;
  readonly #with: ClientConnectionsComponents;
  /** By `host:port`. */
  readonly #entries = new Map<string, Entry>();
  /** For each connection of gRPC, the function that closes it. */
  readonly #grpc = new Map<string, () => void>();

  constructor(init: Omit<ClientConnectionInit, 'onSilent'>, components: ClientConnectionsComponents) {
    this.#init = init;
    this.#with = components;
  }

  /** Connects if there is no connection yet. The promise never rejects. */
  to(address: string): Usable | Promise<Usable> {
    const known = this.#entries.get(address);
    if (known !== undefined) return known.state;
    if (this.#with.unreachable.has(address) || !allowsFrames(this.#with.credentials)) return undefined;
    const entry: Entry = { state: undefined, attempt: new AbortController() };
    this.#entries.set(address, entry);
    entry.state = this.#open(address, entry);
    return entry.state;
  }

  isConnecting(address: string): boolean {
    return this.#entries.get(address)?.state instanceof Promise;
  }

  onConnected(address: string, close: () => void): () => void {
    this.#grpc.set(address, close);
    return () => {
      if (this.#grpc.get(address) !== close) return;
      this.#grpc.delete(address);
      this.#retire(address);
    };
  }

  /** Closes each connection when its calls have ended. */
  close(): void {
    for (const address of this.#entries.keys()) this.#retire(address);
  }

  #retire(address: string): void {
    const entry = this.#entries.get(address);
    this.#entries.delete(address);
    if (entry?.state instanceof ClientConnection) entry.state.close();
    else entry?.attempt.abort();
  }

  async #open(address: string, entry: Entry): Promise<Usable> {
    const isCurrent = (): boolean => this.#entries.get(address) === entry;
    const forget = (): void => void (isCurrent() && this.#entries.delete(address));
    // The gRPC connection may have no call, and would still count as working.
    const onSilent = (): void => void (isCurrent() && this.#grpc.get(address)?.());
    const late = setTimeout(() => entry.attempt.abort(), handshakeMsMax);
    // If the server cannot be reached, the call with gRPC says why.
    const connection = await this.#connect(address, entry.attempt.signal, onSilent).catch(() => undefined);
    clearTimeout(late);
    entry.state = entry.attempt.signal.aborted ? undefined : connection;
    if (entry.state !== undefined) void entry.state.ended.then(forget);
    else if (!this.#grpc.has(address)) forget();
    return entry.state;
  }

  async #connect(target: string, signal: AbortSignal, onSilent: () => void): Promise<Usable> {
    const socket = await connectSocket({ target, protocol: callsProtocol, signal }, this.#with.credentials);
    // A proxy may ignore an unknown protocol instead of refusing it.
    if (socket instanceof TLSSocket && socket.alpnProtocol !== callsProtocol) return void socket.destroy();
    const connection = new ClientConnection(socket, { ...this.#init, onSilent });
    return (await connection.isAccepted) ? connection : undefined;
  }
}
