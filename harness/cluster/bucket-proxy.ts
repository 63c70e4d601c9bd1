import { once } from 'node:events';
import { Agent, createServer, type IncomingMessage, request, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { pipeline } from 'node:stream/promises';

export interface BucketProxy extends Disposable {
  readonly endpoint: string;
}

/**
 * Forwards HTTP requests from a port on loopback to an S3 server. Their headers stay unchanged, so
 * that their signatures remain valid.
 *
 * @param before is awaited before each request is forwarded. If it throws, the connection breaks
 */
export async function startBucketProxy(
  endpoint: string,
  before: (request: IncomingMessage) => void | Promise<void>,
): Promise<BucketProxy> {
  const agent = new Agent({ keepAlive: true });
  const forward = async (incoming: IncomingMessage, outgoing: ServerResponse): Promise<void> => {
    await before(incoming);
    const sent = request(endpoint, { agent, method: incoming.method, path: incoming.url, headers: incoming.headers });
    sent.on('error', () => outgoing.destroy());
    const [[answer]] = await Promise.all([
      once(sent, 'response') as Promise<[IncomingMessage]>,
      pipeline(incoming, sent),
    ]);
    await pipeline(answer, outgoing.writeHead(answer.statusCode!, answer.headers));
  };
  // Closing an idle connection could cause a retry, which would count as a request.
  const server = createServer({ keepAliveTimeout: 0 }, (incoming, outgoing) => {
    forward(incoming, outgoing).catch(() => outgoing.destroy());
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    endpoint: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    [Symbol.dispose]() {
      server.close().closeAllConnections();
      agent.destroy();
    },
  };
}
