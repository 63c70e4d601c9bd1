import type { Http2SecureServer, ServerHttp2Session, ServerHttp2Stream } from 'node:http2';
import type { AddressInfo, Socket } from 'node:net';
import { ConnectionLimit, listenBacklog } from '@commitlog/runtime';
import { paceHandshakes } from '@commitlog/runtime/internal';
import cors from '@fastify/cors';
import { errorCodes, type FastifyInstance, type FastifyReply, type FastifyRequest, fastify } from 'fastify';
import { pacingReads } from './admission.js';
import { bodyMsMax } from './body.js';
import { BrowserLimit } from './browser-limit.js';
import { StreamError } from './errors.js';
import { eventHeaders, reconnectAfter, refusal, waitingEvent } from './event-stream.js';
import { HttpError, httpErrorOf, retryAfter } from './http-error.js';
import { refusedSuffix } from './offset.js';
import { runPipelinedInOrder } from './pipelining.js';
import { RecordRoutes } from './record-routes.js';
import { RequestBodies } from './request-bodies.js';
import { endedRequest, onRequestEnd } from './request-end.js';
import { eventsPath, lastEventIdOf, schedulesPath, streamPaths, valuesPath } from './requests.js';
import { ScheduleRoutes } from './schedule-routes.js';
import type { Gateway, GatewayComponents, GatewaySettings } from './settings.js';
import { StreamRoutes } from './stream-routes.js';

/** Connections without any traffic are closed. Live reads send something every 15 to 20 seconds. */
const idleMsMax = 60_000;
/**
 * Time for the body and the response of an HTTP/2 request, besides the wait of a live read. Other
 * requests keep its connection busy, so `idleMsMax` does not end it.
 */
const transferMsMax = 2 * bodyMsMax;
/** The longest delay of a timer. */
const delayMsMax = 2 ** 31 - 1;
const stopMsMax = 5000;
/** Beyond `connectionsMax`, this share of it gets a response that says so, but 100 at most. */
const refusedShare = 0.1;
/**
 * A proxy's connection carries the requests of all its users. By default, Node.js refuses requests
 * while 10 MB wait to be sent, and ends the connection if over 33 per second are cancelled.
 */
const http2Limits = { maxSessionMemory: 256, streamResetBurst: 10_000, streamResetRate: 10_000 };

