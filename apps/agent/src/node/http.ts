import { once } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { ConnectionLimit } from '@commitlog/runtime';
import type { AgentComponents } from '../agent.js';
import { adminConnectionsMax } from '../connection-limits.js';
import type { EndpointAnswer, EndpointRequest } from '../observability/endpoints.js';

// An import would also load the code of `fetch`, which takes as long as Node.js needs to start.
const { createServer } = process.getBuiltinModule('node:http');

/** Timeout for sending a request. A scrape takes milliseconds. */
const requestMsMax = 5000;
/**
 * Interval at which timeouts are checked. With the 30 s of Node.js, slow clients could occupy all
 * connections for that long.
 */
const lookMs = 1000;
/** Timeout for the reader of a stream that takes no data. */
const streamMsMax = 30_000;
const limits = { requestTimeout: requestMsMax, headersTimeout: requestMsMax, connectionsCheckingInterval: lookMs };

/**
 * A plain HTTP/1.1 server. It reads no request bodies. Only readers of a stream can keep a
 * connection for long.
 */
export const serveHttp: AgentComponents['serveHttp'] = async (
  { host, port },
  answer,
  onConnectionLimit,
  connections = new ConnectionLimit({ connectionsMax: adminConnectionsMax }),
) => {
  const server = createServer(limits, (request, response) => {
    answer(requestOf(request)).then(
      (answered) => respond(response, answered, request.method === 'HEAD'),
      () => {
        response.writeHead(500);
        response.end();
      },
    );
  });
  server.on('connection', (socket) => {
    if (!connections.admit(socket, onConnectionLimit)) socket.destroy();
  });
  server.setTimeout(2 * requestMsMax);
  server.listen(port, host);
  await once(server, 'listening');
  return {
    port: (server.address() as AddressInfo).port,
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
};

function requestOf({ method = '', url = '/', headers, socket }: IncomingMessage): EndpointRequest {
  const single = Object.entries(headers).map(([name, value]) => [name, Array.isArray(value) ? value.join() : value]);
  const remoteAddress = socket.remoteAddress ?? '';
  const path = url.split('?', 1)[0]!;
  return { method, path, query: url.slice(path.length), headers: Object.fromEntries(single), remoteAddress };
}

function respond(response: ServerResponse, { status, type, headers, body }: EndpointAnswer, isHead: boolean): void {
  const head = { ...headers, 'content-type': type, 'x-content-type-options': 'nosniff' };
  if (typeof body === 'string') {
    response.writeHead(status, { ...head, 'content-length': Buffer.byteLength(body) });
    response.end(isHead ? undefined : body);
    return;
  }
  response.writeHead(status, head);
  if (isHead || response.destroyed) {
    response.end();
    return;
  }
  // A pipelined response emits no `close` while it waits for the connection.
  if (response.socket === null) response.once('socket', () => stream(response, body));
  else stream(response, body);
}

function stream(response: ServerResponse, body: Exclude<EndpointAnswer['body'], string>): void {
  if (response.socket!.destroyed) return;
  response.setTimeout(streamMsMax);
  response.flushHeaders();
  const gone = body({
    get isBehind() {
      return response.writableLength > 0;
    },
    write: (text) => void response.write(text),
    end: () => void response.end(),
  });
  response.once('close', gone);
}
