import { setMaxListeners } from 'node:events';
import { ApiError, type CallContext } from '@commitlog/api';
import type { Broker } from '@commitlog/broker';
import { consolePage } from '@commitlog/console';
import { type Body, BodyMemory, type GatewayComponents, readBody, StreamError } from '@commitlog/http';
import { FilterError, TaskLimit } from '@commitlog/runtime';
import type { HttpAccess } from '../security/http-access.js';
import { httpCaller } from '../security/http-access.js';
import { actions } from './actions.js';
import { groupOf, groupsOf } from './groups.js';
import { logOf, logsOf } from './logs.js';
import { retentionLossesOf, trimLossesOf } from './losses.js';
import { nodesOf } from './nodes.js';
import { invalid, parametersIn } from './parameters.js';
import { recordsOf } from './records.js';
import type { Answer, ConsoleRequest } from './request.js';
import { scheduleOf } from './schedules.js';
import { downloadOf, searchOf } from './search.js';
import { transactionsOf } from './transactions.js';
import { valuesOf } from './values.js';

export interface ConsoleComponents
  extends Omit<ConsoleRequest, 'parameters' | 'session' | 'context' | 'host' | 'searches'> {
  readonly broker: Pick<Broker, 'session'>;
  readonly access: Pick<HttpAccess, 'authorize'>;
  /** Whether this node knows a leader of the cluster. */
  readonly hasLeader: () => boolean;
}

const queries: Readonly<Record<string, Answer>> = {
  logs: logsOf,
  log: logOf,
  records: recordsOf,
  search: searchOf,
  download: downloadOf,
  values: valuesOf,
  schedule: scheduleOf,
  'trim-losses': trimLossesOf,
  'retention-losses': retentionLossesOf,
  groups: groupsOf,
  group: groupOf,
  transactions: transactionsOf,
  nodes: nodesOf,
};

const deadlineMs = 10_000;
/** For actions and searches, which may work on 1,024 partitions. */
const longDeadlineMs = 30_000;
/** Without a leader, a query soon answers with what this node knows. */
const leaderlessDeadlineMs = 2000;
/** JSON has up to six bytes for each byte of a record, whose usual limit is 1 MiB. */
const bodyBytesMax = 8 * 1024 * 1024;
/** Number of searches, downloads and lists of values that a node works on at the same time. */
const searchesMax = 4;

/** Serves the console at `/console`, the data that it shows, and its actions. */
export function consoleRoutes({
  broker,
  access,
  hasLeader,
  ...components
}: ConsoleComponents): NonNullable<GatewayComponents['routes']> {
  const { clock } = components;
  const searches = new TaskLimit(searchesMax);
  const bodyLimits = { bytesMax: bodyBytesMax, memory: new BodyMemory(4 * bodyBytesMax), clock };
  return (server) => {
    // Relative, because a proxy may add a prefix to all paths.
    server.get('/', (_request, reply) => reply.redirect('console'));
    server.get('/console/', (_request, reply) => reply.redirect('../console'));
    server.get('/console', (_request, reply) => {
      const { html, headers } = consolePage();
      return reply.headers(headers).header('cache-control', 'no-cache').type('text/html; charset=utf-8').send(html);
    });
    const serve = (method: 'GET' | 'POST', what: string, answer: Answer): void => {
      const isQuick = what in queries && !['search', 'download', 'values'].includes(what);
      server.route({
        method,
        url: `/console/${what}`,
        handler: async (request, reply) => {
          const { headers, ip: remoteAddress } = request;
          reply.header('cache-control', 'no-store');
          // Pages of other sites are refused unless they have a token.
          const visitor = await access.authorize({ method, headers, remoteAddress });
          if ('reason' in visitor) {
            return reply.code(visitor.status).headers(visitor.headers).type('text/plain').send(`${visitor.reason}\n`);
          }
          const ended = new AbortController();
          // The list of logs adds a listener for each log on its page.
          setMaxListeners(0, ended.signal);
          const quickMs = hasLeader() ? deadlineMs : leaderlessDeadlineMs;
          const timeoutMs = isQuick ? quickMs : longDeadlineMs;
          const timer = clock.after(timeoutMs, () =>
            ended.abort(new ApiError('DEADLINE_EXCEEDED', 'the request timed out')),
          );
          reply.raw.once('close', () => ended.abort(new ApiError('CANCELLED', 'the visitor has left')));
          const caller = httpCaller(
            { subject: visitor.subject, signal: ended.signal, visitor },
            clock.wallMs() + timeoutMs,
          );
          const context: CallContext = { ...caller, method: `HTTP ${what}`, peer: remoteAddress };
          const session = broker.session(caller);
          let body: Body | undefined;
          try {
            if (method === 'POST' && headers['content-type'] === 'application/json')
              body = await readBody(request.raw, bodyLimits);
            const sent = Object.entries({ ...(request.query as object), ...(body && parametersIn(`${body.bytes}`)) });
            // A repeated parameter is a list.
            const parameters = Object.fromEntries(sent.map(([name, value]) => [name, String(value)]));
            const host = String(headers['x-forwarded-host'] ?? headers.host ?? headers[':authority']);
            return await answer({ ...components, parameters, session, context, host, searches });
          } catch (error) {
            if (error instanceof FilterError) throw refusalOf(invalid(error.part, error.message));
            throw error instanceof ApiError ? refusalOf(error) : error;
          } finally {
            session.close();
            body?.release();
            timer.cancel();
            visitor.done();
          }
        },
      });
    };
    for (const [what, answer] of Object.entries(queries)) serve('GET', what, answer);
    // The offsets of many partitions do not fit into a URL.
    for (const [what, answer] of Object.entries({ ...queries, ...actions })) serve('POST', what, answer);
  };
}

/** The error for the gateway, which sends its message to the visitor. */
function refusalOf({ code, retry, message }: ApiError): Error {
  const isDenied = code === 'PERMISSION_DENIED';
  if (!isDenied && retry !== 'no') return new StreamError('unavailable', message);
  return Object.assign(new Error(message), { statusCode: isDenied ? 401 : 400 });
}