/** Creates the server of a gateway, which does not listen yet. */
export function createFastifyGateway(settings: GatewaySettings, components: GatewayComponents): Gateway {
  const {
    clock,
    records,
    schedules,
    isTrustedOrigin = () => false,
    onFailure = () => {},
    onEnded,
    onConnectionLimit,
  } = components;
  const admitted = components.connections ?? new ConnectionLimit({ connectionsMax: settings.connectionsMax ?? 10_000 });
  const refused = new ConnectionLimit({
    connectionsMax: Math.min(Math.ceil(admitted.connectionsMax * refusedShare), 100),
  });
  const server = createServer(settings);
  if (settings.tls !== undefined) paceHandshakes(server.server, idleMsMax, (work) => clock.after(0, work));
  const connections = new Set<Socket>();
  const sessions = new Set<ServerHttp2Session>();
  const authorize = pacingReads(components.authorize, clock);
  const bodies = new RequestBodies(settings, components);
  const routes = new StreamRoutes(settings, { ...components, authorize, bodies });
  const recordRoutes = records && new RecordRoutes(settings, { ...components, authorize, records });
  const requestMsMax = Math.min(transferMsMax + routes.liveMsMax, delayMsMax);
  let keepsAlive = true;

  server.server.on('connection', (socket: Socket) => {
    connections.add(socket);
    if (!admitted.admit(socket, onConnectionLimit) && !refused.admit(socket)) socket.destroy();
    socket.once('close', () => connections.delete(socket));
  });
  server.server.on('session', (session: ServerHttp2Session) => {
    sessions.add(session);
    session.once('close', () => sessions.delete(session));
  });
  server.server.on('stream', (request: ServerHttp2Stream) => {
    const timer = clock.after(requestMsMax, () => request.destroy(new Error('timed out')));
    // After a reset with NO_ERROR, Node.js waits until the request's body was read, possibly
    // without end. It also emits the event just before it resets a stream itself, so wait for that.
    request.once('aborted', () => process.nextTick(() => request.destroy()));
    request.once('close', () => timer.cancel());
  });
  server.addHook('onRequest', (request, reply, done) => {
    const beganMs = clock.monotonicMs();
    if (onEnded !== undefined) onRequestEnd(reply, () => onEnded(endedRequest(reply, clock.monotonicMs() - beganMs)));
    reply.headers(commonHeaders);
    if (refused.size === 0 || !refused.has(request.socket)) return done();
    closeConnectionAfter(reply);
    // The hook for CORS does not run now. Without its header, an `EventSource` would give up.
    const { origin } = request.headers;
    if (origin !== undefined && isTrustedOrigin(origin)) reply.header('access-control-allow-origin', origin);
    done(new HttpError(503, 'the server has too many connections: try again later', retryAfter(5000)));
  });
  server.addHook('onSend', (_request, reply, _payload, done) => {
    if (!keepsAlive) closeConnectionAfter(reply);
    done();
  });
  runPipelinedInOrder(server);
  if (components.onBrowserLimit !== undefined) {
    const browsers = new BrowserLimit(components.onBrowserLimit);
    server.addHook('onRequest', (_request, reply, done) => {
      browsers.observe(reply);
      done();
    });
  }
  server.register(cors, {
    origin: (origin, decide) => decide(null, origin !== undefined && isTrustedOrigin(origin)),
    methods: ['GET', 'HEAD', 'PUT', 'POST', 'DELETE'],
    exposedHeaders,
    maxAge: 3600,
  });
  server.addHook('preClose', (done) => {
    routes.stop();
    recordRoutes?.stop();
    // HTTP/2 clients keep idle connections open. They finish their requests, and connect elsewhere.
    for (const session of sessions) session.close();
    done();
  });
  server.setErrorHandler((error, request, reply) => {
    // Fastify refuses a malformed type before the route runs, with the name of the status only.
    const isInvalidType = error instanceof errorCodes.FST_ERR_CTP_INVALID_MEDIA_TYPE;
    refuse(reply, isInvalidType ? invalidContentType(request) : error, onFailure);
  });
  server.setNotFoundHandler((_request, reply) =>
    refuse(reply, new HttpError(404, `unknown path or method: streams are at ${streamPaths[0]}<name>`), onFailure),
  );
  // The routes read the body themselves, once they know that the client may send it.
  server.removeAllContentTypeParsers();
  server.addContentTypeParser('*', (_request, body, done) => done(null, body));
  for (const path of streamPaths) {
    server.route({
      method: ['GET', 'HEAD', 'PUT', 'POST', 'DELETE'],
      url: `${path}*`,
      handler: (request: FastifyRequest, reply: FastifyReply) => routes.answer(request, reply),
    });
  }
  if (recordRoutes !== undefined) {
    server.get(`${eventsPath}*`, (request, reply) => recordRoutes.sendEvents(request, reply));
    server.get(`${valuesPath}*`, (request, reply) => recordRoutes.sendValue(request, reply));
  }
  if (schedules !== undefined) {
    const scheduleRoutes = new ScheduleRoutes({ ...components, authorize, bodies, schedules });
    server.route({
      method: ['GET', 'PUT', 'POST', 'DELETE'],
      url: `${schedulesPath}*`,
      handler: (request: FastifyRequest, reply: FastifyReply) => scheduleRoutes.answer(request, reply),
    });
  }
  components.routes?.(server);

  return {
    async start() {
      // For `localhost`, Fastify would open a second server, whose connections are not counted.
      const host = settings.host === 'localhost' ? '127.0.0.1' : settings.host;
      await server.listen({ host, port: settings.port, backlog: listenBacklog });
      const { address, port } = server.server.address() as AddressInfo;
      return { host: address, port };
    },
    disableKeepAlive() {
      keepsAlive = false;
    },
    async stop() {
      keepsAlive = false;
      const timer = clock.after(stopMsMax, () => {
        for (const socket of connections) socket.destroy();
      });
      await server.close();
      timer.cancel();
    },
    renewTls: ({ certificate, key }) => {
      (server.server as unknown as Http2SecureServer).setSecureContext({ cert: certificate, key });
    },
  };
}

