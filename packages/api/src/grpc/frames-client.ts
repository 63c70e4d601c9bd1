import type { Socket } from 'node:net';
import { type ChannelCredentials, experimental } from '@grpc/grpc-js';
import { ClientTls } from './client-tls.js';
import { handshakeMsMax } from './connector.js';
import { dial } from './dial.js';
import { type Frames, type FramesInit, framesProtocol, SocketFrames } from './frames.js';
import { limitsDefault } from './limits.js';

export interface ConnectFramesInit extends Partial<FramesInit> {
  /** `host:port`. */
  readonly target: string;
  /** Ends the attempt, and closes the connection. */
  readonly signal: AbortSignal;
}

/**
 * Opens a framed connection to the server of another node. Send the first frame at once, with less
 * than 16 MiB: a server without TLS recognises the connection by its first byte.
 *
 * @param credentials a {@link ClientTls}, or insecure ones
 * @throws Error if there is no connection, or the server's certificate is refused
 */
export async function connectFrames(
  { target, signal, frameBytesMax = limitsDefault.messageBytesMax, silentMsMax }: ConnectFramesInit,
  { credentials }: { readonly credentials: ChannelCredentials },
): Promise<Frames> {
  const socket = await connectSocket({ target, protocol: framesProtocol, signal }, credentials);
  return new SocketFrames(socket, { frameBytesMax, silentMsMax });
}

/** Whether {@link connectSocket} can use these credentials. */
export function allowsFrames(credentials: ChannelCredentials): boolean {
  return credentials instanceof ClientTls || !credentials._isSecure();
}

/** Connects for another protocol than gRPC. Its errors are those of {@link connectFrames}. */
export async function connectSocket(
  { target, protocol, signal }: Pick<ConnectFramesInit, 'target' | 'signal'> & { readonly protocol: string },
  credentials: ChannelCredentials,
): Promise<Socket> {
  const { host, port } = experimental.splitHostPort(target) ?? {};
  if (host === undefined || port === undefined) throw new TypeError(`expected host:port, got "${target}"`);
  if (!allowsFrames(credentials)) throw new TypeError('expected a ClientTls, or insecure credentials');
  const plain = await dial({ host, port }, signal);
  const close = (): void => void plain.destroy();
  signal.addEventListener('abort', close);
  plain.once('close', () => signal.removeEventListener('abort', close));
  if (signal.aborted) close();
  const late = setTimeout(close, handshakeMsMax);
  try {
    return credentials instanceof ClientTls ? await credentials.secure(plain, { host, protocol }) : plain;
  } finally {
    clearTimeout(late);
  }
}
