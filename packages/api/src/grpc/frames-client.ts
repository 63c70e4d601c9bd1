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
  const { host, port } = experimental.splitHostPort(target) ?? {};
  if (host === undefined || port === undefined) throw new TypeError(`expected host:port, got "${target}"`);
  const isSecure = credentials instanceof ClientTls;
  if (!isSecure && credentials._isSecure()) throw new TypeError('expected a ClientTls, or insecure credentials');
  const plain = await dial({ host, port }, signal);
  const close = (): void => void plain.destroy();
  signal.addEventListener('abort', close);
  plain.once('close', () => signal.removeEventListener('abort', close));
  if (signal.aborted) close();
  const late = setTimeout(close, handshakeMsMax);
  try {
    const socket = isSecure ? await credentials.secure(plain, { host, protocol: framesProtocol }) : plain;
    return new SocketFrames(socket, { frameBytesMax, silentMsMax });
  } finally {
    clearTimeout(late);
  }
}
