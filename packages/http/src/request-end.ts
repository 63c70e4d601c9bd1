import type { Http2ServerResponse } from 'node:http2';
import type { FastifyReply } from 'fastify';

/** Calls `listener` once: when the response is sent, or when the client has gone before that. */
export function onRequestEnd({ raw: response }: FastifyReply, listener: (isAnswered: boolean) => void): void {
  const { stream } = response as unknown as Partial<Http2ServerResponse>;
  if (stream === undefined) {
    response.once('close', () => listener(response.writableFinished));
    return;
  }
  // After a reset, an HTTP/2 response claims to be finished, and that of a HEAD emits no `close`.
  stream.once('close', () => listener(stream.headersSent && !stream.aborted));
}
