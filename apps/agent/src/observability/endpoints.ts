import type { PartitionedLog } from '@commitlog/catalog';
import { partitionsText } from '@commitlog/catalog';
import { isWildcard } from '@commitlog/membership/core';
import { connectSources, type LivePageAddress } from '@commitlog/timeline';
import { type Asked, type BrowserAccessSettings, browserAccess } from './browser-access.js';
import type { Metrics } from './metrics.js';
import type { StreamReader, TracedMember, TraceStreams } from './trace-streams.js';

/** A plain HTTP request. */
export interface EndpointRequest extends Asked {
  readonly method: string;
}

/** The response to a request. */
export interface EndpointAnswer {
  readonly status: number;
  readonly type: string;
  readonly headers?: Readonly<Record<string, string>>;
  /**
   * The whole body; or a function that streams to a reader, and returns a callback for when the
   * reader disconnects.
   */
  readonly body: string | ((reader: StreamReader) => () => void);
}

export interface EndpointsComponents {
  readonly metrics: Pick<Metrics, 'registry'>;
  /**
   * Why clients should use other nodes; `undefined` if they can use this one. A node that lags
   * behind others after it had caught up can be used.
   */
  readonly notReady: () => string | undefined;
  /** Why this process must be restarted; `undefined` while it is alive. */
  readonly notAlive: () => string | undefined;
  readonly build: Readonly<Record<string, string>>;
  readonly trace: Pick<TraceStreams, 'refusal' | 'open'>;
  /** Finds the member of a log on this node; `undefined` if it has none. */
  readonly memberOf: (log: string) => Promise<TracedMember | undefined>;
  readonly findPartitioned: (log: string) => Promise<PartitionedLog | undefined>;
  /** Returns the HTML of the page that shows live traces, requested at this URL. */
  readonly timelinePage: (address: string) => string;
  /** Who may see traces and their page. */
  readonly timelineAccess: BrowserAccessSettings;
  /** The URL of the HTTP gateway; `undefined` while there is none. */
  readonly gatewayUrl: () => string | undefined;
}

const text = 'text/plain; charset=utf-8';
const html = 'text/html; charset=utf-8';

const startPage = `<!doctype html>
<html lang="en">
<meta name="viewport" content="width=device-width">
<meta name="color-scheme" content="light dark">
<title>Commitlog node</title>
<h1>Commitlog node</h1>
<ul>
<li><a href="/console">Console</a>: logs, records, consumer groups and nodes
<li><a href="/timeline">Timeline</a> of Raft's events
<li><a href="/metrics">Metrics</a>
<li>Health: <a href="/readyz">ready</a>, <a href="/livez">alive</a>
<li><a href="/buildz">Version</a>
</ul>
`;

/** Serves health, metrics, build information and traces. No request changes anything. */
export class Endpoints {
  readonly #with: EndpointsComponents;

  constructor(components: EndpointsComponents) {
    this.#with = components;
  }

  async answer(request: EndpointRequest): Promise<EndpointAnswer> {
    const { method, path } = request;
    if (method !== 'GET' && method !== 'HEAD') {
      return { status: 405, type: text, headers: { allow: 'GET, HEAD' }, body: 'expected GET or HEAD\n' };
    }
    const { metrics, notAlive, notReady, build } = this.#with;
    switch (path) {
      case '/':
        return { status: 200, type: html, body: startPage };
      case '/console':
        return toConsole(this.#with.gatewayUrl(), request);
      case '/livez':
        return healthOf(notAlive());
      // A node that lags behind stays ready: removing it would only add load to the others
      // (nats-server 5976).
      case '/readyz':
        return healthOf(notAlive() ?? notReady());
      case '/metrics':
        return { status: 200, type: metrics.registry.contentType, body: await metrics.registry.metrics() };
      case '/buildz':
        return { status: 200, type: 'application/json', body: `${JSON.stringify(build)}\n` };
      case '/timeline':
      case '/trace':
        return await this.#timeline(path, request);
      default:
        return {
          status: 404,
          type: text,
          body: 'expected /livez, /readyz, /metrics, /buildz, /console, /timeline or /trace\n',
        };
    }
  }

  async #timeline(path: '/timeline' | '/trace', asked: Asked): Promise<EndpointAnswer> {
    const { trace, memberOf, findPartitioned, timelinePage, timelineAccess } = this.#with;
    const access = browserAccess(asked, timelineAccess);
    if (!access.isGranted) return { status: 403, type: text, body: `${access.reason}\n` };
    const headers = { 'cache-control': 'no-store', ...access.headers };
    const log = new URLSearchParams(asked.query).get('log');
    // Also for the page, which cannot show why a trace is refused.
    const partitioned = log === null ? undefined : await findPartitioned(log).catch(() => undefined);
    if (partitioned !== undefined) {
      const body = `${partitionsText(partitioned)}: name one of them, as in ${path}?log=${log}/0\n`;
      return { status: 404, type: text, headers, body };
    }
    if (path === '/timeline') {
      const address = `http://${asked.headers.host}${path}${asked.query ?? ''}`;
      const policy = pageHeaders({ address, origins: timelineAccess.origins });
      return { status: 200, type: html, headers: { ...headers, ...policy }, body: timelinePage(address) };
    }
    const { refusal } = trace;
    if (refusal !== undefined) return { status: 503, type: text, headers, body: `${refusal}\n` };
    const member = log === null ? undefined : await memberOf(log);
    if (log !== null && member === undefined) {
      return { status: 404, type: text, headers, body: `this node does not store the log "${log}"\n` };
    }
    // Otherwise nginx holds the events back.
    const unbuffered = { ...headers, 'x-accel-buffering': 'no' };
    return {
      status: 200,
      type: 'text/event-stream',
      headers: unbuffered,
      body: (reader) => trace.open(reader, member),
    };
  }
}

/** A gateway that listens on all addresses is reached under the name that the browser has used. */
function toConsole(gatewayUrl: string | undefined, { headers }: Asked): EndpointAnswer {
  if (gatewayUrl === undefined) {
    return { status: 404, type: text, body: 'this node serves no console: start it with --http-addr\n' };
  }
  const url = new URL('/console', gatewayUrl);
  const asked = `http://${headers.host ?? ''}`;
  const host = url.hostname.replace(/^\[|\]$/g, '');
  if (isWildcard(host) && URL.canParse(asked)) url.hostname = new URL(asked).hostname;
  return { status: 302, type: text, headers: { location: url.href, 'cache-control': 'no-store' }, body: '' };
}

function healthOf(problem: string | undefined): EndpointAnswer {
  return problem === undefined
    ? { status: 200, type: text, body: 'ok\n' }
    : { status: 503, type: text, body: `${problem}\n` };
}

/** The page contains its scripts and styles. It connects only to nodes, for their traces. */
function pageHeaders(page: LivePageAddress): Record<string, string> {
  const policy = [
    "default-src 'none'",
    "script-src 'unsafe-inline'",
    "style-src 'unsafe-inline'",
    'img-src data: blob:',
    `connect-src ${connectSources(page)}`,
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
  ];
  return {
    'content-security-policy': policy.join('; '),
    'referrer-policy': 'no-referrer',
    'cross-origin-opener-policy': 'same-origin',
    'cross-origin-resource-policy': 'same-origin',
  };
}