/** Streams may contain anything. Browsers must not take it for a page of this server. */
const commonHeaders = {
  'x-content-type-options': 'nosniff',
  'content-security-policy': "default-src 'none'; sandbox",
  'cross-origin-resource-policy': 'cross-origin',
};

/** Headers that scripts of other origins may read. */
const exposedHeaders = [
  'accept-encoding',
  'etag',
  'location',
  'retry-after',
  'stream-next-offset',
  'stream-cursor',
  'stream-up-to-date',
  'record-position',
  'stream-closed',
  'stream-ttl',
  'stream-expires-at',
  'stream-sse-data-encoding',
  'record-partition',
  'record-offset',
  'record-missing',
  'producer-epoch',
  'producer-seq',
  'producer-expected-seq',
  'producer-received-seq',
];

function createServer({ tls }: GatewaySettings): FastifyInstance {
  const options = {
    exposeHeadRoutes: false,
    connectionTimeout: idleMsMax,
    keepAliveTimeout: idleMsMax,
    requestTimeout: bodyMsMax,
    routerOptions: { maxParamLength: 4096 },
  };
  if (tls === undefined) return fastify(options);
  const https = {
    ...http2Limits,
    allowHTTP1: true,
    minVersion: 'TLSv1.2' as const,
    cert: tls.certificate,
    key: tls.key,
  };
  const secure = fastify({ ...options, http2: true, http2SessionTimeout: idleMsMax, https });
  // Fastify does not pass these on to an HTTP/2 server, which needs them for HTTP/1.1.
  Object.assign(secure.server, { keepAliveTimeout: idleMsMax, requestTimeout: bodyMsMax });
  // Both kinds of servers have the same routes.
  return secure as unknown as FastifyInstance;
}

/** Other requests that are in flight on an HTTP/2 connection also get their responses. */
function closeConnectionAfter(reply: FastifyReply): void {
  const { stream } = reply.request.raw as { readonly stream?: ServerHttp2Stream };
  if (stream === undefined) reply.header('connection', 'close');
  else stream.session?.close();
}

function invalidContentType({ headers }: FastifyRequest): HttpError {
  const found = JSON.stringify(headers['content-type'] ?? '');
  return new HttpError(415, `Content-Type must be a media type such as text/plain or application/json, got ${found}`);
}

/** Refuses a request with a message for people. Programs use the status and the headers. */
function refuse(reply: FastifyReply, error: unknown, onFailure: (error: unknown) => void): void {
  const known = error instanceof StreamError ? httpErrorOf(error) : error;
  const events = known instanceof HttpError ? asEvents(known, reply.request) : undefined;
  if (events !== undefined) {
    reply.code(200).headers(eventHeaders).send(events);
    return;
  }
  const { statusCode = 500, message } = known as { statusCode?: number; message: string };
  const isExpected = known instanceof HttpError || statusCode < 500;
  if (!isExpected) onFailure(error);
  reply
    .code(known instanceof HttpError ? known.status : statusCode)
    .headers({ ...(known instanceof HttpError && known.headers), 'cache-control': 'no-store' })
    .type('text/plain; charset=utf-8')
    .send(`${isExpected ? message : 'the server has failed to answer: see its log'}\n`);
}

/** The refusal for an `EventSource` that reconnects. Any other status than 200 ends it silently. */
function asEvents({ status, message, headers }: HttpError, request: FastifyRequest): Buffer | string | undefined {
  const id = lastEventIdOf(request);
  const isEventSource = request.headers.accept === 'text/event-stream';
  // Clients of Durable Streams expect the status for their first request.
  if (id === undefined && !(isEventSource && request.url.startsWith(eventsPath))) return undefined;
  const retryAfterS = Number(headers['retry-after']);
  if (retryAfterS > 0) return `${reconnectAfter(retryAfterS * 1000)}${waitingEvent(message, id)}`;
  if (id === undefined) return undefined;
  const isPositionGone = status === 400 || status === 404 || status === 410;
  const isUntold = isEventSource && !id.endsWith(refusedSuffix);
  return isPositionGone && isUntold ? refusal(id, status, message) : undefined;
}
