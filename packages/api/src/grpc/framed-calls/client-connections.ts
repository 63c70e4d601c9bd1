import { TLSSocket } from 'node:tls';
import type { ChannelCredentials } from '@grpc/grpc-js';
import { handshakeMsMax } from '../connector.js';
import { allowsFrames, connectSocket } from '../frames-client.js';
import { callsProtocol } from './call-frames.js';
import { ClientConnection, type ClientConnectionInit } from './client-connection.js';

/** An attempt to connect, and its result. */
interface Attempt {
  readonly lane: string;
  readonly abort: AbortController;
  isAccepted?: Promise<boolean>;
  isOver?: boolean;
  connection?: ClientConnection | undefined;
}

/**
 * The framed connections of a channel, one for each server and lane. Each ends with the gRPC
 * connection to its server. So does the memory of a failed attempt: the server may be a proxy or
 * crowded, and only a new connection is worth another try.
 */
export class ClientConnections {
  readonly #init: Omit<ClientConnectionInit, 'onSilent'>;
  readonly #credentials: ChannelCredentials;
  /** By `host:port`. */
  readonly #attempts = new Map<string, Set<Attempt>>();
  /** For each connection of gRPC, the function that closes it. */
  readonly #grpc = new Map<string, () => void>();

  constructor(init: Omit<ClientConnectionInit, 'onSilent'>, credentials: ChannelCredentials) {
    this.#init = init;
    this.#credentials = credentials;
  }

  /** The open connection to a server. */
  to(address: string, lane = ''): ClientConnection | undefined {
    const connection = this.#attempts
      .get(address)
      ?.values()
      .find((attempt) => attempt.lane === lane)?.connection;
    return connection?.isOpen ? connection : undefined;
  }

  isConnecting(address: string): boolean {
    return this.#attemptsTo(address).some(({ isOver }) => !isOver);
  }

  /** See `ApiChannel.connectFrames`. */
  async connect(address: string, lane = ''): Promise<boolean> {
    if (!allowsFrames(this.#credentials)) return false;
    const attempts = this.#attemptsTo(address);
    const known = attempts.find((attempt) => attempt.lane === lane);
    if (known === undefined && attempts.some(({ isOver, connection }) => isOver && !connection)) return false;
    const attempt = known ?? { lane, abort: new AbortController() };
    this.#attempts.set(address, new Set([...attempts, attempt]));
    attempt.isAccepted ??= this.#try(address, attempt);
    return await attempt.isAccepted;
  }

  /** @returns a function to call when this connection of gRPC has closed */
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
    for (const address of this.#attempts.keys()) this.#retire(address);
  }

  #attemptsTo(address: string): readonly Attempt[] {
    return [...(this.#attempts.get(address) ?? [])];
  }

  #retire(address: string): void {
    const attempts = this.#attemptsTo(address);
    this.#attempts.delete(address);
    for (const { connection, abort } of attempts) {
      if (connection === undefined) abort.abort();
      else connection.close();
    }
  }

  async #try(address: string, attempt: Attempt): Promise<boolean> {
    const { abort } = attempt;
    const isCurrent = (): boolean => this.#attemptsTo(address).includes(attempt);
    const forget = (): void => {
      const attempts = this.#attempts.get(address);
      if (attempts?.delete(attempt) && attempts.size === 0) this.#attempts.delete(address);
    };
    // The gRPC connection may have no call, and would still count as working.
    const onSilent = (): void => {
      if (isCurrent()) this.#grpc.get(address)?.();
    };
    const late = setTimeout(() => abort.abort(), handshakeMsMax);
    // If the server cannot be reached, the calls with gRPC say why.
    const connection = await this.#open(address, abort.signal, onSilent).catch(() => undefined);
    clearTimeout(late);
    attempt.isOver = true;
    attempt.connection = abort.signal.aborted ? undefined : connection;
    if (attempt.connection !== undefined) void attempt.connection.ended.then(forget);
    else if (!this.#grpc.has(address)) forget();
    return attempt.connection !== undefined;
  }

  async #open(target: string, signal: AbortSignal, onSilent: () => void): Promise<ClientConnection | undefined> {
    const socket = await connectSocket({ target, protocol: callsProtocol, signal }, this.#credentials);
    // A proxy may ignore an unknown protocol instead of refusing it.
    if (socket instanceof TLSSocket && socket.alpnProtocol !== callsProtocol) return void socket.destroy();
    const connection = new ClientConnection(socket, { ...this.#init, onSilent });
    return (await connection.isAccepted) ? connection : undefined;
  }
}
