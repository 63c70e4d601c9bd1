import { type ConnectionParts, type ConnectionSettings, KafkaConnection } from './connection.js';

/** The methods of a TCP or TLS socket of Node.js that a connection needs. */
export interface DuplexStream {
  on(event: 'data', listener: (bytes: Uint8Array) => void): unknown;
  on(event: 'error', listener: (error: Error) => void): unknown;
  on(event: 'end' | 'close', listener: () => void): unknown;
  write(bytes: Uint8Array, onSent?: () => void): unknown;
  cork(): void;
  uncork(): void;
  pause(): unknown;
  resume(): unknown;
  end?(): unknown;
  destroy(): unknown;
}

export interface StreamParts extends Omit<ConnectionParts, 'transport'> {
  /** Called once, with the reason that {@link Transport.close} describes, or the stream's error. */
  readonly onClose?: ((reason: unknown) => void) | undefined;
}

/**
 * Serves a client on an open stream. Create the server with `allowHalfOpen`. Otherwise a producer
 * with acks=0 loses its last appends when it disconnects.
 */
export function serveStream(stream: DuplexStream, settings: ConnectionSettings, parts: StreamParts): KafkaConnection {
  const connection = new KafkaConnection(settings, {
    ...parts,
    transport: {
      write(frame, onSent) {
        stream.cork();
        for (let i = 0; i < frame.length; i += 1) stream.write(frame[i]!, i === frame.length - 1 ? onSent : undefined);
        stream.uncork();
      },
      pause: () => stream.pause(),
      resume: () => stream.resume(),
      endOutput: stream.end?.bind(stream),
      close(reason) {
        stream.destroy();
        parts.onClose?.(reason);
      },
    },
  });
  stream.on('data', (bytes) => connection.receive(bytes));
  stream.on('end', () => connection.end());
  stream.on('error', (error) => connection.close(error));
  stream.on('close', () => connection.close());
  return connection;
}
